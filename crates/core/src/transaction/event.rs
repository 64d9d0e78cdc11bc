//! What a decision reports besides its reply. The host logs the stages, and reacts to the other events after the commit.

use crate::glicko::Outcome;
use crate::ledger::View;
use crate::state::{Submission, SubmissionState, Task, TaskKind};
use crate::{Hotkey, TaskId, UnixMs};

#[derive(Clone, Debug)]
pub enum Event {
    /// A task reached a stage of its trace. `docs/operators/monitoring.md` defines the durations.
    Stage { task: TaskId, kind: TaskKind, stage: Stage },
    /// In a competition, a task has a result and no miner works on the task, so the task may end early.
    TaskIdle(TaskId, Box<Task>),
    /// On demand, a task may have a free place, or no miner left to wait for.
    TaskNeedsReview(TaskId),
    /// On demand, a miner has given up a task without a result. The task ends if nobody wants the task any more.
    TaskReturned(TaskId),
    /// A miner's performance lists forfeits that are not rated yet.
    ForfeitsPending(Hotkey),
    /// A miner left the network, so another miner may take its task.
    MinerLeft,
}

#[derive(Clone, Debug)]
pub enum Stage {
    Created {
        began: UnixMs,
    },
    Assigned {
        to: Hotkey,
        duration_ms: u64,
    },
    Submitted {
        by: Hotkey,
        bytes: u64,
        duration_ms: u64,
    },
    Scored {
        began: UnixMs,
        queue_ms: u64,
        at: UnixMs,
        /// The miner that made the result, also if a validator returned the result.
        maker: Hotkey,
        state: Box<SubmissionState>,
    },
    Judged(Judging),
    Ended {
        reason: Option<String>,
        miners: usize,
        results: usize,
        duration_ms: u64,
    },
    /// `file` is `None` for the webhook.
    Delivered {
        file: Option<String>,
        duration_ms: u64,
    },
}

/// A finished comparison of two results.
#[derive(Clone, Copy, Debug)]
pub struct Judging {
    /// When a worker started the comparison.
    pub began: UnixMs,
    /// The label of the reason for the outcome.
    pub reason: &'static str,
    /// `None` if the judge failed.
    pub outcome: Option<Outcome>,
}

impl Event {
    /// A stage of a client's task.
    pub(crate) const fn stage(task: TaskId, stage: Stage) -> Self {
        Self::Stage { task, kind: TaskKind::Organic, stage }
    }

    /// A miner or a validator got a task. `view` contains the task or the duel.
    pub fn assigned(view: &View, task: TaskId, kind: TaskKind, to: Hotkey, now: UnixMs) -> Self {
        let created = match kind {
            TaskKind::Organic => view.task(task).map(|(_, task)| task.created),
            TaskKind::Duel(nonce) => view.duel(nonce).map(|(_, duel)| duel.created),
            // A synthetic task is created when it is assigned.
            TaskKind::Synthetic => None,
        };
        let duration_ms = created.map_or(0, |created| now.ms_since(created));
        Self::Stage { task, kind, stage: Stage::Assigned { to, duration_ms } }
    }

    /// A submission has got its verdict at `now`, on which a worker `began`.
    pub(crate) fn scored(
        task: TaskId,
        maker: Hotkey,
        submission: &Submission,
        began: UnixMs,
        now: UnixMs,
    ) -> Self {
        let queue_ms = began.ms_since(submission.submitted_at);
        let stage =
            Stage::Scored { began, queue_ms, at: now, maker, state: Box::new(submission.state.clone()) };
        Self::Stage { task, kind: submission.kind, stage }
    }

    pub(crate) const fn submitted(task: TaskId, by: Hotkey, submission: &Submission) -> Self {
        let duration_ms = submission.submitted_at.ms_since(submission.assigned_at);
        let stage = Stage::Submitted { by, bytes: submission.bytes, duration_ms };
        Self::Stage { task, kind: submission.kind, stage }
    }
}
