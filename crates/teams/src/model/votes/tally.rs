//! The sum of all choices, by pairs of miners. It holds nothing of a task or a client.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use sn17_core::Hotkey;
use sn17_core::state::Task;

use crate::model::votes::choice::{Choices, Opinion};

/// Maximum number of pairs, which fit into one record: all those of 42 miners. The pair that was compared longest ago gives way.
pub const PAIRS_MAX: usize = 861;
/// The same for the number of miners, since a fit takes time by its cube.
pub const MINERS_MAX: usize = 128;
/// The weight of one game. Weights are whole numbers, so that taking one back is exact.
pub(crate) const GAME: u64 = 1_000_000;

/// All choices that rate miners.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tally {
    /// Their number.
    pub choices: u64,
    /// How many of them prefer a result.
    pub preferences: u64,
    /// How many of those prefer the judge's best.
    pub agreed: u64,
    /// The one that was compared last is last.
    pub pairs: Vec<Pair>,
}

/// How people have compared two miners.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pair {
    /// In the order of their hotkeys.
    pub sides: [Side; 2],
    /// The number of choices "equal" and "neither".
    pub ties: u64,
}

/// One miner of a [`Pair`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Side {
    /// Its identity.
    pub hotkey: Hotkey,
    /// How often it was preferred to the other.
    pub wins: u64,
    /// The weight of its wins and of half the ties, in millionths of a game.
    pub points: u64,
}

/// Adds to a count, or takes from it.
type Operation = fn(u64, u64) -> u64;

impl Tally {
    /// Follows a change of a task's choices.
    pub fn replace(&mut self, task: &Task, before: Option<&Choices>, after: &Choices) {
        if let Some(before) = before {
            self.apply_task(task, before, u64::saturating_sub);
        }
        self.apply_task(task, after, u64::saturating_add);
        self.trim();
    }

    /// Adds the only choice of a task whose results are by these miners.
    pub fn add(&mut self, candidates: &[Hotkey], opinion: Opinion, judges_best: Hotkey) {
        self.count(opinion, judges_best, u64::saturating_add);
        self.compare(candidates, opinion, GAME, u64::saturating_add);
        self.trim();
    }

    /// The miners that have been compared, also those that were removed since.
    pub fn miners(&self) -> BTreeSet<Hotkey> {
        self.pairs.iter().flat_map(Pair::hotkeys).collect()
    }

    fn apply_task(&mut self, task: &Task, choices: &Choices, operation: Operation) {
        let rating: Vec<_> = choices.made.iter().filter(|choice| choice.rates_miners).collect();
        for choice in &rating {
            let seen = task.scored_results().take(choice.candidates).map(|result| result.hotkey);
            // A validator's result was made by somebody else.
            let candidates: Vec<Hotkey> = seen.filter(|hotkey| !task.has_loan(hotkey)).collect();
            // Five people who look at the same two objects say no more about their generators than one task can.
            let weight = GAME / rating.len() as u64;
            self.count(choice.opinion, choices.judges_best, operation);
            self.compare(&candidates, choice.opinion, weight, operation);
        }
    }

    fn count(&mut self, opinion: Opinion, judges_best: Hotkey, operation: Operation) {
        self.choices = operation(self.choices, 1);
        if let Some(preferred) = opinion.preferred() {
            self.preferences = operation(self.preferences, 1);
            self.agreed = operation(self.agreed, u64::from(preferred == judges_best));
        }
    }

    /// Splits a choice among k candidates into games of two.
    ///
    /// The winner's k - 1 games are not independent, since one good object wins them all. At a weight of 2 / k each, the fit reports
    /// the variance that its ratings really have. A tie spreads the same total over all pairs.
    fn compare(&mut self, candidates: &[Hotkey], opinion: Opinion, weight: u64, operation: Operation) {
        let count = candidates.len() as u64;
        for (position, one) in candidates.iter().enumerate() {
            for other in &candidates[position + 1..] {
                let hotkeys = [*one.min(other), *one.max(other)];
                match opinion.preferred() {
                    Some(winner) if hotkeys.contains(&winner) => {
                        let side = &mut self.latest_pair(hotkeys).sides[usize::from(winner == hotkeys[1])];
                        side.wins = operation(side.wins, 1);
                        side.points = operation(side.points, 2 * weight / count);
                    }
                    Some(_) => {}
                    None => {
                        let pair = self.latest_pair(hotkeys);
                        pair.ties = operation(pair.ties, 1);
                        for side in &mut pair.sides {
                            side.points = operation(side.points, 2 * weight / (count * count));
                        }
                    }
                }
            }
        }
    }

    /// Moves a pair to the end, or begins it there.
    fn latest_pair(&mut self, hotkeys: [Hotkey; 2]) -> &mut Pair {
        let pair = match self.pairs.iter().position(|pair| pair.hotkeys() == hotkeys) {
            Some(position) => self.pairs.remove(position),
            None => Pair { sides: hotkeys.map(|hotkey| Side { hotkey, wins: 0, points: 0 }), ties: 0 },
        };
        let last = self.pairs.len();
        self.pairs.push(pair);
        &mut self.pairs[last]
    }

    fn trim(&mut self) {
        self.pairs.retain(|pair| pair.ties > 0 || pair.sides.iter().any(|side| side.wins > 0));
        while self.pairs.len() > PAIRS_MAX || self.miners().len() > MINERS_MAX {
            self.pairs.remove(0);
        }
    }
}

impl Pair {
    /// Those of its sides.
    pub fn hotkeys(&self) -> [Hotkey; 2] {
        self.sides.map(|side| side.hotkey)
    }
}
