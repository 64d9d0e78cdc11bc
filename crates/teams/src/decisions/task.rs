//! Creates, loads and saves a task with its metadata.

use sn17_core::state::{Task, TaskState};
use sn17_core::task::creation::{self, AcceptedRequest, Created};
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{TaskId, keeping};

use crate::model::keys;
use crate::model::library::catalogue::Shelving;
use crate::model::task::TaskWithMetadata;
use crate::model::task::metadata::{TaskMetadata, has_labels};

/// An accepted request, with what only teams know about its task.
#[derive(Clone, Debug)]
pub struct RequestWithMetadata {
    pub accepted: AcceptedRequest,
    pub metadata: TaskMetadata,
}

/// Returns the id of the new task, or of the task that an earlier request with the same idempotency key created.
pub fn create(tx: &mut Transaction<'_>, request: &RequestWithMetadata) -> Decision<TaskId> {
    let accepted = &request.accepted;
    let Created { id, latest_expiry } = creation::create(tx, accepted)?;
    if let Some(expiry) = latest_expiry.filter(|_| tx.policy.has_entries()) {
        let mut metadata = request.metadata.clone();
        if !accepted.is_for_library {
            metadata.archival = Shelving::Expiring(expiry);
        }
        metadata.requested_results = accepted.results.filter(|results| *results > 1);
        metadata.index(&accepted.task.prompt);
        tx.create(&keys::metadata(accepted.task.owner, id), &metadata);
    }
    Ok(id)
}

impl TaskWithMetadata {
    pub fn load(tx: &Transaction<'_>, id: TaskId) -> Decision<Option<Self>> {
        let Some(item) = tx.task(id)? else { return Ok(None) };
        Ok(Some(Self { id, item: item.clone(), metadata: stored_metadata(tx, id, item)? }))
    }

    /// Writes the item even if only the metadata has changed. The write wakes the clients that follow the task, and conflicts with
    /// a concurrent move or deletion.
    pub fn save(self, tx: &mut Transaction<'_>) -> Decision<()> {
        self.save_metadata(tx)?;
        tx.put_task(self.id, self.item);
        Ok(())
    }

    /// Writes the metadata if it has changed, and leaves the item to another rule.
    pub fn save_metadata(&self, tx: &mut Transaction<'_>) -> Decision<()> {
        if stored_metadata(tx, self.id, &self.item)? == self.metadata {
            return Ok(());
        }
        tx.put(&keys::metadata(self.item.owner, self.id), &self.metadata)
    }
}

fn stored_metadata(tx: &Transaction<'_>, id: TaskId, task: &Task) -> Decision<TaskMetadata> {
    Ok(tx.get(&keys::metadata(task.owner, id))?.unwrap_or_else(|| blank_metadata(tx, task)))
}

/// An ended task can be kept concurrently, so its record lasts as long as a task that is kept today. In a competition, an open
/// task's record expires with the task, and keeping the task later extends the record.
fn blank_metadata(tx: &Transaction<'_>, task: &Task) -> TaskMetadata {
    let expires_with_task = task.state == TaskState::Open && !has_labels(task, tx.policy);
    let until = match task.clock().filter(|_| expires_with_task) {
        Some(clock) => clock.deadline.plus_secs(tx.policy.tasks.lifetime_secs),
        None => keeping::until(tx.now, &tx.policy.tasks),
    };
    TaskMetadata { archival: Shelving::Expiring(until), ..TaskMetadata::default() }
}
