//! Decides whether a set with a list of languages reads a text.
//!
//! The vocabulary tells plain English, and the detector the language of a phrase. Neither tells "katana" from the Finnish
//! "tuoli", but the text tower's own vector does: those of words that it has not learned lie close together.

use serde::{Deserialize, Serialize};
use sn17_core::language::is_in_common_script;

use super::english::Words;
use super::{Reading, detector};

const ENGLISH: &str = "en";

// These are in the detector's unit, the natural logarithm of how many times as likely one language is as another.
/// The lead from which the detector is believed whatever the vector says. "banjo" looks foreign by 10.
const SURE: f32 = 15.0;
/// The lead from which it is mostly right.
const LIKELY: f32 = 5.0;
/// What English is ahead by, as most prompts are English, and what each word of the vocabulary adds.
const ENGLISH_AHEAD: f32 = 5.0;
const ENGLISH_WORD: f32 = 4.0;

/// How [`Unknown`] a text may be that is likely in a listed language. For others it is 0.
const UNKNOWN_MAX: f32 = 0.25;

/// The languages of a text tower, by name.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Listed {
    /// Those that it reads beside English, as codes of ISO 639-1.
    pub codes: Vec<String>,
    /// What is added to the alignment with a text that is read and not English, from 0 to 1.
    pub allowance: f64,
    pub unknown: Unknown,
}

/// A linear layer over a text's vector: about -1 for a text that the tower knows, and 1 for one that it does not.
pub type Unknown = crate::layer::Layer;

impl Listed {
    /// Says what is wrong for a tower whose vectors have this length.
    pub(crate) fn check(&self, length: i64) -> Result<(), String> {
        if let Some(code) = self.codes.iter().find(|code| detector::name(code).is_none()) {
            return Err(format!("`{code}` is not the code of a language that can be told, such as `de`"));
        }
        if !(0.0..=1.0).contains(&self.allowance) {
            return Err(format!("the allowance is {}, and must be from 0 to 1", self.allowance));
        }
        let weights = self.unknown.weights.len();
        if usize::try_from(length) != Ok(weights) {
            return Err(format!(
                "`unknown` has {weights} weights, and must have {length}, as the vectors of `clip_text`"
            ));
        }
        Ok(())
    }

    /// The text's `vector` is asked for only if its words leave a doubt.
    pub(super) fn reading<E>(
        &self,
        words: &Words,
        vector: impl FnOnce() -> Result<Vec<f32>, E>,
    ) -> Result<Reading, E> {
        if words.is_plain_english {
            return Ok(Reading::English);
        }
        let ranked = ranked(words);
        let best = |is_listed: bool| {
            let is_wanted =
                |code: &str| is_listed == (code == ENGLISH || self.codes.iter().any(|own| own == code));
            ranked.iter().copied().find(|(code, _)| is_wanted(code)).unwrap_or(("", f32::MIN))
        };
        let ((code, listed), (_, unlisted)) = (best(true), best(false));
        let (lead, first_lead) = (listed - unlisted, ranked[0].1 - ranked[1].1);
        if code == ENGLISH && lead >= SURE && first_lead >= SURE {
            return Ok(Reading::English);
        }
        let language =
            detector::name(ranked[0].0).filter(|_| first_lead >= LIKELY && !(-SURE..0.0).contains(&lead));
        let unknown_max = if lead >= LIKELY { UNKNOWN_MAX } else { 0.0 };
        let is_read =
            lead > -SURE && is_in_common_script(&words.text) && self.unknown.of(&vector()?) <= unknown_max;
        Ok(match is_read {
            true if code == ENGLISH && words.english.is_some() && lead > -LIKELY => Reading::English,
            true => Reading::Other { language, allowance: self.allowance },
            false => Reading::Unread { language: language.filter(|_| ranked[0].0 != ENGLISH) },
        })
    }
}

/// The detector's likelihoods with what the vocabulary adds to English, the highest first.
fn ranked(words: &Words) -> Vec<(&'static str, f32)> {
    let mut ranked = detector::likelihoods(&words.text);
    let english = ranked.iter_mut().find(|(code, _)| *code == ENGLISH);
    if let Some(((_, likelihood), count)) = english.zip(words.english) {
        *likelihood += ENGLISH_AHEAD + ENGLISH_WORD * count as f32;
    }
    ranked.sort_by(|one, other| other.1.total_cmp(&one.1));
    ranked
}

#[cfg(test)]
mod tests {
    use super::*;

    fn listed() -> Listed {
        let codes = ["de", "ru"].map(str::to_owned).into();
        Listed { codes, allowance: 0.2, unknown: Unknown { bias: 0.0, weights: vec![1.0] } }
    }

    /// An error if it takes the vector to decide, and there is none.
    fn reading(text: &str, unknown: Option<f32>) -> Result<Reading, ()> {
        let words = Words::of(text, |word| ["red", "robot"].contains(&word));
        listed().reading(&words, || unknown.map(|figure| vec![figure]).ok_or(()))
    }

    #[test]
    fn clear_cases_need_no_vector() {
        for text in ["a red robot", "something weathered that would have been standing there throughout"] {
            assert_eq!(reading(text, None), Ok(Reading::English), "{text}");
        }
        for (text, language) in [
            ("pieni punainen talo jossa on valkoiset ikkunat", "Finnish"),
            ("une petite maison rouge avec des fenêtres blanches", "French"),
            ("หุ่นยนต์ไม้สีแดง", "Thai"),
        ] {
            assert_eq!(reading(text, None), Ok(Reading::Unread { language: Some(language) }));
        }
    }

    #[test]
    fn the_vector_decides_about_a_single_word() {
        for text in ["katana", "tuoli", "🍔"] {
            assert!(reading(text, Some(-0.1)).unwrap().is_read(), "{text}");
            assert!(!reading(text, Some(0.1)).unwrap().is_read(), "{text}");
        }
    }

    #[test]
    fn a_listed_language_is_read_unless_the_vector_is_clearly_unknown() {
        let (text, language) = ("ein kleines rotes Haus mit weißen Fenstern", Some("German"));
        assert_eq!(reading(text, Some(0.2)), Ok(Reading::Other { language, allowance: 0.2 }));
        assert_eq!(reading(text, Some(0.3)), Ok(Reading::Unread { language }));
        assert_eq!(reading(text, Some(f32::NAN)), Ok(Reading::Unread { language }));
    }

    #[test]
    fn a_wrong_list_is_named() {
        assert_eq!(listed().check(1), Ok(()));
        assert!(listed().check(768).unwrap_err().contains("has 1 weights, and must have 768"));
        let german = Listed { codes: vec!["German".to_owned()], ..listed() };
        assert!(german.check(1).unwrap_err().starts_with("`German` is not the code"));
        assert!(Listed { allowance: -0.1, ..listed() }.check(1).unwrap_err().contains("from 0 to 1"));
    }
}
