//! Archives the files of an ended task in the library. Archiving is safe to repeat, and copies only new files.

use sn17_core::state::Task;
use sn17_core::{TaskId, UnixMs, library};
use sn17_teams::decisions::library::archive::{self, ArchivedCopies};
use sn17_teams::model::library::filing::{self, Filed, LooseObject, Plan};
use sn17_teams::model::task::TaskWithMetadata;
use sn17_teams::model::task::metadata::assets_of;
use sn17_teams::model::task::source_mesh::{MeshStage, SourceMesh};

use crate::App;
use crate::assets::refresh_versions;
use crate::files::attached_images::{archive_attachments, kept_image_key, view_keys};
use crate::files::blobs::{blob_if_any, copy_if_any, delete_blobs};
use crate::files::pictures::{PICTURES, kept_key, picture_beside};
use crate::files::source_meshes::{checked_key, kept_source_mesh_key, source_meshes_as_of};
use crate::ports::{BlobKey, PortResult};
use crate::retry::{self, ATTEMPTS_MAX, Attempt};
use crate::transaction::{transact, transact_at};

/// Every blob that archiving may have written for this task, even in an attempt that a crash interrupted.
pub(crate) fn archived_blobs(id: TaskId, task: &Task) -> Vec<BlobKey> {
    let mut blobs = Vec::new();
    if !task.retention.is_library() {
        return blobs;
    }
    blobs.push(BlobKey(library::prompt_blob(id)));
    blobs.extend(view_keys(&library::prompt_blob(id)));
    for hotkey in filing::makers(task) {
        blobs.extend(blobs_beside(&library::splat_blob(id, &hotkey)));
    }
    blobs
}

/// The blobs of a kept or archived splat, its preview images, its source mesh and its generated image.
fn blobs_beside(splat: &str) -> Vec<BlobKey> {
    let pictures = PICTURES.into_iter().filter_map(|picture| kept_key(splat, picture));
    let others = kept_source_mesh_key(splat).into_iter().chain(kept_image_key(splat));
    pictures.chain(others).chain([BlobKey(splat.to_owned())]).collect()
}

/// Does nothing unless the task is in the library and has ended.
pub(crate) async fn archive_task(app: &App, id: TaskId) -> PortResult<()> {
    let pause = |conflicts| app.ports.ledger.pause_before_retry(conflicts);
    retry::until_done("a task", ATTEMPTS_MAX, pause, || try_to_archive(app, id)).await
}

async fn try_to_archive(app: &App, id: TaskId) -> PortResult<Attempt<()>> {
    let task = transact(app, move |tx| TaskWithMetadata::load(tx, id)).await?;
    let Some((ended, task)) = task.as_ref().and_then(|task| task.item.state.ended()).zip(task) else {
        return Ok(Attempt::Done(()));
    };
    // Before the commit below, after which no sweep would repeat a refresh that a crash has interrupted (BT-2).
    refresh_versions(app, id, &assets_of(&task.metadata)).await?;
    // Data that expired during a long outage is still stored, so it is read as of the task's end.
    let plan = transact_at(app, ended, move |tx| Plan::of(tx, id));
    let Some(plan) = plan.await? else { return Ok(Attempt::Done(())) };
    let mut copies = copy_into_library(app, &plan, ended).await?;
    copies.bytes += archive_attachments(app, &plan, &task.metadata).await?;
    let has_grown = copies.bytes > 0;
    let planned = plan.clone();
    let now = app.now();
    match transact_at(app, ended, move |tx| archive::commit(tx, &planned, &copies, now)).await? {
        Filed::Gone => return delete_blobs(app, &archived_blobs(id, &plan.task)).await.map(Attempt::Done),
        Filed::Outdated => return Ok(Attempt::Outdated),
        Filed::Done => {}
    }
    delete_kept_copies(app, &plan).await?;
    if has_grown && let Some(warning) = app.library().await?.state().warning {
        tracing::warn!("{warning}");
    }
    // One commit holds a limited number of results. The remaining results need a new plan.
    Ok(if plan.has_more { Attempt::Outdated } else { Attempt::Done(()) })
}

async fn copy_into_library(app: &App, plan: &Plan, as_of: UnixMs) -> PortResult<ArchivedCopies> {
    let id = plan.id;
    let mut copies = ArchivedCopies::default();
    if let Some(picture) = &plan.picture {
        copies.bytes += copy_needed(app, id, picture, Some(BlobKey(library::prompt_blob(id)))).await?;
    }
    for LooseObject { hotkey, blob } in &plan.objects {
        let archived = library::splat_blob(id, hotkey);
        for picture in PICTURES {
            let from = picture_beside(app, id, *hotkey, blob, picture).await?;
            copies.bytes += copy_if_any(app, from, kept_key(&archived, picture)).await?;
        }
        copies.bytes += copy_needed(app, id, blob, Some(BlobKey(archived))).await?;
    }
    for LooseObject { hotkey, blob } in unarchived_source_meshes(app, plan, as_of).await? {
        let archived = kept_source_mesh_key(&library::splat_blob(id, &hotkey));
        let bytes = copy_needed(app, id, &blob, archived).await?;
        copies.bytes += bytes;
        if bytes > 0 {
            copies.source_meshes.push(hotkey);
        } else {
            copies.lost_source_meshes.push(hotkey);
        }
    }
    Ok(copies)
}

/// Copies a file that should exist. A missing file is only logged, because the task's other files are still worth archiving.
async fn copy_needed(app: &App, id: TaskId, from: &str, to: Option<BlobKey>) -> PortResult<u64> {
    let file = blob_if_any(app, &BlobKey(from.to_owned())).await?;
    if file.is_none() {
        tracing::warn!(task.id = %id, blob = from, "a file is missing, and cannot be copied into the library");
    }
    copy_if_any(app, file, to).await
}

/// Deletes the copies from when an adopted task was a kept task. They would otherwise stay for a year, even if the task is deleted.
async fn delete_kept_copies(app: &App, plan: &Plan) -> PortResult<()> {
    let mut former: Vec<BlobKey> =
        plan.objects.iter().flat_map(|object| blobs_beside(&object.blob)).collect();
    former.extend(plan.picture.clone().map(BlobKey));
    former.extend(plan.picture.iter().flat_map(|front| view_keys(front)));
    former.retain(|blob| blob.0.starts_with(sn17_core::keeping::FOLDER));
    delete_blobs(app, &former).await
}

/// The checked source meshes that are not in the library yet, with their current blobs.
pub(crate) async fn unarchived_source_meshes(
    app: &App,
    plan: &Plan,
    as_of: UnixMs,
) -> PortResult<Vec<LooseObject>> {
    let mut loose = Vec::new();
    for SourceMesh { hotkey, stage, .. } in source_meshes_as_of(app, plan.id, as_of).await? {
        let moved_splat = plan.objects.iter().find(|object| object.hotkey == hotkey);
        let blob = match stage {
            MeshStage::Checked => Some(checked_key(plan.id, hotkey)),
            // A kept source mesh is stored beside its splat, and moves with the splat.
            MeshStage::Kept => moved_splat.and_then(|splat| kept_source_mesh_key(&splat.blob)),
            MeshStage::Announced | MeshStage::Uploaded | MeshStage::Refused(_) => None,
        };
        loose.extend(blob.map(|blob| LooseObject { hotkey, blob: blob.0 }));
    }
    Ok(loose)
}
