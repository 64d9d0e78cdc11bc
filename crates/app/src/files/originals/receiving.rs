//! An original's way in: announced with its splat, uploaded once that has its verdict, and checked by a scoring worker.

use bytes::Bytes;
use futures_util::{Stream, StreamExt as _};
use sn17_core::ledger::{Effect, LoadSpec, View};
use sn17_core::originals::{BYTES_MAX, WITHIN_SECS};
use sn17_core::state::{Key, SubmissionState, TaskState};
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_wire::originals::Next;

use super::record::{Original, Stage, checked_key, upload_key};
use crate::files::blobs::{fetch, put};
use crate::ports::{BlobKey, Blobs, Disposition, PortError, PortErrorKind, PortResult, UploadId};
use crate::records::RecordWrite;
use crate::{App, Scorer, sha256};

const UNCHECKED: [Stage; 2] = [Stage::Announced, Stage::Uploaded];

#[derive(Debug, thiserror::Error)]
pub enum OriginalError {
    #[error(
        "this ticket is not for this task, or has expired; announce the mesh with a submission of your own"
    )]
    Ticket,
    #[error("the task has been deleted or has expired")]
    TaskGone,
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

/// A miner's notice that its generator's own mesh will follow.
#[derive(Clone, Debug)]
pub struct Announcement {
    pub bytes: u64,
    /// The secret that allows the upload.
    pub ticket: String,
}

impl App {
    /// The announcement of a mesh of so many bytes, with the ticket that its miner proposes if that is long enough.
    pub fn announcement(&self, bytes: u64, proposed: Option<&str>) -> Announcement {
        let is_secret = |ticket: &&str| (32..=128).contains(&ticket.len());
        let ticket =
            proposed.filter(is_secret).map_or_else(|| format!("{:032x}", self.random()), str::to_owned);
        Announcement { bytes, ticket }
    }

    /// Returns whether the ticket is valid, which it is not if this miner's original has been sent with another.
    pub(crate) async fn announce_original(
        &self,
        task: TaskId,
        hotkey: Hotkey,
        new: &Announcement,
    ) -> PortResult<bool> {
        let mut is_known = false;
        let add = |all: Option<Vec<Original>>| {
            let all = all.unwrap_or_default();
            is_known = all
                .iter()
                .any(|one| one.hotkey == hotkey && one.ticket_sha256 == sha256(new.ticket.as_bytes()));
            self.with_announced(all, hotkey, new).filter(|_| !is_known)
        };
        let is_added = self.update_record(&task.to_string(), add).await?;
        Ok(is_added || is_known)
    }

    /// The same as a write that joins the submission's commit.
    pub(crate) async fn announcing_write(
        &self,
        task: TaskId,
        hotkey: Hotkey,
        new: &Announcement,
    ) -> PortResult<Option<RecordWrite>> {
        let slot = self.slot::<Vec<Original>>(task.to_string()).await?;
        Ok(self.with_announced(slot.value.clone().unwrap_or_default(), hotkey, new).map(|all| slot.put(&all)))
    }

    /// None if this miner's original has been sent already.
    fn with_announced(
        &self,
        mut all: Vec<Original>,
        hotkey: Hotkey,
        new: &Announcement,
    ) -> Option<Vec<Original>> {
        all.retain(|one| one.hotkey != hotkey || one.stage != Stage::Announced);
        if all.iter().any(|one| one.hotkey == hotkey) {
            return None;
        }
        let bytes = new.bytes;
        let stage = if (1..=BYTES_MAX).contains(&bytes) {
            Stage::Announced
        } else {
            Stage::Refused(format!(
                "it has {bytes} bytes, and 1 to {BYTES_MAX} are taken; let the generator make smaller textures or fewer triangles"
            ))
        };
        let within_secs = if self.regime.waits_for_originals() {
            self.policy.submissions.lifetime_secs
        } else {
            WITHIN_SECS.into()
        };
        let until = self.now().plus_secs(within_secs);
        all.push(Original {
            hotkey,
            bytes,
            ticket_sha256: sha256(new.ticket.as_bytes()),
            stage,
            until,
            check_due: None,
            announced: Some(self.now()),
            is_task_deleted: false,
        });
        Some(all)
    }

    fn is_delivered(&self, view: &View, task: TaskId, hotkey: Hotkey) -> bool {
        view.task(task).is_some_and(|(_, task)| self.delivers_object_of(task, hotkey))
    }

    /// Sends an upload to its check.
    async fn ask_for_check(&self, task: TaskId, hotkey: Hotkey) -> PortResult<()> {
        // First the message, so that a crash between the two loses nothing.
        self.ports.queue.send(Effect::Score { task, hotkey }, None).await?;
        let due = self.now().plus_secs(self.policy.submissions.resend_secs);
        let note = |all: Option<Vec<Original>>| {
            let mut all = all?;
            let own = all.iter_mut().find(|one| one.hotkey == hotkey && UNCHECKED.contains(&one.stage))?;
            own.stage = Stage::Uploaded;
            own.check_due = Some(due);
            Some(all)
        };
        self.update_record(&task.to_string(), note).await.map(drop)
    }

    /// Moves an original on as far as it can go now, and says what its miner does next. Safe to repeat.
    pub async fn next_for_original(&self, task: TaskId, ticket: &str) -> Result<Next, OriginalError> {
        let (Original { hotkey, bytes, stage, check_due, until, is_task_deleted, .. }, view) =
            self.original_of_ticket(task, ticket).await?;
        let (blobs, key) = (&*self.ports.blobs, upload_key(task, hotkey));
        if self.awaits_verdict(&view, task, hotkey) {
            return Ok(Next::Wait);
        }
        if !self.is_delivered(&view, task, hotkey) {
            self.delete_blobs(&[key, checked_key(task, hotkey)]).await?;
            let reason = match view.task(task) {
                Some(_) => "its splat is not among the task's results",
                // A miner deletes its copy after `TaskGone`, and keeps the copy after a refusal.
                None if self.regime.waits_for_originals() && !is_task_deleted => {
                    "its task has expired, or was deleted before the result arrived"
                }
                None => return Err(OriginalError::TaskGone),
            };
            return Err(OriginalError::Refused(reason.to_owned()));
        }
        let (_, stored) = view.task(task).ok_or(OriginalError::TaskGone)?;
        match stage {
            Stage::Uploaded if check_due.is_some_and(|due| self.now() < due) => Ok(Next::Wait),
            Stage::Announced | Stage::Uploaded if self.blob_if_any(&key).await?.is_none() => {
                if stage == Stage::Uploaded {
                    // The upload has expired before its check.
                    self.advance_original(task, hotkey, &UNCHECKED, Stage::Announced, until).await?;
                }
                Ok(Next::Upload { url: blobs.presign_upload(&key, WITHIN_SECS, bytes).await? })
            }
            // It has just arrived, or the message about it is lost.
            Stage::Announced | Stage::Uploaded => {
                self.ask_for_check(task, hotkey).await?;
                Ok(Next::Wait)
            }
            Stage::Checked | Stage::Kept => {
                blobs.delete(&key).await?;
                if stored.is_in_library() {
                    return Ok(self.file_original(task, hotkey).await?);
                }
                if stored.extras().kept.is_some() {
                    self.keep_late_originals(stored.owner, task).await?;
                }
                Ok(Next::Done)
            }
            Stage::Refused(reason) => {
                blobs.delete(&key).await?;
                self.store_mesh_gaps(task, stored).await?;
                Err(OriginalError::Refused(reason))
            }
        }
    }

    fn awaits_verdict(&self, view: &View, id: TaskId, hotkey: Hotkey) -> bool {
        if let Some((_, submission)) = view.submission(id, &hotkey) {
            return matches!(submission.state, SubmissionState::Submitted { .. });
        }
        // After a long stop, the submissions of an open task read as expired until the sweep has renewed them.
        let is_open = view.task(id).is_some_and(|(_, task)| task.state == TaskState::Open);
        is_open && self.regime.waits_for_originals() && !self.is_delivered(view, id, hotkey)
    }

    /// The miner deletes its copy after `Done`, so this first confirms that the filing has found the checked mesh.
    async fn file_original(&self, task: TaskId, hotkey: Hotkey) -> PortResult<Next> {
        self.file_task(task).await?;
        let all = self.stored_originals(task).await?;
        let is_stored = all.iter().any(|original| original.hotkey == hotkey && original.gap().is_none());
        Ok(if is_stored { Next::Done } else { Next::Wait })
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
            || !self.is_delivered(&view, task, hotkey)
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
        let blobs = &*self.ports.blobs;
        let all = self.stored_originals(task).await?;
        let Some(original) = all.iter().find(|one| one.hotkey == hotkey && UNCHECKED.contains(&one.stage))
        else {
            return Ok(Disposition::Done);
        };
        // A submission that has expired during a long stop is still stored.
        let as_of = original.announced.unwrap_or_default();
        let view = self.ports.ledger.read(as_of, LoadSpec::keys([Key::Submission(task, hotkey)])).await?;
        let splat = view.submission(task, &hotkey).and_then(|(_, submission)| submission.blob.clone());
        if let Err(secs) = scorer.get_ready().await {
            return Ok(Disposition::PutOff(secs));
        }
        let checked = async {
            let glb = fetch(blobs, &upload_key(task, hotkey), BYTES_MAX).await?;
            let Some(splat) = self.splat_if_any(splat).await? else {
                return Ok(Stage::Refused(
                    "it cannot be checked, because its splat is not stored".to_owned(),
                ));
            };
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
        self.advance_original(task, hotkey, &UNCHECKED, stage, until).await?;
        Ok(Disposition::Done)
    }

    async fn splat_if_any(&self, blob: Option<String>) -> PortResult<Option<Bytes>> {
        let Some(blob) = blob else { return Ok(None) };
        match fetch(&*self.ports.blobs, &BlobKey(blob), self.policy.submissions.splat_bytes_max).await {
            Err(error) if error.kind == PortErrorKind::NotFound => Ok(None),
            splat => splat.map(Some),
        }
    }

    async fn original_of_ticket(
        &self,
        task: TaskId,
        ticket: &str,
    ) -> Result<(Original, View), OriginalError> {
        // After a long stop, the miner may ask before the sweep has renewed the ticket or filed the task.
        let as_of = if self.regime.waits_for_originals() { UnixMs(0) } else { self.now() };
        let all = self.originals_slot(task, as_of).await?.value.unwrap_or_default();
        let found =
            all.into_iter().find(|one| one.ticket_sha256 == sha256(ticket.as_bytes()) && as_of < one.until);
        let original = found.ok_or(OriginalError::Ticket)?;
        // A decision, since a plain read may show the verdict before the task's result.
        let load = LoadSpec::keys([Key::Task(task), Key::Submission(task, original.hotkey)]);
        let view = self
            .transact(self.now(), load, |view: &View| sn17_core::ledger::Step::Reply(view.clone()))
            .await?;
        if original.until <= self.now()
            && self.regime.waits_for_originals()
            && let Some((_, stored)) = view.task(task)
        {
            if !stored.is_in_library() && stored.state != TaskState::Open {
                return Err(OriginalError::Ticket);
            }
            self.renew_originals(task, as_of).await?;
        }
        Ok((original, view))
    }
}
