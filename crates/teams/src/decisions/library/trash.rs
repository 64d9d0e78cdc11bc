//! Moves tasks of the library into and out of the trash.
//!
//! A task in the trash has [`Trashed`] in its metadata, and a [`TrashEntry`] by which the sweep finds the task. A deletion first
//! [claims](claim) the entry, and a restore deletes the entry, so only one of the two takes effect (LB-4).

use serde::{Deserialize, Serialize};
use sn17_core::record::{Record, RecordKey};
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{TaskId, UnixMs};

use crate::decisions::pending::{self, Work};
use crate::model::access::Caller;
use crate::model::task::TaskWithMetadata;
use crate::model::task::metadata::Trashed;

/// How long a task stays in the trash: 30 days.
pub const TRASH_SECS: u64 = 30 * 24 * 3600;

/// Schedules the deletion of a task. The entry outlives a task that is deleted directly, and the sweep then removes only the entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrashEntry {
    pub task: TaskId,
    pub purge_at: UnixMs,
    /// Set before the first file is deleted. The task can no longer be restored.
    pub is_claimed: bool,
}

impl Record for TrashEntry {
    const KIND: &'static str = "trash";
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TrashRejection {
    #[error("there is no such task")]
    UnknownTask,
    #[error(
        "only tasks in the library can go to the trash, and this task expires by itself: delete the task to remove it now"
    )]
    OutsideLibrary,
    #[error(
        "the task is not in the trash, so it was not deleted: somebody may have restored it; to delete it, move it to the trash first"
    )]
    NotInTrash,
    #[error("the task cannot be restored, because the deletion of its files has begun")]
    DeletionBegun,
}

impl TrashEntry {
    fn new(task: TaskId, trashed: &Trashed) -> Self {
        Self { task, purge_at: purge_time(trashed), is_claimed: false }
    }

    /// Entries are ordered by when they are due.
    pub fn key(&self) -> RecordKey<Self> {
        RecordKey::new(format!("{:016x}/{}", self.purge_at.0, self.task))
    }

    /// An id that sorts after the ids of exactly those entries that are due at `now`.
    pub fn last_due_id(now: UnixMs) -> String {
        format!("{:016x}/~", now.0)
    }
}

pub const fn purge_time(trashed: &Trashed) -> UnixMs {
    trashed.at.plus_secs(TRASH_SECS)
}

/// Moves a task to the trash. Returns false if the task was already there, in which case its 30 days do not restart.
pub fn trash(
    tx: &mut Transaction<'_>,
    caller: &Caller,
    id: TaskId,
) -> Decision<Result<bool, TrashRejection>> {
    let Some(mut task) = visible_task(tx, caller, id)? else { return Ok(Err(TrashRejection::UnknownTask)) };
    if !task.item.retention.is_library() {
        return Ok(Err(TrashRejection::OutsideLibrary));
    }
    if task.metadata.trashed.is_some() {
        return Ok(Ok(false));
    }
    let trashed = Trashed { at: tx.now, by: caller.key.owner.clone() };
    let entry = TrashEntry::new(id, &trashed);
    tx.create(&entry.key(), &entry);
    task.metadata.trashed = Some(trashed);
    pending::update_assets(tx, &task)?;
    task.save(tx).map(|()| Ok(true))
}

/// Takes a task out of the trash. Returns false if the task was not in the trash.
pub fn restore(
    tx: &mut Transaction<'_>,
    caller: &Caller,
    id: TaskId,
) -> Decision<Result<bool, TrashRejection>> {
    let Some(mut task) = visible_task(tx, caller, id)? else { return Ok(Err(TrashRejection::UnknownTask)) };
    let Some(trashed) = task.metadata.trashed.take() else { return Ok(Ok(false)) };
    let key = TrashEntry::new(id, &trashed).key();
    let is_being_deleted = tx.get(&Work::TaskDeletion(id).key())?.is_some();
    if is_being_deleted || tx.get(&key)?.is_some_and(|entry| entry.is_claimed) {
        return Ok(Err(TrashRejection::DeletionBegun));
    }
    tx.delete(&key)?;
    pending::update_assets(tx, &task)?;
    task.save(tx).map(|()| Ok(true))
}

/// Rules out a restore, before the host deletes the entry's task. Returns false if the task has been restored or deleted.
pub fn claim(tx: &mut Transaction<'_>, entry: &TrashEntry) -> Decision<bool> {
    let Some(stored) = tx.get(&entry.key())? else { return Ok(false) };
    if !stored.is_claimed {
        tx.put(&entry.key(), &TrashEntry { is_claimed: true, ..stored })?;
    }
    Ok(true)
}

/// The entry of a task in the caller's trash.
pub fn entry_of(
    tx: &Transaction<'_>,
    caller: &Caller,
    id: TaskId,
) -> Decision<Result<TrashEntry, TrashRejection>> {
    let Some(task) = visible_task(tx, caller, id)? else { return Ok(Err(TrashRejection::UnknownTask)) };
    Ok(task.metadata.trashed.map(|trashed| TrashEntry::new(id, &trashed)).ok_or(TrashRejection::NotInTrash))
}

fn visible_task(tx: &Transaction<'_>, caller: &Caller, id: TaskId) -> Decision<Option<TaskWithMetadata>> {
    Ok(TaskWithMetadata::load(tx, id)?.filter(|task| caller.sees_tasks_of(task.item.owner)))
}
