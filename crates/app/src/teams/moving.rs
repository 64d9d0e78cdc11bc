//! Moves a key into a team or out of it, and then its private tasks, a page at a time.
//!
//! The tasks follow only when every process knows the key's new team. A process with the old one in its cache would not find a
//! moved task, and would add further private ones. Meanwhile the key [sees](crate::Caller::sees) both kinds.

use serde::{Deserialize, Serialize};
use sn17_core::index::OpenPosition;
use sn17_core::teams::Membership;
use sn17_domain::stored::keys;
use sn17_domain::teams::{self, FoundKey};

use super::error::KeyError;
use super::names::read_team_name;
use super::revoking::Unreachable;
use crate::App;
use crate::teams::api_keys::CACHE_MS;
use crate::teams::finding::{find_valid_key, has_tasks};
use crate::teams::names::{all_teams, find_or_make_team};
use crate::teams::revoking::if_deserted;
use crate::transaction::transact;

/// Number of tasks that one call moves.
const PAGE_TASKS: usize = 20;
/// Time for the last private task to be committed, and to appear in the index of its owner.
const LAST_TASK_MS: u64 = 2_000;

/// The body of `POST /admin/keys/move`.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[expect(missing_debug_implementations, reason = "it may hold an API key")]
pub struct KeyMove {
    /// Whole, or its prefix.
    pub key: String,
    /// `null` takes the key out of its team. It cannot be left out.
    #[serde(deserialize_with = "Option::deserialize")]
    pub team: Option<String>,
    /// Confirms that an unknown name is no slip.
    #[serde(default)]
    pub new_team: bool,
}

/// Its answer.
#[derive(Debug, Serialize, Deserialize)]
pub struct MovedKey {
    pub prefix: String,
    pub team: Option<String>,
    /// The team that the key has left.
    pub left: Option<String>,
    /// What it was the last key to.
    pub unreachable: Option<Unreachable>,
    /// How long to wait before its private tasks are moved.
    pub wait_ms: u64,
}

/// The body of `POST /admin/keys/move-tasks`.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[expect(missing_debug_implementations, reason = "it may hold an API key")]
pub struct TaskMove {
    pub key: String,
    /// The `next` of the last answer.
    pub cursor: Option<OpenPosition>,
}

/// Its answer.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct MovedTasks {
    /// Number of tasks that this call has moved.
    pub tasks: usize,
    /// None after the last page.
    pub next: Option<OpenPosition>,
}

impl App {
    /// Changes a key's team, and no task. It is safe to repeat.
    pub async fn move_key(&self, request: &KeyMove) -> Result<MovedKey, KeyError> {
        let found = find_valid_key(self, &request.key).await?;
        let mut team = None;
        if let Some(name) = &request.team {
            if !request.new_team {
                check_team_is_meant(self, name, &found).await?;
            }
            team = Some(find_or_make_team(self, name).await?);
        }
        let hash = found.hash;
        let new_team = team.clone();
        let before = transact(self, move |tx| teams::move_key(tx, hash, new_team.as_ref())).await?;
        self.keys.forget(&hash);
        if before.revoked.is_some() {
            return Err(KeyError::Revoked(found.key.prefix));
        }
        let moved = Membership { team, ..before.clone() };
        let left = before.team.filter(|former| former.library != moved.library());
        let unreachable = match &left {
            Some(former) => if_deserted(self, former).await?,
            None => None,
        };
        Ok(MovedKey {
            prefix: found.key.prefix,
            team: moved.team.map(|team| team.name),
            left: left.map(|team| team.name),
            unreachable,
            wait_ms: CACHE_MS + LAST_TASK_MS,
        })
    }

    /// Gives the next page of a key's private tasks to its team, if it has one. It is safe to repeat.
    pub async fn move_tasks(&self, request: &TaskMove) -> Result<MovedTasks, KeyError> {
        let found = find_valid_key(self, &request.key).await?;
        let mut moved = MovedTasks::default();
        if found.membership.team.is_none() {
            return Ok(moved);
        }
        let account = found.membership.account;
        let page = self.ports.ledger.tasks_of(self.now(), &account, request.cursor, PAGE_TASKS).await?;
        for (position, _) in &page {
            let id = position.task;
            let key = found.clone();
            moved.tasks += usize::from(transact(self, move |tx| teams::move_task(tx, id, &key)).await?);
        }
        moved.next = page.get(PAGE_TASKS - 1).map(|(last, _)| *last);
        Ok(moved)
    }
}

/// A misspelt name would part the key's tasks from their real team for good.
async fn check_team_is_meant(app: &App, name: &str, key: &FoundKey) -> Result<(), KeyError> {
    let name = read_team_name(name).map_err(KeyError::Invalid)?;
    let teams = all_teams(app).await?;
    let is_known = teams.iter().any(|team| keys::team(&team.name).id == keys::team(&name).id);
    if is_known || teams.is_empty() || !has_tasks(app, key.membership.account).await? {
        return Ok(());
    }
    Err(KeyError::UnknownTeam(name))
}
