//! Classifiers that weigh how an object looks together with its shape.
//!
//! Either alone is often sure and wrong: a flamingo looks inflated, and a wardrobe has the shape of a box with pictures.

use sn17_render::{Relief, Shape, Thickness};

use super::rules::{Classifier, Kind};
use super::{Answers, Refusal, Sight};
use crate::error::ScoreError;
use crate::scorer::Scorer;

impl Classifier {
    /// Why an object is refused unless its prompt excuses it. None if it is no such trick.
    pub(super) fn refusal(&self, evidence: &[f32], relief: Relief) -> Option<Refusal> {
        let likelihood = f64::from(self.layer.likelihood(evidence));
        let likelihood_max = self.likelihood_max;
        (likelihood > likelihood_max).then_some(match self.kind {
            Kind::Card | Kind::Cross | Kind::Box => Refusal::Pictures { likelihood, likelihood_max },
            Kind::Pile => Refusal::Pile { likelihood, likelihood_max },
            Kind::Cushion => Refusal::Cushion { relief: relief.least, likelihood, likelihood_max },
            Kind::Half => Refusal::Shell { likelihood, likelihood_max },
        })
    }
}

impl Scorer {
    /// What the classifiers know of an object: the logits of the [`HEADS`](super::HEADS), its shape and relief, and the
    /// least, mean and greatest of each figure of its thickness. Trained layers depend on this order.
    ///
    /// # Errors
    /// If the model fails.
    #[expect(clippy::cast_possible_truncation, reason = "a layer needs no more digits")]
    pub fn evidence(&mut self, sight: &Sight, answers: &mut Answers) -> Result<Vec<f32>, ScoreError> {
        let rated = answers.rated(self, sight)?;
        let mut evidence: Vec<f64> = (0..rated.heads()).map(|head| rated.logit(head)).collect();
        evidence.extend(of_shape(sight));
        Ok(evidence.into_iter().map(|figure| figure as f32).collect())
    }
}

#[expect(clippy::cast_precision_loss, reason = "a dozen directions")]
fn of_shape(sight: &Sight) -> Vec<f64> {
    let Shape { planes, paper, board, walls, apart, .. } = sight.shape;
    let mut evidence = vec![planes, paper, board, walls, apart, sight.relief.least, sight.relief.across];
    let figures: [fn(&Thickness) -> f64; 5] =
        [|it| it.sheet, |it| it.even, |it| it.plumpness, |it| it.asymmetry, |it| it.convexity];
    for figure in figures {
        let values = sight.thickness.iter().map(figure);
        let least = values.clone().fold(1.0, f64::min);
        let mean = values.clone().sum::<f64>() / values.len().max(1) as f64;
        let greatest = values.fold(0.0, f64::max);
        // The root spreads the values near 0, where an exact mirror image differs from a nearly symmetric object.
        evidence.extend([least, mean, greatest].map(f64::sqrt));
    }
    evidence
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::layer::Layer;
    use crate::tricks::rules::Excuse;

    #[test]
    fn an_object_is_refused_above_the_limit_and_not_at_it() {
        let classifier = Classifier {
            kind: Kind::Half,
            layer: Layer { bias: 0.0, weights: vec![1.0, -1.0] },
            likelihood_max: 0.5,
            excuse: Excuse { subjects: String::new(), anywhere: String::new(), examples: Vec::new() },
        };
        let rule = |evidence: [f32; 2]| classifier.refusal(&evidence, Relief::default()).map(Refusal::rule);
        assert_eq!(rule([2.0, 2.0]), None);
        assert_eq!(rule([2.0, 1.99]), Some("flat"));
    }
}
