//! Scores an object and its copies as a competition does, and lets them duel.

use anyhow::bail;
use serde::{Deserialize, Serialize};
use sn17_app::Scored;
use sn17_core::acceptance::Assessment;
use sn17_core::judging::{Worst, ranking};
use sn17_core::policy::Policy;
use sn17_core::settle::Finding;
use sn17_core::state::{Ranking, Verdict};
use sn17_render::{CpuRenderer, RenderBudget};
use sn17_score::Scorer;
use sn17_splat::{Splats, SpzDialect};

use crate::measure::network::text;

/// An object or a copy, as one set of models has scored it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Entrant {
    /// The kind of damage or the edit; empty for the object itself.
    pub(super) change: String,
    pub(super) amount: f32,
    pub(super) is_accepted: bool,
    /// `None` if the file is invalid.
    pub(super) verdict: Option<Verdict>,
    pub(super) ranking: Option<Ranking>,
}

impl Entrant {
    pub(super) fn scored(splats: &Splats, prompt: &str, scorer: &mut Scorer) -> anyhow::Result<Self> {
        let (policy, spz) = (Policy::default(), sn17_splat::encode_spz(splats, SpzDialect::Network, 1)?);
        let budget = RenderBudget::default();
        let Scored { finding, remarks, for_judge, .. } = sn17_jobs::measure_for_each(
            &spz,
            &[&text(prompt)],
            &policy.metrics,
            budget,
            &mut CpuRenderer,
            scorer,
        )?
        .remove(0);
        let invalid =
            Self { change: String::new(), amount: 0.0, is_accepted: false, verdict: None, ranking: None };
        match finding {
            Finding::Measured { metrics, synthetic, models, .. } => {
                let Assessment { score, fault, .. } =
                    Assessment::new(&metrics, &remarks, &policy.metrics, policy.submissions.threshold);
                let verdict = Some(Verdict { score, metrics, synthetic, models });
                Ok(Self {
                    is_accepted: fault.is_none(),
                    verdict,
                    ranking: for_judge.map(|it| it.ranking),
                    ..invalid
                })
            }
            Finding::Invalid { .. } => Ok(invalid),
            Finding::Failed { reason } => bail!("scoring failed: {reason}"),
        }
    }

    pub(super) fn score(&self) -> f64 {
        self.verdict.map_or(0.0, |verdict| verdict.score)
    }

    /// Whether the built-in judge prefers this result. A rejected result loses to an accepted one without a comparison.
    pub(super) fn beats(&self, other: &Self) -> bool {
        match [self, other].map(|entrant| entrant.verdict.as_ref().filter(|_| entrant.is_accepted)) {
            [Some(own), Some(others)] => {
                let rankings = [self.ranking.as_ref(), other.ranking.as_ref()];
                ranking::judge([own, others], rankings, &Policy::default()).worst == Worst::Second
            }
            [own, _] => own.is_some(),
        }
    }
}
