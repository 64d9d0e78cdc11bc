//! A refused or empty answer loses to each accepted one of the same task (OD-7).
//!
//! A task can have more such pairs than one commit has room for. So the commit of the later answer only notes them, in its miner's
//! [`Performance`](super::performance::Performance). It also writes the task, so of two answers exactly one is the later. Each pair is then rated by
//! a commit of its own, which removes the note.

use serde::{Deserialize, Serialize};
use sn17_core::ledger::{LoadSpec, View};
use sn17_core::state::{Key, SubmissionState, Task, TaskState};
use sn17_core::{Hotkey, TaskId, glicko};

use crate::model::generator_errors::GeneratorErrors;

/// Two miners' accepted shares differ by chance if they are fewer than this many standard errors apart.
const CHANCE_ERRORS: f64 = 2.0;

/// How often a miner has delivered an accepted result lately.
#[derive(Clone, Copy, Debug)]
pub struct Reliability {
    pub(crate) share: f64,
    pub(crate) tasks: u32,
}

impl Reliability {
    fn variance(self) -> f64 {
        self.share * (1.0 - self.share) / f64::from(self.tasks.max(1))
    }
}

/// Two miners that have finished a task, only one of them with a result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Forfeit {
    /// The task.
    pub task: TaskId,
    /// The miner with the result.
    pub winner: Hotkey,
    /// The miner without a result.
    pub loser: Hotkey,
}

impl Forfeit {
    /// The pairs that are complete in a task whose miner `hotkey` has just finished.
    pub(crate) fn completed_in(task: &Task, id: TaskId, hotkey: Hotkey) -> Vec<Self> {
        if matches!(task.state, TaskState::Cancelled { .. }) {
            return Vec::new();
        }

        let pair_with = |other: Hotkey| match (task.has_scored_result(hotkey), task.has_scored_result(other))
        {
            (true, false) => Some(Self { task: id, winner: hotkey, loser: other }),
            (false, true) => Some(Self { task: id, winner: other, loser: hotkey }),
            (true, true) | (false, false) => None,
        };
        let finished = task.holders.iter().filter(|holder| holder.finished);
        finished.filter_map(|holder| pair_with(holder.hotkey)).collect()
    }

    /// What to load to rate the forfeit.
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

    /// Whether the loser delivers so much less often than the winner that this matters more than the gap between their ratings.
    ///
    /// On a task with one result, a miner has an opponent only when it fails. Rating each such failure would wear down any lead,
    /// because the successes in between are compared with nothing. The gap counts in both directions, so a miner that is already
    /// behind does not sink for ever either.
    pub(crate) fn outweighs_ratings(&self, view: &View, [winners, losers]: [Reliability; 2]) -> bool {
        let Some(((_, winner), (_, loser))) = view.record(&self.winner).zip(view.record(&self.loser)) else {
            return false;
        };
        // If both had got every task, the winner would lead by this share of them in the tasks that only one of the two delivers.
        let margin = CHANCE_ERRORS * libm::sqrt(winners.variance() + losers.variance());
        let delivery_lead = winners.share - losers.share - margin;
        // The higher rating would lead by this share of the tasks that both deliver.
        let edge = libm::fabs(2.0 * glicko::chance(winner.rating, loser.rating) - 1.0);
        delivery_lead > edge * winners.share * losers.share
    }

    /// Whether the loser is to blame for having no result.
    pub fn is_losers_fault(&self, view: &View, errors: &GeneratorErrors) -> bool {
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
