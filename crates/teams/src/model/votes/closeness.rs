//! When the judge cannot tell two miners, or two results, apart.

use sn17_core::state::{Task, TaskRank, TaskResult, TaskState};
use sn17_core::task::order::Merits;

use crate::model::votes::choice::Choices;

/// A rating with its uncertainty, in points.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Estimate {
    /// The most likely value.
    pub rating: f64,
    /// Its standard deviation.
    pub deviation: f64,
}

impl Estimate {
    /// Whether two independent estimates differ by more than `certainty` standard deviations of their difference.
    pub fn differs_from(self, other: Self, certainty: f64) -> bool {
        (self.rating - other.rating).abs() > certainty * libm::hypot(self.deviation, other.deviation)
    }
}

/// Whether the judge's best result of a succeeded task has a rival that it has not beaten: one that it drew with, or whose merit is
/// less than `close_scores` behind.
pub fn is_too_close(
    task: &Task,
    merits: &Merits,
    choices: Option<&Choices>,
    close_scores: Option<f64>,
) -> bool {
    let TaskState::Success { best, .. } = task.state else { return false };
    let judges_best = choices.map_or(best, |choices| choices.judges_best);
    let Some(best) = task.results.iter().find(|result| result.hotkey == judges_best) else { return false };
    let is_rival = |other: &TaskResult| {
        let is_beaten = matches!(other.standing, TaskRank::Lost | TaskRank::Duplicate);
        let have_drawn = best.standing == TaskRank::Drew && other.standing == TaskRank::Drew;
        let has_close_score = close_scores.is_some_and(|close| merits.get(best) - merits.get(other) < close);
        !is_beaten && (have_drawn || has_close_score)
    };
    task.results.iter().filter(|other| other.hotkey != best.hotkey).any(is_rival)
}
