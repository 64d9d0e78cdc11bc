//! Work that does not fit into the commit that causes it (rule 6 of `docs/design/lists.md`).
//!
//! The commit stores a [`PendingWork`] record. The request then does the work and deletes the record. If the request ends early,
//! the sweep finishes the work. All work is safe to repeat.

use serde::{Deserialize, Serialize};
use sn17_core::record::{Record, RecordKey};
use sn17_core::state::KeyHash;
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{TaskId, UnixMs};

use crate::model::id::{AssetId, BatchId};
use crate::model::task::TaskWithMetadata;

/// How long the sweep leaves new work to the request that has caused it.
pub const REQUEST_SECS: u64 = 15;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PendingWork {
    pub work: Work,
    /// When the sweep takes over.
    pub due: UnixMs,
    /// Counts the commits that have renewed the work, so that an earlier run does not count as having done it.
    renewals: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Work {
    /// A task has changed, and its assets must copy the change.
    Task(TaskId),
    TaskDeletion(TaskId),
    /// An asset has changed, and its tasks must follow.
    Asset(AssetId, NewLabels),
    /// `cursor` is the key of the last asset that is finished.
    Batch {
        id: BatchId,
        ending: Ending,
        cursor: Option<u64>,
    },
}

/// The labels that an asset's tasks get. Tags that colleagues have added to a task stay.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewLabels {
    pub is_renamed: bool,
    pub added_tags: Vec<String>,
    pub removed_tags: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Ending {
    Cancellation { includes_running: bool },
    Deletion { owner: KeyHash },
}

impl Record for PendingWork {
    const KIND: &'static str = "pending-work";
}

impl Work {
    /// Later work for the same subject replaces earlier work.
    pub fn key(&self) -> RecordKey<PendingWork> {
        match self {
            Self::Task(id) => RecordKey::new(format!("task/{id}")),
            Self::TaskDeletion(id) => RecordKey::new(format!("task-deletion/{id}")),
            Self::Asset(id, _) => asset_key(*id),
            Self::Batch { id, .. } => batch_key(*id),
        }
    }
}

pub fn asset_key(id: AssetId) -> RecordKey<PendingWork> {
    RecordKey::new(format!("asset/{id}"))
}

/// Sorts last, so that large batches do not keep the sweep from the short work.
pub fn batch_key(id: BatchId) -> RecordKey<PendingWork> {
    RecordKey::new(format!("whole-batch/{id}"))
}

pub fn add(tx: &mut Transaction<'_>, work: Work) -> Decision<PendingWork> {
    let key = work.key();
    let renewals = tx.get(&key)?.map_or(0, |earlier| earlier.renewals.wrapping_add(1));
    let pending = PendingWork { work, due: tx.now.plus_secs(REQUEST_SECS), renewals };
    tx.put(&key, &pending).map(|()| pending)
}

/// Has a task's assets copy the change that this commit makes to the task.
pub(crate) fn update_assets(tx: &mut Transaction<'_>, task: &TaskWithMetadata) -> Decision<()> {
    if task.metadata.versions.is_empty() { Ok(()) } else { add(tx, Work::Task(task.id)).map(drop) }
}

/// Ends the work that was read as `seen`, or leaves its `rest` to the next sweep. Work that has been renewed meanwhile stays.
pub fn finish(tx: &mut Transaction<'_>, seen: &PendingWork, rest: Option<&Work>) -> Decision<()> {
    let key = seen.work.key();
    match rest {
        _ if tx.get(&key)?.as_ref() != Some(seen) => Ok(()),
        Some(rest) => tx.put(&key, &PendingWork { work: rest.clone(), due: tx.now, ..*seen }),
        None => tx.delete(&key),
    }
}
