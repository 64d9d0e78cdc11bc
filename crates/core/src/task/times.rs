//! The times of a task that has no clock.
//!
//! A task of a competition ends by the clock alone: its readers compare `deadline` and `first_result_due` with the time. On
//! demand only a decision ends a task, since only that can know whether a result is being scored or the server was off.
//!
//! [`Task`] is frozen, so such a task stores two other times in those fields, both moved [`AHEAD_SECS`] into the future where no
//! reader reaches them. The calendar of due items then still lists the tasks that need a look, if it is asked equally far ahead.

use crate::UnixMs;
use crate::state::Task;

/// Two years: more than any deadline that a policy allows.
const AHEAD_SECS: u64 = 2 * 365 * 24 * 3600;

/// The times of a task without a clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct QueueTimes {
    /// From when on it no longer waits for a miner.
    pub waits_until: UnixMs,
    /// When a miner last took it or a result was accepted. None while it has no result and nobody works on it.
    /// A task of a batch that waits for further miners has the time of its next review here.
    pub progress: Option<UnixMs>,
}

/// The instant up to which the calendar lists the tasks that have made progress, or whose wait is over at `now`.
pub const fn calendar_horizon(now: UnixMs) -> UnixMs {
    ahead(now)
}

impl Task {
    /// None if the task ends by the clock.
    pub fn queue_times(&self) -> Option<QueueTimes> {
        let progress = self.first_result_due.filter(|due| *due != self.deadline).map(back);
        (self.deadline >= ahead(self.created))
            .then(|| QueueTimes { waits_until: back(self.deadline), progress })
    }

    /// Takes the task's clock away, if it has one.
    pub fn set_queue_times(&mut self, times: QueueTimes) {
        let is_surplus = self.is_surplus();
        let batch_marker_ms = self.assignable_until.ms_since(self.deadline);
        self.deadline = ahead(times.waits_until.max(self.created));
        let before_deadline = UnixMs(self.deadline.0 - 1);
        self.assignable_until =
            if is_surplus { self.deadline.plus_ms(batch_marker_ms) } else { before_deadline };
        // The deadline itself stands for no progress.
        let avoiding_deadline = |due| if due == self.deadline { before_deadline } else { due };
        self.first_result_due = Some(times.progress.map(ahead).map_or(self.deadline, avoiding_deadline));
    }

    /// Changes nothing if the task has a clock.
    pub(crate) fn set_progress(&mut self, progress: Option<UnixMs>) {
        if let Some(times) = self.queue_times() {
            self.set_queue_times(QueueTimes { progress, ..times });
        }
    }
}

const fn ahead(time: UnixMs) -> UnixMs {
    time.plus_secs(AHEAD_SECS)
}

const fn back(time: UnixMs) -> UnixMs {
    UnixMs(time.0.saturating_sub(AHEAD_SECS * 1000))
}
