//! The parameters of the prompt filters.

use serde::{Deserialize, Serialize};

/// The parameters of the filters for synthetic prompts.
///
/// `Default` follows the original generator, with changes that make filtering idempotent: a prompt that has passed once
/// passes again unchanged, so that generator, collector and network agree on it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct PromptRules {
    /// Maximum length of a raw line in bytes; the original has no limit.
    pub line_bytes_max: usize,
    /// Minimum number of words in a raw line, articles included: the original's "more than three".
    pub words_min: usize,
    /// Minimum number of characters of a prompt, before command words and trailing prepositions are removed.
    pub chars_min: usize,
    /// Maximum number of characters of a prompt.
    pub chars_max: usize,
    /// Maximum number of characters of a prompt that is a whole sentence, as the second generator writes them. Not in
    /// the original.
    pub sentence_chars_max: usize,
    /// Maximum number of trailing prepositions that are removed. The original removes one and may leave another; the
    /// default removes all.
    pub trailing_cuts_max: usize,
    /// Minimum number of words left after all filters. The original has no minimum and may leave an empty line.
    pub words_left_min: usize,
    /// Minimum number of characters left after all filters: what the network requires of any prompt.
    pub chars_left_min: usize,
    /// Two generated prompts that differ in one word are near-duplicates if they share this many, besides colours and
    /// fillers. Not in the original.
    pub near_words_min: usize,
}

impl PromptRules {
    /// Exactly the original generator's filters, with three additions: the limit on raw lines, the removal of words
    /// such as "3D", and the network's own check.
    pub const UPSTREAM: Self = Self {
        line_bytes_max: 1024,
        words_min: 4,
        chars_min: 5,
        chars_max: 100,
        sentence_chars_max: 100,
        trailing_cuts_max: 1,
        words_left_min: 0,
        chars_left_min: 3,
        near_words_min: 5,
    };
}

impl Default for PromptRules {
    fn default() -> Self {
        Self { sentence_chars_max: 240, trailing_cuts_max: 100, words_left_min: 4, ..Self::UPSTREAM }
    }
}
