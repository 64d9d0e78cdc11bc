//! Asks more agreement of an object the more a text says about it.
//!
//! Each word that fits raises the cosine, so a blocky grey elephant agrees better with "a blocky grey donkey" than with "an animal".

use serde::{Deserialize, Serialize};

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
}

impl Generality {
    /// For a text with this embedding, which has the length 1.
    pub(super) fn of_embedding(&self, embedding: &[f32], mean_thing: &[f32]) -> f32 {
        let cosine = dot(embedding, mean_thing) / dot(mean_thing, mean_thing).sqrt();
        (self.slope * (cosine - self.plain_cosine)).max(-self.loss_max)
    }

    /// For the phrase of a text's subject.
    pub(super) fn of_subject(&self, phrase: &str) -> f32 {
        let noun = phrase.split_whitespace().next_back().unwrap_or_default();
        let is_category = self.categories.split(' ').any(|category| category.eq_ignore_ascii_case(noun));
        let is_short = phrase.split_whitespace().count() <= self.category_words_max;
        if is_category && is_short { self.category_bonus } else { 0.0 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_short_name_of_a_category_gains_and_a_detailed_text_loses() {
        let rules = Generality {
            plain_cosine: 1.0,
            slope: 0.5,
            loss_max: 0.75,
            categories: "animal tool".to_owned(),
            category_words_max: 3,
            category_bonus: 0.25,
        };
        let phrases = ["a toy Animal", "a red toy animal", "an animal skull", "a stool", ""];
        assert_eq!(phrases.map(|phrase| rules.of_subject(phrase) > 0.0), [true, false, false, false, false]);
        assert!(rules.of_embedding(&[1.0, 0.0], &[2.0, 0.0]).abs() < f32::EPSILON);
        assert!((rules.of_embedding(&[0.0, 1.0], &[2.0, 0.0]) + 0.5).abs() < f32::EPSILON);
        assert!((rules.of_embedding(&[-1.0, 0.0], &[2.0, 0.0]) + 0.75).abs() < f32::EPSILON);
    }
}
