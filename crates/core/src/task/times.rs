//! The times of a task. A [queued](Schedule::Queued) task is never due, too old or closed.

use crate::UnixMs;
use crate::policy::{Policy, TaskRules};
use crate::state::{Clock, Queued, Schedule, Task, TaskState};

impl Clock {
    /// The times of a task of normal priority that begins at `now`.
    pub fn starting(now: UnixMs, rules: &TaskRules) -> Self {
        let deadline = now.plus_secs(rules.deadline_secs);
        // Nobody gets a task at its deadline.
        let before_deadline = UnixMs(deadline.0.saturating_sub(1));
        Self::new(now.plus_secs(rules.assignable_secs).min(before_deadline), deadline)
    }
}

impl Task {
    /// `None` if the task is queued.
    pub const fn clock(&self) -> Option<Clock> {
        if let Schedule::Clock(clock) = self.schedule { Some(clock) } else { None }
    }

    pub const fn clock_mut(&mut self) -> Option<&mut Clock> {
        if let Schedule::Clock(clock) = &mut self.schedule { Some(clock) } else { None }
    }

    /// `None` if the task ends by the clock.
    pub const fn queued(&self) -> Option<Queued> {
        if let Schedule::Queued(queued) = self.schedule { Some(queued) } else { None }
    }

    /// When the clock ends the task at the latest.
    pub fn due(&self) -> Option<UnixMs> {
        self.clock().map(Clock::due)
    }

    /// `time`, or the time at which the task is due if that is earlier.
    pub fn due_or(&self, time: UnixMs) -> UnixMs {
        self.due().map_or(time, |due| due.min(time))
    }

    /// Whether the task has ended, even if its end has not been written yet.
    pub fn is_over(&self, now: UnixMs) -> bool {
        self.state != TaskState::Open || self.due().is_some_and(|due| now >= due)
    }

    /// Whether the time in which miners can get the task has passed.
    pub fn is_too_old(&self, now: UnixMs) -> bool {
        self.clock().is_some_and(|clock| now > clock.assignable_until)
    }

    /// Whether the task is too old, or has reached its deadline.
    pub fn has_closed(&self, now: UnixMs) -> bool {
        self.clock().is_some_and(|clock| now >= clock.closes())
    }

    /// When the task is deleted if it ends at `now`. BL-1: that is computed from when the task was due to end, not from when
    /// its end was written, so that the task never outlives the blobs of its results.
    pub fn expires_after(&self, now: UnixMs, policy: &Policy) -> UnixMs {
        self.due_or(now).plus_secs(policy.tasks.lifetime_secs)
    }

    /// Changes nothing if the task has a clock.
    pub const fn set_progress(&mut self, last_progress: Option<UnixMs>) {
        if let Schedule::Queued(queued) = &mut self.schedule {
            *queued = Queued { timeout: queued.timeout, last_progress, next_review: None };
        }
    }
}
