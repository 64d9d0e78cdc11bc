//! Deletes a task, and everything that may quote its prompt. The host deletes the blobs.

use crate::state::{Item, Key, Prompt, Submission, SubmissionState, Task, TaskState};
use crate::transaction::{Decision, Transaction};
use crate::{Hotkey, TaskId, keeping};

/// Deletes an ended task, and frees its storage. Returns the task, or `None` if the task is open or gone.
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
