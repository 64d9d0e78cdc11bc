//! Estimates how likely an object is visibly damaged, from its [statistics](sn17_render::surface_statistics).

use serde::{Deserialize, Serialize};

use crate::layer::{Layer, mean};

/// The limits are logits of the detector.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DamageRules {
    /// Up to this, an object counts as intact, so that small differences between honest objects decide nothing.
    pub intact_max: f32,
    /// From this on, damage has its full cost in a score.
    pub certain_from: f32,
    /// The difference between two objects that is clearly visible.
    pub clear_lead: f32,
    /// Damage takes away the quality above this. The networks still reject what is ruined, and a false alarm rejects nothing that
    /// matches its prompt fairly.
    pub quality_floor: f32,
    /// The share of the strict quality that damage takes away at `certain_from`.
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
        let kept = 1.0 - self.severity(statistics).min(1.0) * (1.0 - self.quality_floor / mean);
        qualities.iter_mut().for_each(|quality| *quality *= kept);
    }

    /// Lowers the views' strict qualities. The cost keeps growing, or a flagged object could add noise for free, which passes for detail.
    pub(crate) fn lower_judged(&self, qualities: &mut [f32], statistics: &[f32]) {
        let kept = (1.0 - self.judged_cost).powf(self.severity(statistics));
        qualities.iter_mut().for_each(|quality| *quality *= kept);
    }

    /// 0 at `intact_max`, and 1 at `certain_from`.
    fn severity(&self, statistics: &[f32]) -> f32 {
        self.excess(statistics) / (self.certain_from - self.intact_max)
    }

    fn excess(&self, statistics: &[f32]) -> f32 {
        (self.detector.logit(statistics) - self.intact_max).max(0.0)
    }
}

#[cfg(test)]
mod tests {
    use std::f32::consts::FRAC_1_SQRT_2;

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
    fn the_cost_of_a_score_stops_at_the_floor_and_that_of_a_duel_keeps_growing() {
        for (logit, of_score, of_duel, level) in [
            (1.0, 1.0, 1.0, 0.0),
            (2.0, 0.75, FRAC_1_SQRT_2, 2.0),
            (3.0, 0.5, 0.5, 4.0),
            (9.0, 0.5, 0.0625, 16.0),
        ] {
            let (mut scored, mut judged) = ([1.0], [1.0]);
            rules().lower_scored(&mut scored, &[logit]);
            rules().lower_judged(&mut judged, &[logit]);
            assert_eq!((scored, rules().level(&[logit])), ([of_score], level), "logit {logit}");
            assert!((judged[0] - of_duel).abs() < 1e-6, "logit {logit}: {judged:?}");
        }
    }

    #[test]
    fn an_object_at_the_floor_loses_nothing_even_in_its_best_view() {
        let mut qualities = [0.75, 0.25];
        rules().lower_scored(&mut qualities, &[9.0]);
        assert_eq!(qualities.to_vec(), [0.75, 0.25]);
    }
}
