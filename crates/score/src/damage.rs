//! Estimates how likely an object is visibly damaged, from its [statistics](sn17_render::surface_statistics) (ADR 68).

use serde::{Deserialize, Serialize};

use crate::layer::{Layer, mean};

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

    /// Lowers the views' qualities for a score. The floor holds for their mean, so damage never takes an object below it.
    pub(crate) fn lower_scored(&self, qualities: &mut [f32], statistics: &[f32]) {
        let Some(&mean) = mean(qualities.chunks(1)).first().filter(|mean| **mean > self.quality_floor) else {
            return;
        };
        let kept = 1.0 - self.certainty(statistics) * (1.0 - self.quality_floor / mean);
        qualities.iter_mut().for_each(|quality| *quality *= kept);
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
    fn the_cost_grows_between_the_limits() {
        for (logit, kept, level) in [(1.0, [1.0], 0.0), (2.0, [0.75], 2.0), (9.0, [0.5], 16.0)] {
            let (mut scored, mut judged) = ([1.0], [1.0]);
            rules().lower_scored(&mut scored, &[logit]);
            rules().lower_judged(&mut judged, &[logit]);
            assert_eq!((scored, judged, rules().level(&[logit])), (kept, kept, level), "logit {logit}");
        }
    }

    #[test]
    fn an_object_at_the_floor_loses_nothing_even_in_its_best_view() {
        let mut qualities = [0.75, 0.25];
        rules().lower_scored(&mut qualities, &[9.0]);
        assert_eq!(qualities.to_vec(), [0.75, 0.25]);
    }
}
