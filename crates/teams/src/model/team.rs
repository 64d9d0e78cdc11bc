//! Whose tasks an API key sees: its own, those of the keys that it replaces, or a team's.

use serde::{Deserialize, Serialize};

use sn17_core::UnixMs;
use sn17_core::state::{ApiKey, KeyHash};

/// Keys that share their tasks. It outlasts all of them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Team {
    /// As it was first written.
    pub name: String,
    /// The owner of its tasks. No API key has this hash.
    pub library: KeyHash,
}

/// The record beside an API key. A key without one is [alone](Self::alone).
///
/// Every move, replacement and revocation writes it, so of two at once only one takes effect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Membership {
    /// The hash of the first key in a chain of replacements. It owns the tasks that are asked for outside of a team.
    pub account: KeyHash,
    /// The key's team.
    pub team: Option<Team>,
    /// None while the key is valid.
    pub revoked: Option<Revocation>,
}

/// What is left of a revoked key, so that another can take its place.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Revocation {
    /// Its owner, prefix and limits.
    pub key: ApiKey,
    /// When it was revoked.
    pub at: UnixMs,
    /// The prefix of the key that has taken its place.
    pub replaced_by: Option<String>,
}

impl Membership {
    /// That of a key which is in no team and replaces no other.
    pub const fn alone(key: KeyHash) -> Self {
        Self { account: key, team: None, revoked: None }
    }

    /// The owner of the tasks that the key lists and asks for.
    pub fn library(&self) -> KeyHash {
        self.team.as_ref().map_or(self.account, |team| team.library)
    }
}
