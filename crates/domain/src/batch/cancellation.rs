//! Cancels a batch without discarding work that may already be paid for.

use sn17_core::library::Maker;
use sn17_core::state::{Key, TaskState};
use sn17_core::{TaskId, task};
use sn17_wire::ss58;

use crate::access::Caller;
use crate::asset::id::{AssetId, BatchId};
use crate::asset::model::{Asset, Status, Version};
use crate::asset::store;
use crate::batch::model::Batch;
use crate::event::Event;
use crate::members::names_by_hotkey;
use crate::stored::keys;
use crate::transaction::{Decision, Transaction};

/// Rejects every submission that was planned before now (BT-3). Returns `None` if the caller has no such batch.
pub fn begin(tx: &mut Transaction<'_>, caller: &Caller, id: BatchId) -> Decision<Option<Batch>> {
    let Some(mut batch) = store::visible_batch(tx, caller, id)? else { return Ok(None) };
    batch.run += 1;
    batch.revision += 1;
    batch.cancelled_by = Some(caller.key.owner.clone());
    tx.put(&keys::batch(id), &batch)?;
    Ok(Some(batch))
}

/// The open tasks that a cancellation must still stop, oldest first, because generators take the oldest task next.
///
/// A task that another batch has requested continues.
pub fn tasks_to_stop(assets: &[Asset], includes_running: bool) -> Vec<(TaskId, AssetId)> {
    let is_left = |version: &&Version| {
        version.status == Status::Open && !version.is_reused && (includes_running || !version.is_stopped)
    };
    let mut tasks = Vec::new();
    for asset in assets {
        tasks.extend(asset.versions.iter().filter(is_left).map(|version| (version.task, asset.id)));
    }
    tasks.sort();
    tasks
}

/// Cancels a task that only waits. A task that has a result or a working miner ends with what those miners deliver.
pub fn stop_task(tx: &mut Transaction<'_>, id: TaskId, includes_running: bool) -> Decision<()> {
    let Some(mut task) = tx.task(id)?.filter(|task| task.state == TaskState::Open) else { return Ok(()) };
    let has_begun = !task.work.results.is_empty() || task.work.holders.iter().any(|holder| !holder.finished);
    if includes_running || !has_begun {
        return tx.apply(task::cancel(tx.load_keys([Key::Task(id)])?, id, tx.now, tx.policy));
    }
    if task.metadata.miners_before_stop.is_some() {
        return Ok(());
    }
    let mut names = names_by_hotkey(tx.list()?);
    let hotkeys = task.work.holders.iter().map(|holder| holder.hotkey);
    let holders = hotkeys
        .map(|hotkey| Maker { hotkey, name: names.remove(&hotkey).unwrap_or_else(|| ss58::encode(&hotkey)) });
    task.metadata.miners_before_stop =
        Some(std::mem::replace(&mut task.metadata.allowed_miners, holders.collect()));
    tx.emit(Event::TaskNeedsReview(id));
    tx.put_task(task)
}

/// Deletes a batch's own records. Its assets then count as deleted, and the host removes their records.
pub fn delete(tx: &mut Transaction<'_>, batch: &Batch) -> Decision<()> {
    tx.delete(&keys::batch_listing(batch.owner, batch.created, batch.id))?;
    tx.delete(&keys::batch(batch.id))
}
