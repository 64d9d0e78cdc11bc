//! Measures a trusted miner's object for its ranking, from the views that were already used for its score.

use super::examine::{BROAD, Case};
use super::words::Words;
use crate::details::{ForRanking, WrongColour};
use crate::error::ScoreError;
use crate::scorer::PromptRef;
use crate::subject::found::Subject;

impl Case<'_> {
    pub(super) fn for_ranking(&mut self) -> Result<ForRanking, ScoreError> {
        let rated = self.answers.rated(self.scorer, self.sight)?;
        let qualities = self.scorer.judged_qualities(&rated.iqa, &rated.features);
        let PromptRef::Text(text) = self.prompt else {
            let wrong_colour = self.has_foreign_colours.then_some(WrongColour::Foreign);
            return Ok(ForRanking { details: 0.0, qualities, wrong_colour });
        };
        let views = self.answers.embedded(self.scorer, self.sight, BROAD)?;
        let details = self.scorer.details_in(&views, self.prompt)?;
        let is_english = self.scorer.reading(text)?.is_english();
        let missing = if is_english { self.missing_colour(&views)? } else { None };
        Ok(ForRanking { details, qualities, wrong_colour: missing.map(WrongColour::Named) })
    }

    /// Applies the competition's rule for the subject's colour to every colour in the prompt, including the colours of parts.
    fn missing_colour(&mut self, views: &[f32]) -> Result<Option<String>, ScoreError> {
        let Some(Subject::Text(subject)) = &self.subject else { return Ok(None) };
        let Some(requested) = &subject.requested else { return Ok(None) };
        let Some(doubt) = self.rules.colour.doubt(&Words::of(requested), &self.sight.look.colours) else {
            return Ok(None);
        };
        let lead = self.scorer.mean_agreement(views, &doubt.decoy)?
            - self.scorer.mean_agreement(views, requested)?;
        Ok((lead > doubt.lead_max).then_some(doubt.word))
    }
}
