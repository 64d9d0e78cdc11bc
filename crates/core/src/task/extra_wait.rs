//! The extra time for which a task waits for its other miners, after a weak or implausibly fast first result (TK-3).

use crate::internal::IncentiveRules;
use crate::ledger::Effect;
use crate::policy::Policy;
use crate::state::Task;
use crate::{TaskId, UnixMs};

/// The extra wait is at most this many times the policy's `first_result_secs`, so that a short wait stays short.
const WAIT_FACTOR_MAX: u64 = 2;
/// A miner whose usual time is not known gets this many throttle periods, the time within which the protocol expects a result.
const THROTTLE_PERIODS: u64 = 2;
/// A task that is about to end is not extended. Before the commit arrives, a reader could already have reported the task's end.
const COMMIT_MARGIN_MS: u64 = 2_000;

impl IncentiveRules {
    /// The longest extra wait of this task, in seconds. A gateway that has lent a task does not wait.
    pub fn extra_wait_limit(&self, task: &Task, policy: &Policy) -> u64 {
        let limit_secs =
            self.extra_wait_secs.min(policy.tasks.first_result_secs.saturating_mul(WAIT_FACTOR_MAX));
        if task.owner.is_gateway() || task.queue_times().is_some() { 0 } else { limit_secs }
    }

    /// Whether a result is weak or implausibly fast.
    pub fn is_doubtful(&self, score: f64, took_ms: u64) -> bool {
        score < self.weak_score || took_ms / 1000 < self.fast_result_secs
    }

    /// Until when the task waits for a miner that took the task at `assigned_at`, after the first result. `None` unless that result
    /// is doubtful.
    ///
    /// The task does not store when its first result was accepted, and a miner chooses the time that it signs. The limit therefore
    /// counts from that result's assignment.
    pub fn end_for_later_miner(&self, task: &Task, assigned_at: UnixMs, policy: &Policy) -> Option<UnixMs> {
        let (due, first) = task.first_result_due.zip(task.results.first())?;
        let began = task.holders.iter().find(|holder| holder.hotkey == first.hotkey)?.assigned_at;
        let base_secs = policy.tasks.first_result_secs;
        let signed = UnixMs(u64::try_from(first.submit_time).unwrap_or_default() / 1_000_000);
        let accepted_by = UnixMs(due.0.saturating_sub(base_secs.saturating_mul(1000)));
        let limit_secs = self.extra_wait_limit(task, policy);
        let waits = limit_secs > 0 && self.is_doubtful(first.score, signed.min(accepted_by).ms_since(began));
        let expected = assigned_at.plus_secs(policy.miners.throttle_secs.saturating_mul(THROTTLE_PERIODS));
        waits.then(|| expected.min(began.plus_secs(base_secs).plus_secs(limit_secs)))
    }
}

impl Task {
    /// Gives time to a miner that takes the task after a doubtful first result. Returns the timer for the new end.
    pub(crate) fn wait_for_new_miner(
        &mut self,
        id: TaskId,
        rules: &IncentiveRules,
        now: UnixMs,
        policy: &Policy,
    ) -> Option<Effect> {
        let (due, end) = self.first_result_due.zip(rules.end_for_later_miner(self, now, policy))?;
        let can_extend = end > due && due.ms_since(now) >= COMMIT_MARGIN_MS;
        can_extend.then(|| self.end_wait_at(id, end)).flatten()
    }

    /// Takes back an extra wait once nobody works on the task any more. Returns the timer for the new end.
    pub(super) fn drop_extra_wait(&mut self, id: TaskId, now: UnixMs, policy: &Policy) -> Option<Effect> {
        let end = now.plus_secs(policy.tasks.first_result_secs);
        let has_extra_wait =
            self.queue_times().is_none() && self.first_result_due.is_some_and(|due| due > end);
        (has_extra_wait && !self.is_worked_on()).then(|| self.end_wait_at(id, end)).flatten()
    }

    /// The deadline has a timer of its own.
    pub(super) fn end_wait_at(&mut self, id: TaskId, at: UnixMs) -> Option<Effect> {
        self.first_result_due = Some(at);
        (at < self.deadline).then_some(Effect::Timer { task: id, at })
    }
}
