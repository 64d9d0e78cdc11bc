//! The texts that an object may fit for a prompt, and what is added to their cosines.

use super::found::Subject;
use super::generality::is_listed;
use super::rules::Subjects;
use crate::error::ScoreError;
use crate::layer::{dot, mean};
use crate::scorer::{PromptRef, Scorer, cosines};

pub(crate) struct Wanted {
    pub(crate) text: String,
    pub(crate) embedding: Vec<f32>,
    /// The part that is the same for all views.
    correction: f32,
    /// The part of the correction that the name of a category gets.
    pub(crate) category_bonus: f32,
    /// Whether the text has more words than an article and a noun. Never for another language than English, a long subject or the name
    /// of a category.
    pub(crate) adds_to_noun: bool,
    modifiers: Option<Modifiers>,
}

/// A subject without its noun: "a blocky grey object".
#[derive(Clone)]
struct Modifiers {
    embedding: Vec<f32>,
    /// The cosine of a view that does not agree with it at all.
    cosine_min: f32,
    /// The share of any further cosine that a view loses.
    discount: f32,
}

impl Wanted {
    /// What is added to the cosine of a view with this embedding.
    pub(crate) fn correction_for(&self, view: &[f32]) -> f32 {
        let Some(Modifiers { embedding, cosine_min, discount }) = &self.modifiers else {
            return self.correction;
        };
        // Modifiers that do not fit have cost the view enough already.
        let gain = (cosines(view, embedding)[0] - cosine_min).max(0.0);
        self.correction - discount * gain
    }
}

impl Scorer {
    pub(crate) fn wanted(&mut self, prompt: &str) -> Result<Vec<Wanted>, ScoreError> {
        let Some(Subject::Text(subject)) = self.subject(PromptRef::Text(prompt))? else {
            return Ok(vec![self.uncorrected(prompt)?]);
        };
        let texts = [&subject.phrase].into_iter().chain(&subject.alternatives);
        let mut all: Vec<Wanted> = texts.map(|text| self.uncorrected(text)).collect::<Result<_, _>>()?;

        let is_english = self.reading(prompt)?.is_english();
        let Some(rules) = self.manifest().subjects.clone().filter(|_| is_english) else { return Ok(all) };
        for wanted in &mut all {
            wanted.correction = correction_for_names(&rules, &wanted.embedding);
        }

        // A long phrase is mostly tags without commas, which lower the cosine instead of raising it.
        if subject.phrase.split_whitespace().count() >= rules.text.long_from {
            return Ok(all);
        }
        let generality = &rules.text.generality;
        let mut modifiers = None;
        if let Some(text) = generality.without_nouns(&subject, &rules.text.grammar.indefinite) {
            let embedding = self.embedding(PromptRef::Text(&text))?;
            let cosine_min = generality.modifiers_from - correction_for_names(&rules, &embedding);
            modifiers = Some(Modifiers { embedding, cosine_min, discount: generality.modifiers_discount });
        }
        let category_bonus = generality.of_subject(&subject.phrase);
        for wanted in &mut all {
            let words = wanted
                .text
                .split_whitespace()
                .filter(|word| !is_listed(word, &rules.text.grammar.indefinite));
            wanted.adds_to_noun = category_bonus <= 0.0 && words.count() > 1;
            wanted.correction += generality.of_embedding(&wanted.embedding, &rules.text.layers.mean_thing);
            wanted.modifiers.clone_from(&modifiers);
        }
        // Only the subject itself: a tag such as "game character" beside it must not let any figure pass.
        all[0].category_bonus = category_bonus;
        all[0].correction += all[0].category_bonus;
        Ok(all)
    }

    /// The highest corrected cosine of any of a subject's nouns, in the mean over views with these embeddings.
    pub(crate) fn noun_cosine<'a>(
        &mut self,
        views: &[f32],
        nouns: impl Iterator<Item = &'a String>,
    ) -> Result<Option<f32>, ScoreError> {
        let mut corrected = Vec::new();
        for noun in nouns {
            let embedding = self.embedding(PromptRef::Text(noun))?;
            let correction = self
                .manifest()
                .subjects
                .as_ref()
                .map_or(0.0, |rules| correction_for_names(rules, &embedding));
            corrected.push(dot(&mean(views.chunks(embedding.len())), &embedding) + correction);
        }
        Ok(corrected.into_iter().reduce(f32::max))
    }

    fn uncorrected(&mut self, text: &str) -> Result<Wanted, ScoreError> {
        let embedding = self.embedding(PromptRef::Text(text))?;
        Ok(Wanted {
            text: text.to_owned(),
            embedding,
            correction: 0.0,
            category_bonus: 0.0,
            adds_to_noun: false,
            modifiers: None,
        })
    }
}

fn correction_for_names(rules: &Subjects, embedding: &[f32]) -> f32 {
    rules.text.correction * (rules.text.usual_cosine - dot(embedding, &rules.picture.layers.mean_view))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_view_that_fits_the_modifiers_loses_by_them() {
        let modifiers = Some(Modifiers { embedding: vec![1.0, 0.0], cosine_min: 0.5, discount: 0.5 });
        let wanted = Wanted {
            text: String::new(),
            embedding: Vec::new(),
            correction: 1.0,
            category_bonus: 0.0,
            adds_to_noun: true,
            modifiers,
        };
        assert!((wanted.correction_for(&[1.0, 0.0]) - 0.75).abs() < f32::EPSILON);
        assert!((wanted.correction_for(&[0.0, 1.0]) - 1.0).abs() < f32::EPSILON);
    }
}
