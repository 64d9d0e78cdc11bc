//! A batch of generated prompts, filtered and without duplicates.

use std::collections::BTreeSet;

use super::clean::{Refused, clean, clean_sentence};
use super::rules::PromptRules;
use super::seen::{Seen, key};
use super::statistics::{Origin, Outcome, Statistics};
use super::unfit::{Similar, Unfit};

/// The form of a generated line, which decides how it is filtered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Style {
    /// A phrase from a list, filtered by [`clean`].
    Phrase,
    /// A whole sentence, filtered by [`clean_sentence`].
    Sentence,
}

impl Style {
    /// Turns a line into a prompt.
    ///
    /// # Errors
    /// The first filter that refuses it.
    pub fn clean(self, line: &str, rules: &PromptRules) -> Result<String, Refused> {
        match self {
            Self::Phrase => clean(line, rules),
            Self::Sentence => clean_sentence(line, rules),
        }
    }
}

/// Distinct prompts in order of arrival, with statistics about the lines they were made from.
#[derive(Clone, Debug, Default)]
pub struct Batch {
    prompts: Vec<String>,
    keys: BTreeSet<u64>,
    statistics: Statistics,
}

impl Batch {
    /// Filters a line and adds its prompt, unless a filter refuses the line or the prompt is a duplicate.
    pub fn offer(
        &mut self,
        line: &str,
        style: Style,
        origin: Origin<'_>,
        rules: &PromptRules,
        seen: &mut Seen,
    ) -> Outcome {
        let (prompt, outcome) = match style.clean(line, rules) {
            Ok(prompt) => {
                let outcome = self.place(&prompt, seen);
                (prompt, outcome)
            }
            Err(refused) => (String::new(), Outcome::Refused(refused)),
        };
        self.statistics.count(origin, outcome, &prompt);
        if outcome == Outcome::Kept {
            self.prompts.push(prompt);
        }
        outcome
    }

    /// As [`Batch::offer`], for what a language model has written: a phrase, or a sentence about `object`.
    ///
    /// # Errors
    /// Why a line that passes the filters is left out all the same. It is counted.
    pub fn offer_generated(
        &mut self,
        line: &str,
        object: Option<&str>,
        origin: Origin<'_>,
        rules: &PromptRules,
        seen: &mut Seen,
        similar: &mut Similar,
    ) -> Result<Outcome, Unfit> {
        let style = if object.is_some() { Style::Sentence } else { Style::Phrase };
        let new = style.clean(line, rules).ok().filter(|prompt| !seen.contains(prompt));
        let unfit = new.and_then(|prompt| {
            Unfit::of(line, object)
                .or_else(|| (!similar.insert(&prompt, rules)).then_some(Unfit::NearDuplicate))
        });
        let Some(unfit) = unfit else { return Ok(self.offer(line, style, origin, rules, seen)) };
        self.statistics.count_unfit(origin, unfit);
        Err(unfit)
    }

    /// The prompts so far.
    pub fn prompts(&self) -> &[String] {
        &self.prompts
    }

    /// The statistics so far.
    pub const fn statistics(&self) -> &Statistics {
        &self.statistics
    }

    /// Ends the batch and returns its prompts and statistics.
    pub fn finish(self) -> (Vec<String>, Statistics) {
        (self.prompts, self.statistics)
    }

    fn place(&mut self, prompt: &str, seen: &mut Seen) -> Outcome {
        let key = key(prompt);
        if self.keys.contains(&key) {
            return Outcome::RepeatedInBatch;
        }
        if !seen.insert_key(key) {
            return Outcome::RepeatedEarlier;
        }
        self.keys.insert(key);
        Outcome::Kept
    }
}
