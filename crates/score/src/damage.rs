//! Estimates how likely an object is visibly damaged, from its [statistics](sn17_render::surface_statistics) (ADR 68).

use serde::{Deserialize, Serialize};

use crate::layer::Layer;

/// The limits are logits of the detector.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DamageRules {
    /// Up to this, an object counts as intact, so that small differences between honest objects decide nothing.
    pub intact_max: f32,
    /// From this on, damage has its full cost.
    pub certain_from: f32,
    /// The difference between two objects that is clearly visible.
    pub clear_lead: f32,
    /// Damage takes away the quality above this. The networks still reject what is ruined, and a false alarm rejects nothing that
    /// matches its prompt fairly.
    pub quality_floor: f32,
    /// The share of the strict quality that damage takes away.
    pub judged_cost: f32,
    pub detector: Detector,
}

/// A perceptron with one hidden layer.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Detector {
    pub hidden: Vec<Layer>,
    pub output: Layer,
}

impl Detector {
    /// The logit of the likelihood of damage.
    pub fn logit(&self, statistics: &[f32]) -> f32 {
        let hidden: Vec<f32> = self.hidden.iter().map(|unit| unit.of(statistics).max(0.0)).collect();
        self.output.of(&hidden)
    }
}

impl DamageRules {
    /// The damage for a ranking: 0 for an intact object, and 1 more for each clear difference.
    pub(crate) fn level(&self, statistics: &[f32]) -> f32 {
        self.excess(statistics) / self.clear_lead
    }

    /// Lowers the views' qualities for a score.
    pub(crate) fn lower_scored(&self, qualities: &mut [f32], statistics: &[f32]) {
        let certainty = self.certainty(statistics);
        for quality in qualities {
            *quality -= certainty * (*quality - self.quality_floor).max(0.0);
        }
    }

    /// Lowers the views' strict qualities.
    pub(crate) fn lower_judged(&self, qualities: &mut [f32], statistics: &[f32]) {
        let kept = 1.0 - self.judged_cost * self.certainty(statistics);
        qualities.iter_mut().for_each(|quality| *quality *= kept);
    }

    /// The share of its full cost that the damage has.
    fn certainty(&self, statistics: &[f32]) -> f32 {
        (self.excess(statistics) / (self.certain_from - self.intact_max)).min(1.0)
    }

    fn excess(&self, statistics: &[f32]) -> f32 {
        (self.detector.logit(statistics) - self.intact_max).max(0.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The logit is the only statistic, if that is positive.
    fn rules() -> DamageRules {
        let identity = Layer { bias: 0.0, weights: vec![1.0] };
        let detector = Detector { hidden: vec![identity.clone()], output: identity };
        DamageRules {
            intact_max: 1.0,
            certain_from: 3.0,
            clear_lead: 0.5,
            quality_floor: 0.5,
            judged_cost: 0.5,
            detector,
        }
    }

    #[test]
    fn the_cost_grows_between_the_limits_and_spares_the_floor() {
        for (logit, scored, judged, level) in [
            (1.0, [1.0, 0.25], [1.0], 0.0),
            (2.0, [0.75, 0.25], [0.75], 2.0),
            (9.0, [0.5, 0.25], [0.5], 16.0),
        ] {
            let (mut qualities, mut strict) = ([1.0, 0.25], [1.0]);
            rules().lower_scored(&mut qualities, &[logit]);
            rules().lower_judged(&mut strict, &[logit]);
            assert_eq!(
                (qualities, strict, rules().level(&[logit])),
                (scored, judged, level),
                "logit {logit}"
            );
        }
    }
}
