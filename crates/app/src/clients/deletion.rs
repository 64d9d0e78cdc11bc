//! Cancels and deletes tasks.

use sn17_core::ledger::LoadSpec;
use sn17_core::state::{Key, Task};
use sn17_core::task::deletion::forget_submission;
use sn17_core::task::ending;
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{Hotkey, TaskId};
use sn17_teams::decisions::asset::versions;
use sn17_teams::decisions::library::deletion;
use sn17_teams::decisions::pending::{self, PendingWork, Work};
use sn17_teams::decisions::queue::messages;
use sn17_teams::model::access::Caller;
use sn17_teams::model::id::AssetId;
use sn17_teams::model::library::filing;
use sn17_teams::model::task::metadata::assets_of;

use crate::App;
use crate::assets::finish_work;
use crate::files::attached_images::uploaded_attachments;
use crate::files::blobs::delete_blobs;
use crate::files::input_images::prompt_key;
use crate::files::meshes::variants::mesh_blobs;
use crate::files::pictures::preview_keys;
use crate::files::source_meshes::source_mesh_blobs;
use crate::library::archive::archived_blobs;
use crate::library::keeping::blobs_of;
use crate::library::metadata::metadata_of;
use crate::ports::{BlobKey, PortResult};
use crate::transaction::transact;

impl App {
    /// Ends an open task without a result. Returns false if the caller has no task with this id.
    pub async fn cancel_task(&self, caller: &Caller, id: TaskId) -> PortResult<bool> {
        if self.task_of(caller, id).await?.is_none() {
            return Ok(false);
        }
        cancel_any_task(self, id).await.map(|()| true)
    }

    /// Deletes a task with its prompt, images, splats and meshes. Returns false if the caller has no task with this id.
    ///
    /// An open task is cancelled first. The proof of the miners' consent remains, without the prompt (SB-5). A submission
    /// that waits for its score is left to expire.
    ///
    /// # Errors
    ///
    /// Fails if a port fails. The blobs are deleted before the task, so a failed call can be retried.
    pub async fn delete_task(&self, caller: &Caller, id: TaskId) -> PortResult<bool> {
        let was_there = self.task_of(caller, id).await?.is_some() && delete_any_task(self, id).await?;
        if was_there {
            log_change(caller, id, "a task was deleted");
        }
        Ok(was_there)
    }
}

/// Records who removed or restored a task. The log never contains a task's prompt or name.
pub(super) fn log_change(caller: &Caller, id: TaskId, message: &str) {
    let team = caller.team.as_deref();
    tracing::info!(task.id = %id, key = caller.key.prefix, owner = caller.key.owner, team, "{message}");
}

async fn cancel_any_task(app: &App, id: TaskId) -> PortResult<()> {
    transact(app, move |tx| ending::cancel(tx, id)).await.map(drop)
}

/// The deletion of a task in the library is finished even if the request is interrupted, and rules out a restore (LB-4).
pub(crate) async fn delete_any_task(app: &App, id: TaskId) -> PortResult<bool> {
    let pending = transact(app, move |tx| begin_deletion(tx, id)).await?;
    let was_there = Box::pin(delete_with_files(app, id)).await?;
    if let Some(pending) = pending {
        finish_work(app, pending, None).await?;
    }
    Ok(was_there)
}

fn begin_deletion(tx: &mut Transaction<'_>, id: TaskId) -> Decision<Option<PendingWork>> {
    let work = Work::TaskDeletion(id);
    match tx.task(id)? {
        Some(task) if task.retention.is_library() => pending::add(tx, work).map(Some),
        Some(_) => Ok(None),
        None => tx.get(&work.key()),
    }
}

async fn delete_with_files(app: &App, id: TaskId) -> PortResult<bool> {
    cancel_any_task(app, id).await?;
    let view = app.ports.ledger.read(app.now(), LoadSpec::keys([Key::Task(id)])).await?;
    let Some(task) = view.task(id).map(|(_, task)| task.clone()) else { return Ok(false) };
    let makers: Vec<Hotkey> = filing::makers(&task).collect();
    let mut blobs: Vec<BlobKey> = makers.iter().flat_map(|hotkey| preview_keys(id, *hotkey)).collect();
    let rejected = app.rejected_results(id, &task).await?;
    let results = task.results.iter().chain(rejected.iter().map(|rejected| &rejected.result));
    let meshed: Vec<Hotkey> = results.map(|result| result.hotkey).collect();
    blobs.extend(mesh_blobs(app, id, &meshed).await?);
    blobs.extend(source_mesh_blobs(app, id).await?);
    for hotkey in makers {
        blobs.extend(transact(app, move |tx| forget_submission(tx, id, hotkey)).await?.map(BlobKey));
    }
    let mut assets = Vec::new();
    if task.retention.is_library() {
        // Read after the submissions, because concurrent archiving moves these blob names from the submissions to the metadata.
        let metadata = metadata_of(app, id, &task).await?;
        assets = assets_of(&metadata);
        blobs.extend(metadata.uploads.into_iter().map(BlobKey));
    }
    blobs.extend(blobs_of(&task));
    blobs.extend(archived_blobs(id, &task));
    blobs.push(prompt_key(id));
    blobs.extend(uploaded_attachments(id, &task));
    blobs.sort_by(|one, other| one.0.cmp(&other.0));
    blobs.dedup();
    delete_blobs(app, &blobs).await?;
    forget_messages(app, id, &task).await?;
    forget_versions(app, id, &assets).await?;
    let deleted = transact(app, move |tx| deletion::delete(tx, id)).await?;
    // The timer of the task's end may have copied the prompt into its versions again.
    forget_versions(app, id, &assets).await?;
    // The task may have been kept or archived during the deletion.
    if let Some(kept) = deleted.filter(|deleted| deleted.retention != task.retention) {
        delete_blobs(app, &[blobs_of(&kept), archived_blobs(id, &kept)].concat()).await?;
    }
    Ok(true)
}

async fn forget_versions(app: &App, id: TaskId, assets: &[AssetId]) -> PortResult<()> {
    for asset in assets.iter().copied() {
        transact(app, move |tx| versions::forget(tx, asset, id)).await?;
    }
    Ok(())
}

async fn forget_messages(app: &App, id: TaskId, task: &Task) -> PortResult<()> {
    let mut has_more = true;
    while has_more {
        let task = task.clone();
        has_more = transact(app, move |tx| messages::forget_messages(tx, id, &task)).await?;
    }
    Ok(())
}
