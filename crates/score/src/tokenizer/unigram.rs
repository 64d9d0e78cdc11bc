//! The tokenizer of `SigLIP`'s text tower: of all ways to cut a word into known pieces, the most probable one (Kudo 2018).
//!
//! The pieces come from a `tokenizer.json` as Hugging Face's libraries write it. Texts are cleaned as it says: lower case,
//! no ASCII punctuation, single spaces, Unicode's compatibility form (NFKC).

use std::collections::HashMap;
use std::fs;
use std::io::{self, Read as _};
use std::path::Path;

use serde::Deserialize;
use unicode_normalization::UnicodeNormalization as _;

use super::{TokenizerError, VOCABULARY_BYTES_MAX};

/// Stands for the space before each word.
const WORD_START: char = '\u{2581}';
/// The id that ends a text and fills the rest of the context.
const END_OF_TEXT: i64 = 1;
/// What a character without a piece of its own costs, as the logarithm of its probability below that of the rarest piece.
const UNKNOWN_PENALTY: f64 = 10.0;

/// Converts text to the ids of the most probable pieces.
#[derive(Clone, Debug)]
pub struct UnigramTokenizer {
    /// The id of each piece and the logarithm of its probability.
    pieces: HashMap<String, (i64, f64)>,
    /// The ids of the pieces that stand for single bytes.
    bytes: Vec<i64>,
    /// The length of the longest piece in bytes.
    longest: usize,
    /// The logarithm of the probability of an unknown character.
    unknown: f64,
}

/// The parts of a `tokenizer.json` that are used here.
#[derive(Deserialize)]
struct TokenizerFile {
    model: Pieces,
}

#[derive(Deserialize)]
struct Pieces {
    vocab: Vec<(String, f64)>,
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
        Self::new(file.model.vocab)
    }

    /// The tokenizer with these pieces and the logarithms of their probabilities. A piece's place in the list is its id.
    ///
    /// # Errors
    /// When a piece for one of the 256 bytes is missing.
    pub fn new(vocabulary: Vec<(String, f64)>) -> Result<Self, TokenizerError> {
        let rarest = vocabulary.iter().map(|(_, probability)| *probability).fold(0.0, f64::min);
        let longest = vocabulary.iter().map(|(piece, _)| piece.len()).max().unwrap_or_default();
        let ids = (0..).zip(vocabulary);
        let pieces: HashMap<_, _> =
            ids.map(|(id, (piece, probability))| (piece, (id, probability))).collect();
        let byte = |byte: u8| {
            let piece = format!("<0x{byte:02X}>");
            let known = pieces.get(&piece).map(|(id, _)| *id);
            known.ok_or_else(|| TokenizerError::Pieces(format!("it has no piece `{piece}`")))
        };
        let bytes = (0..=u8::MAX).map(byte).collect::<Result<_, _>>()?;
        Ok(Self { pieces, bytes, longest, unknown: rarest - UNKNOWN_PENALTY })
    }

    /// Returns `context` ids: the text, cut if it is too long, and ends of text.
    pub fn encode(&self, text: &str, context: usize) -> Vec<i64> {
        let mut ids = Vec::with_capacity(context);
        for word in clean(text).split(' ').filter(|word| !word.is_empty()) {
            if ids.len() >= context {
                break;
            }
            self.cut(&format!("{WORD_START}{word}"), &mut ids);
        }
        ids.truncate(context.saturating_sub(1));
        ids.resize(context, END_OF_TEXT);
        ids
    }

    pub(super) fn has_word(&self, word: &str) -> bool {
        self.pieces.contains_key(&format!("{WORD_START}{word}"))
    }

    /// Adds the most probable pieces of a word.
    fn cut(&self, word: &str, ids: &mut Vec<i64>) {
        // For each end of a character: the probability of the best way there, and where its last piece begins.
        let mut best: Vec<Option<(f64, usize)>> = vec![None; word.len() + 1];
        best[0] = Some((0.0, 0));
        for (start, letter) in word.char_indices() {
            let Some((so_far, _)) = best[start] else { continue };
            let letter_end = start + letter.len_utf8();
            for end in
                (letter_end..=word.len().min(start + self.longest)).filter(|end| word.is_char_boundary(*end))
            {
                let known = self.pieces.get(&word[start..end]).map(|(_, probability)| *probability);
                let Some(probability) = known.or((end == letter_end).then_some(self.unknown)) else {
                    continue;
                };
                let total = so_far + probability;
                if best[end].is_none_or(|(other, _)| total > other) {
                    best[end] = Some((total, start));
                }
            }
        }
        let mut cuts = vec![word.len()];
        while let Some(end) = cuts.last().copied().filter(|end| *end > 0) {
            cuts.push(best[end].map_or(0, |(_, start)| start));
        }
        cuts.reverse();
        for piece in cuts.windows(2).map(|ends| &word[ends[0]..ends[1]]) {
            match self.pieces.get(piece) {
                Some((id, _)) => ids.push(*id),
                None => ids.extend(piece.bytes().map(|byte| self.bytes[usize::from(byte)])),
            }
        }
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
        UnigramTokenizer::new(special.into_iter().chain(bytes).chain(words).collect()).unwrap()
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
    fn a_vocabulary_without_bytes_is_refused() {
        let error = UnigramTokenizer::new(vec![("a".to_owned(), 0.0)]).unwrap_err().to_string();
        assert!(error.ends_with("it has no piece `<0x00>`"), "{error}");
    }
}
