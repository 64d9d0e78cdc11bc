//! Whether a generator is broken, or only fails on some tasks.
//!
//! A broken generator must cost no task, and a task that breaks a working generator must end. So a task uses up a miner's attempt
//! only if the task fails again after the generator has made another object of the same kind.
//!
//! A *run* is the failures of one kind of task between two such objects. The miner's record numbers the runs, and each task's record
//! has that task's [`Strikes`]. So any number of tasks can be suspected at once.

use serde::{Deserialize, Serialize};
use sn17_core::index::OpenPosition;
use sn17_core::policy::OnDemandRules;
use sn17_core::scoring::PromptKind;
use sn17_core::{TaskId, UnixMs};

use crate::model::generator_errors::Strikes;

/// A run with this many different tasks is an outage, which does not lower the rating.
const OUTAGE_TASKS: usize = 3;
/// A rejected request needs only one retry to rule out an outage.
const REJECTED_TRIES_MAX: u32 = 2;
/// Maximum number of pending losses of a miner. The oldest is dropped.
pub const PENDING_LOSSES_MAX: usize = 64;

/// The failures of one miner's generator.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct FailureHistory {
    texts: Run,
    images: Run,
    rotation: Option<Rotation>,
    /// The highest id of a failed task. Ids begin with the time, so newer tasks need no lookup of their errors.
    newest_failed: Option<TaskId>,
    /// The tasks that the generator failed on while it worked for others.
    pub pending_losses: Vec<PendingLoss>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Run {
    number: u64,
    /// The first [`OUTAGE_TASKS`] different tasks.
    tasks: Vec<Suspect>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Suspect {
    task: TaskId,
    /// False once the loss is pending, or the miner has finished the task.
    awaits_evidence: bool,
}

/// A failing miner's position in its rotation through the queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Rotation {
    after: OpenPosition,
    /// The miner takes tasks from the head of the queue until the next failure, and then resumes from `after`.
    is_suspended: bool,
}

/// A task whose accepted results beat the miner, unless the miner still delivers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PendingLoss {
    pub task: TaskId,
    /// Number of the task's results that are rated. Results are only ever appended.
    pub rated_results: usize,
    /// The task is not read again before this time.
    pub check_at: UnixMs,
}

/// A failure as a miner reports it.
#[derive(Clone, Copy, Debug)]
pub struct Failure {
    /// The task's position in the queue.
    pub position: OpenPosition,
    pub kind: PromptKind,
    /// Whether the generator rejected the request, as opposed to crashing or hanging.
    pub is_rejection: bool,
}

/// Whether the generator or the task is to blame for a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Blame {
    /// The task returns to the queue, and this miner may retry the task.
    Generator,
    /// The task is not retried on this miner.
    Task,
}

impl FailureHistory {
    /// Records a failure, and updates the task's `strikes`.
    pub fn note_failure(&mut self, failure: Failure, strikes: &mut Strikes, rules: &OnDemandRules) -> Blame {
        let task = failure.position.task;
        self.newest_failed = self.newest_failed.max(Some(task));
        let suspended = self.rotation.filter(|rotation| rotation.is_suspended);
        let after = suspended.map_or(failure.position, |rotation| rotation.after.max(failure.position));
        self.rotation = Some(Rotation { after, is_suspended: false });

        let run = self.run_mut(failure.kind);
        let has_evidence = strikes.count > 0 && strikes.run < run.number;
        if run.tasks.len() < OUTAGE_TASKS && run.tasks.iter().all(|suspect| suspect.task != task) {
            run.tasks.push(Suspect { task, awaits_evidence: !has_evidence });
        }
        let counts_alone = run.tasks.len() == 1 && strikes.count + 1 < rules.tries_max;
        strikes.count += u32::from(strikes.count == 0 || has_evidence || counts_alone);
        strikes.run = run.number;
        if !has_evidence {
            return Blame::Generator;
        }

        let tries_max =
            if failure.is_rejection { rules.tries_max.min(REJECTED_TRIES_MAX) } else { rules.tries_max };
        if strikes.count < tries_max {
            self.add_pending_loss(task);
            return Blame::Generator;
        }
        self.note_finished(task);
        Blame::Task
    }

    /// Records that the miner has finished a task. Any loss is then rated as a [forfeit](crate::model::queue::forfeit).
    pub fn note_finished(&mut self, task: TaskId) {
        self.pending_losses.retain(|loss| loss.task != task);
        for suspect in self.texts.tasks.iter_mut().chain(&mut self.images.tasks) {
            suspect.awaits_evidence &= suspect.task != task;
        }
    }

    /// Records that the generator has made an object for a task. The miner returns to the head of the queue to retry the suspects.
    pub fn note_object(&mut self, kind: PromptKind) {
        let has_suspects = !self.run_mut(kind).tasks.is_empty();
        self.note_working(kind);
        if has_suspects || !self.has_open_run() {
            self.rotation = None;
        } else if let Some(rotation) = &mut self.rotation {
            // Only the other kind fails. Retrying all of those tasks after each object would starve this kind.
            rotation.is_suspended = true;
        }
    }

    /// Ends the run of this kind, because the generator has been seen to work.
    pub fn note_working(&mut self, kind: PromptKind) {
        let run = self.run_mut(kind);
        let suspects = std::mem::take(&mut run.tasks);
        run.number += u64::from(!suspects.is_empty());
        if suspects.len() < OUTAGE_TASKS {
            for suspect in suspects.iter().filter(|suspect| suspect.awaits_evidence) {
                self.add_pending_loss(suspect.task);
            }
        }
    }

    /// False if the generator has certainly never failed on this task.
    pub fn may_include(&self, task: TaskId) -> bool {
        Some(task) <= self.newest_failed
    }

    /// While the generator fails, the miner first searches for a task after this queue position.
    pub fn last_failure(&self) -> Option<OpenPosition> {
        self.rotation.filter(|rotation| !rotation.is_suspended).map(|rotation| rotation.after)
    }

    pub(super) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    const fn has_open_run(&self) -> bool {
        !self.texts.tasks.is_empty() || !self.images.tasks.is_empty()
    }

    const fn run_mut(&mut self, kind: PromptKind) -> &mut Run {
        match kind {
            PromptKind::Text => &mut self.texts,
            PromptKind::Image => &mut self.images,
        }
    }

    fn add_pending_loss(&mut self, task: TaskId) {
        if self.pending_losses.iter().all(|loss| loss.task != task) {
            self.pending_losses.push(PendingLoss { task, rated_results: 0, check_at: UnixMs(0) });
            self.pending_losses.drain(..self.pending_losses.len().saturating_sub(PENDING_LOSSES_MAX));
        }
    }
}
