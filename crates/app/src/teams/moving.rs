//! Moves a key into a team or out of it, and then its private tasks, a page at a time.
//!
//! The tasks follow only when every process knows the key's new team. A process with the old one in its cache would not find a
//! moved task, and would add further private ones. Meanwhile the key [sees](crate::Caller::sees) both kinds.

use serde::{Deserialize, Serialize};
use sn17_core::TaskId;
use sn17_core::index::OpenPosition;
use sn17_core::ledger::{LoadSpec, View};
use sn17_core::library::Asker;
use sn17_core::state::Key;
use sn17_core::teams::{self, Membership};
use sn17_domain::task::metadata::TaskMetadata;

use super::error::KeyError;
use super::finding::FoundKey;
use super::names::{read_team_name, team_id};
use super::revoking::Unreachable;
use crate::App;
use crate::clients::keys::CACHE_MS;
use crate::library::entries::entry_id;
use crate::ports::{Joined, PortError, PortErrorKind, PortResult};
use crate::records::{Slot, retrying};
use crate::transact::Work;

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
        let found = self.find_valid_key(&request.key).await?;
        let mut team = None;
        if let Some(name) = &request.team {
            if !request.new_team {
                self.check_team_is_meant(name, &found).await?;
            }
            team = Some(self.find_or_make_team(name).await?);
        }
        let moved = Membership { team, ..found.membership.clone() };
        if moved != found.membership {
            self.write_record(found.slot.put(&moved)).await?;
        }
        self.keys.forget(&found.hash);

        let left = found.membership.team.filter(|former| former.library != moved.library());
        let unreachable = match &left {
            Some(former) => self.if_deserted(former).await?,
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

    /// A misspelt name would part the key's tasks from their real team for good.
    async fn check_team_is_meant(&self, name: &str, key: &FoundKey) -> Result<(), KeyError> {
        let name = read_team_name(name).map_err(KeyError::Invalid)?;
        let teams = self.teams().await?;
        let is_known = teams.iter().any(|team| team_id(&team.name) == team_id(&name));
        if is_known || teams.is_empty() || !self.has_tasks(key.membership.account).await? {
            return Ok(());
        }
        Err(KeyError::UnknownTeam(name))
    }

    /// Gives the next page of a key's private tasks to its team, if it has one. It is safe to repeat.
    pub async fn move_tasks(&self, request: &TaskMove) -> Result<MovedTasks, KeyError> {
        let found = self.find_valid_key(&request.key).await?;
        let mut moved = MovedTasks::default();
        if found.membership.team.is_none() {
            return Ok(moved);
        }
        let account = found.membership.account;
        let page = self.ports.ledger.tasks_of(self.now(), &account, request.cursor, PAGE_TASKS).await?;
        for (position, _) in &page {
            moved.tasks += usize::from(retrying(|| self.try_to_move_task(position.task, &found)).await?);
        }
        moved.next = page.get(PAGE_TASKS - 1).map(|(last, _)| *last);
        Ok(moved)
    }

    /// False if the task is gone, or has been moved before.
    async fn try_to_move_task(&self, id: TaskId, key: &FoundKey) -> PortResult<bool> {
        let now = self.now();
        let account = key.membership.account;
        let library = key.membership.library();
        let view = self.ports.ledger.read(now, LoadSpec::keys([Key::Task(id)])).await?;
        let Some((stored, task)) = view.task(id).filter(|(_, task)| task.owner == account) else {
            return Ok(false);
        };
        let slot = self.slot::<TaskMetadata>(entry_id(account, id)).await?;
        let mut records = Vec::from_iter(slot.delete());
        if let Some(mut entry) = slot.value {
            // Of a task that is older than its entry, only its owner has told so far who asked.
            entry
                .requester
                .get_or_insert_with(|| Asker { owner: key.key.owner.clone(), account: Some(account) });
            entry.index(&task.prompt);
            records.push(Slot::vacant(entry_id(library, id)).put(&entry));
        }
        // Whoever gives the task its first entry meanwhile changes the task too.
        let rev = stored.rev;
        let decide = move |view: &View| {
            teams::hand_over(view, id, rev, library, now)
                .map(|reply| Joined { reply, records: records.clone() })
        };
        if self.transact_joined(Work::Other, now, LoadSpec::keys([Key::Task(id)]), decide).await? {
            return Ok(true);
        }
        Err(PortError::new(PortErrorKind::Conflict, "a task kept changing while it was moved"))
    }
}
