//! Who may see which tasks: API keys and login links.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use sn17_core::UnixMs;
use sn17_core::state::{ApiKey, KeyHash, Task};

use crate::model::team::{Membership, Team};

/// The owner of the API key with which `sn17 serve` logs the operator in.
pub const OPERATOR_OWNER: &str = "operator";

/// The owner of the temporary API key of `sn17 admin smoke`. Its tasks stay out of the library, because nobody could delete them.
pub const SMOKE_OWNER: &str = "smoke";
/// The owner of the API keys that may submit prompts. A colon and a suffix may follow the name.
const GENERATOR: &str = "prompts";

/// The key whose [`Membership`] is stored under this id.
pub fn key_of_membership(id: &str) -> Option<KeyHash> {
    hex::FromHex::from_hex(id).ok().map(KeyHash)
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Caller {
    /// The key's hash, which is the caller's identity.
    pub hash: KeyHash,
    /// The key's stored record: its owner and limits.
    pub key: Arc<ApiKey>,
    /// The owner of the tasks that the caller lists and requests: its team, or its account if there is no team.
    pub task_owner: KeyHash,
    /// The hash of the first key in a chain of replacements.
    pub account: KeyHash,
    /// The name of the caller's team.
    pub team: Option<Arc<str>>,
}

impl Caller {
    pub fn new(hash: KeyHash, key: ApiKey, membership: Membership) -> Self {
        Self {
            hash,
            key: Arc::new(key),
            task_owner: membership.library(),
            account: membership.account,
            team: membership.team.map(|team| team.name.into()),
        }
    }

    /// Whether the caller may submit prompts: its key's owner is `prompts`, or begins with `prompts:`.
    pub fn is_generator(&self) -> bool {
        let rest = self.key.owner.strip_prefix(GENERATOR);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(':'))
    }

    pub fn sees(&self, task: &Task) -> bool {
        self.sees_tasks_of(task.owner)
    }

    /// A key sees its team's tasks, and its private tasks that have not moved to the team yet.
    pub fn sees_tasks_of(&self, owner: KeyHash) -> bool {
        owner == self.task_owner || owner == self.account
    }
}

/// The task quotas of a new key. 0 means unlimited, and `None` means the policy's default.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct KeyLimits {
    /// Tasks per clock hour.
    pub hourly: Option<u32>,
    /// Tasks per UTC day.
    pub daily: Option<u32>,
}

/// A link that creates one API key of a team.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LoginLink {
    /// The SHA-256 hash of the link's token.
    pub proof: [u8; 32],
    pub owner: String,
    pub team: Team,
    pub hourly: Option<u32>,
    pub daily: Option<u32>,
    pub until: UnixMs,
    /// A used link stays until it expires, so that the recipient learns if somebody else used the link first.
    pub is_used: bool,
}
