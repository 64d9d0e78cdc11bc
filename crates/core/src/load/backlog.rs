//! A measurement of the scoring backlog, and of the clients' tasks that depend on it.

use crate::UnixMs;
use crate::policy::Policy;
use crate::state::{KeyHash, Task, TaskState};

/// The share of the capacity that duels and their decoys keep under any load.
pub(crate) const DUELS_SHARE: f64 = 0.08;
/// The share of the pulls that get a task's second copy under any load.
pub(crate) const SECOND_COPIES_SHARE: f64 = 0.04;
/// The share of the capacity that is left for first copies.
pub(crate) const CLIENTS_SHARE: f64 = 1.0 - DUELS_SHARE - SECOND_COPIES_SHARE;

#[derive(Clone, Debug, Default)]
pub struct Backlog {
    pub at: UnixMs,
    /// The results that no scorer has taken yet.
    pub waiting: u64,
    /// The messages that a client's new result would wait for.
    pub ahead_of_clients: u64,
    /// The registered miners.
    pub miners: usize,
    /// The age of the oldest result without a verdict.
    pub oldest_secs: u64,
    /// The results that the scorers finish in a second while they are busy. `None` if that is unknown.
    pub capacity: Option<f64>,
    /// Whether [`Self::capacity`] counts only the scorers that had work, so that the scorers may be able to do more.
    pub may_have_idle_scorers: bool,
    /// The last time at which a scorer may have finished a job.
    pub last_scored: UnixMs,
    pub unfinished: Vec<UnfinishedTask>,
}

/// An open task without a result.
#[derive(Clone, Copy, Debug)]
pub struct UnfinishedTask {
    pub owner: KeyHash,
    pub created: UnixMs,
    pub copies: u8,
    pub has_miner: bool,
}

impl UnfinishedTask {
    pub fn of(task: &Task, now: UnixMs) -> Option<Self> {
        let is_unfinished = task.results.is_empty() && task.state_at(now) == TaskState::Open;
        let has_miner = !task.holders.is_empty();
        is_unfinished.then_some(Self {
            owner: task.owner,
            created: task.created,
            copies: task.copies,
            has_miner,
        })
    }
}

/// Clients' demand is measured over the tasks of this many seconds. Few tasks are finished sooner.
const DEMAND_SECS: u64 = 30;

impl Backlog {
    /// The share of `capacity` that clients ask for, if each task takes so many results. Tasks that wait for a miner count as new.
    /// Older tasks with a miner do not count, or slow generators would look like more tasks.
    pub fn demand(&self, capacity: f64, results_of: impl Fn(&UnfinishedTask) -> u8) -> f64 {
        let is_new =
            |task: &&UnfinishedTask| !task.has_miner || self.at < task.created.plus_secs(DEMAND_SECS);
        let results = self.unfinished.iter().filter(is_new).map(|task| u64::from(results_of(task))).sum();
        ratio(results, DEMAND_SECS) / capacity
    }

    /// Whether nothing has been scored for this long, although results were waiting.
    pub fn is_stuck_for(&self, secs: u64) -> bool {
        self.waiting > 0 && self.oldest_secs >= secs && self.at >= self.last_scored.plus_secs(secs)
    }
}

/// Whether a result of this age shows that scoring is behind, however few results wait (LD-3).
pub fn is_overdue(age_secs: u64, policy: &Policy) -> bool {
    age_secs >= policy.submissions.resend_secs.min(policy.tasks.deadline_secs / 2).max(1)
}

#[expect(clippy::cast_precision_loss, reason = "counts and durations are far below 2^53")]
pub(crate) fn ratio(numerator: u64, denominator: u64) -> f64 {
    numerator as f64 / denominator as f64
}
