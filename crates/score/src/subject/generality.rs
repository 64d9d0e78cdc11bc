//! Asks more agreement of an object the more a text says about it.
//!
//! Each word that fits raises the cosine, so a blocky grey elephant agrees better with "a blocky grey donkey" than with "an animal".

use serde::{Deserialize, Serialize};

use super::found::TextSubject;
use crate::layer::dot;

/// What is added to the cosines of an English text.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Generality {
    /// The cosine with the mean of all things at which a text loses nothing. Detailed texts have less.
    pub plain_cosine: f32,
    /// The share of its distance from that cosine which a text loses.
    pub slope: f32,
    pub loss_max: f32,
    /// Nouns that name a whole category, such as "animal", separated by spaces.
    pub categories: String,
    /// A subject of more words is no category, whatever its noun.
    pub category_words_max: usize,
    pub category_bonus: f32,
    /// A noun that says nothing, to stand after a subject's modifiers.
    pub any_noun: String,
    /// A view fits the modifiers alone from this cosine on.
    pub modifiers_from: f32,
    /// The share of what it has beyond that which it loses, so that the noun counts for more.
    pub modifiers_discount: f32,
}

impl Generality {
    /// For a text with this embedding, which has the length 1.
    pub(super) fn of_embedding(&self, embedding: &[f32], mean_thing: &[f32]) -> f32 {
        let cosine = dot(embedding, mean_thing) / dot(mean_thing, mean_thing).sqrt();
        (self.slope * (cosine - self.plain_cosine)).max(-self.loss_max)
    }

    /// For the phrase of a text's subject.
    pub(super) fn of_subject(&self, phrase: &str) -> f32 {
        if self.is_category(phrase) { self.category_bonus } else { 0.0 }
    }

    /// The phrase with [`Generality::any_noun`] in place of its own nouns. None if it has no modifier, or names a category.
    /// `articles` are separated by spaces.
    pub(super) fn without_nouns(&self, subject: &TextSubject, articles: &str) -> Option<String> {
        let mut words: Vec<&str> = subject.phrase.split_whitespace().collect();
        words.truncate(words.len().saturating_sub(subject.nouns.len().max(1)));
        let has_modifier = words.iter().any(|word| !is_listed(word, articles));
        if !has_modifier || self.is_category(&subject.phrase) {
            return None;
        }
        words.push(&self.any_noun);
        Some(words.join(" "))
    }

    fn is_category(&self, phrase: &str) -> bool {
        let noun = phrase.split_whitespace().next_back().unwrap_or_default();
        let is_short = phrase.split_whitespace().count() <= self.category_words_max;
        is_short && is_listed(noun, &self.categories)
    }
}

pub(crate) fn is_listed(word: &str, list: &str) -> bool {
    list.split(' ').any(|listed| listed.eq_ignore_ascii_case(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rules() -> Generality {
        Generality {
            plain_cosine: 1.0,
            slope: 0.5,
            loss_max: 0.75,
            categories: "animal tool".to_owned(),
            category_words_max: 3,
            category_bonus: 0.25,
            any_noun: "object".to_owned(),
            modifiers_from: 0.0,
            modifiers_discount: 0.5,
        }
    }

    #[test]
    fn only_a_modified_name_is_tried_without_its_nouns() {
        let without = |phrase: &str, nouns: &str| {
            let nouns = nouns.split_whitespace().map(str::to_owned).collect();
            let subject = TextSubject { phrase: phrase.to_owned(), nouns, ..TextSubject::default() };
            rules().without_nouns(&subject, "a an")
        };
        assert_eq!(without("a blocky grey donkey", "donkey").as_deref(), Some("a blocky grey object"));
        assert_eq!(without("red fire hydrant", "fire hydrant").as_deref(), Some("red object"));
        for (phrase, nouns) in [("?!", ""), ("An  owl", "owl"), ("a toy animal", "animal")] {
            assert_eq!(without(phrase, nouns), None, "{phrase}");
        }
    }

    #[test]
    fn a_short_name_of_a_category_gains_and_a_detailed_text_loses() {
        let rules = rules();
        let phrases = ["a toy Animal", "a red toy animal", "an animal skull", "a stool", ""];
        assert_eq!(phrases.map(|phrase| rules.of_subject(phrase) > 0.0), [true, false, false, false, false]);
        assert!(rules.of_embedding(&[1.0, 0.0], &[2.0, 0.0]).abs() < f32::EPSILON);
        assert!((rules.of_embedding(&[0.0, 1.0], &[2.0, 0.0]) + 0.5).abs() < f32::EPSILON);
        assert!((rules.of_embedding(&[-1.0, 0.0], &[2.0, 0.0]) + 0.75).abs() < f32::EPSILON);
    }
}
