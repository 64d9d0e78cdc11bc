//! Moves an API key into or out of a team, and then moves its private tasks one page at a time.
//!
//! The tasks move only after every process knows the key's new team. A process with a stale cache would not find a moved
//! task, and would create more private tasks. Meanwhile the key [sees](crate::Caller::sees) both its private tasks and
//! the team's tasks.

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use serde::{Deserialize, Serialize};
use sn17_core::index::OpenPosition;
use sn17_core::state::KeyHash;
use sn17_teams::decisions::asset::orders;
use sn17_teams::decisions::teams::{self, FoundKey};
use sn17_teams::model::id::BatchId;
use sn17_teams::model::keys;
use sn17_teams::model::team::Membership;

use super::error::KeyError;
use super::names::read_team_name;
use super::revoking::Unreachable;
use crate::App;
use crate::assets::{PAGE_RECORDS, all_assets, page_of_listings};
use crate::ports::PortResult;
use crate::teams::api_keys::CACHE_MS;
use crate::teams::finding::{find_valid_key, has_tasks};
use crate::teams::names::{all_teams, find_or_make_team};
use crate::teams::revoking::if_deserted;
use crate::transaction::transact;

/// Number of tasks that one call moves.
const PAGE_TASKS: usize = 20;
/// Number of a batch's rows that are moved concurrently.
const PARALLEL_ROWS: usize = 64;
/// Time for the last private task to be committed, and to appear in the index of its owner.
const LAST_TASK_MS: u64 = 2_000;
/// How long after a key has been moved or revoked its last tasks can be listed.
pub(super) const PROPAGATION_MS: u64 = CACHE_MS + LAST_TASK_MS;

/// The body of `POST /admin/keys/move`.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[expect(missing_debug_implementations, reason = "it may hold an API key")]
pub struct KeyMove {
    /// The full key or its prefix.
    pub key: String,
    /// Required. `null` removes the key from its team.
    #[serde(deserialize_with = "Option::deserialize")]
    pub team: Option<String>,
    /// Confirms that an unknown team name is not a typo.
    #[serde(default)]
    pub new_team: bool,
}

/// The response of `POST /admin/keys/move`.
#[derive(Debug, Serialize, Deserialize)]
pub struct MovedKey {
    pub prefix: String,
    pub team: Option<String>,
    /// The team that the key has left.
    pub left: Option<String>,
    /// The former team's tasks, if this key was the team's last valid key.
    pub unreachable: Option<Unreachable>,
    /// How long to wait before moving the key's private tasks.
    pub wait_ms: u64,
}

/// The body of `POST /admin/keys/move-tasks`.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[expect(missing_debug_implementations, reason = "it may hold an API key")]
pub struct TaskMove {
    pub key: String,
    /// The `next` field of the previous response.
    pub cursor: Option<OpenPosition>,
}

/// The response of `POST /admin/keys/move-tasks`.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct MovedTasks {
    /// Number of tasks that this call has moved.
    pub tasks: usize,
    /// `None` after the last page.
    pub next: Option<OpenPosition>,
}

impl App {
    /// Changes a key's team without moving any task. Safe to repeat.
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
            wait_ms: PROPAGATION_MS,
        })
    }

    /// Moves the next page of a key's private tasks to the key's team, if there is a team. Safe to repeat.
    pub async fn move_tasks(&self, request: &TaskMove) -> Result<MovedTasks, KeyError> {
        let found = find_valid_key(self, &request.key).await?;
        let mut moved = MovedTasks::default();
        if found.membership.team.is_none() {
            return Ok(moved);
        }
        let account = found.membership.account;
        if request.cursor.is_none() {
            move_batches(self, &found).await?;
        }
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

async fn move_batches(app: &App, key: &FoundKey) -> Result<(), KeyError> {
    let mut next = Some(String::new());
    while let Some(cursor) = next {
        let (listings, rest) = page_of_listings(app, key.membership.account, &cursor, PAGE_RECORDS).await?;
        for listing in listings {
            // The batch moves last, so that an interrupted move finds the batch again.
            remember_rows(app, listing.batch, key.membership.library()).await?;
            let key = key.clone();
            transact(app, move |tx| teams::move_batch(tx, listing.batch, &key)).await?;
        }
        next = rest;
    }
    Ok(())
}

/// Records a batch's rows as ordered by the team, so that the team's other lists do not pay for them again.
async fn remember_rows(app: &App, batch: BatchId, team: KeyHash) -> PortResult<()> {
    let mut writes = Vec::new();
    for asset in all_assets(app, batch).await? {
        writes.push(transact(app, move |tx| orders::remember(tx, team, &asset)));
    }
    stream::iter(writes).buffer_unordered(PARALLEL_ROWS).try_collect().await
}

/// Guards against a misspelt name, which would permanently move the key's tasks to the wrong team.
async fn check_team_is_meant(app: &App, name: &str, key: &FoundKey) -> Result<(), KeyError> {
    let name = read_team_name(name).map_err(KeyError::Invalid)?;
    let teams = all_teams(app).await?;
    let is_known = teams.iter().any(|team| keys::team(&team.name).id == keys::team(&name).id);
    if is_known || teams.is_empty() || !has_tasks(app, key.membership.account).await? {
        return Ok(());
    }
    Err(KeyError::UnknownTeam(name))
}
