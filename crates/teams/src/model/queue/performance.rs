//! How a miner's latest tasks went: its figures on the leaderboard, and its backoff.

use serde::{Deserialize, Serialize};
use sn17_core::policy::OnDemandRules;
use sn17_core::state::{Submission, SubmissionState, Task, TaskKind, TaskState};
use sn17_core::{Hotkey, TaskId, UnixMs};

use crate::model::queue::forfeit::{Forfeit, Reliability};

/// Number of tasks that the figures are taken over.
const TASKS_MAX: usize = 100;

/// A miner's latest tasks. It holds no prompt or object.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Performance {
    /// The oldest first: whether the result was accepted, and its milliseconds unless it was empty.
    tasks: Vec<(bool, Option<u64>)>,
    /// When the last one was handed in.
    last: UnixMs,
    /// Whether synthetic models have ever scored one.
    pub synthetic: bool,
    /// Those that its answers have completed, won or lost, and that are not rated yet.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    forfeits: Vec<Forfeit>,
}

impl Performance {
    /// Whether a settled submission says anything about its miner. A failure of ours does not, nor passing on a task that
    /// nobody wants any more, nor a validator's result. `task` is as it was before the verdict.
    pub fn counts(task: Option<&Task>, submission: &Submission) -> bool {
        let is_its_own = submission.kind == TaskKind::Organic && !submission.signature.is_empty();
        is_its_own
            && match submission.state {
                SubmissionState::Accepted(_) | SubmissionState::Rejected { .. } => true,
                SubmissionState::Empty => task.is_some_and(|task| task.state == TaskState::Open),
                SubmissionState::Submitted { .. } | SubmissionState::Failed { .. } => false,
            }
    }

    /// Adds a submission that [counts](Self::counts).
    #[must_use]
    pub fn with(mut self, submission: &Submission) -> Self {
        let Submission { state, assigned_at, submitted_at, .. } = submission;
        let took_ms = (*state != SubmissionState::Empty).then(|| submitted_at.ms_since(*assigned_at));
        self.push(matches!(state, SubmissionState::Accepted(_)), took_ms, *submitted_at);
        self.synthetic |= state.verdict().is_some_and(|verdict| verdict.synthetic);
        self
    }

    /// Notes the forfeits of a task in which the miner has just finished.
    pub fn note_forfeits(&mut self, task: &Task, id: TaskId, hotkey: Hotkey) {
        self.forfeits.extend(Forfeit::completed_in(task, id, hotkey));
    }

    /// Whether any wait to be rated.
    pub const fn has_forfeits(&self) -> bool {
        !self.forfeits.is_empty()
    }

    /// Removes one. That must be stored in the commit that rates it.
    pub fn take_forfeit(&mut self) -> Option<Forfeit> {
        self.forfeits.pop()
    }

    /// Adds a task that its generator has failed on for good.
    #[must_use]
    pub fn with_failure(mut self, now: UnixMs) -> Self {
        self.push(false, None, now);
        self
    }

    /// Adds a task that its generator failed on before it was seen to work again. That failure must not cause a backoff now.
    #[must_use]
    pub fn with_earlier_failure(mut self) -> Self {
        let last_accepted = self.tasks.iter().rposition(|(is_accepted, _)| *is_accepted);
        self.tasks.insert(last_accepted.unwrap_or_default(), (false, None));
        self.tasks.drain(..self.tasks.len().saturating_sub(TASKS_MAX));
        self
    }

    fn push(&mut self, is_accepted: bool, took_ms: Option<u64>, at: UnixMs) {
        self.tasks.push((is_accepted, took_ms));
        self.tasks.drain(..self.tasks.len().saturating_sub(TASKS_MAX));
        self.last = self.last.max(at);
    }

    /// Number of tasks, at most 100.
    pub fn tasks(&self) -> u32 {
        self.tasks.iter().map(|_| 1).sum()
    }

    /// The share of them whose result was accepted.
    pub fn accepted_share(&self) -> Option<f64> {
        let accepted: f64 = self.tasks.iter().map(|(is_accepted, _)| f64::from(*is_accepted)).sum();
        (!self.tasks.is_empty()).then(|| accepted / f64::from(self.tasks()))
    }

    /// The accepted share with its number of tasks. A miner without tasks has never failed.
    pub fn reliability(&self) -> Reliability {
        Reliability { share: self.accepted_share().unwrap_or(1.0), tasks: self.tasks() }
    }

    /// The median time from getting a task to handing in an object.
    pub fn median_ms(&self) -> Option<u64> {
        let mut times: Vec<u64> = self.tasks.iter().filter_map(|(_, ms)| *ms).collect();
        times.sort_unstable();
        Some(times[times.len().checked_sub(1)? / 2].midpoint(times[times.len() / 2]))
    }

    /// Seconds until the miner's next pull, if it got no task.
    pub fn idle_secs(&self, now: UnixMs, rules: &OnDemandRules) -> u64 {
        if now < self.last.plus_secs(rules.eager_secs) { 1 } else { rules.idle_secs }
    }

    /// Whether so many results in a row were rejected or empty that each further failure causes a backoff.
    pub fn keeps_failing(&self, now: UnixMs, rules: &OnDemandRules) -> bool {
        self.backoff_until(now, rules) > 0
    }

    /// Unix seconds; 0 without a backoff.
    pub(crate) fn backoff_until(&self, now: UnixMs, rules: &OnDemandRules) -> u64 {
        let failures: u32 =
            self.tasks.iter().rev().map_while(|(is_accepted, _)| (!is_accepted).then_some(1)).sum();
        let Some(doublings) = failures.saturating_sub(rules.failures_allowed).checked_sub(1) else {
            return 0;
        };
        let is_clock_set_back = self.last > now.plus_secs(rules.backoff_secs_max);
        if is_clock_set_back {
            return 0;
        }
        let secs = rules.backoff_secs.saturating_mul(2_u64.saturating_pow(doublings));
        self.last.secs() + secs.min(rules.backoff_secs_max)
    }

    pub(crate) fn late_after_ms(&self, rules: &OnDemandRules) -> u64 {
        let usual =
            self.median_ms().map_or(rules.late_secs_new * 1000, |ms| ms.saturating_mul(rules.late_factor));
        usual.max(rules.late_secs_min * 1000)
    }
}
