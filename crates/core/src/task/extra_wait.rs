//! The extra time for which a task waits for its other miners, after a weak or implausibly fast first result (TK-3).

use crate::ledger::Effect;
use crate::policy::{IncentiveRules, Policy};
use crate::state::Task;
use crate::{TaskId, UnixMs};

impl IncentiveRules {
    /// Whether a result is weak or implausibly fast.
    pub fn is_doubtful(&self, score: f64, took_ms: u64) -> bool {
        score < self.weak_score || took_ms / 1000 < self.fast_result_secs
    }
}

impl Task {
    /// Takes back an extra wait once nobody works on the task any more. Returns the timer for the new end.
    pub(super) fn drop_extra_wait(&mut self, id: TaskId, now: UnixMs, policy: &Policy) -> Option<Effect> {
        let end = now.plus_secs(policy.tasks.first_result_secs);
        let has_extra_wait =
            self.clock().and_then(|clock| clock.first_result_due).is_some_and(|due| due > end);
        if !has_extra_wait || self.is_worked_on() {
            return None;
        }
        self.end_wait_at(id, end)
    }

    /// Sets the end of the wait for further results, and returns its timer. The deadline has a timer of its own.
    pub(crate) fn end_wait_at(&mut self, id: TaskId, at: UnixMs) -> Option<Effect> {
        let clock = self.clock_mut()?;
        clock.first_result_due = Some(at);
        (at < clock.deadline).then_some(Effect::Timer { task: id, at })
    }
}
