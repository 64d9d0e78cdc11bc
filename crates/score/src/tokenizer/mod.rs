//! Converts a prompt to the token ids that a text tower reads.

mod clip;
mod gemma;
mod words;

use std::io;
use std::path::PathBuf;

pub use clip::{CONTEXT, ClipTokenizer, END_OF_TEXT, START_OF_TEXT};
pub use gemma::GemmaTokenizer;

/// Maximum size of an unpacked vocabulary in bytes; the real ones have 2 to 4 MB.
const VOCABULARY_BYTES_MAX: u64 = 16 << 20;

/// Why a vocabulary cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum TokenizerError {
    /// The file cannot be read, or is not text of the expected kind.
    #[error("cannot read the vocabulary `{}`", path.display())]
    Read {
        path: PathBuf,
        /// The error of the operating system or the decoder.
        source: io::Error,
    },
    /// The unpacked text is too long for a vocabulary.
    #[error("the vocabulary `{}` has more than {VOCABULARY_BYTES_MAX} bytes", .0.display())]
    TooLong(PathBuf),
    /// A line is not a pair of tokens that were defined before it.
    #[error("merge {line} of the vocabulary, `{text}`, is not two known tokens")]
    Merge {
        /// The line's number, counted from 1, including the header.
        line: usize,
        text: String,
    },
    /// The library `tokenizers` refuses the tokens, for example because one of them occurs twice.
    #[error("the vocabulary is invalid: {0}")]
    Invalid(tokenizers::Error),
}

/// The tokenizer of a set of models.
#[derive(Clone, Debug)]
pub enum Tokenizer {
    Clip(ClipTokenizer),
    Gemma(GemmaTokenizer),
}

impl Tokenizer {
    /// Returns exactly `context` token ids, as many as the text tower reads.
    pub fn encode(&self, text: &str, context: usize) -> Vec<i64> {
        let mut tokens = match self {
            Self::Clip(tokenizer) => tokenizer.encode(text).to_vec(),
            Self::Gemma(tokenizer) => tokenizer.encode(text, context),
        };
        tokens.resize(context, 0);
        tokens
    }
}
