//! Settling a submission: applying the result of scoring to the miner, its task and its duel.

use serde::{Deserialize, Serialize};

use crate::acceptance::{Assessment, Breach, UNCHECKED};
use crate::clock_jumps::rollback_ms;
use crate::cooldown::cooldown_until;
use crate::diagnosis::Cause;
use crate::flaw::Flaw;
use crate::judging::Likeness;
use crate::ledger::Effect;
use crate::load::slowdown::Slowdown;
use crate::miner::{excuses, shortfalls};
use crate::policy::Policy;
use crate::repeats::{self, Meaning, Profile};
use crate::scoring::Metrics;
use crate::state::{
    Entry, Item, Key, Measurement, ModelSet, Ranking, Record, Session, Submission, SubmissionState, Task,
    TaskKind, TaskResult, Verdict,
};
use crate::task::first_result;
use crate::task::parts::{self, Part, Wait};
use crate::transaction::event::Event;
use crate::transaction::{Decision, Transaction};
use crate::verdicts::{self, Note};
use crate::{Hotkey, TaskId, UnixMs, duel};

/// The result of an attempt to score a submission.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[expect(clippy::large_enum_variant, reason = "nearly every finding is the large one")]
pub enum Finding {
    /// The splat was rendered and measured.
    Measured {
        /// The metrics.
        metrics: Metrics,
        /// Whether the metrics come from synthetic model weights.
        synthetic: bool,
        /// The models that the metrics come from.
        #[serde(default)]
        models: ModelSet,
        /// Fingerprints that identify copies, if they were computed.
        likeness: Option<Likeness>,
    },
    /// The payload is not a splat that can be scored; the fault is the miner's.
    Invalid {
        /// The reason that the miner is given.
        reason: String,
    },
    /// Scoring failed through no fault of the miner (SB-4).
    Failed {
        /// A description of the error.
        reason: String,
    },
}

/// What scoring says of a measured splat besides its [`Finding`].
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Remarks {
    /// The rule against tricks that the object breaks.
    pub refusal: Option<Breach>,
    /// The flaw that lowers the quality the most, if the models find one. A rejection names it, so it must not depend on
    /// the kind of task (DU-3).
    #[serde(default)]
    pub flaw: Option<Flaw>,
    /// By what the object is recognised if it is handed in again. Only models with rules against tricks make one.
    pub profile: Option<Profile>,
    /// What the prompt asks for, if it is a text whose subject the models find.
    pub meaning: Option<Meaning>,
    /// When the miner's results were received that this one repeats, as [`repeats::Recent::add`] says.
    pub repeated_secs: Vec<u64>,
    /// Whether the placeholder models have measured the object, so that its score means nothing. A simulated score is
    /// synthetic too, but its caller has chosen the score.
    #[serde(default)]
    pub is_placeholder: bool,
    /// Whether the prompt is a text that names nothing that the models know. The alignment is then not measured, and is 0.
    #[serde(default)]
    pub is_unchecked: bool,
}

impl Remarks {
    /// These remarks with another [`Remarks::refusal`].
    #[must_use]
    pub fn with_refusal(mut self, refusal: Option<Breach>) -> Self {
        self.refusal = refusal;
        self
    }

    /// These remarks with another [`Remarks::flaw`].
    #[must_use]
    pub const fn with_flaw(mut self, flaw: Option<Flaw>) -> Self {
        self.flaw = flaw;
        self
    }

    /// These remarks with another [`Remarks::profile`].
    #[must_use]
    pub const fn with_profile(mut self, profile: Option<Profile>) -> Self {
        self.profile = profile;
        self
    }
}

/// The outcome of scoring a submission.
#[derive(Clone, Debug)]
pub struct Settlement {
    pub task: TaskId,
    pub hotkey: Hotkey,
    /// When a worker started to score.
    pub began: UnixMs,
    /// Set while scoring is behind.
    pub slowdown: Option<Slowdown>,
    pub finding: Finding,
    pub remarks: Remarks,
    /// Orders the results of an on-demand network's task.
    pub ranking: Option<Ranking>,
    /// For a competition's built-in judge.
    pub measurement: Option<Measurement>,
    pub note: Note,
}

impl Settlement {
    /// Of a finding alone, while scoring keeps up.
    pub fn new(task: TaskId, hotkey: Hotkey, began: UnixMs, finding: Finding) -> Self {
        Self {
            task,
            hotkey,
            began,
            slowdown: None,
            finding,
            remarks: Remarks::default(),
            ranking: None,
            measurement: None,
            note: Note::default(),
        }
    }
}

/// What a verdict has changed.
#[derive(Clone, Debug, PartialEq)]
pub struct Settled {
    pub submission: Submission,
    /// The client's task, if the verdict has finished the miner's part.
    pub task: Option<Task>,
    /// Whether the verdict has queued a comparison for a task that ends by the clock.
    pub has_queued_comparison: bool,
}

/// Settles a submission once (SB-1). Returns `None` if the submission was settled before.
///
/// * An accepted result is added to the miner's window of accepted results and to its average score.
/// * A rejected result adds the penalty to the cooldown, computed from the time of receipt. A task that the miner has
///   got since is not affected (SB-3). If the prompt was a client's, the lost time is excused (RW-4).
/// * A trick is rejected, and the reason names the trick. A repeat of a result that counts in the miner's window is rejected too, but
///   without a penalty (RW-1).
/// * A failure to score has no consequence for the miner beyond the plain cooldown (SB-4).
/// * In a competition, a prompt that cannot be checked fails its task or voids its duel, and the miner's turn is excused (RW-4).
pub fn settle(tx: &mut Transaction<'_>, settlement: &Settlement) -> Decision<Option<Settled>> {
    let Settlement { task: id, hotkey, .. } = *settlement;
    let (now, policy) = (tx.now, tx.policy);
    let key = Key::Submission(id, hotkey);
    let view = tx.load_keys([key, Key::Session(hotkey), Key::Record(hotkey), Key::Verdicts(hotkey, None)])?;
    let Some((_, waiting @ Submission { state: SubmissionState::Submitted { .. }, .. })) =
        view.submission(id, &hotkey)
    else {
        return Ok(None);
    };
    tx.load_keys(waiting.kind.item(id))?;
    let task = view.task(id).map(|(_, task)| task);
    // A validator's result has the rating of the miner who made it, and neither pays nor punishes anybody here.
    let loan = task.and_then(|task| task.loan(&hotkey));
    let maker = loan.and_then(|loan| loan.miner).unwrap_or(hotkey);
    tx.load_keys([Key::Session(maker), Key::Record(maker)])?;
    // A miner that has left the subnet has no session. One that was removed has no record either, but its result still counts.
    let record = view.record(&maker).map(|(_, record)| record);
    let session = view.session(&maker).map(|(_, session)| session);

    let mut submission = with_verdict(waiting, settlement, policy);
    let is_repeat = loan.is_none() && reject_repeat(&mut submission, &settlement.remarks, record);
    let is_slowed = settlement.slowdown.as_ref().is_some_and(Slowdown::delays_miners);
    let (mut penalty_secs, client) = (0, task.map(|task| task.owner));
    match (&submission.state, record, session) {
        _ if loan.is_some() || is_repeat => {}
        (SubmissionState::Accepted(verdict), Some(record), _) => {
            credit(tx, hotkey, record, &submission, verdict);
        }
        (SubmissionState::Rejected { .. }, _, Some(session)) => {
            penalty_secs = policy.miners.penalty_secs;
            let excused = record.filter(|_| excuses::applies(tx, &submission));
            let respite = excused
                .and_then(|record| excuses::add(tx, hotkey, record, &submission, penalty_secs, client));
            penalise(tx, hotkey, &session.clone().with_respite(respite, now), &submission, is_slowed);
        }
        (SubmissionState::Failed { .. }, Some(record), _) if excuses::applies(tx, &submission) => {
            let respite = excuses::add(tx, hotkey, record, &submission, 0, client);
            if let Some(session) = session.filter(|_| respite.is_some()) {
                tx.put_session(hotkey, session.clone().with_respite(respite, now));
            }
        }
        _ => {}
    }

    let result = result_of(&submission, settlement, record, session, policy);
    let mut wait = Wait::default();
    if let Some((task, result)) = task.filter(|task| task.awaits(hotkey, now)).zip(result.as_ref()) {
        let is_rationed = settlement.slowdown.as_ref().is_some_and(Slowdown::is_rationed);
        wait = first_result::wait(tx, task, result, &submission, is_rationed)?;
    }
    // By now the session may have the cooldown of a later task, so the history gets the cooldown of this submission.
    let cooldown =
        cooldown_until(submission.assigned_at, submission.submitted_at, &policy.miners, penalty_secs);
    let history = match loan {
        Some(_) => None,
        None => Some(verdicts::add(tx, hotkey, &submission, cooldown, &settlement.note)?),
    };
    let is_prompt_refused = settlement.remarks.is_unchecked && policy.refuses_unchecked_prompts();
    let mut changed = None;
    match submission.kind {
        TaskKind::Organic => {
            let failure = is_prompt_refused.then_some(UNCHECKED);
            let part = Part { hotkey, submission: Some(&submission), result, wait, failure };
            changed = parts::finish(tx, id, part)?;
        }
        TaskKind::Duel(nonce) if is_prompt_refused => duel::void(tx, nonce, UNCHECKED.to_owned())?,
        TaskKind::Duel(nonce) => match entry_of(&submission) {
            Ok(entry) => duel::enter(tx, nonce, hotkey, submission.assigned_at, entry)?,
            Err(reason) => duel::void(tx, nonce, reason)?,
        },
        TaskKind::Synthetic => {}
    }
    tx.put_item(key, Item::Submission(submission.clone()));
    if let Some(history) = history {
        history.stage(tx);
    }
    if let (SubmissionState::Accepted(verdict), Some(task), None) = (&submission.state, task, &changed) {
        shortfalls::review_late_result(tx, id, task, (hotkey, verdict.score.min(1.0)), is_slowed)?;
    }
    tx.emit(Event::scored(id, maker, &submission, settlement.began, now));
    let has_queued_comparison = task
        .zip(changed.as_ref())
        .is_some_and(|(before, after)| after.judging && !before.judging && !after.schedule.is_queued());
    Ok(Some(Settled { submission, task: changed, has_queued_comparison }))
}

/// Sends an overdue submission to scoring again: `resends_max` times at the policy's interval, and then whenever its age has
/// doubled. Only failed attempts use up a submission (LD-3). Returns false if the resend is postponed, or no longer needed.
///
/// `is_behind` is set while so many results are waiting that the submission's message is probably still queued.
pub fn resend(tx: &mut Transaction<'_>, task: TaskId, hotkey: Hotkey, is_behind: bool) -> Decision<bool> {
    let (now, rules) = (tx.now, &tx.policy.submissions);
    let Some(submission) = tx.submission(task, hotkey)? else { return Ok(false) };
    let SubmissionState::Submitted { resends, resend_at } = submission.state else { return Ok(false) };
    if now < resend_at {
        return Ok(false);
    }
    let is_routine = !tx.policy.limits_wait_for_scores() || (!is_behind && resends < rules.resends_max);
    // The message is probably still queued, and frequent copies would inflate the backlog.
    let doublings = resends.saturating_sub(rules.resends_max);
    let first_late_secs = rules.resend_secs.saturating_mul(u64::from(rules.resends_max) + 1);
    let late_secs = first_late_secs.saturating_mul(2_u64.saturating_pow(doublings.into()));
    let is_sent = is_routine || now >= submission.submitted_at.plus_secs(late_secs);
    let resends = match (is_routine, is_sent) {
        (true, _) => resends.saturating_add(1),
        (false, true) => resends.max(rules.resends_max).saturating_add(1),
        (false, false) => resends,
    };
    // The short interval keeps the submission in the part of the due calendar from which the backlog's age is measured.
    let state = SubmissionState::Submitted { resends, resend_at: now.plus_secs(rules.resend_secs) };
    let item = Item::Submission(Submission { state, ..submission.clone() });
    tx.put_item(Key::Submission(task, hotkey), item)
        .causing(is_sent.then_some(Effect::Score { task, hotkey }));
    Ok(is_sent)
}

fn with_verdict(submission: &Submission, settlement: &Settlement, policy: &Policy) -> Submission {
    let Settlement { finding, remarks, .. } = settlement;
    let is_any_score_accepted = remarks.is_placeholder && !policy.rejects_by_placeholder_scores();
    let threshold = if is_any_score_accepted { 0.0 } else { submission.threshold };
    let (state, likeness) = match finding {
        Finding::Measured { .. } if remarks.is_unchecked && policy.refuses_unchecked_prompts() => {
            (SubmissionState::Failed { reason: UNCHECKED.to_owned() }, None)
        }
        Finding::Measured { metrics, synthetic, models, likeness } => {
            let assessment = Assessment::new(metrics, remarks, &policy.metrics, threshold);
            let Assessment { score, diagnosis, .. } = assessment;
            let verdict = Verdict { score, metrics: *metrics, synthetic: *synthetic, models: *models };
            match assessment.reason() {
                None => (SubmissionState::Accepted(verdict), *likeness),
                Some(reason) => {
                    (SubmissionState::Rejected { reason, verdict: Some(verdict), diagnosis }, *likeness)
                }
            }
        }
        Finding::Invalid { reason } => (SubmissionState::unscored(Cause::InvalidFile, reason), None),
        Finding::Failed { reason } => (SubmissionState::Failed { reason: reason.clone() }, None),
    };
    // A synthetic task's submission must stay within one write unit of DynamoDB.
    let is_compared = submission.kind != TaskKind::Synthetic && matches!(state, SubmissionState::Accepted(_));
    let measurement = settlement
        .measurement
        .clone()
        .filter(|measured| is_compared && measured.ranking.is_finite())
        .map(Box::new);
    Submission { state, likeness, measurement, threshold, ..submission.clone() }
}

/// RW-1: rejects an accepted result if it repeats a result that counts in the miner's window. Returns whether it does.
fn reject_repeat(submission: &mut Submission, remarks: &Remarks, record: Option<&Record>) -> bool {
    let SubmissionState::Accepted(verdict) = submission.state else { return false };
    let counted = record.map_or(&[][..], |record| record.accepted.accepted_secs());
    let is_repeat = remarks.repeated_secs.iter().any(|secs| counted.contains(secs));
    if is_repeat {
        let (reason, diagnosis) = (repeats::REASON.to_owned(), Some(Cause::Repeat.into()));
        submission.state = SubmissionState::Rejected { reason, verdict: Some(verdict), diagnosis };
    }
    is_repeat
}

/// While miners are slowed, the penalty is added to the running cooldown, because a delay would hide the penalty (CD-3). Otherwise
/// the longer of the two applies.
fn penalise(
    tx: &mut Transaction<'_>,
    hotkey: Hotkey,
    session: &Session,
    submission: &Submission,
    is_slowed: bool,
) {
    let (now, policy) = (tx.now, tx.policy);
    let session = session.after_rollback(now).unwrap_or_else(|| session.clone());
    let rollback_secs = rollback_ms(submission.submitted_at, now).unwrap_or(0) / 1000;
    let penalty_secs = policy.miners.penalty_secs;
    let (assigned_at, received_at) = (submission.assigned_at, submission.submitted_at);
    let penalised =
        cooldown_until(assigned_at, received_at, &policy.miners, penalty_secs).saturating_sub(rollback_secs);
    let running = session.cooldown_until.saturating_add(if is_slowed { penalty_secs } else { 0 });
    tx.put_session(hotkey, Session { cooldown_until: running.max(penalised), ..session });
}

/// The window entry has the time of receipt, so that slow scoring costs the miner nothing.
fn credit(
    tx: &mut Transaction<'_>,
    hotkey: Hotkey,
    record: &Record,
    submission: &Submission,
    verdict: &Verdict,
) {
    let (now, policy) = (tx.now, tx.policy);
    let mut updated = record.clone();
    let last_synthetic = record.last_synthetic_secs();
    let is_from_future = rollback_ms(UnixMs::from_secs(last_synthetic), now).is_some();
    let last_synthetic = if is_from_future { now.secs() } else { last_synthetic };
    let received = if verdict.synthetic { submission.submitted_at.secs() } else { 0 };
    updated.last_synthetic = Some(last_synthetic.max(received));
    updated.prune_excuses(now, policy);
    updated.accepted.accept(submission.submitted_at, record.pruning_time(now), &policy.rewards);
    updated.average_score = policy.rewards.average_after(record.average_score, verdict.score.min(1.0));
    tx.put_item(Key::Record(hotkey), Item::Record(updated));
}

fn result_of(
    submission: &Submission,
    settlement: &Settlement,
    record: Option<&Record>,
    session: Option<&Session>,
    policy: &Policy,
) -> Option<TaskResult> {
    let SubmissionState::Accepted(verdict) = &submission.state else {
        return None;
    };
    Some(TaskResult {
        uid: session.map(|session| session.uid),
        rating: record.map_or(policy.glicko.initial.rating, |record| record.rating.rating),
        ranking: settlement
            .ranking
            .clone()
            .filter(|ranking| policy.judges_by_stored_metrics() && ranking.is_finite()),
        submit_time: submission.submit_time,
        synthetic: verdict.synthetic,
        models: verdict.models,
        ..TaskResult::new(
            settlement.hotkey,
            verdict.score.min(1.0),
            submission.blob.clone()?,
            submission.bytes,
        )
    })
}

/// A settled submission as a duel entry. The error is the reason to end the duel without a verdict: scoring failed.
fn entry_of(submission: &Submission) -> Result<Entry, String> {
    match &submission.state {
        SubmissionState::Accepted(verdict) => Ok(Entry::Delivered {
            score: verdict.score.min(1.0),
            sha256: submission.sha256,
            synthetic: verdict.synthetic,
            models: verdict.models,
        }),
        SubmissionState::Failed { reason } => Err(format!("a result could not be scored: {reason}")),
        SubmissionState::Rejected { .. } | SubmissionState::Empty | SubmissionState::Submitted { .. } => {
            Ok(Entry::Missing { reason: submission.state.why_missing() })
        }
    }
}

impl SubmissionState {
    /// Why there is no result to compare, as readable text; empty if there is one or may still be.
    pub(crate) fn why_missing(&self) -> String {
        match self {
            Self::Empty => "it passed".to_string(),
            Self::Rejected { reason, .. } | Self::Failed { reason } => reason.clone(),
            Self::Submitted { .. } | Self::Accepted(_) => String::new(),
        }
    }
}
