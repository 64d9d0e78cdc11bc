//! The tokenizer of `SigLIP` 2's text tower, which is Gemma's: byte-pair encoding over characters.
//!
//! A token's id is also the rank of the merge that makes the token, so the list of tokens is the whole model. The library
//! `tokenizers` needs the 580,000 merges instead, and takes seconds to index them at each start.

use std::collections::HashMap;
use std::path::Path;
use std::{fmt, fs};

use unicode_normalization::UnicodeNormalization as _;

use super::{TokenizerError, VOCABULARY_BYTES_MAX};

/// Stands for a space.
const SPACE: &str = "\u{2581}";
const END_OF_TEXT: i64 = 1;
/// The token of the byte 0. A character without a token becomes the tokens of its bytes.
const FIRST_BYTE: i64 = 217;
/// Merging takes quadratic time. No text tower reads this many characters.
const CHARACTERS_MAX: usize = 1_024;

#[derive(Clone)]
pub struct GemmaTokenizer {
    ids: HashMap<Box<str>, i64>,
}

impl GemmaTokenizer {
    /// Reads a file with one token on each line, in the order of their ids.
    ///
    /// # Errors
    /// If the file cannot be read, is not UTF-8, or is too long.
    pub fn from_file(path: &Path) -> Result<Self, TokenizerError> {
        let read_error = |source| TokenizerError::Read { path: path.to_owned(), source };
        if fs::metadata(path).map_err(read_error)?.len() > VOCABULARY_BYTES_MAX {
            return Err(TokenizerError::TooLong(path.to_owned()));
        }
        Ok(Self::new(&fs::read_to_string(path).map_err(read_error)?))
    }

    fn new(tokens: &str) -> Self {
        Self { ids: tokens.lines().map(Box::from).zip(0..).collect() }
    }

    /// Returns at most `context` ids: the text, which is cut if it is too long, and the end of text.
    pub fn encode(&self, text: &str, context: usize) -> Vec<i64> {
        let mut ids = self.tokens(text);
        ids.truncate(context.saturating_sub(1));
        ids.push(END_OF_TEXT);
        ids
    }

    fn tokens(&self, text: &str) -> Vec<i64> {
        let text: String = clean(text).chars().take(CHARACTERS_MAX).collect();
        let text = text.replace(' ', SPACE);
        let mut cuts: Vec<usize> = text.char_indices().map(|(at, _)| at).chain([text.len()]).collect();
        let best_merge = |cuts: &[usize]| {
            let merges = cuts.array_windows().zip(1..);
            merges.filter_map(|(&[start, _, end], cut)| Some((*self.ids.get(&text[start..end])?, cut))).min()
        };
        while let Some((_, cut)) = best_merge(&cuts) {
            cuts.remove(cut);
        }
        let mut ids = Vec::new();
        for piece in cuts.array_windows().map(|&[start, end]| &text[start..end]) {
            match self.ids.get(piece) {
                Some(id) => ids.push(*id),
                None => ids.extend(piece.bytes().map(|byte| FIRST_BYTE + i64::from(byte))),
            }
        }
        ids
    }
}

/// The model was trained on lower case. Without ASCII punctuation, no text can spell a special token such as `<eos>`.
fn clean(text: &str) -> String {
    let plain = text.nfkc().flat_map(char::to_lowercase).filter(|letter| !letter.is_ascii_punctuation());
    plain.collect::<String>().split_whitespace().collect::<Vec<_>>().join(" ")
}

impl fmt::Debug for GemmaTokenizer {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("GemmaTokenizer").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tokenizer() -> GemmaTokenizer {
        GemmaTokenizer::new("<pad>\n<eos>\ned\nre\nr\ne\nd\n\u{2581}\n\u{2581}r\n<eos\n")
    }

    #[test]
    fn the_merge_with_the_lowest_id_comes_first() {
        assert_eq!(tokenizer().encode("Red red!", 9), [4, 2, 8, 2, END_OF_TEXT]);
    }

    #[test]
    fn unknown_letters_become_their_bytes() {
        assert_eq!(tokenizer().encode("\u{e9}", 5), [FIRST_BYTE + 0xc3, FIRST_BYTE + 0xa9, END_OF_TEXT]);
    }

    #[test]
    fn long_texts_are_cut_and_keep_their_end() {
        assert_eq!(tokenizer().encode(&"red ".repeat(900), 4), [4, 2, 8, END_OF_TEXT]);
        assert_eq!(tokenizer().encode("", 2), [END_OF_TEXT]);
    }

    #[test]
    fn texts_are_cleaned_as_the_model_was_trained() {
        assert_eq!(clean("  A\t\u{ff32}ed,  TEA-pot!\n<eos> \u{ff1c}eos\u{ff1e}"), "a red teapot eos eos");
    }
}
