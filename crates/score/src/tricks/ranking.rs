//! Measures an object for its ranking, from the views that were already used for its score.

use super::Sight;
use super::answers::Answers;
use super::examine::{BROAD, Case};
use super::words::Words;
use crate::details::{ForRanking, WrongColour};
use crate::error::ScoreError;
use crate::scorer::{PromptRef, Scorer};
use crate::subject::found::Subject;

impl Scorer {
    /// Measures the strict qualities and the details. It does not look for a wrong colour.
    ///
    /// With the `answers` of an object that [`Scorer::examine`] has not refused, no image model runs again.
    pub fn rank(
        &mut self,
        sight: &Sight,
        answers: &mut Answers,
        prompt: PromptRef<'_>,
    ) -> Result<ForRanking, ScoreError> {
        let rated = answers.rated(self, sight)?;
        let mut qualities = self.judged_qualities(&rated.iqa, &rated.features);
        let mut damage = None;
        if let Some(rules) = &self.manifest().damage {
            rules.lower_judged(&mut qualities, &sight.statistics);
            damage = Some(rules.level(&sight.statistics));
        }
        let details = match prompt {
            PromptRef::Text(_) => {
                let views = answers.embedded(self, sight, BROAD)?;
                self.details_in(&views, prompt)?
            }
            PromptRef::Image { .. } => 0.0,
        };
        Ok(ForRanking { details, qualities, damage, wrong_colour: None })
    }
}

impl Case<'_> {
    pub(super) fn for_ranking(&mut self) -> Result<ForRanking, ScoreError> {
        let found = self.scorer.rank(self.sight, self.answers, self.prompt)?;
        let PromptRef::Text(_) = self.prompt else {
            let wrong_colour = self.has_foreign_colours.then_some(WrongColour::Foreign);
            return Ok(ForRanking { wrong_colour, ..found });
        };
        let views = self.answers.embedded(self.scorer, self.sight, BROAD)?;
        let missing = if self.is_unchecked { None } else { self.missing_colour(&views)? };
        Ok(ForRanking { wrong_colour: missing.map(WrongColour::Named), ..found })
    }

    /// Applies the competition's rule for the subject's colour to every colour in the prompt, including the colours of parts.
    fn missing_colour(&mut self, views: &[f32]) -> Result<Option<String>, ScoreError> {
        let Subject::Text(subject) = self.subject else { return Ok(None) };
        let Some(requested) = &subject.requested else { return Ok(None) };
        let Some(doubt) = self.rules.colour.doubt(&Words::of(requested), &self.sight.look.colours) else {
            return Ok(None);
        };
        let lead = self.scorer.mean_agreement(views, &doubt.decoy)?
            - self.scorer.mean_agreement(views, requested)?;
        Ok((lead > doubt.lead_max).then_some(doubt.word))
    }
}
