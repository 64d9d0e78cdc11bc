//! Decides between two measured objects, with a network's rules in a network's order.

use sn17_app::{Judge, JudgeError, JudgeKind, Question};
use sn17_core::judging::{Answer, FLAT_WINNER, Likeness, SAME_OBJECT, ranking, unless_card};
use sn17_core::policy::Policy;
use sn17_core::state::{Ranking, Verdict};

use super::question::{compare, drawn};

/// What the scorer has found of one object.
pub(crate) struct Findings {
    /// `None` turns off the rules against copies and cards.
    pub(crate) likeness: Option<Likeness>,
    /// The views alone do not show the built-in judge all damage, so it compares the rankings if both objects have one.
    pub(crate) ranked: Option<(Verdict, Ranking)>,
}

pub(crate) async fn decide(
    judge: &dyn Judge,
    question: &Question,
    [left, right]: [Findings; 2],
    policy: &Policy,
) -> Result<Answer, JudgeError> {
    if left.likeness.zip(right.likeness).is_some_and(|(left, right)| left.looks_the_same(&right)) {
        return Ok(drawn(SAME_OBJECT));
    }
    let answer = match (&left.ranked, &right.ranked) {
        (Some(first), Some(second)) if judge.kind() == JudgeKind::BuiltIn => {
            ranking::judge([&first.0, &second.0], [Some(&first.1), Some(&second.1)], policy)
        }
        _ => compare(judge, question).await?,
    };
    let [left, right] = [left, right].map(|side| side.likeness.map(|likeness| likeness.sides));
    let outcome = answer.worst.outcome();
    let stands = unless_card(outcome, left, right, policy.judge.sides_ratio_min) == outcome;
    Ok(if stands { answer } else { drawn(FLAT_WINNER) })
}
