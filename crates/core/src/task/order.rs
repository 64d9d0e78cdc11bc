//! The order of a task's results.
//!
//! The result that the client was given comes first. The judge's verdicts order the other results. Among the results that the verdicts
//! leave equal, the higher rating comes first, then the higher [merit](Merits), and then the earlier submission. A queued task puts
//! the merit before the rating: nobody games the score there, and the rating also counts failures, which say nothing about an object
//! that was delivered.

use std::cmp::Ordering;

use crate::judging::ranking;
use crate::policy::Policy;
use crate::state::{Ranking, Task, TaskResult, TaskState};
use crate::{Hotkey, UnixMs};

/// How good each result of a task is, apart from the judge's verdicts.
#[derive(Clone, Debug)]
pub struct Merits(Vec<(Hotkey, f64)>);

impl Merits {
    /// Each result's merit is its score.
    pub const SCORES: Self = Self(Vec::new());

    /// The merits by the results' rankings. As for the judge, a result with a clearly lower alignment than another result comes after
    /// the rest, and damage gains nothing.
    ///
    /// The merits are the scores unless every result has a ranking.
    pub fn of(task: &Task, policy: &Policy) -> Self {
        let rankings: Option<Vec<&Ranking>> =
            task.results.iter().map(|result| result.ranking.as_ref()).collect();
        let Some(rankings) = rankings else { return Self::SCORES };
        let merits = ranking::merits(&rankings, policy);
        let best_alignment =
            rankings.iter().map(|ranking| ranking.alignment).fold(f64::NEG_INFINITY, f64::max);
        let lowest_merit = merits.iter().copied().fold(f64::INFINITY, f64::min);
        let mut by_miner = Vec::new();
        for ((result, ranking), merit) in task.results.iter().zip(rankings).zip(merits) {
            let lag = best_alignment - ranking.alignment;
            let lags_clearly = lag > 0.0 && lag >= policy.judge.agreement_lead_min;
            by_miner.push((result.hotkey, if lags_clearly { lowest_merit - lag } else { merit }));
        }
        Self(by_miner)
    }

    pub const fn are_scores(&self) -> bool {
        self.0.is_empty()
    }

    pub fn get(&self, result: &TaskResult) -> f64 {
        self.0.iter().find(|(miner, _)| *miner == result.hotkey).map_or(result.score, |(_, merit)| *merit)
    }
}

impl Task {
    /// The result that the client was given, which only a vote changes. Until the task has succeeded, this is the best result so far
    /// by the scores.
    pub fn best(&self) -> Option<&TaskResult> {
        self.results.iter().min_by(|one, other| self.order(one, other, &Merits::SCORES))
    }

    pub fn best_first(&self, merits: &Merits) -> Vec<&TaskResult> {
        let mut results = Vec::from_iter(&self.results);
        results.sort_by(|one, other| self.order(one, other, merits));
        results
    }

    /// The results that the client may read, best first by the scores. Empty unless the task has ended in success.
    pub fn readable_results(&self, now: UnixMs) -> Vec<&TaskResult> {
        if matches!(self.state_at(now), TaskState::Success { .. }) {
            self.best_first(&Merits::SCORES)
        } else {
            Vec::new()
        }
    }

    /// The better result is the lesser.
    pub fn order(&self, one: &TaskResult, other: &TaskResult, merits: &Merits) -> Ordering {
        let is_delivered = |result: &TaskResult| matches!(self.state, TaskState::Success { best, .. } if best == result.hotkey);
        let place = |result: &TaskResult| (!is_delivered(result), result.standing, result.depth);
        let by_merit = merits.get(other).total_cmp(&merits.get(one));
        let by_rating = other.rating.total_cmp(&one.rating);
        let among_equals =
            if self.schedule.is_queued() { by_merit.then(by_rating) } else { by_rating.then(by_merit) };
        place(one).cmp(&place(other)).then(among_equals).then(one.submit_time.cmp(&other.submit_time))
    }

    /// The results that the scorer has accepted. Only these results rate their miners (CH-2).
    pub fn scored_results(&self) -> impl Iterator<Item = &TaskResult> {
        self.results.iter().filter(|result| !result.is_accepted_by_vote)
    }

    /// Whether the scorer has accepted this miner's result.
    pub fn has_scored_result(&self, hotkey: Hotkey) -> bool {
        self.scored_results().any(|result| result.hotkey == hotkey)
    }
}
