//! The times that decide when an open task ends.

use serde::{Deserialize, Serialize};

use crate::UnixMs;

/// What ends an open task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Schedule {
    /// The clock ends the task, as in a competition. A reader sees the end even if nobody has written it yet.
    Clock(Clock),
    /// Only a decision ends the task, because only a decision knows whether a result is being scored, or the network was off.
    Queued(Queued),
}

/// The times of a task that ends by the clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Clock {
    /// The task is assigned to no further miner after this instant.
    pub assignable_until: UnixMs,
    /// The task ends at this instant, with the results that it has by then (TK-1).
    pub deadline: UnixMs,
    /// When the best result becomes final. Set by the first accepted result.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_result_due: Option<UnixMs>,
    /// The value of `first_result_due` before the task began to [wait for a vision model](crate::task::judge_wait).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub due_without_judge: Option<UnixMs>,
}

/// The times of a task without a clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Queued {
    /// When the task stops waiting for a miner.
    pub timeout: UnixMs,
    /// When a miner last took the task, or a result was accepted. `None` while the task only waits for a miner or its timeout.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_progress: Option<UnixMs>,
    /// Set while a batch's task that has a result waits for further miners. Progress clears the time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next_review: Option<UnixMs>,
}

impl Schedule {
    pub const fn is_queued(self) -> bool {
        matches!(self, Self::Queued(_))
    }

    /// When the task fails if it has no result.
    pub const fn fails_at(self) -> UnixMs {
        match self {
            Self::Clock(clock) => clock.deadline,
            Self::Queued(queued) => queued.timeout,
        }
    }
}

impl Clock {
    /// The times of a task without a result.
    pub const fn new(assignable_until: UnixMs, deadline: UnixMs) -> Self {
        Self { assignable_until, deadline, first_result_due: None, due_without_judge: None }
    }

    /// The task's latest end: its deadline, or earlier once it has an accepted result.
    pub fn due(self) -> UnixMs {
        self.first_result_due.map_or(self.deadline, |due| due.min(self.deadline))
    }

    /// The first instant at which nobody can take the task any more.
    pub fn closes(self) -> UnixMs {
        self.assignable_until.plus_ms(1).min(self.deadline)
    }
}

impl Queued {
    /// The times of a task that only waits.
    pub const fn until(timeout: UnixMs) -> Self {
        Self { timeout, last_progress: None, next_review: None }
    }

    /// From when each sweep reviews the task, and from when a task with a result counts its wait for further results. `None` if
    /// the sweep need not read the task before its timeout.
    pub fn reviewed_from(self) -> Option<UnixMs> {
        self.next_review.or(self.last_progress)
    }
}
