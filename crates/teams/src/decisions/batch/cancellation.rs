//! Cancels and deletes batches. One commit withdraws all wishes, and pending work then visits the assets.

use sn17_core::TaskId;
use sn17_core::state::{Key, KeyHash};
use sn17_core::transaction::{Decision, Transaction};

use crate::decisions::asset::{orders, store, versions, wishes};
use crate::decisions::pending::{self, Ending, PendingWork, Work};
use crate::model::access::Caller;
use crate::model::asset::{Asset, Status, Version};
use crate::model::batch::{Batch, DeletedBatch};
use crate::model::id::{AssetId, BatchId};
use crate::model::keys;

/// The versions of one commit. Each version writes an asset and at most a task's metadata, and all write the batch.
pub const VERSIONS_PER_COMMIT: usize = 7;
/// The `Retry-After` of a retry that meets an unfinished cancellation. Each such request advances the cancellation.
pub const UNFINISHED_RETRY_SECS: u64 = 1;
/// How long a deleted batch's id stays unused: 30 days, which no plan and no deletion takes.
const ID_BLOCKED_SECS: u64 = 30 * 24 * 3600;

/// Withdraws the batch's wishes (BT-4), and rejects the rows that were planned before (BT-3). Returns `None` if the caller has no
/// such batch.
pub fn cancel(
    tx: &mut Transaction<'_>,
    caller: &Caller,
    id: BatchId,
    includes_running: bool,
) -> Decision<Option<PendingWork>> {
    let Some(mut batch) = store::visible_batch(tx, caller, id)? else { return Ok(None) };
    let mut work = Work::Batch { id, ending: Ending::Cancellation { includes_running }, cursor: None };
    // A repeated request must not start the work from the beginning.
    if let Some(unfinished) = tx.get(&pending::batch_key(id))?.map(|pending| pending.work)
        && let Work::Batch { ending: Ending::Cancellation { includes_running: included }, .. } = unfinished
        && batch.cancelled_by.is_some()
        && (included || !includes_running)
    {
        work = unfinished;
    }
    batch.run += 1;
    batch.revision += 1;
    batch.cancelled_by = Some(caller.key.owner.clone());
    tx.put(&keys::batch(id), &batch)?;
    pending::add(tx, work).map(Some)
}

/// The tasks that a cancellation has yet to stop for an asset.
pub fn tasks_to_stop(batch: &Batch, asset: &Asset, includes_running: bool) -> Vec<TaskId> {
    let is_left = |version: &&Version| {
        version.status == Status::Open
            && !wishes::wants(Some(batch), asset, version)
            && (includes_running || !version.is_withdrawn)
    };
    asset.versions.iter().filter(is_left).map(|version| version.task).collect()
}

/// Stops tasks and counts them in one commit. The timers of their ends then find nothing to write to the batch's record.
pub fn stop_tasks(
    tx: &mut Transaction<'_>,
    tasks: &[(AssetId, TaskId)],
    includes_running: bool,
) -> Decision<()> {
    prefetch(tx, tasks)?;
    for &(id, task) in tasks {
        let Some((mut asset, batch)) = tx.get_latest(&keys::asset(id))?.zip(store::batch_of(tx, id)?) else {
            continue;
        };
        if !tasks_to_stop(&batch, &asset, includes_running).contains(&task) {
            continue;
        }
        for version in asset.versions.iter_mut().filter(|version| version.task == task) {
            version.is_withdrawn = true;
        }
        // Two assets of a batch share a task after their rows have swapped names.
        if tx.staged(Key::Task(task)).is_none()
            && let Some(task) = wishes::stop_unless_wanted(tx, task, includes_running)?
        {
            versions::copy_progress(tx, &mut asset, &task);
        }
        store::save(tx, asset)?;
    }
    Ok(())
}

fn prefetch(tx: &Transaction<'_>, tasks: &[(AssetId, TaskId)]) -> Decision<()> {
    let view = tx.load_keys(tasks.iter().map(|(_, task)| Key::Task(*task)))?;
    let mut names =
        Vec::from_iter(tasks.first().and_then(|(asset, _)| Some(keys::batch(asset.batch?).name())));
    for &(asset, task) in tasks {
        names.push(keys::asset(asset).name());
        names.extend(view.task(task).map(|(_, item)| keys::metadata(item.owner, task).name()));
    }
    tx.prefetch(names)
}

/// Whether a batch's own task is still wanted or running. Deleting the batch would lose sight of that task.
pub fn has_own_open_task(batch: &Batch, asset: &Asset) -> bool {
    let mut own =
        asset.versions.iter().filter(|version| version.status == Status::Open && !version.is_reused);
    own.any(|version| version.is_stopped || wishes::wants(Some(batch), asset, version))
}

/// Deletes a batch's own records, after which its assets count as deleted. Returns `None` if the caller has no such batch.
pub fn delete(tx: &mut Transaction<'_>, caller: &Caller, id: BatchId) -> Decision<Option<PendingWork>> {
    let Some(batch) = store::visible_batch(tx, caller, id)? else { return Ok(None) };
    tx.delete(&keys::batch_listing(batch.owner, batch.created, id))?;
    tx.delete(&keys::batch(id))?;
    tx.put(&keys::deleted_batch(id), &DeletedBatch { until: tx.now.plus_secs(ID_BLOCKED_SECS) })?;
    let ending = Ending::Deletion { owner: batch.owner };
    pending::add(tx, Work::Batch { id, ending, cursor: None }).map(Some)
}

/// Deletes an asset of a deleted batch. A later list still finds the row's task.
pub fn delete_asset(tx: &mut Transaction<'_>, owner: KeyHash, id: AssetId) -> Decision<()> {
    let Some(asset) = tx.get(&keys::asset(id))? else { return Ok(()) };
    orders::remember(tx, owner, &asset)?;
    tx.delete(&keys::asset(id))
}
