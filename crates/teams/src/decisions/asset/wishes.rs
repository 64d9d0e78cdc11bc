//! Decides whether anybody still wants a task, and stops a task that nobody wants (rule 4 of `docs/design/lists.md`).

use sn17_core::state::{Task, TaskState};
use sn17_core::task::ending;
use sn17_core::transaction::event::Event;
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{TaskId, ss58};

use crate::decisions::asset::store;
use crate::model::asset::{Asset, Version};
use crate::model::batch::Batch;
use crate::model::library::catalogue::Maker;
use crate::model::task::TaskWithMetadata;

/// Whether an asset wants the task of one of its versions.
pub(crate) fn wants(batch: Option<&Batch>, asset: &Asset, version: &Version) -> bool {
    !version.is_withdrawn && batch.is_none_or(|batch| !asset.is_removed && batch.keeps_wish(version))
}

/// Whether a job may be started for an open task. A task without assets is wanted until somebody stops the task.
pub(crate) fn is_wanted(tx: &Transaction<'_>, task: &TaskWithMetadata) -> Decision<bool> {
    let metadata = &task.metadata;
    if metadata.trashed.is_some() || metadata.miners_before_stop.is_some() {
        return Ok(false);
    }
    for link in &metadata.versions {
        let Some(asset) = store::load(tx, link.asset)? else { continue };
        let batch = store::batch_of(tx, asset.id)?;
        if asset.versions.iter().any(|own| own.task == task.id && wants(batch.as_ref(), &asset, own)) {
            return Ok(true);
        }
    }
    Ok(metadata.versions.is_empty())
}

/// Whether an open task has a result or a working miner. Cancelling the task could then discard paid work.
pub fn has_begun(task: &Task) -> bool {
    !task.results.is_empty() || task.holders.iter().any(|holder| !holder.finished)
}

/// Returns the task as the decision leaves it.
pub fn stop_unless_wanted(
    tx: &mut Transaction<'_>,
    id: TaskId,
    includes_running: bool,
) -> Decision<Option<TaskWithMetadata>> {
    let Some(mut task) = TaskWithMetadata::load(tx, id)? else { return Ok(None) };
    if task.item.state == TaskState::Open && !is_wanted(tx, &task)? {
        stop(tx, &mut task, includes_running)?;
    }
    Ok(Some(task))
}

/// Cancels an open task that only waits. A task that has a result or a working miner ends with what those miners deliver.
pub(crate) fn stop(
    tx: &mut Transaction<'_>,
    task: &mut TaskWithMetadata,
    includes_running: bool,
) -> Decision<()> {
    if includes_running || !has_begun(&task.item) {
        if ending::cancel(tx, task.id)? {
            task.item.state = TaskState::Cancelled { ended: tx.now };
        }
        return Ok(());
    }
    let hotkeys = task.item.holders.iter().map(|holder| holder.hotkey);
    let holders: Vec<Maker> = hotkeys.map(|hotkey| Maker { hotkey, name: ss58::encode(&hotkey) }).collect();
    let metadata = &mut task.metadata;
    if metadata.miners_before_stop.is_some() && metadata.allowed_miners == holders {
        return Ok(());
    }
    let requested = std::mem::replace(&mut metadata.allowed_miners, holders);
    metadata.miners_before_stop.get_or_insert(requested);
    tx.emit(Event::TaskNeedsReview(task.id));
    task.clone().save(tx)
}

/// Undoes [`stop`] for a task that is still open. The caller saves the task.
pub(crate) fn resume(task: &mut TaskWithMetadata) {
    if let Some(requested) = task.metadata.miners_before_stop.take_if(|_| task.item.state == TaskState::Open)
    {
        task.metadata.allowed_miners = requested;
    }
}
