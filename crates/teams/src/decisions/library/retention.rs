//! Changes the [`Retention`] of an existing task.

use std::collections::BTreeMap;

use sn17_core::keeping::{self, NotKept};
use sn17_core::ledger::{Effect, View};
use sn17_core::policy::TaskRules;
use sn17_core::state::{Item, Kept, LibraryAdmission, Retention, Task, TaskState};
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{Hotkey, TaskId, UnixMs};

use crate::decisions::source_meshes::SourceMeshOffer;
use crate::model::keys;
use crate::model::library::catalogue::Shelving;
use crate::model::task::TaskWithMetadata;
use crate::model::task::metadata::{TaskMetadata, may_have_metadata};
use crate::model::task::source_mesh::{MeshStage, SourceMeshes};

/// The files that the host has copied to the folder of kept tasks.
#[derive(Clone, Debug)]
pub struct KeptCopies {
    /// The task as it was before the copy.
    pub task: Task,
    pub bytes: u64,
    /// The miners whose source meshes were copied.
    pub source_meshes: Vec<Hotkey>,
}

#[derive(Clone, Copy, Debug)]
pub enum KeepOutcome {
    Kept,
    /// A result arrived during the copy, so the host must start again.
    Outdated,
    /// The host must delete the copies, unless the task was kept before and so refers to the same blobs.
    Rejected {
        reason: NotKept,
        was_kept: bool,
    },
}

/// The miners whose source meshes must be copied with a task's other files. Returns `None` if everything was already kept today.
///
/// `view` contains the task and its owner's storage.
pub fn plan_keeping(
    view: &View,
    id: TaskId,
    mut offers: BTreeMap<Hotkey, SourceMeshOffer>,
    now: UnixMs,
    rules: &TaskRules,
) -> Result<Option<Vec<Hotkey>>, NotKept> {
    let (row, task) = view.task(id).ok_or(NotKept::NoResult)?;
    offers
        .retain(|hotkey, offer| offer.is_ready && task.results.iter().any(|result| result.hotkey == *hotkey));
    let splat_bytes: u64 = task.results.iter().map(|result| result.bytes).sum();
    let mesh_bytes: u64 = offers.values().map(|offer| offer.bytes).sum();
    keeping::check(view, task, splat_bytes + mesh_bytes, now, rules)?;
    let is_kept_today = row.expires >= Some(keeping::until(now, rules))
        && task.results.iter().all(|result| result.blob.starts_with(keeping::FOLDER))
        && offers.values().all(|offer| offer.is_kept);
    Ok((!is_kept_today).then(|| offers.into_keys().collect()))
}

/// Keeps a task, its metadata and its source meshes for the policy's `kept_days`.
pub fn keep(tx: &mut Transaction<'_>, id: TaskId, copies: &KeptCopies) -> Decision<KeepOutcome> {
    let metadata_key = keys::metadata(copies.task.owner, id);
    let metadata = if may_have_metadata(&copies.task, tx.policy) { tx.get(&metadata_key)? } else { None };
    let meshes = if copies.source_meshes.is_empty() { None } else { tx.get(&keys::source_meshes(id))? };
    let Some(task) = tx.task(id)? else {
        return Ok(KeepOutcome::Rejected { reason: NotKept::NoResult, was_kept: false });
    };
    if task.results.len() != copies.task.results.len() {
        return Ok(KeepOutcome::Outdated);
    }
    let until = keeping::until(tx.now, &tx.policy.tasks);
    if !task.retention.is_library() {
        // A task that is kept already is kept anew, and counts once.
        let kept = Kept { until, bytes: copies.bytes };
        let mut renamed = keeping::renamed(id, task);
        renamed.retention = Retention::Kept(kept);
        let view = keeping::load_beside(tx, &renamed)?;
        if let Err(reason) = keeping::check(view, task, kept.bytes, tx.now, &tx.policy.tasks) {
            return Ok(KeepOutcome::Rejected { reason, was_kept: task.retention != Retention::Expires });
        }
        keeping::recount(tx, task.owner, task.retention.kept(), Some(kept))?;
        if let Some(share) = task.share_key().filter(|share| view.get(share).is_some()) {
            tx.put_item(share, Item::Share(id)).expiring(until);
        }
        tx.put_task(id, renamed).expiring(until);
    }

    if let Some(metadata) =
        metadata.filter(|metadata| metadata.expires().is_some_and(|expires| expires < until))
    {
        tx.put(&metadata_key, &TaskMetadata { archival: Shelving::Expiring(until), ..metadata })?;
    }
    if let Some(SourceMeshes(mut meshes)) = meshes {
        for mesh in &mut meshes {
            if copies.source_meshes.contains(&mesh.hotkey) && mesh.gap().is_none() {
                mesh.stage = MeshStage::Kept;
                mesh.extend_to(until);
            }
        }
        tx.put(&keys::source_meshes(id), &SourceMeshes(meshes))?;
    }
    Ok(KeepOutcome::Kept)
}

/// Adds a task to the library. If the task has ended, a timer starts the archiving of its files.
pub fn adopt(tx: &mut Transaction<'_>, id: TaskId) -> Decision<()> {
    let Some(mut task) = TaskWithMetadata::load(tx, id)?.filter(|task| !task.item.retention.is_library())
    else {
        return Ok(());
    };
    task.metadata.archival = Shelving::Unfiled;
    task.metadata.index(&task.item.prompt);
    task.save_metadata(tx)?;

    let Some(before) = tx.task(id)? else { return Ok(()) };
    let view = keeping::load_beside(tx, before)?;
    let mut adopted = before.clone();
    adopted.retention = Retention::Library { admission: LibraryAdmission::Adopted, bytes: 0 };
    let timer = (before.state != TaskState::Open).then_some(Effect::Timer { task: id, at: tx.now });
    tx.put_task(id, adopted).with_expiry(None).causing(timer);
    if let Some(share) = before.share_key().filter(|share| view.get(share).is_some()) {
        tx.put_item(share, Item::Share(id)).with_expiry(None);
    }
    before.retention.kept().map_or(Ok(()), |kept| keeping::recount(tx, before.owner, Some(kept), None))
}
