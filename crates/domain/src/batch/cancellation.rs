//! Cancels a batch without discarding work that may already be paid for.

use sn17_core::library::Maker;
use sn17_core::state::{Key, TaskState};
use sn17_core::{TaskId, task};
use sn17_wire::ss58;

use crate::access::Caller;
use crate::asset::id::{AssetId, BatchId};
use crate::asset::model::{Asset, Status, Version};
use crate::asset::{orders, store, versions};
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
pub fn tasks_to_stop(assets: &[Asset], includes_running: bool) -> Vec<(TaskId, AssetId)> {
    let is_left = |version: &&Version| {
        version.status == Status::Open && !version.is_spared && (includes_running || !version.is_stopped)
    };
    let mut tasks = Vec::new();
    for asset in assets {
        tasks.extend(asset.versions.iter().filter(is_left).map(|version| (version.task, asset.id)));
    }
    tasks.sort();
    tasks
}

/// The open tasks that an earlier cancellation has left to other batches. Those batches may be gone by now.
pub fn spared_tasks(assets: &[Asset]) -> Vec<(TaskId, AssetId)> {
    let mut tasks = Vec::new();
    for asset in assets {
        tasks.extend(asset.spared_versions().map(|version| (version.task, asset.id)));
    }
    tasks
}

/// Stops a task of a cancelled batch, unless a batch that is not cancelled has the same task.
pub fn stop_unless_shared(tx: &mut Transaction<'_>, id: TaskId, includes_running: bool) -> Decision<()> {
    if is_wanted(tx, id)? { Ok(()) } else { stop_task(tx, id, includes_running) }
}

/// Enters the outcome of [`stop_unless_shared`] into the asset, which takes the task off the [`tasks_to_stop`].
pub fn count_stop(tx: &mut Transaction<'_>, asset: AssetId, task: TaskId) -> Decision<()> {
    let Some(mut asset) = store::load(tx, asset)? else { return Ok(()) };
    versions::copy_task(tx, &mut asset, task)?;
    let is_spared = is_wanted(tx, task)?;
    for version in asset.versions.iter_mut().filter(|version| version.task == task) {
        version.is_spared = is_spared;
    }
    store::save(tx, asset).map(drop)
}

/// Whether an open task is a version of an asset that nobody has cancelled or removed.
fn is_wanted(tx: &Transaction<'_>, id: TaskId) -> Decision<bool> {
    let Some(task) = tx.task(id)?.filter(|task| task.state == TaskState::Open) else { return Ok(false) };
    let links = &task.metadata.versions;
    // Nearly every task has only the asset of the batch that is being cancelled.
    for link in links.iter().filter(|_| links.len() > 1) {
        let is_listed = store::load(tx, link.asset)?.is_some_and(|asset| !asset.is_removed);
        let batch = link.asset.batch.map(|batch| tx.get(&keys::batch(batch))).transpose()?.flatten();
        if is_listed && batch.is_none_or(|batch| batch.cancelled_by.is_none()) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Deletes an asset of a batch that is being deleted. A later list still finds the row's task.
pub fn delete_asset(tx: &mut Transaction<'_>, batch: &Batch, id: AssetId) -> Decision<()> {
    let Some(asset) = tx.get(&keys::asset(id))? else { return Ok(()) };
    orders::remember(tx, batch.owner, &asset, &asset.listed)?;
    tx.delete(&keys::asset(id))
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
