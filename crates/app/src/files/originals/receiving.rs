//! An original's way in: announced with its splat, uploaded once that is accepted, and checked by a scoring worker.

use bytes::Bytes;
use futures_util::{Stream, StreamExt as _};
use sn17_core::ledger::{Effect, LoadSpec, View};
use sn17_core::originals::{BYTES_MAX, WITHIN_SECS};
use sn17_core::state::{Key, SubmissionState};
use sn17_core::{Hotkey, TaskId};
use sn17_wire::originals::Next;

use super::record::{Original, Stage, checked_key, upload_key};
use crate::files::blobs::{fetch, put};
use crate::ports::{BlobKey, Blobs, Disposition, PortError, PortErrorKind, PortResult, UploadId};
use crate::{App, Scorer, records, sha256};

#[derive(Debug, thiserror::Error)]
pub enum OriginalError {
    #[error(
        "this ticket is not for this task, or has expired; announce the mesh with a submission of your own"
    )]
    Ticket,
    #[error("the mesh is refused: {0}")]
    Refused(String),
    #[error(
        "no upload is expected: the mesh has been sent, or its splat is not accepted; POST to this address for its state"
    )]
    NotExpected,
    #[error("the upload does not have the {0} bytes that were announced; send the whole file again")]
    Length(u64),
    #[error(transparent)]
    Port(#[from] PortError),
}

/// Frees an upload whose request is dropped.
struct OpenUpload<'a>(&'a dyn Blobs, UploadId);

impl Drop for OpenUpload<'_> {
    fn drop(&mut self) {
        self.0.forget(&self.1);
    }
}

fn is_result(view: &View, task: TaskId, hotkey: Hotkey) -> bool {
    view.task(task).is_some_and(|(_, task)| task.results.iter().any(|result| result.hotkey == hotkey))
}

impl App {
    /// Returns the ticket for the upload; none if this miner's original has been sent already.
    pub(crate) async fn announce_original(
        &self,
        task: TaskId,
        hotkey: Hotkey,
        bytes: u64,
    ) -> PortResult<Option<String>> {
        let (now, ticket) = (self.now(), format!("{:032x}", self.random()));
        let stage = if (1..=BYTES_MAX).contains(&bytes) {
            Stage::Announced
        } else {
            Stage::Refused(format!(
                "it has {bytes} bytes, and 1 to {BYTES_MAX} are taken; let the generator make smaller textures or fewer triangles"
            ))
        };
        let new = Original {
            hotkey,
            bytes,
            ticket_sha256: sha256(ticket.as_bytes()),
            stage,
            until: now.plus_secs(WITHIN_SECS.into()),
        };
        let add = |all: Option<Vec<Original>>| {
            let mut all = all.unwrap_or_default();
            all.retain(|one| one.hotkey != hotkey || one.stage != Stage::Announced);
            all.iter().all(|one| one.hotkey != hotkey).then(|| [all, vec![new.clone()]].concat())
        };
        Ok(records::update(&*self.ports.ledger, now, &task.to_string(), add).await?.then_some(ticket))
    }

    /// Moves an original on as far as it can go now, and says what its miner does next. Safe to repeat.
    pub async fn next_for_original(&self, task: TaskId, ticket: &str) -> Result<Next, OriginalError> {
        let (Original { hotkey, bytes, stage, until, .. }, view) =
            self.original_of_ticket(task, ticket).await?;
        let (blobs, key) = (&*self.ports.blobs, upload_key(task, hotkey));
        if view
            .submission(task, &hotkey)
            .is_some_and(|(_, one)| matches!(one.state, SubmissionState::Submitted { .. }))
        {
            return Ok(Next::Wait);
        }
        if !is_result(&view, task, hotkey) {
            self.delete_blobs(&[key, checked_key(task, hotkey)]).await?;
            return Err(OriginalError::Refused("its splat is not among the task's results".to_owned()));
        }
        match stage {
            Stage::Announced if self.blob_if_any(&key).await?.is_none() => {
                Ok(Next::Upload { url: blobs.presign_upload(&key, WITHIN_SECS, bytes).await? })
            }
            Stage::Announced => {
                // First the message, so that a crash between the two loses nothing.
                self.ports.queue.send(Effect::Score { task, hotkey }, None).await?;
                self.advance_original(task, hotkey, &[Stage::Announced], Stage::Uploaded, until).await?;
                Ok(Next::Wait)
            }
            Stage::Uploaded => Ok(Next::Wait),
            Stage::Checked | Stage::Kept => {
                blobs.delete(&key).await?;
                if let Some((_, kept)) = view.task(task).filter(|(_, task)| task.extras().kept.is_some()) {
                    self.keep_late_originals(kept.owner, task).await?;
                }
                Ok(Next::Done)
            }
            Stage::Refused(reason) => {
                blobs.delete(&key).await?;
                Err(OriginalError::Refused(reason))
            }
        }
    }

    /// Stores an upload where the blob store has no URL of its own. `reserve` takes memory once the ticket has proved valid.
    pub async fn receive_original<E: Send, R: Send>(
        &self,
        task: TaskId,
        ticket: &str,
        mut body: impl Stream<Item = Result<Bytes, E>> + Send + Unpin,
        reserve: impl FnOnce(Hotkey) -> Option<R> + Send,
    ) -> Result<(), OriginalError> {
        let (Original { hotkey, bytes, stage, .. }, view) = self.original_of_ticket(task, ticket).await?;
        let (blobs, key) = (&*self.ports.blobs, upload_key(task, hotkey));
        if stage != Stage::Announced
            || !is_result(&view, task, hotkey)
            || self.blob_if_any(&key).await?.is_some()
        {
            return Err(OriginalError::NotExpected);
        }
        let _memory = reserve(hotkey)
            .ok_or_else(|| PortError::new(PortErrorKind::Throttled, "there is no memory for an upload"))?;
        let (upload, mut left) = (OpenUpload(blobs, blobs.begin(&key).await?), bytes);
        while let Some(Ok(chunk)) = body.next().await {
            left = left.checked_sub(chunk.len() as u64).ok_or(OriginalError::Length(bytes))?;
            blobs.part(&upload.1, chunk).await?;
        }
        if left > 0 { Err(OriginalError::Length(bytes)) } else { Ok(blobs.finish(&upload.1).await?) }
    }

    /// What a scoring message for a settled submission asks for. `Effect` is frozen, so the check has no message of its own.
    pub(crate) async fn check_original(
        &self,
        task: TaskId,
        hotkey: Hotkey,
        scorer: &dyn Scorer,
    ) -> PortResult<Disposition> {
        let (unchecked, blobs) = ([Stage::Announced, Stage::Uploaded], &*self.ports.blobs);
        if !self
            .stored_originals(task)
            .await?
            .iter()
            .any(|one| one.hotkey == hotkey && unchecked.contains(&one.stage))
        {
            return Ok(Disposition::Done);
        }
        let view =
            self.ports.ledger.read(self.now(), LoadSpec::keys([Key::Submission(task, hotkey)])).await?;
        let Some(splat) = view.submission(task, &hotkey).and_then(|(_, submission)| submission.blob.clone())
        else {
            return Ok(Disposition::Done);
        };
        if let Err(secs) = scorer.get_ready().await {
            return Ok(Disposition::PutOff(secs));
        }
        let checked = async {
            let glb = fetch(blobs, &upload_key(task, hotkey), BYTES_MAX).await?;
            let splat = fetch(blobs, &BlobKey(splat), self.policy.submissions.splat_bytes_max).await?;
            match scorer.check_original(&glb, &splat).await {
                Ok(()) => put(blobs, &checked_key(task, hotkey), glb).await.map(|()| Stage::Checked),
                Err(reason) => Ok(Stage::Refused(reason)),
            }
        };
        let stage = match checked.await {
            // A repeated message about the splat, before the upload.
            Err(error) if error.kind == PortErrorKind::NotFound => return Ok(Disposition::Done),
            Err(error) if error.kind == PortErrorKind::Corrupt => {
                Stage::Refused("it is too large or damaged".to_owned())
            }
            stage => stage?,
        };
        let until = self.now().plus_secs(self.policy.submissions.lifetime_secs);
        self.advance_original(task, hotkey, &unchecked, stage, until).await?;
        Ok(Disposition::Done)
    }

    async fn original_of_ticket(
        &self,
        task: TaskId,
        ticket: &str,
    ) -> Result<(Original, View), OriginalError> {
        let found = self
            .stored_originals(task)
            .await?
            .into_iter()
            .find(|one| one.ticket_sha256 == sha256(ticket.as_bytes()));
        let original = found.ok_or(OriginalError::Ticket)?;
        // A decision, since a plain read may show the verdict before the task's result.
        let load = LoadSpec::keys([Key::Task(task), Key::Submission(task, original.hotkey)]);
        let view = self
            .transact(self.now(), load, |view: &View| sn17_core::ledger::Step::Reply(view.clone()))
            .await?;
        Ok((original, view))
    }
}
