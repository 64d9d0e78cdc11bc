//! The tokenizer of `SigLIP`'s text tower: of all ways to cut a word into known pieces, the most probable one (Kudo 2018).
//!
//! The pieces come from a `tokenizer.json` as Hugging Face's libraries write it. Texts are cleaned as it says: lower case,
//! no ASCII punctuation, single spaces, Unicode's compatibility form (NFKC).

use std::fs;
use std::io::{self, Read as _};
use std::path::Path;

use serde::Deserialize;
use tokenizers::models::unigram::Unigram;
use tokenizers::pipeline::Model;
use unicode_normalization::UnicodeNormalization as _;

use super::words::WordTokenizer;
use super::{TokenizerError, VOCABULARY_BYTES_MAX};

/// Stands for the space before each word.
const WORD_START: char = '\u{2581}';
/// The id that ends a text and fills the rest of the context.
const END_OF_TEXT: i64 = 1;

/// Converts text to the ids of the most probable pieces.
#[derive(Clone, Debug)]
pub struct UnigramTokenizer(WordTokenizer);

/// The parts of a `tokenizer.json` that are used here.
#[derive(Deserialize)]
struct TokenizerFile {
    model: Pieces,
}

#[derive(Deserialize)]
struct Pieces {
    /// The pieces and the logarithms of their probabilities. A piece's place in the list is its id.
    vocab: Vec<(String, f64)>,
    unk_id: u32,
    /// Whether a character without a piece becomes the pieces of its bytes, instead of `unk_id`.
    #[serde(default)]
    byte_fallback: bool,
}

impl UnigramTokenizer {
    /// The tokenizer with the pieces of a `tokenizer.json`.
    ///
    /// # Errors
    /// When the file cannot be read, or has no such pieces.
    pub fn from_file(path: &Path) -> Result<Self, TokenizerError> {
        let read_error = |source: io::Error| TokenizerError::Read { path: path.to_owned(), source };
        let mut text = Vec::new();
        let mut file = fs::File::open(path).map_err(read_error)?.take(VOCABULARY_BYTES_MAX + 1);
        file.read_to_end(&mut text).map_err(read_error)?;
        if file.limit() == 0 {
            return Err(TokenizerError::TooLong(path.to_owned()));
        }
        let file: TokenizerFile =
            serde_json::from_slice(&text).map_err(|error| TokenizerError::Pieces(error.to_string()))?;
        Self::new(file.model)
    }

    fn new(Pieces { vocab, unk_id, byte_fallback }: Pieces) -> Result<Self, TokenizerError> {
        let model = Unigram::from(vocab, Some(unk_id), byte_fallback).map_err(TokenizerError::Invalid)?;
        Ok(Self(WordTokenizer::new(Model::Unigram(model))))
    }

    /// Returns `context` ids: the text, cut if it is too long, and ends of text.
    pub fn encode(&self, text: &str, context: usize) -> Vec<i64> {
        let mut ids = Vec::with_capacity(context);
        for word in clean(text).split(' ').filter(|word| !word.is_empty()) {
            if ids.len() >= context {
                break;
            }
            ids.extend(self.0.encode(&format!("{WORD_START}{word}")).map(i64::from));
        }
        ids.truncate(context.saturating_sub(1));
        ids.resize(context, END_OF_TEXT);
        ids
    }

    pub(super) fn has_word(&self, word: &str) -> bool {
        self.0.has_token(&format!("{WORD_START}{word}"))
    }
}

fn clean(text: &str) -> String {
    let bare: String = text.to_lowercase().chars().filter(|letter| !letter.is_ascii_punctuation()).collect();
    let single: Vec<&str> = bare.split_whitespace().collect();
    single.join(" ").nfkc().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The pieces `▁`, `▁red`, `▁re`, `d` and those of the bytes, after the three special ones.
    fn tokenizer() -> UnigramTokenizer {
        let special = ["<pad>", "</s>", "<unk>"].map(|piece| (piece.to_owned(), 0.0));
        let bytes = (0..=u8::MAX).map(|byte| (format!("<0x{byte:02X}>"), 0.0));
        let words = [("\u{2581}", -3.0), ("\u{2581}red", -9.0), ("\u{2581}re", -2.0), ("d", -4.0)];
        let words = words.map(|(piece, probability)| (piece.to_owned(), probability));
        let vocab = special.into_iter().chain(bytes).chain(words).collect();
        UnigramTokenizer::new(Pieces { vocab, unk_id: 2, byte_fallback: true }).unwrap()
    }

    #[test]
    fn the_most_probable_pieces_are_taken_and_not_the_longest() {
        assert_eq!(tokenizer().encode("Red!", 5), [261, 262, 1, 1, 1]);
    }

    #[test]
    fn unknown_letters_become_their_bytes() {
        assert_eq!(tokenizer().encode("\u{e9}", 5), [259, 3 + 0xc3, 3 + 0xa9, 1, 1]);
    }

    #[test]
    fn long_texts_are_cut_and_keep_their_end() {
        assert_eq!(tokenizer().encode(&"red ".repeat(900), 4), [261, 262, 261, 1]);
        assert_eq!(tokenizer().encode("", 2), [1, 1]);
    }

    #[test]
    fn texts_are_cleaned_as_the_vocabulary_was_made() {
        assert_eq!(clean("  A\t\u{ff32}ed,  TEA-pot!\n"), "a red teapot");
    }

    #[test]
    fn a_vocabulary_without_its_unknown_token_is_refused() {
        let pieces = Pieces { vocab: vec![("a".to_owned(), 0.0)], unk_id: 1, byte_fallback: true };
        let error = UnigramTokenizer::new(pieces).unwrap_err();
        assert!(matches!(error, TokenizerError::Invalid(_)), "{error}");
    }
}
