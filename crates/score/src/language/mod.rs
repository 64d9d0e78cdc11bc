//! Which text prompts a set of models reads.
//!
//! For a prompt that is not read the quality alone decides, so any good object passes. A prompt that is wrongly taken for read
//! costs an honest miner its result.

mod detector;
mod english;
mod listed;
mod reading;

use serde::{Deserialize, Serialize};
use sn17_core::scoring::Calibration;

pub use listed::{Listed, Unknown};

/// The languages that a text tower reads.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Languages {
    /// English alone. For other prompts the quality alone decides.
    #[default]
    English,
    /// Those of Europe, Arabic, Chinese, Japanese and Korean, told by their letters alone.
    Many,
    /// Those of a list, and the words of others that the tower knows.
    Listed(Listed),
}

/// What a set of models makes of a text prompt.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Reading {
    English,
    /// It is read, and not English.
    Other {
        /// The language's English name, if it can be told.
        language: Option<&'static str>,
        /// By how much the alignment is raised, since the same object agrees less with a text in this language.
        allowance: f64,
    },
    /// The quality alone decides.
    Unread {
        language: Option<&'static str>,
    },
}

impl Reading {
    pub const fn is_read(self) -> bool {
        !matches!(self, Self::Unread { .. })
    }

    /// Whether lists of English words, such as colours, say anything about the prompt.
    pub const fn is_english(self) -> bool {
        matches!(self, Self::English)
    }

    /// The language's English name, if it can be told. Of one or two words it seldom can.
    pub const fn language(self) -> Option<&'static str> {
        match self {
            Self::English => Some("English"),
            Self::Other { language, .. } | Self::Unread { language } => language,
        }
    }

    /// The calibration for this prompt, given the set's one for texts. Every limit on the alignment must go by it.
    #[must_use]
    pub fn calibration(self, of_set: Calibration) -> Calibration {
        match self {
            Self::Other { allowance, .. } => {
                Calibration { offset: of_set.offset - allowance * of_set.scale, ..of_set }
            }
            Self::English | Self::Unread { .. } => of_set,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_another_language_that_is_read_gets_the_allowance() {
        let of_set = Calibration { offset: 0.25, scale: 0.5 };
        let other = |allowance| Reading::Other { language: None, allowance };
        assert_eq!(other(0.25).calibration(of_set), Calibration { offset: 0.125, scale: 0.5 });
        for reading in [other(0.0), Reading::English, Reading::Unread { language: None }] {
            assert_eq!(reading.calibration(of_set), of_set);
        }
    }
}
