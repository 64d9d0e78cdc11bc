//! The entries of tasks as records. Those of one team lie together, the latest first.

use std::collections::BTreeMap;

use futures_util::future::try_join_all;
use sn17_core::choices::can_be_chosen;
use sn17_core::ledger::{LoadSpec, Step, View, Write};
use sn17_core::library::Shelving;
use sn17_core::state::{Key, KeyHash, Task};
use sn17_core::{TaskId, UnixMs, keeping};
use sn17_domain::task::metadata::TaskMetadata;

use crate::ports::{Joined, PortResult};
use crate::records::{self, Record, RecordRange, Slot, retrying};
use crate::transact::Work;
use crate::{App, Caller};

/// The entries of a page of tasks lie side by side, unless some have outlived their tasks. So many of those are read over.
const STRANGERS_MAX: usize = 16;

/// By [`entry_id`].
impl Record for TaskMetadata {
    const KIND: &'static str = "entry";

    fn expires(&self) -> Option<UnixMs> {
        Self::expires(self)
    }
}

/// A task's id begins with its time. Its bits are inverted, since stores read forwards and people want the latest first.
pub(crate) fn entry_id(library: KeyHash, task: TaskId) -> String {
    let library = library.0.first_chunk().copied().map_or(0, u128::from_be_bytes);
    format!("{library:032x}/{:032x}", !task.0)
}

pub(super) fn task_of_entry(entry_id: &str) -> Option<TaskId> {
    let (_, inverted) = entry_id.split_once('/')?;
    Some(TaskId(!u128::from_str_radix(inverted, 16).ok()?))
}

/// A value as it stands in an entry's JSON.
pub(super) fn as_stored(value: &impl serde::Serialize) -> String {
    serde_json::to_string(value).expect("the parts of an entry have no maps")
}

/// A client's change of a task's labels.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LabelChange {
    /// None leaves the name as it is, and an empty one removes it.
    pub name: Option<String>,
    /// None leaves the tags as they are.
    pub tags: Option<Vec<String>>,
}

impl App {
    /// Whether a task can have a name and tags. One in the library keeps them if the network becomes a competition.
    pub fn takes_labels(&self, task: &Task) -> bool {
        self.regime.has_entries() || task.is_in_library()
    }

    pub(super) fn may_have_entry(&self, task: &Task) -> bool {
        self.takes_labels(task) || can_be_chosen(task)
    }

    /// The first entry of a task of a competition or of an earlier release. It lasts long enough for a task that was kept today.
    pub(crate) fn late_entry(&self) -> TaskMetadata {
        let until = keeping::until(self.now(), &self.policy.tasks);
        TaskMetadata { archival: Shelving::Expiring(until), ..TaskMetadata::default() }
    }

    pub(crate) async fn entry_slot(&self, id: TaskId, task: &Task) -> PortResult<Slot<TaskMetadata>> {
        let name = entry_id(task.owner, id);
        if self.may_have_entry(task) { self.slot(name).await } else { Ok(Slot::vacant(name)) }
    }

    /// An empty one if the task has none.
    pub(crate) async fn entry_of(&self, id: TaskId, task: &Task) -> PortResult<TaskMetadata> {
        Ok(self.entry_slot(id, task).await?.value.unwrap_or_default())
    }

    /// The entries of tasks that follow each other in a library, mostly with one call.
    pub(crate) async fn entries_of(
        &self,
        library: KeyHash,
        tasks: &[TaskId],
    ) -> PortResult<BTreeMap<TaskId, TaskMetadata>> {
        let mut entries = BTreeMap::new();
        let Some((latest, oldest)) = tasks.iter().max().zip(tasks.iter().min()) else { return Ok(entries) };
        let range = RecordRange {
            kind: TaskMetadata::KIND,
            after: entry_id(library, TaskId(latest.0.saturating_add(1))),
            last: entry_id(library, *oldest),
            containing: Vec::new(),
            examined_max: tasks.len() + STRANGERS_MAX,
        };
        let page = self.ports.ledger.page_of_records(self.now(), &range).await?;
        let mut unread = Vec::new();
        for task in tasks.iter().copied() {
            let name = entry_id(library, task);
            if let Some(json) = page.found.get(&name) {
                entries.insert(task, records::parse(&name, json)?);
            } else if page.resume.as_ref().is_some_and(|resume| name > *resume) {
                unread.push(task);
            }
        }
        let slots =
            try_join_all(unread.iter().map(|task| self.slot::<TaskMetadata>(entry_id(library, *task))))
                .await?;
        entries.extend(unread.into_iter().zip(slots).filter_map(|(task, slot)| Some((task, slot.value?))));
        Ok(entries)
    }

    /// Changes the name or the tags of a task that [takes them](Self::takes_labels), if the caller has it.
    pub async fn relabel(&self, caller: &Caller, id: TaskId, change: &LabelChange) -> PortResult<()> {
        retrying(|| self.try_to_relabel(caller, id, change)).await
    }

    async fn try_to_relabel(&self, caller: &Caller, id: TaskId, change: &LabelChange) -> PortResult<()> {
        let Some(task) = self.task_of(caller, id).await? else { return Ok(()) };
        let slot = self.entry_slot(id, &task).await?;
        let mut entry = slot.value.clone().unwrap_or_else(|| self.late_entry());
        if let Some(name) = &change.name {
            entry.labels.name = Some(name.clone()).filter(|name| !name.is_empty());
        }
        if let Some(tags) = &change.tags {
            entry.labels.tags.clone_from(tags);
        }
        entry.index(&task.prompt);
        let record = slot.put(&entry);
        // The task is written too. That wakes those who follow it, and leaves no entry of a task that was just deleted or moved.
        let decide = move |view: &View| match view.task(id).filter(|(_, stored)| stored.owner == task.owner) {
            Some((row, _)) => Step::Commit {
                writes: vec![Write::replace(Key::Task(id), row, row.item.clone())],
                reply: Joined { reply: (), records: vec![record.clone()] },
            },
            None => Step::Reply(Joined::alone(())),
        };
        self.transact_joined(Work::Other, self.now(), LoadSpec::keys([Key::Task(id)]), decide).await
    }

    /// Lets the entry of a task outside of the library last as long as that is kept.
    pub(crate) async fn prolong_entry(&self, id: TaskId, task: &Task, until: UnixMs) -> PortResult<()> {
        if !self.may_have_entry(task) {
            return Ok(());
        }
        let prolong = |entry: Option<TaskMetadata>| {
            let entry = entry?;
            (entry.expires()? < until)
                .then_some(TaskMetadata { archival: Shelving::Expiring(until), ..entry })
        };
        self.update_record(&entry_id(task.owner, id), prolong).await.map(drop)
    }
}
