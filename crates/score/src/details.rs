//! Measures how well an object follows the details of a prompt: the colours, materials and parts (`docs/design/models.md`).
//!
//! The alignment decides acceptance, so it goes by whichever reading of the prompt fits best. A ranking needs the opposite: every
//! detail must count.

use crate::error::ScoreError;
use crate::scorer::{PromptRef, Scorer, cosines};
use crate::subject::found::Subject;
pub use crate::subject::rules::Details;

/// What a ranking needs in addition to the metrics.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ForRanking {
    /// What the details add to the alignment. Only the difference between two objects for one prompt means anything.
    pub details: f64,
    /// The views' qualities after the penalties for the [judged flaws](crate::Flaw).
    pub qualities: Vec<f32>,
    /// If the set detects [damage](crate::damage), and the object's surface was seen.
    pub damage: Option<f32>,
    pub wrong_colour: Option<WrongColour>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WrongColour {
    /// The object lacks the colour that this word of a text names.
    Named(String),
    /// An image lacks the object's main colours.
    Foreign,
}

impl Scorer {
    /// The manifest's rules for details, if the set ranks by them.
    pub fn details(&self) -> Option<&Details> {
        self.manifest().subjects.as_ref().map(|subjects| &subjects.details)
    }

    /// The value of [`ForRanking::details`] for views with these embeddings.
    pub(crate) fn details_in(&mut self, views: &[f32], prompt: PromptRef<'_>) -> Result<f64, ScoreError> {
        let (Some(weight), PromptRef::Text(text), Some(Subject::Text(subject))) =
            (self.details().map(|details| details.weight), prompt, self.subject(prompt)?)
        else {
            return Ok(0.0);
        };
        let Some(requested) = subject.requested else { return Ok(0.0) };
        if self.wanted(text)?.is_empty() {
            return Ok(0.0);
        }
        // Plain shapes agree best with a bare noun, and are no better for that, so the noun's share is subtracted.
        let of_noun = match subject.nouns.last() {
            Some(noun) => self.mean_agreement(views, noun)?,
            None => 0.0,
        };
        Ok(weight * (self.mean_agreement(views, &requested)? - of_noun))
    }

    /// The mean cosine of some views with a text, on the scale of an alignment.
    pub(crate) fn mean_agreement(&mut self, views: &[f32], text: &str) -> Result<f64, ScoreError> {
        let of_views = cosines(views, &self.embedding(PromptRef::Text(text))?);
        #[expect(clippy::cast_precision_loss, reason = "an object has a few views")]
        let mean = f64::from(of_views.iter().sum::<f32>()) / of_views.len() as f64;
        let calibration = self.manifest().calibration.text;
        Ok(calibration.map_or(mean, |calibration| (mean - calibration.offset) / calibration.scale))
    }
}
