//! Stops the tasks of a removed person and takes back their public links, one page of tasks at a time.

use std::ops::AddAssign;

use serde::{Deserialize, Serialize};
use sn17_core::index::OpenPosition;
use sn17_core::state::{Item, KeyHash, Task, TaskState};
use sn17_teams::decisions::asset::wishes;
use sn17_teams::decisions::teams::removal;
use sn17_teams::model::task::metadata::{TaskMetadata, assets_of};

use crate::App;
use crate::assets::refresh_versions;
use crate::library::metadata::metadata_of_tasks;
use crate::queue::follow_up::transact_and_follow_up;
use crate::teams::error::KeyError;
use crate::teams::names::all_teams;
use crate::teams::removing::{Person, accounts_and_libraries};

/// Number of tasks that one request examines.
const PAGE_TASKS: usize = 100;

/// The body of `POST /admin/keys/remove-tasks`.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TaskRemoval {
    pub person: Person,
    #[serde(default)]
    pub dry_run: bool,
    /// The `next` field of the previous response.
    pub cursor: Option<RemovalCursor>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemovalCursor {
    library: KeyHash,
    before: Option<OpenPosition>,
}

/// The response of `POST /admin/keys/remove-tasks`.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct RemovedTasks {
    #[serde(flatten)]
    pub counts: RemovalCounts,
    /// `None` after the last page.
    pub next: Option<RemovalCursor>,
}

/// What a request has found on its page, before it changed anything.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct RemovalCounts {
    /// The person's tasks that only waited. They are cancelled.
    pub queued: usize,
    /// The person's tasks on which a generator has begun. They end with what that generator delivers.
    pub running: usize,
    /// The public links to the person's objects. They stop working.
    pub public_links: usize,
    /// The person's ended tasks that have a result. They remain.
    pub objects: usize,
    /// The person's votes. They remain.
    pub votes: usize,
    /// The public links to the objects of the person's colleagues. They remain, because the network does not record who shared them.
    pub other_public_links: usize,
}

impl App {
    /// Handles the next page of the tasks that a person may have requested. Safe to repeat.
    pub async fn remove_tasks(&self, request: &TaskRemoval) -> Result<RemovedTasks, KeyError> {
        let (accounts, own_libraries) = accounts_and_libraries(self, &request.person).await?;
        let mut removed = RemovedTasks::default();
        if accounts.is_empty() {
            return Ok(removed);
        }
        // A key may have left tasks in any team that it was in before.
        let mut libraries = own_libraries.clone();
        libraries.extend(all_teams(self).await?.into_iter().map(|team| team.library));
        libraries.extend(&accounts);
        let Some(cursor) = request.cursor.or_else(|| libraries.first().copied().map(start_of)) else {
            return Ok(removed);
        };

        let page = self.ports.ledger.tasks_of(self.now(), &cursor.library, cursor.before, PAGE_TASKS).await?;
        let ids: Vec<_> = page.iter().map(|(position, _)| position.task).collect();
        let mut metadata_by_task = metadata_of_tasks(self, cursor.library, &ids).await?;
        for (position, stored) in &page {
            let Item::Task(task) = &stored.item else { continue };
            let id = position.task;
            let metadata = metadata_by_task.remove(&id).unwrap_or_default();
            removed.counts.votes += count_votes(&metadata, &accounts);
            let is_public = task.share_key().is_some();
            if !removal::is_requested_by(&accounts, task, &metadata) {
                removed.counts.other_public_links +=
                    usize::from(is_public && own_libraries.contains(&task.owner));
                continue;
            }
            removed.counts.add_own(task);
            if !request.dry_run && (is_public || task.state == TaskState::Open) {
                transact_and_follow_up(self, move |tx| removal::wind_up(tx, id)).await?;
                refresh_versions(self, id, &assets_of(&metadata)).await?;
            }
        }
        removed.next = match page.get(PAGE_TASKS - 1) {
            Some((last, _)) => Some(RemovalCursor { before: Some(*last), ..cursor }),
            None => libraries.into_iter().find(|library| *library > cursor.library).map(start_of),
        };
        Ok(removed)
    }
}

const fn start_of(library: KeyHash) -> RemovalCursor {
    RemovalCursor { library, before: None }
}

fn count_votes(metadata: &TaskMetadata, accounts: &[KeyHash]) -> usize {
    let votes = metadata.votes.iter().flat_map(|votes| &votes.made);
    votes.filter(|vote| accounts.contains(&vote.account)).count()
}

impl RemovalCounts {
    fn add_own(&mut self, task: &Task) {
        self.public_links += usize::from(task.share_key().is_some());
        if task.state != TaskState::Open {
            self.objects += usize::from(!task.results.is_empty());
        } else if wishes::has_begun(task) {
            self.running += 1;
        } else {
            self.queued += 1;
        }
    }
}

impl AddAssign for RemovalCounts {
    fn add_assign(&mut self, more: Self) {
        self.queued += more.queued;
        self.running += more.running;
        self.public_links += more.public_links;
        self.objects += more.objects;
        self.votes += more.votes;
        self.other_public_links += more.other_public_links;
    }
}
