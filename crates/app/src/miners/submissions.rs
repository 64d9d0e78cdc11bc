//! Takes miners' results and waits for their verdicts.

pub(crate) mod committing;
mod intake;
mod staggering;
mod staging;
mod waiting;

use bytes::Bytes;
use futures_util::Stream;
use sn17_core::ledger::{LoadSpec, QueueName};
use sn17_core::miner::Figures;
use sn17_core::state::{Item, Key, Submission, SubmissionState, TaskKind};
use sn17_core::submit::staged_splat::{self, StagedSplat};
use sn17_core::submit::{self, SubmitReply};
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_wire::dendrite::{HeaderError, VerifiedDendrite};
use sn17_wire::submission::{ScanError, SubmissionFields};

use crate::App;
use crate::miners::pull::claim_nonce;
use crate::miners::source_meshes::{Announcement, announce_source_mesh};
use crate::miners::submissions::committing::SubmitNotes;
use crate::miners::submissions::waiting::may_wait;
use crate::miners::upload_slots::UploadSlot;
use crate::ports::{PortError, PortResult};
use crate::process::pace::{note_hopeless, note_wait, pace_ms};
use crate::roster::identity_of;
use intake::{Intake, Received};

/// Ends each reason for rejecting a result in the wrong format.
pub const CONVERSION_ADVICE: &str =
    "convert a PLY, GLB or standard SPZ file with `sn17 spz convert INPUT result.spz --to network`";

/// Why a submission is refused without feedback.
#[derive(Clone, Debug, thiserror::Error)]
pub enum SubmitError {
    /// The sender is not registered on the subnet.
    #[error("unrecognized hotkey")]
    Unregistered,
    /// The sender is banned, for this reason (AU-8).
    #[error("the miner is banned: {0}")]
    Banned(String),
    /// The sender has no task assigned, and never submitted anything for this one.
    #[error("submitted results while having no task assigned")]
    NoTask { uid: u16 },
    /// The request's nonce was used before (AU-2).
    #[error("nonce was used before")]
    Replayed,
    /// This miner has too many submissions waiting or being received.
    #[error("too many submissions at once")]
    TooMany,
    /// There is no memory to receive it now.
    #[error("no memory for another submission")]
    NoRoom,
    /// The body did not arrive completely.
    #[error("the body ended early")]
    BodyBroken,
    #[error("a submission with a staged splat must have empty `results`")]
    TwoSplats,
    #[error("this host has no bucket to stage a splat in: send the splat in `results`")]
    NoBucket,
    /// The body is not a submission.
    #[error(transparent)]
    Malformed(#[from] ScanError),
    /// The body names another miner than the signed headers.
    #[error(transparent)]
    ForeignBody(#[from] HeaderError),
    #[error(transparent)]
    Port(#[from] PortError),
}

/// What a request to submit has led to.
#[derive(Clone, Debug, PartialEq)]
pub enum SubmitOutcome {
    /// The submission was taken, now or earlier, and is in this state.
    Taken(SubmissionState),
    /// This request changed nothing.
    Unchanged { reason: &'static str },
}

/// The answer to a submission.
#[derive(Clone, Debug, PartialEq)]
pub struct SubmitAnswer {
    /// The task id as it was sent.
    pub task_id: String,
    /// The submission time as it was sent.
    pub submit_time: i64,
    /// What has become of the submission.
    pub outcome: SubmitOutcome,
    pub figures: Figures,
}

/// A submission that was received and decided on. Its verdict may still be pending.
#[derive(Debug)]
pub struct TakenSubmission<'a> {
    app: &'a App,
    caller: VerifiedDendrite,
    /// The sender's identity.
    hotkey: Hotkey,
    arrived: UnixMs,
    fields: SubmissionFields,
    reply: SubmitReply,
    upload_url: Option<String>,
}

impl App {
    /// Receives a submission and decides on it. When this returns, the decision is durable, the body is out of memory, and
    /// the miner's next upload may begin; [`TakenSubmission::answer`] waits for the verdict.
    ///
    /// The sender is checked by its verified headers alone before any of the body is read. Then the miner's turn is waited
    /// for, `reserve` is called, and the nonce is recorded as used. `reserve` returns what is to be held while the body is
    /// received, or none if there is no room. If this future is dropped, what was uploaded is removed later.
    ///
    /// # Errors
    /// See [`SubmitError`]. Nothing of the submission is kept then.
    pub async fn submit<Room: Send, E: Send>(
        &self,
        caller: VerifiedDendrite,
        notes: &SubmitNotes,
        body: impl Stream<Item = Result<Bytes, E>> + Send + Unpin,
        reserve: impl FnOnce() -> Option<Room> + Send,
    ) -> Result<TakenSubmission<'_>, SubmitError> {
        self.submit_staged(caller, notes, None, body, async { reserve() }, || ()).await
    }

    /// Like [`Self::submit`], but takes the splat from the bucket if `staged` is set. If the bucket does not have that splat,
    /// nothing is decided, and the result has an [upload URL](TakenSubmission::upload_url).
    ///
    /// `room` may wait for memory. Without room, the body is unread and the nonce unused, so another host can take the request.
    /// `on_new_nonce` is called once the request has proved to be no replay.
    ///
    /// # Errors
    /// See [`SubmitError`].
    pub async fn submit_staged<Room: Send, E: Send>(
        &self,
        caller: VerifiedDendrite,
        notes: &SubmitNotes,
        staged: Option<StagedSplat>,
        body: impl Stream<Item = Result<Bytes, E>> + Send + Unpin,
        room: impl Future<Output = Option<Room>> + Send,
        on_new_nonce: impl FnOnce() + Send,
    ) -> Result<TakenSubmission<'_>, SubmitError> {
        let arrived = self.now();
        let hotkey = identity_of(self, caller.hotkey()).await?.ok_or(SubmitError::Unregistered)?;
        if let Some(ban) = self.ban_of(hotkey).await? {
            return Err(SubmitError::Banned(ban.reason));
        }
        let _slot_and_room = self.enter_upload(hotkey, room).await?;
        if !claim_nonce(self, &caller).await? {
            return Err(SubmitError::Replayed);
        }
        on_new_nonce();
        let bytes_max = staged_splat::splat_bytes_max(&self.policy.submissions);
        if staged.is_some_and(|staged| staged.bytes.get() > bytes_max) {
            return Err(ScanError::ResultsTooLarge { bytes_max }.into());
        }
        let Received { fields, reply, upload_url } =
            Intake::new(self, &caller, hotkey, notes, staged).run(body).await?;
        Ok(TakenSubmission { app: self, caller, hotkey, arrived, fields, reply, upload_url })
    }

    /// A request that queues for its miner's slot holds no memory. Where requests do not queue, the slot is taken last, because
    /// an edge may abandon a request that waits for memory, and would never free its slot.
    async fn enter_upload<Room>(
        &self,
        hotkey: Hotkey,
        room: impl Future<Output = Option<Room>>,
    ) -> Result<(UploadSlot, Room), SubmitError> {
        let slot = async { self.uploads.enter(hotkey).await.ok_or(SubmitError::TooMany) };
        let room = async { room.await.ok_or(SubmitError::NoRoom) };
        if self.uploads.is_parallel() {
            let room = room.await?;
            return Ok((slot.await?, room));
        }
        Ok((slot.await?, room.await?))
    }

    /// A miner's current figures. None if it is not registered.
    pub async fn figures(&self, hotkey: Hotkey) -> PortResult<Option<Figures>> {
        let now = self.now();
        let load = LoadSpec::keys([Key::Session(hotkey), Key::Record(hotkey)]);
        let view = self.ports.ledger.read(now, load).await?;
        let (Some((_, session)), Some((_, record))) = (view.session(&hotkey), view.record(&hotkey)) else {
            return Ok(None);
        };
        Ok(Some(Figures::of(session, record, now, &self.policy)))
    }
}

impl TakenSubmission<'_> {
    /// The identity of the miner that the request's key signs for.
    pub const fn identity(&self) -> Hotkey {
        self.hotkey
    }

    /// Where the miner must upload its staged splat before it submits again.
    pub fn upload_url(&self) -> Option<&str> {
        self.upload_url.as_deref()
    }

    /// Notes that the generator's own mesh will follow, and returns the ticket for it. That is before the verdict, which may end
    /// the task, so that its client knows to wait. None unless the task is a client's.
    pub async fn ticket_for(&self, source_mesh: Announcement) -> Option<String> {
        let SubmitReply::Taken { submission, .. } = &self.reply else { return None };
        if submission.kind != TaskKind::Organic {
            return None;
        }
        let task = self.fields.task_id.parse().ok()?;
        let announced = announce_source_mesh(self.app, task, self.hotkey, &source_mesh).await;
        match announced {
            Ok(is_expected) => is_expected.then_some(source_mesh.ticket),
            Err(error) => {
                tracing::warn!(%error, "cannot record a source mesh");
                // On demand it was noted in the submission's commit.
                self.app.policy.presence_rules().map(|_| source_mesh.ticket)
            }
        }
    }

    /// Waits for the verdict within limits, then answers.
    ///
    /// # Errors
    /// See [`SubmitError`]. A committed submission stays committed.
    pub async fn answer(self) -> Result<SubmitAnswer, SubmitError> {
        let task = self.fields.task_id.parse().unwrap_or(TaskId(0));
        let outcome = match &self.reply {
            SubmitReply::Unregistered => return Err(SubmitError::Unregistered),
            SubmitReply::NoTask => {
                return Err(SubmitError::NoTask { uid: self.uid().await? });
            }
            SubmitReply::Ignored { reason } => SubmitOutcome::Unchanged { reason },
            SubmitReply::Closed => {
                SubmitOutcome::Unchanged { reason: "this task was closed by an earlier submission" }
            }
            SubmitReply::Taken { submission, rev, .. } => {
                SubmitOutcome::Taken(self.wait(task, (**submission).clone(), *rev).await.state)
            }
        };
        let figures = self.figures().await?.ok_or(SubmitError::Unregistered)?;
        Ok(SubmitAnswer {
            submit_time: self.fields.submit_time,
            task_id: self.fields.task_id,
            outcome,
            figures,
        })
    }

    /// Waits until the submission is settled. Gives up at the policy's time limit, or shortly before the miner's own
    /// timeout. Does not wait at all if the backlog is too long for a verdict in time, or if too many others wait.
    async fn wait(&self, task: TaskId, mut submission: Submission, mut rev: u64) -> Submission {
        let rules = &self.app.policy.submissions;
        let key = Key::Submission(task, self.hotkey);
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "a saturating cast is meant"
        )]
        let timeout_ms = (self.caller.timeout_secs() * 1000.0) as u64;
        let margin_ms = rules.wait_margin_secs.saturating_mul(1000);
        let sender_leaves = self.caller.nonce_time().plus_ms(timeout_ms.saturating_sub(margin_ms));
        let until = self.arrived.plus_secs(rules.wait_secs).min(sender_leaves);
        let started = self.app.now();
        let queue = &self.app.ports.queue;
        let backlog = match submission.kind {
            TaskKind::Organic => queue.clients_backlog(QueueName::Scoring),
            TaskKind::Synthetic | TaskKind::Duel(_) => queue.backlog(QueueName::Scoring),
        };
        // The submission is committed, so a failure from here on must not look like a refusal to its sender.
        let ahead = match backlog.await {
            Ok(ahead) => ahead,
            Err(error) => {
                tracing::warn!(%error, "cannot count the submissions that are ahead in the queue");
                0
            }
        };
        if submit::is_wait_hopeless(ahead, pace_ms(self.app), until.ms_since(started)) {
            note_hopeless(self.app);
            return submission;
        }
        let mut allowed_until = UnixMs(0);
        while matches!(submission.state, SubmissionState::Submitted { .. }) {
            if self.app.now() >= allowed_until {
                // A wait that is cut short says nothing about the pace of scoring.
                let Some(end) = may_wait(self.app, until).await else { return submission };
                allowed_until = end;
            }
            let newer = match self.app.ports.ledger.watch(&key, rev, allowed_until).await {
                Ok(Some(newer)) => newer,
                Ok(None) if allowed_until < until => continue,
                Ok(None) => break,
                Err(error) => {
                    tracing::warn!(%error, "cannot wait for a verdict");
                    break;
                }
            };
            rev = newer.rev;
            if let Item::Submission(settled) = newer.item {
                submission = settled;
            }
        }
        let is_settled = !matches!(submission.state, SubmissionState::Submitted { .. });
        note_wait(self.app, ahead, self.app.now().ms_since(started), is_settled);
        submission
    }

    /// The sender's figures. Retried once, because without them the answer would be a refusal.
    async fn figures(&self) -> PortResult<Option<Figures>> {
        let hotkey = self.hotkey;
        match self.app.figures(hotkey).await {
            Err(error) => {
                tracing::warn!(%error, "cannot read the statistics; retrying");
                self.app.figures(hotkey).await
            }
            figures => figures,
        }
    }

    async fn uid(&self) -> PortResult<u16> {
        let hotkey = self.hotkey;
        let view = self.app.ports.ledger.read(self.app.now(), LoadSpec::keys([Key::Session(hotkey)])).await?;
        Ok(view.session(&hotkey).map_or(0, |(_, session)| session.uid))
    }
}
