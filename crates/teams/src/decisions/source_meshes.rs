//! The decisions on source meshes: announced with the splat, uploaded after the verdict, and checked by a scorer.

use std::collections::BTreeMap;

use sn17_core::ledger::View;
use sn17_core::policy::Policy;
use sn17_core::state::{KeyHash, SubmissionState, Task, TaskState};
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_wire::originals::{BYTES_MAX, WITHIN_SECS};

use crate::decisions::warnings::is_mesh_late;
use crate::model::keys;
use crate::model::task::metadata::{MeshGap, TaskMetadata};
use crate::model::task::results;
use crate::model::task::source_mesh::{Expiry, MeshStage, SourceMesh, SourceMeshes};

/// A miner's notice that a source mesh follows its submission.
#[derive(Clone, Copy, Debug)]
pub struct AnnouncedMesh {
    pub bytes: u64,
    pub ticket_sha256: [u8; 32],
}

/// A source mesh as the client sees it.
#[derive(Clone, Copy, Debug)]
pub struct SourceMeshOffer {
    pub bytes: u64,
    /// Whether the mesh is uploaded and has passed its check.
    pub is_ready: bool,
    /// Whether the mesh is stored beside its kept or archived splat.
    pub is_kept: bool,
}

/// What the host does when a miner asks about its source mesh.
#[derive(Debug)]
pub enum UploadStep<'a> {
    /// The verdict on the splat, or the check of the mesh, is pending.
    Wait,
    /// Request the upload, or the check if the upload has arrived.
    UploadOrCheck,
    /// The mesh has passed its check. Store the mesh for as long as this task.
    Retain(&'a Task),
    /// The mesh has failed its check for this reason.
    Reject(&'a Task, &'a str),
    /// No client can get the mesh, for this reason. The miner keeps its copy.
    Unwanted(&'static str),
    /// The task is gone, so the miner deletes its copy too (LB-3).
    TaskGone,
}

/// `view` contains the task and the miner's submission.
pub fn next_step<'a>(
    view: &'a View,
    id: TaskId,
    mesh: &'a SourceMesh,
    now: UnixMs,
    policy: &Policy,
) -> UploadStep<'a> {
    if awaits_verdict(view, id, mesh.hotkey, policy) {
        return UploadStep::Wait;
    }
    let task = match view.task(id) {
        Some((_, task)) if results::is_delivered(task, mesh.hotkey, policy) => task,
        Some(_) => return UploadStep::Unwanted("its splat is not among the task's results"),
        None if policy.waits_for_originals() && !mesh.is_task_deleted => {
            return UploadStep::Unwanted("its task has expired, or was deleted before the result arrived");
        }
        None => return UploadStep::TaskGone,
    };
    match &mesh.stage {
        MeshStage::Uploaded if mesh.check_due.is_some_and(|due| now < due) => UploadStep::Wait,
        MeshStage::Announced | MeshStage::Uploaded => UploadStep::UploadOrCheck,
        MeshStage::Checked | MeshStage::Kept => UploadStep::Retain(task),
        MeshStage::Refused(reason) => UploadStep::Reject(task, reason),
    }
}

/// Returns whether the ticket is valid. The ticket is invalid if the miner has already uploaded a mesh with another ticket.
pub fn announce(
    tx: &mut Transaction<'_>,
    id: TaskId,
    hotkey: Hotkey,
    announced: AnnouncedMesh,
) -> Decision<bool> {
    let AnnouncedMesh { bytes, ticket_sha256 } = announced;
    let mut meshes = tx.get(&keys::source_meshes(id))?.unwrap_or_default().0;
    match meshes.iter().find(|mesh| mesh.hotkey == hotkey) {
        Some(earlier) if earlier.ticket_sha256 == ticket_sha256 => return Ok(true),
        Some(earlier) if earlier.stage != MeshStage::Announced => return Ok(false),
        Some(_) | None => meshes.retain(|mesh| mesh.hotkey != hotkey),
    }
    let stage = if (1..=BYTES_MAX).contains(&bytes) {
        MeshStage::Announced
    } else {
        MeshStage::Refused(format!(
            "it has {bytes} bytes, but must have 1 to {BYTES_MAX}; configure the generator for smaller textures \
             or fewer triangles"
        ))
    };
    meshes.push(SourceMesh {
        hotkey,
        bytes,
        ticket_sha256,
        stage,
        expiry: Expiry::At(tx.now.plus_secs(tx.policy.submissions.lifetime_secs)),
        check_due: None,
        announced: Some(tx.now),
        is_task_deleted: false,
    });
    tx.put(&keys::source_meshes(id), &SourceMeshes(meshes))?;
    Ok(true)
}

/// Moves an unchecked mesh to another stage. A checked or rejected mesh does not change.
pub fn advance(tx: &mut Transaction<'_>, id: TaskId, hotkey: Hotkey, stage: &MeshStage) -> Decision<()> {
    let mut meshes = tx.get(&keys::source_meshes(id))?.unwrap_or_default().0;
    let Some(mesh) = meshes.iter_mut().find(|mesh| mesh.hotkey == hotkey && mesh.is_unchecked()) else {
        return Ok(());
    };
    mesh.stage = stage.clone();
    let rules = &tx.policy.submissions;
    match stage {
        MeshStage::Announced => {}
        MeshStage::Uploaded => mesh.check_due = Some(tx.now.plus_secs(rules.resend_secs)),
        MeshStage::Checked | MeshStage::Kept | MeshStage::Refused(_) => {
            mesh.extend_to(tx.now.plus_secs(rules.lifetime_secs));
        }
    }
    tx.put(&keys::source_meshes(id), &SourceMeshes(meshes))
}

/// Restarts the lifetime of a task's source meshes. The transaction may run as of an earlier time than `now`.
pub fn renew(tx: &mut Transaction<'_>, id: TaskId, now: UnixMs) -> Decision<()> {
    let Some(SourceMeshes(mut meshes)) = tx.get(&keys::source_meshes(id))? else { return Ok(()) };
    for mesh in &mut meshes {
        mesh.extend_to(now.plus_secs(tx.policy.submissions.lifetime_secs));
    }
    tx.put(&keys::source_meshes(id), &SourceMeshes(meshes))
}

/// Copies the state of the source meshes to the task's metadata, which lists read and which lives as long as the task.
pub fn store_gaps(tx: &mut Transaction<'_>, id: TaskId, owner: KeyHash) -> Decision<()> {
    let Some(mut metadata) = tx.get(&keys::metadata(owner, id))? else { return Ok(()) };
    let mut meshes = tx.get(&keys::source_meshes(id))?.unwrap_or_default().0;
    meshes.retain(|mesh| !mesh.is_expired(tx.now));
    metadata.update_mesh_gaps(&meshes);
    tx.put_if_changed(&keys::metadata(owner, id), &metadata)
}

/// The ready and the pending source meshes that a task's client can get, by miner.
pub fn offers(
    meshes: &[SourceMesh],
    task: &Task,
    now: UnixMs,
    policy: &Policy,
) -> BTreeMap<Hotkey, SourceMeshOffer> {
    let mut offers = BTreeMap::new();
    for mesh in meshes {
        if is_offered(mesh, task, now, policy) && results::is_delivered(task, mesh.hotkey, policy) {
            let offer = SourceMeshOffer {
                bytes: mesh.bytes,
                is_ready: mesh.gap().is_none(),
                is_kept: mesh.stage == MeshStage::Kept,
            };
            offers.insert(mesh.hotkey, offer);
        }
    }
    offers
}

/// Brings a task's gaps up to date for its client. The result must not be stored.
pub fn show_gaps(
    metadata: &mut TaskMetadata,
    meshes: &[SourceMesh],
    task: &Task,
    now: UnixMs,
    policy: &Policy,
) {
    for mesh in meshes {
        let is_delivered = results::is_delivered(task, mesh.hotkey, policy);
        let gap = gap_at(mesh, task, now, policy).filter(|_| is_delivered || policy.waits_for_originals());
        metadata.mesh_gaps.retain(|(hotkey, _)| *hotkey != mesh.hotkey);
        metadata.mesh_gaps.extend(gap.map(|gap| (mesh.hotkey, gap)));
    }
}

/// A competition's miner may never upload its mesh. Only the miner's own time counts, not the waits for the score and the check.
fn gap_at(mesh: &SourceMesh, task: &Task, now: UnixMs, policy: &Policy) -> Option<MeshGap> {
    let is_overdue = !policy.waits_for_originals()
        && mesh.stage == MeshStage::Announced
        && is_mesh_late(task, mesh.announced.unwrap_or_default(), WITHIN_SECS.into(), now);
    if is_overdue { Some(MeshGap::Overdue) } else { mesh.gap() }
}

/// The library accepts a source mesh at any time, but clients and deliveries must not wait for the mesh forever.
fn is_offered(mesh: &SourceMesh, task: &Task, now: UnixMs, policy: &Policy) -> bool {
    match gap_at(mesh, task, now, policy) {
        None => true,
        Some(MeshGap::Pending(since)) => !is_mesh_late(task, since, policy.submissions.lifetime_secs, now),
        Some(MeshGap::Refused(_) | MeshGap::Overdue) => false,
    }
}

/// Whether the upload must wait for the verdict on the splat. `view` contains the task and the submission.
fn awaits_verdict(view: &View, id: TaskId, hotkey: Hotkey, policy: &Policy) -> bool {
    if let Some((_, submission)) = view.submission(id, &hotkey) {
        return matches!(submission.state, SubmissionState::Submitted { .. });
    }
    // After a long outage, the submissions of an open task read as expired until the sweep has renewed them.
    let Some((_, task)) = view.task(id) else { return false };
    task.state == TaskState::Open
        && policy.waits_for_originals()
        && !results::is_delivered(task, hotkey, policy)
}
