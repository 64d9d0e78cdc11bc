//! Keeps a task and its files beyond their default lifetime.

use sn17_core::keeping::{self, NotKept};
use sn17_core::ledger::LoadSpec;
use sn17_core::state::{Key, KeyHash, Prompt, Retention, Task};
use sn17_core::{Hotkey, TaskId};
use sn17_teams::decisions::library::retention::{self, KeepOutcome, KeptCopies};
use sn17_wire::v1::Storage;

use crate::files::attached_images::{keep_attachments, kept_image_key, view_keys};
use crate::files::blobs::{blob_if_any, copy_if_any, delete_blobs};
use crate::files::pictures::{PICTURES, kept_key};
use crate::files::source_meshes::{kept_source_mesh_key, source_mesh_blobs, store_mesh_gaps};
use crate::library::archive::archive_task;
use crate::library::metadata::metadata_of;
use crate::ports::{BlobKey, PortResult};
use crate::retry::{self, ATTEMPTS_MAX, Attempt};
use crate::transaction::transact_at;
use crate::{App, Caller};

impl App {
    /// Keeps a task that the caller [owns](App::owns). The retention period starts today.
    ///
    /// # Errors
    ///
    /// Fails if a port fails. The call is safe to repeat.
    pub async fn keep_task(&self, caller: &Caller, id: TaskId) -> PortResult<Result<(), NotKept>> {
        let kept = keep_files(self, caller.task_owner, id).await?;
        if kept.is_ok() {
            keep_late_source_meshes(self, caller.task_owner, id).await?;
        }
        Ok(kept)
    }

    /// The size of the caller's kept tasks, and the storage quota for them.
    pub async fn storage(&self, caller: &Caller) -> PortResult<Storage> {
        let view =
            self.ports.ledger.read(self.now(), LoadSpec::keys([Key::Storage(caller.task_owner)])).await?;
        Ok(Storage {
            used_bytes: view.kept_bytes(caller.task_owner, self.now()),
            limit_bytes: self.policy.tasks.kept_bytes_max,
        })
    }
}

/// Keeps the source meshes that passed their check after the task's files were copied, if the storage quota allows.
pub(crate) async fn keep_late_source_meshes(app: &App, owner: KeyHash, id: TaskId) -> PortResult<()> {
    if !source_mesh_blobs(app, id).await?.is_empty()
        && let Err(reason) = keep_files(app, owner, id).await?
    {
        tracing::warn!(task.id = %id, %reason, "a source mesh could not be kept with its task");
    }
    Ok(())
}

/// Archives a task in the library. For a kept task, copies the results that arrived late, if the storage quota allows.
pub(crate) async fn keep_late_results(app: &App, id: TaskId, task: &Task) -> PortResult<()> {
    if task.retention.is_library() {
        return archive_task(app, id).await;
    }
    let may_have_late_results = app.policy.presence_rules().is_some() && task.retention != Retention::Expires;
    if may_have_late_results && let Err(reason) = keep_files(app, task.owner, id).await? {
        tracing::warn!(task.id = %id, %reason, "a late result could not be kept with its task");
    }
    Ok(())
}

/// Retries if a late result arrives during the copy.
async fn keep_files(app: &App, owner: KeyHash, id: TaskId) -> PortResult<Result<(), NotKept>> {
    let pause = |conflicts| app.ports.ledger.pause_before_retry(conflicts);
    retry::until_done("a task", ATTEMPTS_MAX, pause, || try_to_keep_files(app, owner, id)).await
}

async fn try_to_keep_files(
    app: &App,
    owner: KeyHash,
    id: TaskId,
) -> PortResult<Attempt<Result<(), NotKept>>> {
    let now = app.now();

    let view = app.ports.ledger.read(now, LoadSpec::keys([Key::Task(id), Key::Storage(owner)])).await?;
    let Some((_, task)) = view.task(id) else { return Ok(Attempt::Done(Err(NotKept::NoResult))) };
    if task.retention.is_library() {
        return archive_task(app, id).await.map(|()| Attempt::Done(Ok(())));
    }
    store_mesh_gaps(app, id, task).await?;
    let offers = app.source_meshes(id, task).await?;
    let source_meshes = match retention::plan_keeping(&view, id, offers, now, &app.policy.tasks) {
        Ok(Some(source_meshes)) => source_meshes,
        Ok(None) => return Ok(Attempt::Done(Ok(()))),
        Err(reason) => return Ok(Attempt::Done(Err(reason))),
    };
    // A file that is already kept is copied onto itself, which resets its age in the store.
    let renamed = keeping::renamed(id, task);

    let bytes = copy_files(app, id, task, &renamed, &source_meshes).await?;
    let copies = KeptCopies { task: task.clone(), bytes, source_meshes };
    match transact_at(app, now, move |tx| retention::keep(tx, id, &copies)).await? {
        KeepOutcome::Kept => Ok(Attempt::Done(Ok(()))),
        KeepOutcome::Outdated => Ok(Attempt::Outdated),
        KeepOutcome::Rejected { reason, was_kept } => {
            if !was_kept {
                delete_blobs(app, &blobs_of(&renamed)).await?;
            }
            Ok(Attempt::Done(Err(reason)))
        }
    }
}

/// Copies a task's downloadable files to the blobs that `kept` names. Returns the number of bytes.
async fn copy_files(
    app: &App,
    id: TaskId,
    task: &Task,
    kept: &Task,
    source_meshes: &[Hotkey],
) -> PortResult<u64> {
    let mut bytes = keep_attachments(app, id, task, kept, &metadata_of(app, id, task).await?).await?;
    for (result, kept) in task.results.iter().zip(&kept.results) {
        let splat = blob_if_any(app, &BlobKey(result.blob.clone())).await?;
        bytes += copy_if_any(app, splat, Some(BlobKey(kept.blob.clone()))).await?;
        if source_meshes.contains(&result.hotkey) {
            let source_mesh = app.result_source_mesh(id, task, result).await?.map(|(_, blob)| blob);
            bytes += copy_if_any(app, source_mesh, kept_source_mesh_key(&kept.blob)).await?;
        }
        for picture in PICTURES {
            let from = app.result_picture(id, result, picture).await?;
            bytes += copy_if_any(app, from, kept_key(&kept.blob, picture)).await?;
        }
    }
    Ok(bytes + copy_if_any(app, app.prompt_picture(task).await?, prompt_blob(kept)).await?)
}

/// The blobs of a task's input image and splats. A kept or archived task also has preview images and source meshes.
pub(crate) fn blobs_of(task: &Task) -> Vec<BlobKey> {
    let mut blobs = Vec::from_iter(prompt_blob(task));
    blobs.extend(prompt_blob(task).into_iter().flat_map(|front| view_keys(&front.0)));
    for result in &task.results {
        blobs.push(BlobKey(result.blob.clone()));
        blobs.extend(kept_source_mesh_key(&result.blob));
        blobs.extend(kept_image_key(&result.blob));
        blobs.extend(PICTURES.into_iter().filter_map(|picture| kept_key(&result.blob, picture)));
    }
    blobs
}

fn prompt_blob(task: &Task) -> Option<BlobKey> {
    match &task.prompt {
        Prompt::Image { blob, .. } => Some(BlobKey(blob.clone())),
        Prompt::Text(_) => None,
    }
}
