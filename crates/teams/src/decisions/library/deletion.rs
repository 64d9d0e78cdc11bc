//! Deletes a task with its records. A competition calls this too, because its tasks can have votes, or come from the library.

use sn17_core::TaskId;
use sn17_core::state::Task;
use sn17_core::task::deletion;
use sn17_core::transaction::{Decision, Transaction};

use crate::decisions::library::quota;
use crate::model::keys;
use crate::model::task::metadata::{DeletedTask, assets_of, may_have_metadata};
use crate::model::task::source_mesh::{Expiry, SourceMeshes};

/// How long a miner has to report its paid calls for a deleted task: a day.
const LAST_REPORT_SECS: u64 = 24 * 3600;

/// Deletes an ended task with its metadata, and frees its storage. Returns the task, or `None` if the task is open or gone.
pub fn delete(tx: &mut Transaction<'_>, id: TaskId) -> Decision<Option<Task>> {
    let Some(deleted) = deletion::delete(tx, id)? else { return Ok(None) };
    if may_have_metadata(&deleted, tx.policy) {
        let key = keys::metadata(deleted.owner, id);
        let assets = tx.get(&key)?.as_ref().map(assets_of).unwrap_or_default();
        if !assets.is_empty() && deleted.holders.iter().any(|holder| !holder.finished) {
            let until = tx.now.plus_secs(LAST_REPORT_SECS);
            tx.put(&keys::deleted_task(id), &DeletedTask { assets, until })?;
        }
        tx.delete(&key)?;
    }
    quota::resize(tx, 0, deleted.retention.library_bytes())?;
    if deleted.retention.is_library() || tx.policy.waits_for_originals() {
        release_source_meshes(tx, id)?;
    }
    Ok(Some(deleted))
}

/// Lets the record of the source meshes expire. Until then, a miner that presents its ticket learns that the task is deleted.
fn release_source_meshes(tx: &mut Transaction<'_>, id: TaskId) -> Decision<()> {
    let Some(SourceMeshes(mut meshes)) = tx.get(&keys::source_meshes(id))? else { return Ok(()) };
    for mesh in &mut meshes {
        mesh.is_task_deleted = true;
        mesh.expiry = mesh.expiry.min(Expiry::At(tx.now.plus_secs(tx.policy.submissions.lifetime_secs)));
    }
    tx.put(&keys::source_meshes(id), &SourceMeshes(meshes))
}
