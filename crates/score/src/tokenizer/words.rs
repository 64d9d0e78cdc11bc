//! Splits single words into tokens, with the library `tokenizers`.
//!
//! The caller cleans a text and splits it into words, because the library's normalizers would add half to its build time.

use std::collections::BTreeMap;
use std::fmt;

use tokenizers::pipeline::{Model, PostProcessor, PreTokenizer};
use tokenizers::vocab::AddedVocabulary;
use tokenizers::{EncodeOptions, Tokenizer};

/// A tokenizer that consists of a model alone: it has no normalizers, special tokens, padding or truncation.
#[derive(Clone)]
pub(super) struct WordTokenizer(Tokenizer);

impl WordTokenizer {
    pub(super) fn new(model: Model) -> Self {
        Self(Tokenizer::from_parts(
            AddedVocabulary::default(),
            Vec::new(),
            None,
            PreTokenizer::None,
            model,
            PostProcessor::default(),
            None,
            BTreeMap::new(),
            None,
            None,
        ))
    }

    pub(super) fn encode(&self, word: &str) -> impl Iterator<Item = u32> {
        let mut tokens = Vec::new();
        self.0
            .encode_into(word, &EncodeOptions::default(), &mut tokens)
            .expect("each model has tokens for all bytes, or a token for unknown text");
        tokens.into_iter().map(u32::from)
    }
}

impl fmt::Debug for WordTokenizer {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("WordTokenizer").finish_non_exhaustive()
    }
}
