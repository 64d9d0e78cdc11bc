//! Records that the files of an ended task are copied into the library. The code also calls this "filing".

use sn17_core::state::{Item, Key, Prompt, Retention, Submission, Task};
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{Hotkey, UnixMs, library, ss58};

use crate::decisions::library::quota;
use crate::decisions::members::names_by_hotkey;
use crate::model::keys;
use crate::model::library::catalogue::{Maker, Progress, Shelving};
use crate::model::library::filing::{Filed, Plan};
use crate::model::task::source_mesh::{Expiry, MeshStage, SourceMesh, SourceMeshes};

/// What the host has copied for a [`Plan`].
#[derive(Clone, Debug, Default)]
pub struct ArchivedCopies {
    pub bytes: u64,
    /// The miners whose source meshes were copied.
    pub source_meshes: Vec<Hotkey>,
    /// The miners whose checked source meshes expired before the copy.
    pub lost_source_meshes: Vec<Hotkey>,
}

/// Points a task at its copies, and adds their size to the library.
///
/// The transaction runs as of the task's end, so that it sees what has expired during an outage. `now` is the real time.
pub fn commit(
    tx: &mut Transaction<'_>,
    plan: &Plan,
    copies: &ArchivedCopies,
    now: UnixMs,
) -> Decision<Filed> {
    let metadata_key = keys::metadata(plan.task.owner, plan.id);
    let meshes_key = keys::source_meshes(plan.id);
    tx.prefetch([metadata_key.name(), meshes_key.name()])?;
    let stored_meshes = tx.get(&meshes_key)?.unwrap_or_default().0;
    let meshes: Vec<_> = stored_meshes.iter().cloned().map(|mesh| archived(mesh, copies)).collect();
    let stored_metadata = tx.get(&metadata_key)?;
    let mut metadata = stored_metadata.clone().unwrap_or_default();

    let has_pending_mesh =
        meshes.iter().any(|mesh| !matches!(mesh.stage, MeshStage::Kept | MeshStage::Refused(_)));
    let expects_more = plan.has_more || has_pending_mesh || plan.expects_late_object(now);
    metadata.archival = if expects_more { Shelving::Unfiled } else { Shelving::Filed };
    metadata.final_status = Some(Progress::of(&plan.task));
    metadata.update_mesh_gaps(&meshes);
    metadata.index(&plan.task.prompt);
    // An ended task gets no further holder.
    if metadata.makers.is_empty() && !plan.task.holders.is_empty() {
        metadata.makers = named_holders(tx, &plan.task)?;
    }
    let has_new_files =
        plan.picture.is_some() || !plan.objects.is_empty() || !copies.source_meshes.is_empty();
    if !has_new_files && meshes == stored_meshes && stored_metadata.as_ref() == Some(&metadata) {
        return Ok(Filed::Done);
    }

    tx.prefetch((copies.bytes > 0).then(|| keys::library().name()))?;
    let submissions = plan.objects.iter().map(|object| Key::Submission(plan.id, object.hotkey));
    let Some((row, task)) = tx.load_keys(submissions.chain([Key::Task(plan.id)]))?.task(plan.id) else {
        return Ok(Filed::Gone);
    };
    if row.rev != plan.rev {
        return Ok(Filed::Outdated);
    }
    metadata.uploads.extend(point_at_copies(tx, plan, task.clone(), copies.bytes)?);
    tx.put(&metadata_key, &metadata)?;
    tx.put_if_changed(&meshes_key, &SourceMeshes(meshes))?;
    quota::resize(tx, copies.bytes, 0)?;
    Ok(Filed::Done)
}

/// Lets a task and its submissions name the copies, and returns the blobs that the submissions named before. The submissions stay
/// with the task, because they hold the results' metrics and the reasons for rejections.
fn point_at_copies(
    tx: &mut Transaction<'_>,
    plan: &Plan,
    mut task: Task,
    added_bytes: u64,
) -> Decision<Vec<String>> {
    let id = plan.id;
    let mut uploads = Vec::new();
    for hotkey in plan.objects.iter().map(|object| object.hotkey) {
        let blob = library::splat_blob(id, &hotkey);
        if let Some(result) = task.results.iter_mut().find(|result| result.hotkey == hotkey) {
            result.blob.clone_from(&blob);
        }
        // A submission without a blob belongs to a task that is being deleted.
        if let Some(submission @ Submission { blob: Some(upload), .. }) = tx.submission(id, hotkey)? {
            uploads.push(upload.clone());
            let archived = Submission { blob: Some(blob), ..submission.clone() };
            tx.put_item(Key::Submission(id, hotkey), Item::Submission(archived)).with_expiry(None);
        }
    }
    if let Prompt::Image { blob, .. } = &mut task.prompt {
        *blob = library::prompt_blob(id);
    }
    if let Retention::Library { bytes, .. } = &mut task.retention {
        *bytes += added_bytes;
    }
    tx.put_task(id, task).with_expiry(None);
    Ok(uploads)
}

/// No ticket expires in the library (LB-3), and a lost mesh is requested again.
fn archived(mut mesh: SourceMesh, copies: &ArchivedCopies) -> SourceMesh {
    mesh.expiry = Expiry::Never;
    if copies.source_meshes.contains(&mesh.hotkey) {
        mesh.stage = MeshStage::Kept;
    } else if copies.lost_source_meshes.contains(&mesh.hotkey) && mesh.stage == MeshStage::Checked {
        mesh.stage = MeshStage::Announced;
    }
    mesh
}

fn named_holders(tx: &Transaction<'_>, task: &Task) -> Decision<Vec<Maker>> {
    let mut names = names_by_hotkey(tx.list()?);
    let hotkeys = task.holders.iter().map(|holder| holder.hotkey);
    Ok(hotkeys
        .map(|hotkey| Maker { hotkey, name: names.remove(&hotkey).unwrap_or_else(|| ss58::encode(&hotkey)) })
        .collect())
}
