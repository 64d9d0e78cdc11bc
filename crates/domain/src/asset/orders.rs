//! Remembers which task fulfils a row, so that no other batch of the team pays for the same row (BT-1).

use sn17_core::state::{KeyHash, TaskState};

use crate::access::Caller;
use crate::asset::id::{AssetId, Fingerprint};
use crate::asset::model::Asset;
use crate::asset::store;
use crate::batch::model::OrderedRow;
use crate::stored::{self, keys};
use crate::task::TaskModel;
use crate::transaction::{Decision, Transaction};
use crate::warnings;

/// Points the row with this fingerprint, under the asset's current file name, at the asset and its best task for that row.
pub fn remember(tx: &mut Transaction<'_>, owner: KeyHash, asset: &Asset, row: &Fingerprint) -> Decision<()> {
    let Some(task) = asset.task_for(row).filter(|_| asset.id.batch.is_some()) else { return Ok(()) };
    let key = keys::ordered_row(owner, &asset.file, row);
    let order = OrderedRow { asset: asset.id, task };
    if tx.get(&key)? == Some(order) { Ok(()) } else { tx.put(&key, &order) }
}

/// The task that the team has ordered for a row of `asset`, in another batch or before the asset was deleted.
pub fn find(
    tx: &Transaction<'_>,
    caller: &Caller,
    asset: AssetId,
    file: &str,
    row: &Fingerprint,
) -> Decision<Option<TaskModel>> {
    let ordered = tx.get(&keys::ordered_row(caller.task_owner, file, row))?;
    // Within one batch, a second row with the same prompt asks for a second object.
    let ordered = ordered.filter(|ordered| ordered.asset.batch != asset.batch || ordered.asset == asset);
    let Some(ordered) = ordered else { return Ok(None) };
    let task = store::load(tx, ordered.asset)?.and_then(|other| other.task_for(row)).unwrap_or(ordered.task);
    Ok(tx.task(task)?.filter(|task| is_available(caller, task) && is_promising(tx, task)))
}

pub fn is_available(caller: &Caller, task: &TaskModel) -> bool {
    caller.sees_tasks_of(task.owner) && task.retention.is_library() && task.metadata.trashed.is_none()
}

/// Whether a task has an object, or may still get an object.
pub fn is_promising(tx: &Transaction<'_>, task: &TaskModel) -> bool {
    task.state == TaskState::Open
        || !task.work.results.is_empty()
        || warnings::has_pending_result(&stored::encode(task.clone()), &task.metadata, tx.now)
}
