//! Receives a miner's submission: a splat, or an empty result. [`crate::settle`] applies the verdict on a splat.

pub mod staged_splat;

use serde::Serialize;

use crate::cooldown::cooldown_until;
use crate::diagnosis::Cause;
use crate::ledger::{Effect, LoadSpec, Stored, View};
use crate::miner::excuses;
use crate::policy::Policy;
use crate::state::{Assignment, Entry, Item, Key, Session, Submission, SubmissionState, Task, TaskKind};
use crate::task::parts::{self, Part};
use crate::transaction::event::Event;
use crate::transaction::{Decision, Transaction};
use crate::verdicts::{self, Note};
use crate::{Hotkey, TaskId, UnixMs, duel};

/// A submission as received, with the results of the host's checks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Submit {
    /// The miner: the hotkey of the verified header, never one from elsewhere (AU-1).
    pub hotkey: Hotkey,
    /// The task it is for.
    pub task: TaskId,
    /// Whether the licence consent signature is valid for this task's prompt.
    pub signature_is_valid: bool,
    /// The consent signature as it was sent, base64.
    pub signature: String,
    /// The signed submission time, nanoseconds since the epoch.
    pub submit_time: i64,
    /// SHA-256 of the prompt that the signature was checked against.
    pub prompt_sha256: [u8; 32],
    /// The splat; none for an empty result.
    pub payload: Option<Payload>,
    /// Why the payload is refused without being scored, such as a format or compression that was not asked for.
    pub refusal: Option<String>,
}

impl Submit {
    /// Whether it waits for a score if it is taken. Anything else is final at once.
    pub const fn needs_scoring(&self) -> bool {
        self.signature_is_valid && self.payload.is_some() && self.refusal.is_none()
    }
}

/// A completely received payload.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Payload {
    /// The blob that holds it.
    pub blob: String,
    /// Its size in bytes.
    pub bytes: u64,
    /// Its SHA-256.
    pub sha256: [u8; 32],
}

/// The outcome of a submission request.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub enum SubmitReply {
    /// The sender is not registered on the subnet.
    Unregistered,
    /// The sender holds no task and has no submission for this one.
    NoTask,
    /// The sender holds another task, or the signed time is implausible. Nothing has changed.
    Ignored {
        /// The reason, as readable text.
        reason: &'static str,
    },
    /// The miner has already submitted another payload for this task, so this one does not count.
    Closed,
    /// The submission was accepted for scoring or settled at once, now or by an earlier request with the same payload
    /// (SB-1). If it has no verdict yet, its next revision brings the verdict.
    Taken {
        /// The submission in its current state.
        submission: Box<Submission>,
        /// Its revision.
        rev: u64,
        /// Whether an earlier request had already delivered it.
        again: bool,
    },
}

/// The items that tell whether a miner may submit for a task.
pub fn load(hotkey: Hotkey, task: TaskId) -> LoadSpec {
    LoadSpec::keys([Key::Session(hotkey), Key::Submission(task, hotkey)])
}

impl View {
    /// A submission, with its stored row.
    pub fn submission(&self, task: TaskId, hotkey: &Hotkey) -> Option<(&Stored, &Submission)> {
        let stored = self.get(&Key::Submission(task, *hotkey))?;
        let Item::Submission(submission) = &stored.item else {
            return None;
        };
        Some((stored, submission))
    }
}

/// A submission whose signature and payload the host has checked.
#[derive(Clone, Debug)]
pub struct ReceivedSubmission {
    pub submit: Submit,
    /// Added to the cooldown, because scoring is behind (CD-3).
    pub delay_secs: u64,
    /// Moves the end of the cooldown, because the miner has returned in a crowd (CD-4).
    pub shift_secs: i64,
    pub note: Note,
}

impl ReceivedSubmission {
    /// With the plain cooldown, and without a note.
    pub fn new(submit: Submit) -> Self {
        Self { submit, delay_secs: 0, shift_secs: 0, note: Note::default() }
    }
}

/// What has come of a submission.
#[derive(Clone, Debug, PartialEq)]
pub struct Receipt {
    pub reply: SubmitReply,
    /// The assignment that the submission has ended.
    pub ended: Option<Assignment>,
    /// The client's task, if the submission has finished the miner's part without a result.
    pub task: Option<Task>,
}

impl From<SubmitReply> for Receipt {
    /// Of a submission that changes nothing.
    fn from(reply: SubmitReply) -> Self {
        Self { reply, ended: None, task: None }
    }
}

/// Receives a submission (SB-1 to SB-5). One commit ends the assignment and sets the plain cooldown. A valid payload then waits
/// for its verdict. Anything else is final at once.
pub fn receive(tx: &mut Transaction<'_>, received: &ReceivedSubmission) -> Decision<Receipt> {
    let (submit, now, policy) = (&received.submit, tx.now, tx.policy);
    let Submit { hotkey, task: id, .. } = *submit;
    let is_final = !submit.needs_scoring();
    let mut first = load(hotkey, id);
    first.keys.extend(is_final.then_some(Key::Verdicts(hotkey, None)));
    let view = tx.load(first)?;

    let Some((_, stored)) = view.session(&hotkey) else { return Ok(SubmitReply::Unregistered.into()) };
    let corrected = stored.after_rollback(now);
    let session = corrected.as_ref().unwrap_or(stored);
    if let Some((row, earlier)) = view.submission(id, &hotkey) {
        let reply = repeat(submit, earlier, row.rev);
        return match session.assignment.as_ref().filter(|held| held.task == id) {
            Some(held) => free(tx, received, session, held, reply),
            None => Ok(reply.into()),
        };
    }
    let Some(assignment) = &session.assignment else { return Ok(SubmitReply::NoTask.into()) };
    if assignment.task != id {
        return Ok(SubmitReply::Ignored { reason: "another task is assigned" }.into());
    }
    // The miner may have signed before the clock was set back.
    let assigned_at = stored.assignment.as_ref().unwrap_or(assignment).assigned_at;
    if !is_time_plausible(submit.submit_time, assigned_at, now, policy) {
        return Ok(SubmitReply::Ignored { reason: "submit_time lies outside the assignment" }.into());
    }

    let submission = new_submission(submit, assignment, first_state(submit, now, policy), now, policy);
    let (mut session, penalty_secs) = after_receipt(tx, received, session, assignment, &submission.state);
    let (mut history, mut task) = (None, None);
    if is_final {
        let is_excused = excuses::applies(tx, &submission);
        let record = is_excused.then_some(Key::Record(hotkey));
        tx.load_keys(assignment.kind.item(id).into_iter().chain(record))?;
        if let Some((_, record)) = is_excused.then(|| view.record(&hotkey)).flatten() {
            let client = view.task(id).map(|(_, task)| task.owner);
            let respite = excuses::add(tx, hotkey, record, &submission, penalty_secs, client);
            session = session.with_respite(respite, now);
        }
        history = Some(verdicts::add(tx, hotkey, &submission, session.cooldown_until, &received.note)?);
        task = end_without_result(tx, hotkey, assignment, Some(&submission))?;
    }
    tx.put_session(hotkey, session);
    tx.create_item(Key::Submission(id, hotkey), Item::Submission(submission.clone()))
        .expiring(now.plus_secs(policy.submissions.lifetime_secs))
        .causing((!is_final).then_some(Effect::Score { task: id, hotkey }));
    tx.emit(Event::submitted(id, hotkey, &submission));
    if let Some(history) = history {
        history.stage(tx);
        tx.emit(Event::scored(id, hotkey, &submission, now, now));
    }
    let reply = SubmitReply::Taken { submission: Box::new(submission), rev: 1, again: false };
    Ok(Receipt { reply, ended: Some(assignment.clone()), task })
}

/// CD-2 and SB-2: the session after a submission, and its penalty. The cooldown is the plain one, with a penalty added for a refused
/// result or for too many empty ones. A valid signature removes one violation.
fn after_receipt(
    tx: &Transaction<'_>,
    received: &ReceivedSubmission,
    session: &Session,
    assignment: &Assignment,
    state: &SubmissionState,
) -> (Session, u64) {
    let (submit, now, policy) = (&received.submit, tx.now, tx.policy);
    let (passes, passes_at) = session.passes_at(now, policy);
    let (penalty_secs, passes) = match state {
        SubmissionState::Rejected { .. } => (policy.miners.penalty_secs, passes),
        SubmissionState::Empty if passes >= policy.fair_play.passes_allowed => {
            (policy.fair_play.pass_penalty_secs, passes)
        }
        SubmissionState::Empty => (0, passes + 1),
        SubmissionState::Submitted { .. } | SubmissionState::Accepted(_) | SubmissionState::Failed { .. } => {
            (0, passes)
        }
    };
    let session = Session {
        assignment: None,
        cooldown_until: cooldown_after(tx, received, session, assignment, penalty_secs),
        violations: session.violations.saturating_sub(u32::from(submit.signature_is_valid)),
        passes,
        passes_at,
        ..session.clone()
    };
    (session, penalty_secs)
}

/// CD-2 to CD-4: the end of the cooldown that a submission starts. A longer cooldown that is already running is not shortened.
fn cooldown_after(
    tx: &Transaction<'_>,
    received: &ReceivedSubmission,
    session: &Session,
    assignment: &Assignment,
    penalty_secs: u64,
) -> u64 {
    let cooldown = cooldown_until(assignment.assigned_at, tx.now, &tx.policy.miners, penalty_secs);
    let shifted = cooldown.saturating_add_signed(received.shift_secs);
    session.cooldown_until.max(shifted).saturating_add(received.delay_secs)
}

/// Ends an assignment whose miner has submitted for the same task before, with the plain cooldown. No other submission of
/// the miner can count for the task (SB-1), so the miner would keep the task for as long as the old submission is stored.
fn free(
    tx: &mut Transaction<'_>,
    received: &ReceivedSubmission,
    session: &Session,
    assignment: &Assignment,
    reply: SubmitReply,
) -> Decision<Receipt> {
    let hotkey = received.submit.hotkey;
    let task = end_without_result(tx, hotkey, assignment, None)?;
    let cooldown_until = cooldown_after(tx, received, session, assignment, 0);
    tx.put_session(hotkey, Session { assignment: None, cooldown_until, ..session.clone() });
    Ok(Receipt { reply, ended: Some(assignment.clone()), task })
}

/// Whether the signed time lies between assignment and receipt, allowing for clock skew and for a clock that was set back. This
/// prevents the reuse of an old signature over the same prompt.
fn is_time_plausible(submit_time: i64, assigned_at: UnixMs, now: UnixMs, policy: &Policy) -> bool {
    let Ok(submit_ns) = u64::try_from(submit_time) else {
        return false;
    };
    let submitted = UnixMs(submit_ns / 1_000_000);
    let rollback_secs = assigned_at.ms_since(now) / 1000;
    let skew_secs = policy.submissions.clock_skew_secs + rollback_secs;
    submitted.plus_secs(skew_secs) >= assigned_at && submitted <= now.plus_secs(skew_secs)
}

/// Tells the client's task or the duel that the miner has no result. `submission` is `None` if the miner had submitted before.
/// Returns the client's task if that has changed.
fn end_without_result(
    tx: &mut Transaction<'_>,
    hotkey: Hotkey,
    assignment: &Assignment,
    submission: Option<&Submission>,
) -> Decision<Option<Task>> {
    match assignment.kind {
        TaskKind::Organic => {
            parts::finish(tx, assignment.task, Part { submission, ..Part::abandoned(hotkey) })
        }
        TaskKind::Duel(nonce) => {
            let reason = match submission {
                Some(submission) => submission.state.why_missing(),
                None => "it had submitted for this task before".to_owned(),
            };
            duel::enter(tx, nonce, hotkey, assignment.assigned_at, Entry::Missing { reason })?;
            Ok(None)
        }
        TaskKind::Synthetic => Ok(None),
    }
}

/// Whether no verdict can be expected within `left_ms`, given that `ahead` submissions come first and each has recently
/// taken `pace_ms`. Always false while the pace is unknown (0).
pub const fn is_wait_hopeless(ahead: u64, pace_ms: u64, left_ms: u64) -> bool {
    ahead.saturating_mul(pace_ms) > left_ms
}

/// SB-1: a repeated request with the same payload gets the existing submission; one with another payload has no effect.
fn repeat(submit: &Submit, earlier: &Submission, rev: u64) -> SubmitReply {
    let is_same = match &submit.payload {
        Some(payload) => earlier.bytes > 0 && earlier.sha256 == payload.sha256,
        None => earlier.bytes == 0,
    };
    if is_same {
        SubmitReply::Taken { submission: Box::new(earlier.clone()), rev, again: true }
    } else {
        SubmitReply::Closed
    }
}

fn first_state(submit: &Submit, now: UnixMs, policy: &Policy) -> SubmissionState {
    if !submit.signature_is_valid {
        let reason = "the signature does not cover the licence consent, time, prompt and hotkeys";
        return SubmissionState::unscored(Cause::Signature, reason);
    }
    match (&submit.payload, &submit.refusal) {
        (None, _) => SubmissionState::Empty,
        (Some(_), Some(refusal)) => SubmissionState::unscored(Cause::InvalidFile, refusal),
        (Some(_), None) => SubmissionState::Submitted {
            resends: 0,
            resend_at: now.plus_secs(policy.submissions.resend_secs),
        },
    }
}

impl Session {
    /// The count of empty results at `now`, after one has been removed for every `pass_secs` seconds passed, and the
    /// instant from which the time to the next removal is measured.
    pub(crate) fn passes_at(&self, now: UnixMs, policy: &Policy) -> (u32, UnixMs) {
        let pass_ms = policy.fair_play.pass_secs.saturating_mul(1000).max(1);
        let worked_off = now.ms_since(self.passes_at) / pass_ms;
        match self.passes.checked_sub(u32::try_from(worked_off).unwrap_or(u32::MAX)) {
            Some(passes) if passes > 0 => (passes, self.passes_at.plus_ms(worked_off * pass_ms)),
            _ => (0, now),
        }
    }
}

fn new_submission(
    submit: &Submit,
    assignment: &Assignment,
    state: SubmissionState,
    now: UnixMs,
    policy: &Policy,
) -> Submission {
    let payload = submit.payload.as_ref();
    let is_kept = matches!(state, SubmissionState::Submitted { .. });
    Submission {
        kind: assignment.kind,
        prompt: assignment.prompt.clone(),
        blob: payload.filter(|_| is_kept).map(|payload| payload.blob.clone()),
        bytes: payload.map_or(0, |payload| payload.bytes),
        sha256: payload.map_or([0; 32], |payload| payload.sha256),
        prompt_sha256: submit.prompt_sha256,
        submit_time: submit.submit_time,
        signature: submit.signature.clone(),
        assigned_at: assignment.assigned_at,
        submitted_at: now,
        threshold: policy.submissions.threshold,
        likeness: None,
        measurement: None,
        state,
    }
}
