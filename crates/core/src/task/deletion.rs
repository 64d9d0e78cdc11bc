//! Deletes a task, and everything that may quote its prompt. The host deletes the blobs.

use crate::library::quota;
use crate::record::keys;
use crate::state::{Item, Key, Prompt, Submission, SubmissionState, Task, TaskState};
use crate::task::metadata::{DeletedTask, assets_of, may_have_metadata};
use crate::task::source_mesh::Expiry;
use crate::transaction::{Decision, Transaction};
use crate::{Hotkey, TaskId, keeping};

/// How long a miner has to report its paid calls for a deleted task: a day.
const LAST_REPORT_SECS: u64 = 24 * 3600;

/// Deletes an ended task with its metadata, and frees its storage. Returns the task, or `None` if the task is open or gone.
pub fn delete(tx: &mut Transaction<'_>, id: TaskId) -> Decision<Option<Task>> {
    let Some(deleted) = tx.task(id)?.filter(|task| task.state_at(tx.now) != TaskState::Open) else {
        return Ok(None);
    };
    keeping::load_beside(tx, deleted)?;
    tx.delete_item(Key::Task(id));
    if let Some(share) = deleted.share_key() {
        tx.delete_item(share);
    }
    if let Some(kept) = deleted.retention.kept() {
        keeping::recount(tx, deleted.owner, Some(kept), None)?;
    }
    if may_have_metadata(deleted, tx.policy) {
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
    Ok(Some(deleted.clone()))
}

/// Removes the prompt from a settled submission, and returns the blob of its splat. The hash of the prompt stays, so the miner's
/// consent can still be proved (SB-5). An archived submission expires again.
pub fn forget_submission(tx: &mut Transaction<'_>, id: TaskId, hotkey: Hotkey) -> Decision<Option<String>> {
    let key = Key::Submission(id, hotkey);
    let Some((row, submission)) = tx.load_keys([key])?.submission(id, &hotkey) else { return Ok(None) };
    if matches!(submission.state, SubmissionState::Submitted { .. }) {
        return Ok(None);
    }
    let expires = row.expires.unwrap_or(tx.now.plus_secs(tx.policy.submissions.lifetime_secs));
    let forgotten = Submission { prompt: Prompt::Text(String::new()), blob: None, ..submission.clone() };
    tx.put_item(key, Item::Submission(forgotten)).expiring(expires);
    Ok(submission.blob.clone())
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
