//! Adds a network's existing tasks to the library, one page at a time.

use serde::{Deserialize, Serialize};
use sn17_core::index::OpenPosition;
use sn17_core::state::{Item, KeyHash};
use sn17_teams::decisions::library::retention;

use crate::App;
use crate::ports::PortResult;
use crate::teams::finding::task_owners;
use crate::transaction::transact;

/// Number of tasks that one call examines.
const PAGE_TASKS: usize = 20;

/// The position at which an adoption continues.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AdoptionCursor {
    #[serde(rename = "library")]
    owner: KeyHash,
    before: Option<OpenPosition>,
}

/// The response of `POST /admin/library/adopt`.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct Adopted {
    /// Number of tasks that this call adopted. Their files are archived shortly afterwards.
    pub tasks: usize,
    /// The body of the next request. `None` after the last page.
    pub next: Option<AdoptionCursor>,
}

impl App {
    /// Adopts the next page of the tasks that valid API keys can see. Safe to repeat.
    pub async fn adopt_tasks(&self, cursor: Option<AdoptionCursor>) -> PortResult<Adopted> {
        let owners = task_owners(self).await?;
        let start_of = |owner: &KeyHash| AdoptionCursor { owner: *owner, before: None };
        let mut adopted = Adopted::default();
        let Some(cursor) = cursor.or_else(|| owners.first().map(start_of)) else { return Ok(adopted) };
        let page = self.ports.ledger.tasks_of(self.now(), &cursor.owner, cursor.before, PAGE_TASKS).await?;
        for (position, stored) in &page {
            if let Item::Task(task) = &stored.item
                && !task.retention.is_library()
            {
                let id = position.task;
                transact(self, move |tx| retention::adopt(tx, id)).await?;
                adopted.tasks += 1;
            }
        }
        adopted.next = match page.get(PAGE_TASKS - 1) {
            Some((last, _)) => Some(AdoptionCursor { before: Some(*last), ..cursor }),
            None => owners.iter().find(|owner| **owner > cursor.owner).map(start_of),
        };
        Ok(adopted)
    }
}
