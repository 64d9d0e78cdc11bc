//! How a scorer reads a prompt.

use sn17_core::language::{is_english, is_in_common_script};

use super::{Languages, Reading, english};
use crate::error::ScoreError;
use crate::scorer::{PromptRef, Scorer};

impl Scorer {
    /// Whether the set reads a text, and in which language. It may need the text's vector, which is kept for the scoring.
    ///
    /// # Errors
    /// If the text tower cannot be loaded, or fails.
    pub fn reading(&mut self, text: &str) -> Result<Reading, ScoreError> {
        match self.manifest().languages.clone() {
            Languages::English if is_english(text) => Ok(Reading::English),
            Languages::Many if is_in_common_script(text) => Ok(match is_english(text) {
                true => Reading::English,
                false => Reading::Other { language: None, allowance: 0.0 },
            }),
            Languages::English | Languages::Many => Ok(Reading::Unread { language: None }),
            Languages::Listed(listed) => {
                let words = english::Words::of(text, |word| self.tokenizer.has_word(word));
                listed.reading(&words, || self.embedding(PromptRef::Text(text)))
            }
        }
    }
}
