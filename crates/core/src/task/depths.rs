//! The order of the results that have lost a comparison.

use serde::{Deserialize, Serialize};

use crate::Hotkey;
use crate::state::{Task, TaskResult, TaskState};

/// For each loser, how many other losers stand between that result and the leader in the chain of verdicts.
///
/// If A beat B, and C then beat A, the depth of B is 1. A depth of 0 is not stored, which saves most tasks a write.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Depths(Vec<(Hotkey, u8)>);

impl Depths {
    pub const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The task's results, best first. [`Task::order`] orders only the results that the verdicts leave equal.
    pub fn best_first<'a>(&self, task: &'a Task) -> Vec<&'a TaskResult> {
        let mut results = Vec::from_iter(&task.results);
        results.sort_by(|one, other| task.order(one, other));
        results.sort_by_key(|result| (!is_delivered(task, result), result.standing, self.of(result.hotkey)));
        results
    }

    /// Called when the leader loses, with the results that had lost before.
    pub(crate) fn increase(&mut self, losers: impl Iterator<Item = Hotkey>) {
        self.0 = losers.map(|loser| (loser, self.of(loser).saturating_add(1))).collect();
    }

    fn of(&self, hotkey: Hotkey) -> u8 {
        self.0.iter().find(|(miner, _)| *miner == hotkey).map_or(0, |(_, depth)| *depth)
    }
}

/// A vote can select a loser.
fn is_delivered(task: &Task, result: &TaskResult) -> bool {
    matches!(task.state, TaskState::Success { best, .. } if best == result.hotkey)
}
