//! Changes the name and the tags of a task.

use sn17_core::TaskId;
use sn17_core::transaction::{Decision, Transaction};
use sn17_wire::labels::{LabelError, read_tags};

use crate::decisions::asset::changes;
use crate::decisions::asset::links::has_tag;
use crate::model::access::Caller;
use crate::model::id::AssetId;
use crate::model::task::TaskWithMetadata;

/// A client's change of a task's labels.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LabelChange {
    /// `None` leaves the name unchanged. An empty string removes the name.
    pub name: Option<String>,
    /// `None` leaves the tags unchanged.
    pub tags: Option<Vec<String>>,
    /// Added after the removals. Other tags stay, even if a colleague has just added them.
    pub added_tags: Vec<String>,
    pub removed_tags: Vec<String>,
}

/// Does nothing if the caller cannot see the task. `renamed` is the task's asset with its new file name, if the name changes.
pub fn relabel(
    tx: &mut Transaction<'_>,
    caller: &Caller,
    id: TaskId,
    change: &LabelChange,
    renamed: Option<&(AssetId, String)>,
) -> Decision<Result<(), LabelError>> {
    let Some(mut task) = TaskWithMetadata::load(tx, id)?.filter(|task| caller.sees_tasks_of(task.item.owner))
    else {
        return Ok(Ok(()));
    };
    if let Some(name) = &change.name {
        task.metadata.labels.name = Some(name.clone()).filter(|name| !name.is_empty());
    }
    let tags = change.tags.as_ref().unwrap_or(&task.metadata.labels.tags);
    let kept = tags.iter().filter(|tag| !has_tag(&change.removed_tags, tag));
    task.metadata.labels.tags = match read_tags(kept.chain(&change.added_tags).map(String::as_str)) {
        Ok(tags) => tags,
        Err(error) => return Ok(Err(error)),
    };
    if let Some(((asset, file), name)) = renamed.zip(task.metadata.labels.name.as_ref()) {
        changes::rename(tx, caller, *asset, name, file)?;
    }
    task.metadata.index(&task.item.prompt);
    task.save(tx).map(Ok)
}
