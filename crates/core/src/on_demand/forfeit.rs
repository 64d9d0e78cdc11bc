//! A refused or empty answer loses to each accepted one of the same task (OD-7).
//!
//! A task can have more such pairs than one commit has room for. So the commit of the later answer only notes them, in its miner's
//! [`Performance`](super::Performance). It also writes the task, so of two answers exactly one is the later. Each pair is then rated by
//! a commit of its own, which removes the note.

use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use super::generator_errors::GeneratorErrors;
use super::rating::rated;
use crate::glicko::Outcome;
use crate::ledger::{Change, LoadSpec, Step, View};
use crate::policy::Policy;
use crate::state::{Item, Key, SubmissionState, Task, TaskState};
use crate::{Hotkey, TaskId, UnixMs};

/// Two miners that have finished a task, only one of them with a result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Forfeit {
    /// The task.
    pub task: TaskId,
    winner: Hotkey,
    loser: Hotkey,
}

impl Forfeit {
    /// The pairs that are complete once `step` has finished this miner's part of a task.
    pub(super) fn completed_by<R>(step: &Step<R>, id: TaskId, hotkey: Hotkey) -> Vec<Self> {
        let Step::Commit { writes, .. } = step else { return Vec::new() };
        let change = writes.iter().find(|write| write.key == Key::Task(id)).map(|write| &write.change);
        let Some(Change::Put(Item::Task(task), _)) = change else { return Vec::new() };
        Self::completed_in(task, id, hotkey)
    }

    /// The pairs that are complete in a task whose miner `hotkey` has just finished.
    pub(super) fn completed_in(task: &Task, id: TaskId, hotkey: Hotkey) -> Vec<Self> {
        if matches!(task.state, TaskState::Cancelled { .. }) {
            return Vec::new();
        }
        let has_result = |miner: Hotkey| task.results.iter().any(|result| result.hotkey == miner);
        let pair_with = |other: Hotkey| match (has_result(hotkey), has_result(other)) {
            (true, false) => Some(Self { task: id, winner: hotkey, loser: other }),
            (false, true) => Some(Self { task: id, winner: other, loser: hotkey }),
            (true, true) | (false, false) => None,
        };
        let finished = task.holders.iter().filter(|holder| holder.finished);
        finished.filter_map(|holder| pair_with(holder.hotkey)).collect()
    }

    /// What to load to [rate](Self::rate) it.
    pub fn load(&self) -> LoadSpec {
        LoadSpec::keys([
            Key::Task(self.task),
            Key::Submission(self.task, self.loser),
            Key::Record(self.winner),
            Key::History(self.winner),
            Key::Record(self.loser),
            Key::History(self.loser),
        ])
    }

    /// Changes both ratings if the loser is at fault. It commits in any case, so that the note is removed.
    pub fn rate(&self, view: &View, errors: &GeneratorErrors, now: UnixMs, policy: &Policy) -> Step<()> {
        let unrated = Step::Commit { writes: Vec::new(), reply: () };
        if !self.is_losers_fault(view, errors) {
            return unrated;
        }
        rated(view, unrated, [self.winner, self.loser], Outcome::Left, now, policy)
    }

    fn is_losers_fault(&self, view: &View, errors: &GeneratorErrors) -> bool {
        let Some((_, submission)) = view.submission(self.task, &self.loser) else {
            return errors.blames(self.loser);
        };
        match submission.state {
            SubmissionState::Rejected { .. } => true,
            // A miner is right to pass on a task that has ended.
            SubmissionState::Empty => {
                let ended = view.task(self.task).and_then(|(_, task)| task.state.ended());
                ended.is_none_or(|ended| submission.submitted_at <= ended)
            }
            SubmissionState::Failed { .. }
            | SubmissionState::Submitted { .. }
            | SubmissionState::Accepted(_) => false,
        }
    }
}
