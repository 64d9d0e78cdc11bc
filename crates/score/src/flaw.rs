//! Flaws that weigh more in a comparison than in a score.
//!
//! Some honest subjects look flawed to a layer, so a score must be lenient. The built-in judge compares two objects of one
//! subject and refuses none, so it can be strict.

use serde::{Deserialize, Serialize};

use crate::layer::Layer;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Flaw {
    pub name: String,
    /// The share of its quality that a view loses if it surely has the flaw.
    pub cost: f32,
    /// It looks at a view's [`FEATURES`](crate::subject::FEATURES), or at the first of them.
    pub layer: Layer,
}

impl Flaw {
    /// Lowers the quality of each view. `features` has those of all views in one list.
    pub(crate) fn mark_down(&self, qualities: &mut [f32], features: &[f32]) {
        let per_view = features.len() / qualities.len().max(1);
        for (quality, view) in qualities.iter_mut().zip(features.chunks(per_view.max(1))) {
            *quality *= 1.0 - self.cost * self.layer.likelihood(view);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_view_with_the_flaw_pays_for_it() {
        let layer = Layer { bias: 0.0, weights: vec![100.0] };
        let flaw = Flaw { name: "damaged".to_owned(), cost: 0.25, layer };
        let mut qualities = vec![0.5, 0.5];
        flaw.mark_down(&mut qualities, &[1.0, -9.0, -1.0, 9.0]);
        assert_eq!(qualities, vec![0.375, 0.5]);
    }
}
