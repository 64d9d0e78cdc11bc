//! The judge's answers about two results, and the rules that turn them into an outcome.
//!
//! The built-in judge compares metrics ([`by_metrics`]). Any other is a vision-language model. Its answers vary, favour the
//! result shown first, and are easily influenced by words painted onto an object ("FRAME", arXiv 2505.15249: this held for
//! every judge tested, and no prompt helped). It is therefore asked in both orders, and a decision must also hold on neutral
//! pictures, in which painted words can hardly be read.

mod health;
mod metrics;
pub mod ranking;

use serde::{Deserialize, Serialize};

use crate::diagnosis::Loss;
use crate::glicko::Outcome;

pub use crate::likeness::{Appearance, Likeness, SAME_PICTURE_BITS, SAME_SHAPE, Sketch};
pub use health::{Health, Trouble};
pub use metrics::{by_metrics, by_yes};

/// Maximum number of characters kept of an explanation.
pub const ISSUES_CHARS_MAX: usize = 1_000;
/// Explains the draw of two results that [look the same](Likeness::looks_the_same).
pub const SAME_OBJECT: &str = "both miners made the same object";
/// Explains a win that [`unless_card`] has turned into a draw.
pub const FLAT_WINNER: &str = "the better image shows a flat object";

/// A judge's answer to one question: which of two results is the worse one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Answer {
    /// The worse one.
    pub worst: Worst,
    /// The reason, at most [`ISSUES_CHARS_MAX`] characters. For people to read; no rule depends on it.
    pub issues: String,
    /// Why the worse one has lost. Only the built-in judge knows.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub loss: Option<Loss>,
}

impl Answer {
    /// An answer that has only its explanation.
    pub const fn new(worst: Worst, issues: String) -> Self {
        Self { worst, issues, loss: None }
    }

    /// The built-in judge's draw.
    fn draw(reason: &str) -> Self {
        Self::new(Worst::Neither, format!("according to the scoring models, {reason}"))
    }

    /// The built-in judge's decision against the result with this index.
    fn against(loser: usize, loss: Loss) -> Self {
        let (worst, place) = [(Worst::First, "first"), (Worst::Second, "second")][loser];
        let issues = format!("according to the scoring models, the {place} one {}", loss.reason);
        Self { worst, issues, loss: Some(loss) }
    }
}

/// The index of the result that lags clearly, if the first one has this lead. Equals draw, even if no lead is asked for.
fn clear_loser(lead: f64, lead_min: f64) -> Option<usize> {
    (lead.abs() > 0.0 && lead.abs() >= lead_min).then_some(usize::from(lead > 0.0))
}

/// Which of two results is the worse one; 0, 1 and 2 on the wire.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Worst {
    /// They are equally good.
    Neither,
    /// The one shown first.
    First,
    /// The one shown second.
    Second,
}

impl Worst {
    /// The outcome if the left side was shown first.
    pub const fn outcome(self) -> Outcome {
        match self {
            Self::Neither => Outcome::Draw,
            Self::First => Outcome::Right,
            Self::Second => Outcome::Left,
        }
    }

    /// The outcome if the left side was shown second.
    pub const fn outcome_swapped(self) -> Outcome {
        match self {
            Self::Neither => Outcome::Draw,
            Self::First => Outcome::Left,
            Self::Second => Outcome::Right,
        }
    }
}

/// The outcome of two answers about the same pair, one for each order: a draw if they disagree.
pub fn agreed(forward: Outcome, swapped: Outcome) -> Outcome {
    if forward == swapped { forward } else { Outcome::Draw }
}

/// The outcome after the judge has also compared neutral pictures.
///
/// The winner must win on those as well. If they result in a draw, the winner's score must exceed the loser's by
/// `lead_min`: the scores come from other models, which do not react to painted words.
pub fn confirmed(decided: Outcome, neutral: Outcome, left: f64, right: f64, lead_min: f64) -> Outcome {
    let lead = match decided {
        Outcome::Left => left - right,
        Outcome::Right => right - left,
        Outcome::Draw => return Outcome::Draw,
    };
    let holds = neutral == decided || (neutral == Outcome::Draw && lead >= lead_min);
    if holds { decided } else { Outcome::Draw }
}

/// The outcome after the depths of the left and right result ([`Likeness::sides`]) have been compared.
///
/// A judge sees only pictures, and a flat card with a good picture on it can look better than any object. A winner
/// whose depth is less than `ratio_min` times the loser's therefore only draws. The decision stands if a depth is
/// unknown or `ratio_min` is 0.
pub fn unless_flat(decided: Outcome, left: Option<f64>, right: Option<f64>, ratio_min: f64) -> Outcome {
    let (winner, loser) = match decided {
        Outcome::Left => (left, right),
        Outcome::Right => (right, left),
        Outcome::Draw => return Outcome::Draw,
    };
    let is_flat = winner.zip(loser).is_some_and(|(winner, loser)| winner < ratio_min * loser);
    if is_flat { Outcome::Draw } else { decided }
}

/// The depth from which on an object is whole. More depth is no merit: a box has the most.
pub const WHOLE_DEPTH: f64 = 0.15;

/// Like [`unless_flat`], but no depth counts for more than [`WHOLE_DEPTH`]. So a thing that is thin by nature, such as a
/// sword, keeps its win against a deep box, while a card still only draws against a whole object.
pub fn unless_card(decided: Outcome, left: Option<f64>, right: Option<f64>, ratio_min: f64) -> Outcome {
    let [left, right] = [left, right].map(|depth| depth.map(|depth| depth.clamp(0.0, WHOLE_DEPTH)));
    unless_flat(decided, left, right, ratio_min)
}

#[cfg(test)]
mod tests {
    use super::*;
    use Outcome::{Draw, Left, Right};

    #[test]
    fn the_worst_one_loses_in_either_order() {
        assert_eq!([Worst::First.outcome(), Worst::Second.outcome()], [Right, Left]);
        assert_eq!([Worst::First.outcome_swapped(), Worst::Second.outcome_swapped()], [Left, Right]);
        assert_eq!([Worst::Neither.outcome(), Worst::Neither.outcome_swapped()], [Draw, Draw]);
    }

    #[test]
    fn a_judge_that_always_prefers_what_it_sees_first_decides_nothing() {
        let first_is_best = Worst::Second;
        assert_eq!(agreed(first_is_best.outcome(), first_is_best.outcome_swapped()), Draw);
        for outcome in [Left, Draw, Right] {
            assert_eq!(agreed(outcome, outcome), outcome);
        }
    }

    #[test]
    fn a_decision_needs_the_neutral_pictures_or_the_scores() {
        let table = [
            (Left, Left, 0.1, 0.9, Left),
            (Left, Right, 0.9, 0.1, Draw),
            (Left, Draw, 0.80, 0.70, Left),
            (Left, Draw, 0.74, 0.70, Draw),
            (Right, Draw, 0.70, 0.80, Right),
            (Right, Draw, 0.80, 0.70, Draw),
            (Draw, Left, 0.9, 0.1, Draw),
            (Left, Draw, f64::NAN, 0.1, Draw),
        ];
        for (decided, neutral, left, right, expected) in table {
            assert_eq!(
                confirmed(decided, neutral, left, right, 0.05),
                expected,
                "{decided:?} {neutral:?} {left} {right}"
            );
        }
    }

    #[test]
    fn a_thin_thing_beats_a_box_and_a_card_does_not() {
        let (card, sword, dragon, cube) = (0.01, 0.08, 0.21, 0.9);
        let table = [
            (sword, cube, true),
            (dragon, cube, true),
            (0.061, cube, true),
            (0.059, cube, false),
            (card, cube, false),
            (card, sword, false),
            (card, card, true),
            (f64::NAN, cube, true),
        ];
        for (winner, loser, stands) in table {
            let (winner, loser) = (Some(winner), Some(loser));
            let found = [unless_card(Left, winner, loser, 0.4), unless_card(Right, loser, winner, 0.4)];
            assert_eq!(found, if stands { [Left, Right] } else { [Draw, Draw] }, "{winner:?} {loser:?}");
            assert_eq!(unless_card(Left, winner, loser, 0.0), Left, "0 turns it off");
        }
    }

    #[test]
    fn a_card_does_not_beat_an_object() {
        let (card, thin, object) = (Some(0.01), Some(0.4), Some(0.8));
        let table = [
            (Left, card, object, Draw),
            (Right, object, card, Draw),
            (Left, Some(0.399), object, Draw),
            (Left, thin, object, Left),
            (Right, object, thin, Right),
            (Left, object, card, Left),
            (Left, card, card, Left),
            (Left, Some(0.0), Some(0.0), Left),
            (Left, Some(1.0), object, Left),
            (Left, None, object, Left),
            (Left, card, None, Left),
            (Left, Some(f64::NAN), object, Left),
            (Draw, card, object, Draw),
        ];
        for (decided, left, right, expected) in table {
            assert_eq!(unless_flat(decided, left, right, 0.5), expected, "{decided:?} {left:?} {right:?}");
            assert_eq!(unless_flat(decided, left, right, 0.0), decided, "0 turns it off");
        }
    }
}
