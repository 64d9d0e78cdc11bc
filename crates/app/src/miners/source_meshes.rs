//! Receives source meshes. A miner announces a mesh with its splat and uploads the mesh after the verdict. A scorer then
//! checks the mesh.

use bytes::Bytes;
use futures_util::{Stream, StreamExt as _};
use sn17_core::ledger::{Effect, LoadSpec, View};
use sn17_core::state::{Key, Retention, Task, TaskState};
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_teams::decisions::source_meshes::{self, AnnouncedMesh, UploadStep};
use sn17_teams::model::task::results;
use sn17_teams::model::task::source_mesh::{MeshStage, SourceMesh};
use sn17_wire::originals::{Next, WITHIN_SECS};

use crate::files::blobs::{blob_if_any, delete_blobs};
use crate::files::source_meshes::{
    checked_key, renew_source_meshes, source_meshes_as_of, store_mesh_gaps, stored_source_meshes, upload_key,
};
use crate::library::archive::archive_task;
use crate::library::keeping::keep_late_source_meshes;
use crate::ports::{Blobs, PortError, PortErrorKind, PortResult, UploadId};
use crate::transaction::transact;
use crate::{App, sha256};

#[derive(Debug, thiserror::Error)]
pub enum SourceMeshError {
    #[error(
        "this ticket is not for this task, or has expired; announce the mesh with a submission of your own"
    )]
    Ticket,
    #[error("the task has been deleted or has expired")]
    TaskGone,
    #[error("the mesh is rejected: {0}")]
    Refused(String),
    #[error(
        "no upload is expected: the mesh has been sent, or its splat is not accepted; POST to this URL for its state"
    )]
    NotExpected,
    #[error("the upload does not have the {0} bytes that were announced; send the whole file again")]
    Length(u64),
    #[error(transparent)]
    Port(#[from] PortError),
}

/// Releases an upload if its request is dropped.
struct OpenUpload<'a>(&'a dyn Blobs, UploadId);

impl Drop for OpenUpload<'_> {
    fn drop(&mut self) {
        self.0.forget(&self.1);
    }
}

/// A miner's notice that a source mesh follows its submission.
#[derive(Clone, Debug)]
pub struct Announcement {
    pub bytes: u64,
    /// The secret that authorises the upload.
    pub ticket: String,
}

impl Announcement {
    pub(crate) fn hashed(&self) -> AnnouncedMesh {
        AnnouncedMesh { bytes: self.bytes, ticket_sha256: sha256(self.ticket.as_bytes()) }
    }
}

impl App {
    /// Uses the ticket that the miner proposes if its length is valid, and a random ticket otherwise.
    pub fn announcement(&self, bytes: u64, proposed: Option<&str>) -> Announcement {
        let is_secret = |ticket: &&str| (32..=128).contains(&ticket.len());
        let ticket =
            proposed.filter(is_secret).map_or_else(|| format!("{:032x}", self.random()), str::to_owned);
        Announcement { bytes, ticket }
    }

    /// Advances a source mesh as far as possible, and returns the miner's next step. Safe to repeat.
    pub async fn next_for_source_mesh(&self, task: TaskId, ticket: &str) -> Result<Next, SourceMeshError> {
        let (mesh, view) = source_mesh_of_ticket(self, task, ticket).await?;
        let upload = upload_key(task, mesh.hotkey);
        let unwanted = match source_meshes::next_step(&view, task, &mesh, self.now(), &self.policy) {
            UploadStep::Wait => return Ok(Next::Wait),
            UploadStep::UploadOrCheck => return Ok(request_upload_or_check(self, task, &mesh).await?),
            UploadStep::Retain(stored) => {
                self.ports.blobs.delete(&upload).await?;
                return Ok(retain(self, task, stored, mesh.hotkey).await?);
            }
            UploadStep::Reject(stored, reason) => {
                self.ports.blobs.delete(&upload).await?;
                store_mesh_gaps(self, task, stored).await?;
                return Err(SourceMeshError::Refused(reason.to_owned()));
            }
            UploadStep::Unwanted(reason) => SourceMeshError::Refused(reason.to_owned()),
            UploadStep::TaskGone => SourceMeshError::TaskGone,
        };
        delete_blobs(self, &[upload, checked_key(task, mesh.hotkey)]).await?;
        Err(unwanted)
    }

    /// Stores an upload for a blob store that cannot presign URLs. `reserve` reserves memory after the ticket is validated.
    pub async fn receive_source_mesh<E: Send, R: Send>(
        &self,
        task: TaskId,
        ticket: &str,
        mut body: impl Stream<Item = Result<Bytes, E>> + Send + Unpin,
        reserve: impl FnOnce(Hotkey) -> Option<R> + Send,
    ) -> Result<(), SourceMeshError> {
        let (SourceMesh { hotkey, bytes, stage, .. }, view) =
            source_mesh_of_ticket(self, task, ticket).await?;
        let blobs = &*self.ports.blobs;
        let key = upload_key(task, hotkey);
        if stage != MeshStage::Announced
            || !is_delivered(self, &view, task, hotkey)
            || blob_if_any(self, &key).await?.is_some()
        {
            return Err(SourceMeshError::NotExpected);
        }
        let _memory = reserve(hotkey)
            .ok_or_else(|| PortError::new(PortErrorKind::Throttled, "not enough memory for an upload"))?;
        let upload = OpenUpload(blobs, blobs.begin(&key).await?);
        let mut left = bytes;
        while let Some(Ok(chunk)) = body.next().await {
            left = left.checked_sub(chunk.len() as u64).ok_or(SourceMeshError::Length(bytes))?;
            blobs.part(&upload.1, chunk).await?;
        }
        if left > 0 { Err(SourceMeshError::Length(bytes)) } else { Ok(blobs.finish(&upload.1).await?) }
    }
}

/// Returns whether the ticket is valid. The ticket is invalid if the miner has already uploaded a mesh with another ticket.
pub(crate) async fn announce_source_mesh(
    app: &App,
    task: TaskId,
    hotkey: Hotkey,
    new: &Announcement,
) -> PortResult<bool> {
    let announced = new.hashed();
    transact(app, move |tx| source_meshes::announce(tx, task, hotkey, announced)).await
}

async fn request_upload_or_check(app: &App, task: TaskId, mesh: &SourceMesh) -> PortResult<Next> {
    let hotkey = mesh.hotkey;
    let upload = upload_key(task, hotkey);
    if blob_if_any(app, &upload).await?.is_some() {
        // The upload has just arrived, or the message that requests its check was lost.
        ask_for_check(app, task, hotkey).await?;
        return Ok(Next::Wait);
    }
    if mesh.stage == MeshStage::Uploaded {
        // The upload has expired before its check.
        transact(app, move |tx| source_meshes::advance(tx, task, hotkey, &MeshStage::Announced)).await?;
    }
    Ok(Next::Upload { url: app.ports.blobs.presign_upload(&upload, WITHIN_SECS, mesh.bytes).await? })
}

async fn retain(app: &App, id: TaskId, task: &Task, hotkey: Hotkey) -> PortResult<Next> {
    match task.retention {
        Retention::Library { .. } => archive_source_mesh(app, id, hotkey).await,
        Retention::Kept(_) => keep_late_source_meshes(app, task.owner, id).await.map(|()| Next::Done),
        Retention::Expires => Ok(Next::Done),
    }
}

fn is_delivered(app: &App, view: &View, task: TaskId, hotkey: Hotkey) -> bool {
    view.task(task).is_some_and(|(_, task)| results::is_delivered(task, hotkey, &app.policy))
}

async fn ask_for_check(app: &App, task: TaskId, hotkey: Hotkey) -> PortResult<()> {
    // The message is sent before the commit, so that a crash in between loses nothing.
    app.ports.queue.send(Effect::Score { task, hotkey }, None).await?;
    transact(app, move |tx| source_meshes::advance(tx, task, hotkey, &MeshStage::Uploaded)).await
}

/// The miner deletes its copy after `Done`, so this function first confirms that archiving found the checked mesh.
async fn archive_source_mesh(app: &App, task: TaskId, hotkey: Hotkey) -> PortResult<Next> {
    archive_task(app, task).await?;
    let all = stored_source_meshes(app, task).await?;
    let is_stored = all.iter().any(|source_mesh| source_mesh.hotkey == hotkey && source_mesh.gap().is_none());
    Ok(if is_stored { Next::Done } else { Next::Wait })
}

async fn source_mesh_of_ticket(
    app: &App,
    task: TaskId,
    ticket: &str,
) -> Result<(SourceMesh, View), SourceMeshError> {
    // After a long outage, the miner's request may arrive before the sweep has renewed the ticket or archived the task.
    let as_of = if app.policy.waits_for_originals() { UnixMs(0) } else { app.now() };
    let all = source_meshes_as_of(app, task, as_of).await?;
    let found =
        all.into_iter().find(|one| one.ticket_sha256 == sha256(ticket.as_bytes()) && !one.is_expired(as_of));
    let source_mesh = found.ok_or(SourceMeshError::Ticket)?;
    // Read in a transaction, because a plain read may show the verdict before the task's result.
    let load = LoadSpec::keys([Key::Task(task), Key::Submission(task, source_mesh.hotkey)]);
    let view = transact(app, move |tx| tx.load(load.clone()).cloned()).await?;
    if source_mesh.is_expired(app.now())
        && app.policy.waits_for_originals()
        && let Some((_, stored)) = view.task(task)
    {
        if !stored.retention.is_library() && stored.state != TaskState::Open {
            return Err(SourceMeshError::Ticket);
        }
        renew_source_meshes(app, task, as_of).await?;
    }
    Ok((source_mesh, view))
}
