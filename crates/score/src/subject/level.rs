//! The cosine that an object must reach for a text.
//!
//! How high a cosine is depends more on the text than on the object: on its language, and on how much it says. Each text therefore has a
//! level of its own, between the cosine of unrelated reference objects and the cosine that a right object usually has.

use serde::{Deserialize, Serialize};

use super::found::Subject;
use super::rules::Subjects;
use crate::error::ScoreError;
use crate::layer::{Layer, dot};
use crate::scorer::{PromptRef, Scorer, cosines};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Levels {
    /// Predicts the cosine of a right object from a text's embedding.
    pub right: Layer,
    /// The share of its usual lead over the reference objects that a right object may lack.
    pub tolerance: f32,
    /// The cosine that it may lack in addition.
    pub slack: f32,
    /// An object needs this lead over the reference objects for any text, or chance would decide.
    pub lead_min: f32,
    /// A text's *clarity* is the usual lead, plus this weight times the logit that the text names a thing.
    pub thing_weight: f32,
    /// A text with a lower clarity cannot be checked.
    pub clarity_min: f32,
}

impl Levels {
    /// `unrelated` is the text's mean cosine with the reference objects. Returns `None` if the text cannot be checked.
    fn of(&self, text: &[f32], unrelated: f32, thing_logit: f32) -> Option<f32> {
        let usual_lead = self.right.of(text) - unrelated;
        let needed_lead = ((1.0 - self.tolerance) * usual_lead - self.slack).max(self.lead_min);
        (usual_lead + self.thing_weight * thing_logit >= self.clarity_min).then_some(unrelated + needed_lead)
    }
}

impl Subjects {
    /// The level of a text with this embedding, or `None` if the text cannot be checked.
    pub(crate) fn level(&self, text: &[f32]) -> Option<f32> {
        self.text.levels.of(text, dot(text, &self.picture.mean_view), self.text.layers.phrase.of(text))
    }
}

/// A text that an object may fit.
#[derive(Clone)]
pub(crate) struct Wanted {
    pub(crate) text: String,
    embedding: Vec<f32>,
    level: f32,
}

impl Wanted {
    /// How far the cosine of a view lies above the text's level.
    pub(crate) fn excess(&self, view: &[f32]) -> f32 {
        cosines(view, &self.embedding)[0] - self.level
    }
}

impl Scorer {
    /// The readings of a prompt that can be checked. The list is empty if the set finds no subjects.
    pub(crate) fn wanted(&mut self, prompt: &str) -> Result<Vec<Wanted>, ScoreError> {
        let Some(Subject::Text(subject)) = self.subject(PromptRef::Text(prompt))? else {
            return Ok(Vec::new());
        };
        let mut all = Vec::new();
        for text in [subject.phrase].into_iter().chain(subject.alternatives) {
            let embedding = self.embedding(PromptRef::Text(&text))?;
            let level = self.manifest().subjects.as_ref().and_then(|rules| rules.level(&embedding));
            all.extend(level.map(|level| Wanted { text, embedding, level }));
        }
        Ok(all)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A right object's cosine is the text's only value.
    fn level(right: f32, unrelated: f32, thing_logit: f32) -> Option<f32> {
        let levels = Levels {
            right: Layer { bias: 0.0, weights: vec![1.0] },
            tolerance: 0.25,
            slack: 0.125,
            lead_min: 0.125,
            thing_weight: 0.125,
            clarity_min: 0.25,
        };
        levels.of(&[right], unrelated, thing_logit)
    }

    #[test]
    fn a_text_that_objects_fit_well_needs_a_larger_lead() {
        assert_eq!([1.0, 0.5].map(|right| level(right, 0.0, 0.0)), [Some(0.625), Some(0.25)]);
        assert_eq!(level(1.0, 0.5, 0.0), Some(0.75));
    }

    #[test]
    fn no_text_lets_the_reference_objects_pass() {
        assert_eq!(level(0.5, 0.5, 2.0), Some(0.625));
    }

    #[test]
    fn a_text_cannot_be_checked_below_the_least_clarity() {
        assert!(level(0.5, 0.0, -2.0).is_some());
        assert_eq!(level(0.5, 0.0, -2.01), None);
    }
}
