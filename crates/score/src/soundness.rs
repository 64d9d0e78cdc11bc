//! A layer that says how free of damage a view is, and has a share in its quality.

use serde::{Deserialize, Serialize};

use crate::layer::Layer;

/// The quality's graph hardly marks down small holes, or a squashed or faint object. This layer does.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Soundness {
    /// Its share in the quality of a score, 0 to 1. It is small, since some honest subjects look damaged to the layer.
    pub score_share: f32,
    /// It looks at the first of a view's [`FEATURES`](crate::subject::FEATURES).
    pub layer: Layer,
}

impl Soundness {
    /// Changes the quality of each view for a score. `features` has those of all views in one list.
    pub(crate) fn apply_for_score(&self, qualities: &mut [f32], features: &[f32]) {
        let of_views = self.of_views(qualities.len(), features);
        for (quality, soundness) in qualities.iter_mut().zip(of_views) {
            *quality = (1.0 - self.score_share) * *quality + self.score_share * soundness;
        }
    }

    /// The same for the built-in judge. It compares two objects of one subject and refuses none, so the layer counts in full.
    pub(crate) fn apply_for_judge(&self, qualities: &mut [f32], features: &[f32]) {
        let of_views = self.of_views(qualities.len(), features);
        for (quality, soundness) in qualities.iter_mut().zip(of_views) {
            *quality *= soundness;
        }
    }

    fn of_views(&self, views: usize, features: &[f32]) -> Vec<f32> {
        let per_view = features.len() / views.max(1);
        features.chunks(per_view.max(1)).map(|view| self.layer.likelihood(view)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn damage_costs_a_share_of_a_score_and_everything_before_the_judge() {
        let soundness = Soundness { score_share: 0.25, layer: Layer { bias: 0.0, weights: vec![100.0] } };
        let sound_and_damaged = [1.0, -9.0, -1.0, 9.0];

        let mut scored = vec![0.5, 0.5];
        soundness.apply_for_score(&mut scored, &sound_and_damaged);
        assert_eq!(scored, vec![0.625, 0.375]);

        let mut judged = vec![0.5, 0.5];
        soundness.apply_for_judge(&mut judged, &sound_and_damaged);
        assert_eq!(judged, vec![0.5, 0.0]);
    }
}
