//! Two results for one prompt, of which one is known to be better, and what the network makes of them.

use serde::{Deserialize, Serialize};
use sn17_core::judging::Worst;
use sn17_core::judging::ranking::{self, merits};
use sn17_core::policy::Policy;
use sn17_core::state::{Doubt, Ranking, Verdict};

use crate::pairs::Kind;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Contest {
    pub(super) prompt: String,
    /// The detail that only the right result has. `None` if the wrong result is a damaged copy of the right one.
    pub(super) kind: Option<Kind>,
    pub(super) is_natural: bool,
    /// The right result, then the wrong one.
    pub(super) on_demand: [Measured; 2],
    /// The same from the fixed views that a competition's judge falls back on, if they were measured.
    pub(super) in_duel: Option<[Measured; 2]>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Measured {
    pub(super) verdict: Verdict,
    pub(super) is_accepted: bool,
    pub(super) ranking: Option<Ranking>,
}

impl Measured {
    pub(super) fn has_doubt(&self, is_it: fn(&Doubt) -> bool) -> bool {
        self.ranking.as_ref().is_some_and(|ranking| ranking.doubts.iter().any(is_it))
    }

    /// The same result if its details counted `factor` times as much.
    fn reweighted(&self, factor: f64) -> Self {
        let mut result = self.clone();
        if let Some(ranking) = &mut result.ranking {
            ranking.agreement = ranking.alignment + factor * (ranking.agreement - ranking.alignment);
        }
        result
    }

    /// The figure that breaks the judge's draws.
    fn tie_breaker(&self, rival: &Self, policy: &Policy) -> f64 {
        let rankings = self.ranking.as_ref().zip(rival.ranking.as_ref());
        rankings.map_or(self.verdict.score, |(own, rivals)| merits(&[own, rivals], policy)[0])
    }
}

impl Contest {
    /// Whether an on-demand network delivers the right result as the best.
    pub(super) fn is_won(&self) -> bool {
        let ([right, wrong], policy) = (&self.on_demand, Policy::default());
        match worst(&self.on_demand) {
            Worst::Second => true,
            Worst::First => false,
            Worst::Neither => {
                right.is_accepted && right.tie_breaker(wrong, &policy) > wrong.tie_breaker(right, &policy)
            }
        }
    }

    pub(super) fn reweighted(&self, factor: f64) -> Self {
        Self { on_demand: self.on_demand.each_ref().map(|result| result.reweighted(factor)), ..self.clone() }
    }
}

/// The built-in judge's answer. A rejected result loses without a comparison.
pub(super) fn worst([right, wrong]: &[Measured; 2]) -> Worst {
    match (right.is_accepted, wrong.is_accepted) {
        (true, true) => {
            let rankings = [right.ranking.as_ref(), wrong.ranking.as_ref()];
            ranking::judge([&right.verdict, &wrong.verdict], rankings, &Policy::default()).worst
        }
        (true, false) => Worst::Second,
        (false, true) => Worst::First,
        (false, false) => Worst::Neither,
    }
}
