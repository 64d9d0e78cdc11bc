//! Why the loser of a duel has lost.

use crate::Hotkey;
use crate::diagnosis::{Cause, Diagnosis, Loss};
use crate::glicko::Outcome;
use crate::ledger::View;
use crate::state::{Duel, DuelState, Entry, Side};
use crate::verdicts::short;

impl Duel {
    /// The loser, and why it has lost. None for a draw, and for a duel without a verdict.
    pub fn loss(&self) -> Option<(Hotkey, Loss)> {
        let DuelState::Judged { outcome, explanation, loss, .. } = &self.state else { return None };
        let loser = self.loser(*outcome)?;
        let loss =
            loss.clone().or_else(|| without_result(loser, Cause::NoResult.into())).unwrap_or_else(|| {
                // The explanation calls the left result the first one.
                let place = if *outcome == Outcome::Right { "first" } else { "second" };
                let reason =
                    format!("was the {place} of the two results, and the judge says: {}", short(explanation));
                Loss { diagnosis: Cause::Judge.into(), reason }
            });
        Some((loser.hotkey, loss))
    }

    const fn loser(&self, outcome: Outcome) -> Option<&Side> {
        match outcome {
            Outcome::Left => Some(&self.right),
            Outcome::Right => Some(&self.left),
            Outcome::Draw => None,
        }
    }
}

/// The loss of a side whose result was rejected. The duel keeps the cause, because the submission expires first.
pub(super) fn by_rejection(view: &View, duel: &Duel, outcome: Outcome) -> Option<Loss> {
    let loser = duel.loser(outcome)?;
    let (_, submission) = view.submission(duel.task, &loser.hotkey)?;
    without_result(loser, submission.state.diagnosis()?)
}

fn without_result(side: &Side, diagnosis: Diagnosis) -> Option<Loss> {
    let Entry::Missing { reason } = &side.entry else { return None };
    Some(Loss { diagnosis, reason: format!("has no accepted result: {}", short(reason)) })
}
