//! Changes the name and the tags of a task.

use sn17_core::TaskId;

use crate::access::Caller;
use crate::transaction::{Decision, Transaction};

/// A client's change of a task's labels.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LabelChange {
    /// `None` leaves the name unchanged. An empty string removes the name.
    pub name: Option<String>,
    /// `None` leaves the tags unchanged.
    pub tags: Option<Vec<String>>,
}

/// Does nothing if the caller cannot see the task.
pub fn relabel(tx: &mut Transaction<'_>, caller: &Caller, id: TaskId, change: &LabelChange) -> Decision<()> {
    let Some(mut task) = tx.task(id)?.filter(|task| caller.sees_tasks_of(task.owner)) else { return Ok(()) };
    if let Some(name) = &change.name {
        task.metadata.labels.name = Some(name.clone()).filter(|name| !name.is_empty());
    }
    if let Some(tags) = &change.tags {
        task.metadata.labels.tags.clone_from(tags);
    }
    task.metadata.index(&task.prompt);
    tx.put_task(task)
}
