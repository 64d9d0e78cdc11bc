//! Deletes a task, and everything that may quote its prompt. The host deletes the blobs.

use crate::library::{filing, quota};
use crate::record::keys;
use crate::state::{Key, Task};
use crate::task::metadata::{DeletedTask, assets_of};
use crate::task::model::Retention;
use crate::task::source_mesh::Expiry;
use crate::task::{self, stored};
use crate::transaction::{Decision, Transaction};
use crate::{Hotkey, TaskId};

/// How long a miner has to report its paid calls for a deleted task: a day.
const LAST_REPORT_SECS: u64 = 24 * 3600;

/// Deletes an ended task with its metadata, and frees its storage. Returns the task, or `None` if the task is open or gone.
pub fn delete(tx: &mut Transaction<'_>, id: TaskId) -> Decision<Option<Task>> {
    let view = tx.load_keys([Key::Task(id)])?;
    let Some(deleted) = tx.apply(task::delete(view, id, tx.now))? else { return Ok(None) };
    if stored::may_have_metadata(&deleted, tx.policy) {
        let key = keys::metadata(deleted.owner, id);
        let assets = tx.get(&key)?.as_ref().map(assets_of).unwrap_or_default();
        if !assets.is_empty() && deleted.holders.iter().any(|holder| !holder.finished) {
            let until = tx.now.plus_secs(LAST_REPORT_SECS);
            tx.put(&keys::deleted_task(id), &DeletedTask { assets, until })?;
        }
        tx.delete(&key)?;
    }
    let retention = Retention::of(&deleted);
    if let Retention::Library { bytes, .. } = retention {
        quota::resize(tx, 0, bytes)?;
    }
    if retention.is_library() || tx.policy.waits_for_originals() {
        release_source_meshes(tx, id)?;
    }
    Ok(Some(deleted))
}

/// Removes the prompt from a settled submission, and returns the blob of its splat. An archived submission expires again.
pub fn forget_submission(tx: &mut Transaction<'_>, id: TaskId, hotkey: Hotkey) -> Decision<Option<String>> {
    let view = tx.load_keys([Key::Submission(id, hotkey)])?;
    let expires = tx.now.plus_secs(tx.policy.submissions.lifetime_secs);
    tx.apply(filing::released(task::forget_submission(view, id, hotkey), expires))
}

/// Lets the record of the source meshes expire. Until then, a miner that presents its ticket learns that the task is deleted.
fn release_source_meshes(tx: &mut Transaction<'_>, id: TaskId) -> Decision<()> {
    let Some(mut meshes) = tx.get(&keys::source_meshes(id))? else { return Ok(()) };
    for mesh in &mut meshes {
        mesh.is_task_deleted = true;
        mesh.expiry = mesh.expiry.min(Expiry::At(tx.now.plus_secs(tx.policy.submissions.lifetime_secs)));
    }
    tx.put(&keys::source_meshes(id), &meshes)
}
