//! Brings the tasks that a network already has into its library, a page at a time.

use serde::{Deserialize, Serialize};
use sn17_core::TaskId;
use sn17_core::index::OpenPosition;
use sn17_core::ledger::{LoadSpec, Step, View};
use sn17_core::library::{Shelving, filing};
use sn17_core::state::{Item, Key, KeyHash};
use sn17_domain::task::metadata::TaskMetadata;

use super::entries::entry_id;
use crate::App;
use crate::ports::{Joined, PortError, PortErrorKind, PortResult};
use crate::records::retrying;
use crate::transact::Work;

/// Number of tasks that one call looks at.
const PAGE_TASKS: usize = 20;

/// How far an adoption has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AdoptionCursor {
    library: KeyHash,
    before: Option<OpenPosition>,
}

/// The answer of `POST /admin/library/adopt`.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct Adopted {
    /// Number of tasks that this call has admitted. Their files follow within moments.
    pub tasks: usize,
    /// The body of the next request. None after the last page.
    pub next: Option<AdoptionCursor>,
}

impl App {
    /// Admits the next page of the tasks that valid keys can see. It is safe to repeat.
    pub async fn adopt_tasks(&self, cursor: Option<AdoptionCursor>) -> PortResult<Adopted> {
        let libraries = self.libraries_of_keys().await?;
        let start_of = |library: &KeyHash| AdoptionCursor { library: *library, before: None };
        let mut adopted = Adopted::default();
        let Some(cursor) = cursor.or_else(|| libraries.first().map(start_of)) else { return Ok(adopted) };
        let page = self.ports.ledger.tasks_of(self.now(), &cursor.library, cursor.before, PAGE_TASKS).await?;
        for (position, stored) in &page {
            if let Item::Task(task) = &stored.item
                && !task.is_in_library()
            {
                retrying(|| self.adopt_task(position.task)).await?;
                adopted.tasks += 1;
            }
        }
        adopted.next = match page.get(PAGE_TASKS - 1) {
            Some((last, _)) => Some(AdoptionCursor { before: Some(*last), ..cursor }),
            None => libraries.iter().find(|library| **library > cursor.library).map(start_of),
        };
        Ok(adopted)
    }

    async fn adopt_task(&self, id: TaskId) -> PortResult<()> {
        let Some(task) = self.latest_task(id).await? else { return Ok(()) };
        let slot = self.slot::<TaskMetadata>(entry_id(task.owner, id)).await?;
        let mut entry =
            TaskMetadata { archival: Shelving::Unfiled, ..slot.value.clone().unwrap_or_default() };
        entry.index(&task.prompt);
        let records = vec![slot.put(&entry)];
        let now = self.now();
        let decide = move |view: &View| {
            // The entry's id names the owner.
            if view.task(id).is_some_and(|(_, stored)| stored.owner != task.owner) {
                let moved = PortError::new(PortErrorKind::Conflict, "the task has moved to a team meanwhile");
                return Step::Reply(Joined::alone(Err(moved)));
            }
            filing::adopt(view, id, now).map(|()| Joined { reply: Ok(()), records: records.clone() })
        };
        self.transact_joined(Work::Other, now, LoadSpec::keys([Key::Task(id)]), decide).await?
    }
}
