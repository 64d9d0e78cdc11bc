//! Settling a submission: applying the result of scoring to the miner, its task and its duel.

use serde::{Deserialize, Serialize};

use crate::acceptance::Assessment;
use crate::clock_jumps::rollback_ms;
use crate::cooldown::cooldown_until;
use crate::judging::Likeness;
use crate::ledger::{Effect, LoadSpec, Step, Stored, View, Write};
use crate::policy::Policy;
use crate::repeats::{self, Meaning, Profile};
use crate::scoring::Metrics;
use crate::state::{
    Entry, Item, Key, ModelSet, Record, Session, Submission, SubmissionState, TaskKind, TaskRank, TaskResult,
    Verdict,
};
use crate::task::{Wait, finish_holder};
use crate::{Hotkey, TaskId, UnixMs, duel};

/// The result of an attempt to score a submission.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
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
    /// The rule against tricks that the object breaks, in words for the miner. They are public, so they never quote the
    /// prompt.
    pub refusal: Option<String>,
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
}

impl Remarks {
    /// These remarks with another [`Remarks::refusal`].
    #[must_use]
    pub fn with_refusal(mut self, refusal: Option<String>) -> Self {
        self.refusal = refusal;
        self
    }

    /// These remarks with another [`Remarks::profile`].
    #[must_use]
    pub const fn with_profile(mut self, profile: Option<Profile>) -> Self {
        self.profile = profile;
        self
    }
}

/// What to load first to settle a submission.
pub fn load(task: TaskId, hotkey: Hotkey) -> LoadSpec {
    LoadSpec::keys([Key::Submission(task, hotkey), Key::Session(hotkey), Key::Record(hotkey)])
}

/// What the verdict on a submission depends on, besides the finding.
#[derive(Clone, Copy, Debug, Default)]
pub struct SettleRule {
    /// Adds a penalty to the running cooldown. Otherwise the longer of the two applies, and a delay would hide the penalty (CD-3).
    pub stacks_penalty: bool,
    /// Accepts any score. The submission is stored with the threshold 0.
    pub waives_threshold: bool,
    /// How long a client's task waits for further results.
    pub wait: Wait,
}

impl SettleRule {
    /// Settles a submission once (SB-1): a second verdict finds it settled and changes nothing. The reply is true if this
    /// call settled it.
    ///
    /// * An accepted result is added to the miner's window of accepted results and to its average score.
    /// * A refused result adds the penalty to the cooldown, computed from the time of receipt. A task that the miner has
    ///   got since is not affected (SB-3).
    /// * A trick is refused, and the reason names it. A repeat of a result that counts in the miner's window is refused too, but
    ///   without a penalty (RW-1).
    /// * A failure to score has no consequence for the miner beyond the plain cooldown (SB-4).
    pub fn decide(
        self,
        view: &View,
        (task, hotkey): (TaskId, Hotkey),
        finding: &Finding,
        remarks: &Remarks,
        now: UnixMs,
        policy: &Policy,
    ) -> Step<bool> {
        let Some((row, submission)) = view.submission(task, &hotkey) else {
            return Step::Reply(false);
        };
        if !matches!(submission.state, SubmissionState::Submitted { .. }) {
            return Step::Reply(false);
        }
        let waits_for_it = match submission.kind {
            TaskKind::Organic => Some(Key::Task(task)),
            TaskKind::Duel(nonce) => Some(Key::Duel(nonce)),
            TaskKind::Synthetic => None,
        };
        if let Some(key) = waits_for_it.filter(|key| !view.has_loaded(key)) {
            return Step::Load(LoadSpec::keys([key]));
        }
        // A validator's result has the rating of the miner who made it, and neither pays nor punishes anybody here.
        let loan = view.task(task).and_then(|(_, task)| task.loan(&hotkey));
        let maker = loan.and_then(|loan| loan.miner).unwrap_or(hotkey);
        if !view.has_loaded(&Key::Record(maker)) {
            return Step::Load(LoadSpec::keys([Key::Session(maker), Key::Record(maker)]));
        }
        let mut writes = Vec::new();
        // A miner that has left the subnet since has neither session nor record: only its result still counts.
        let record = view.record(&maker);
        let session = view.session(&maker);
        let counted =
            record.filter(|_| loan.is_none()).map_or(&[][..], |(_, record)| record.accepted.accepted_secs());
        let threshold = if self.waives_threshold { 0.0 } else { submission.threshold };
        let mut state = state_after(finding, remarks, threshold, policy);
        let mut is_repeat = false;
        if let SubmissionState::Accepted(verdict) = state
            && remarks.repeated_secs.iter().any(|secs| counted.contains(secs))
        {
            is_repeat = true;
            state = SubmissionState::Rejected { reason: repeats::REASON.to_string(), verdict: Some(verdict) };
        }
        match &state {
            _ if loan.is_some() || is_repeat => {}
            SubmissionState::Accepted(verdict) => {
                writes.extend(
                    record.map(|(row, record)| credit(row, record, hotkey, submission, verdict, now, policy)),
                );
            }
            SubmissionState::Rejected { .. } => {
                writes.extend(
                    session
                        .map(|(row, session)| self.penalise(row, session, hotkey, submission, now, policy)),
                );
            }
            SubmissionState::Submitted { .. } | SubmissionState::Empty | SubmissionState::Failed { .. } => {}
        }
        match submission.kind {
            TaskKind::Organic => {
                let result = result_of(
                    &state,
                    submission,
                    hotkey,
                    record.map(|(_, r)| r),
                    session.map(|(_, s)| s),
                    policy,
                );
                writes.extend(finish_holder(view, task, hotkey, result, self.wait, now, policy));
            }
            TaskKind::Duel(nonce) => {
                let side = (&hotkey, Some(submission.assigned_at));
                writes.extend(match entry_of(&state, submission) {
                    Ok(entry) => duel::enter(view, nonce, side, entry, now, policy),
                    Err(reason) => duel::void(view, nonce, reason, now, policy),
                });
            }
            TaskKind::Synthetic => {}
        }
        let likeness = match finding {
            Finding::Measured { likeness, .. } => *likeness,
            Finding::Invalid { .. } | Finding::Failed { .. } => None,
        };
        let settled = Submission { state, likeness, threshold, ..submission.clone() };
        writes.push(Write::replace(Key::Submission(task, hotkey), row, Item::Submission(settled)));
        Step::Commit { writes, reply: true }
    }

    /// The session is written even if its cooldown is longer already: by that write the miner's history knows of the penalty.
    fn penalise(
        self,
        row: &Stored,
        session: &Session,
        hotkey: Hotkey,
        submission: &Submission,
        now: UnixMs,
        policy: &Policy,
    ) -> Write {
        let session = session.after_rollback(now).unwrap_or_else(|| session.clone());
        let rollback_secs = rollback_ms(submission.submitted_at, now).unwrap_or(0) / 1000;
        let penalty_secs = policy.miners.penalty_secs;
        let (assigned_at, received_at) = (submission.assigned_at, submission.submitted_at);
        let penalised = cooldown_until(assigned_at, received_at, &policy.miners, penalty_secs)
            .saturating_sub(rollback_secs);
        let running =
            session.cooldown_until.saturating_add(if self.stacks_penalty { penalty_secs } else { 0 });
        let updated = Session { cooldown_until: running.max(penalised), ..session };
        Write::replace(Key::Session(hotkey), row, Item::Session(updated))
    }
}

/// When an overdue submission is sent to scoring again.
#[derive(Clone, Copy, Debug, Default)]
pub struct ResendRule {
    /// Many results are waiting, so an overdue submission's message is probably still queued.
    pub is_behind: bool,
    /// Resends a submission at the policy's interval however old it is, instead of only `resends_max` times.
    pub is_unlimited: bool,
}

impl ResendRule {
    /// Sends an overdue submission to scoring again: `resends_max` times at the policy's interval, and then whenever its age
    /// has doubled. Only failed attempts use up a submission (LD-3). The reply is whether the submission was sent again.
    pub fn decide(
        self,
        view: &View,
        task: TaskId,
        hotkey: Hotkey,
        now: UnixMs,
        policy: &Policy,
    ) -> Step<bool> {
        if !view.has_loaded(&Key::Submission(task, hotkey)) {
            return Step::Load(load(task, hotkey));
        }
        let Some((row, submission)) = view.submission(task, &hotkey) else {
            return Step::Reply(false);
        };
        let SubmissionState::Submitted { resends, resend_at } = submission.state else {
            return Step::Reply(false);
        };
        if now < resend_at {
            return Step::Reply(false);
        }
        let rules = &policy.submissions;
        let is_routine = self.is_unlimited || (!self.is_behind && resends < rules.resends_max);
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
        let mut write = Write::replace(Key::Submission(task, hotkey), row, item);
        write.effects.extend(is_sent.then_some(Effect::Score { task, hotkey }));
        Step::Commit { writes: vec![write], reply: is_sent }
    }
}

fn state_after(finding: &Finding, remarks: &Remarks, threshold: f64, policy: &Policy) -> SubmissionState {
    match finding {
        Finding::Measured { metrics, synthetic, models, .. } => {
            let assessment = Assessment::new(metrics, remarks.refusal.as_deref(), &policy.metrics, threshold);
            let score = assessment.score;
            let verdict = Verdict { score, metrics: *metrics, synthetic: *synthetic, models: *models };
            match assessment.reason() {
                None => SubmissionState::Accepted(verdict),
                Some(reason) => SubmissionState::Rejected { reason, verdict: Some(verdict) },
            }
        }
        Finding::Invalid { reason } => SubmissionState::Rejected { reason: reason.clone(), verdict: None },
        Finding::Failed { reason } => SubmissionState::Failed { reason: reason.clone() },
    }
}

/// The window entry has the time of receipt, so that slow scoring costs the miner nothing.
fn credit(
    row: &Stored,
    record: &Record,
    hotkey: Hotkey,
    submission: &Submission,
    verdict: &Verdict,
    now: UnixMs,
    policy: &Policy,
) -> Write {
    let mut updated = record.clone();
    let last_synthetic = record.last_synthetic_secs();
    let is_from_future = rollback_ms(UnixMs::from_secs(last_synthetic), now).is_some();
    let last_synthetic = if is_from_future { now.secs() } else { last_synthetic };
    let received = if verdict.synthetic { submission.submitted_at.secs() } else { 0 };
    updated.last_synthetic = Some(last_synthetic.max(received));
    updated.accepted.accept(submission.submitted_at, record.pruning_time(now), &policy.rewards);
    updated.average_score = policy.rewards.average_after(record.average_score, verdict.score.min(1.0));
    Write::replace(Key::Record(hotkey), row, Item::Record(updated))
}

fn result_of(
    state: &SubmissionState,
    submission: &Submission,
    hotkey: Hotkey,
    record: Option<&Record>,
    session: Option<&Session>,
    policy: &Policy,
) -> Option<TaskResult> {
    let SubmissionState::Accepted(verdict) = state else {
        return None;
    };
    Some(TaskResult {
        hotkey,
        uid: session.map_or(TaskResult::NO_UID, |session| session.uid),
        rating: record.map_or(policy.glicko.initial.rating, |record| record.rating.rating),
        score: verdict.score.min(1.0),
        standing: TaskRank::NotJudged,
        contends: true,
        submit_time: submission.submit_time,
        blob: submission.blob.clone()?,
        bytes: submission.bytes,
        synthetic: verdict.synthetic,
        models: verdict.models,
    })
}

/// A settled submission as a duel entry. The error is the reason to end the duel without a verdict: scoring failed.
fn entry_of(state: &SubmissionState, submission: &Submission) -> Result<Entry, String> {
    match state {
        SubmissionState::Accepted(verdict) => Ok(Entry::Delivered {
            score: verdict.score.min(1.0),
            sha256: submission.sha256,
            synthetic: verdict.synthetic,
            models: verdict.models,
        }),
        SubmissionState::Failed { reason } => Err(format!("a result could not be scored: {reason}")),
        SubmissionState::Rejected { .. } | SubmissionState::Empty | SubmissionState::Submitted { .. } => {
            Ok(Entry::Missing { reason: state.why_missing() })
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
