//! Stops the tasks of a person who is being removed, and takes back their public links.

use sn17_core::state::{KeyHash, Task, TaskState};
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{TaskId, sharing};

use crate::decisions::asset::wishes::{self, has_begun};
use crate::model::task::TaskWithMetadata;
use crate::model::task::metadata::TaskMetadata;

/// Whether one of these accounts requested a task. A competition does not record who requested a team's task.
pub fn is_requested_by(accounts: &[KeyHash], task: &Task, metadata: &TaskMetadata) -> bool {
    let requester = metadata.requester.as_ref().and_then(|requester| requester.account);
    accounts.contains(&requester.unwrap_or(task.owner))
}

/// Cancels a task that only waits, keeps further miners off a running task, and ends a public link.
pub fn wind_up(tx: &mut Transaction<'_>, id: TaskId) -> Decision<()> {
    let Some(task) = tx.task(id)? else { return Ok(()) };
    if task.state != TaskState::Open {
        return sharing::unshare(tx, id);
    }
    // A competition cannot restrict a task to its current miners.
    if has_begun(task) && !tx.policy.has_entries() {
        return Ok(());
    }
    TaskWithMetadata::load(tx, id)?.map_or(Ok(()), |mut task| wishes::stop(tx, &mut task, false))
}
