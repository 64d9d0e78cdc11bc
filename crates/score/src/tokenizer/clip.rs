//! The tokenizer of CLIP's text tower: byte-level byte-pair encoding of lower-cased text (Radford et al. 2021).
//!
//! The merge list is loaded from a file: the real one is `bpe_simple_vocab_16e6.txt.gz` of `OpenAI`'s CLIP. With an
//! empty list, every byte is a token. Text is cleaned like `open_clip` 2.29 does by default ("lower"), with two
//! differences: of ftfy's repairs, only the straightening of quotes is done (wrongly decoded text is not repaired), and
//! only numeric HTML entities and the usual named ones are resolved.

use std::io::Read;
use std::path::Path;
use std::sync::LazyLock;
use std::{fs, io};

use flate2::read::GzDecoder;
use regex::Regex;
use tokenizers::models::bpe::{BPE, BpeConfig};
use tokenizers::pipeline::Model;

use super::words::WordTokenizer;
use super::{TokenizerError, VOCABULARY_BYTES_MAX};

/// Number of tokens per prompt, including the start and end tokens.
pub const CONTEXT: usize = 77;
/// The id of the start token.
pub const START_OF_TEXT: u32 = 49_406;
/// The id of the end token.
pub const END_OF_TEXT: u32 = 49_407;

/// Ids below this stand for single bytes: the first half for bytes inside a word, the second half for the last byte of
/// a word. Merged tokens follow.
const BYTE_TOKENS: u32 = 512;
/// Marks the last token of a word.
const WORD_END: &str = "</w>";
/// Number of merges that CLIP uses from the longer list in the file: 49,152, less the 256 bytes and the start and end
/// tokens.
const MERGES_MAX: usize = 49_152 - 256 - 2;
/// The pattern by which `open_clip` splits text that was lower-cased before.
static PIECES: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"<start_of_text>|<end_of_text>|'s|'t|'re|'ve|'m|'ll|'d|\p{L}+|\p{N}|[^\s\p{L}\p{N}]+")
        .expect("the pattern is a constant that the tests compile")
});

/// Converts text to the 77 token ids that CLIP's text tower reads.
#[derive(Clone, Debug)]
pub struct ClipTokenizer(WordTokenizer);

impl ClipTokenizer {
    /// A tokenizer without merges, for which every byte is a token.
    pub fn bytes_only() -> Self {
        Self::from_merges("").expect("an empty list has no invalid merge")
    }

    /// The tokenizer with the merges of a gzipped list such as `bpe_simple_vocab_16e6.txt.gz`.
    ///
    /// # Errors
    /// When the file cannot be read or a line is not a pair of known tokens.
    pub fn from_gzip_file(path: &Path) -> Result<Self, TokenizerError> {
        let read_error = |source| TokenizerError::Read { path: path.to_owned(), source };
        let file = fs::File::open(path).map_err(read_error)?;
        let mut text = String::new();
        let mut decoder = GzDecoder::new(io::BufReader::new(file)).take(VOCABULARY_BYTES_MAX + 1);
        decoder.read_to_string(&mut text).map_err(read_error)?;
        if decoder.limit() == 0 {
            return Err(TokenizerError::TooLong(path.to_owned()));
        }
        Self::from_merges(&text)
    }

    /// The tokenizer with the merges of a list: a header line, then one pair a line, most frequent first. Lines
    /// beyond the 48,894 that CLIP uses are ignored.
    ///
    /// # Errors
    /// When a line is not a pair of known tokens.
    pub fn from_merges(text: &str) -> Result<Self, TokenizerError> {
        let mut config = BpeConfig::default();
        config.byte_level = true;
        // Prompts are short, so a cache of words would only take memory.
        config.cache_capacity = 0;
        config.end_of_word_suffix = Some(WORD_END.to_owned());
        for (id, letter) in (0..).zip(byte_alphabet()) {
            config.vocab.insert(letter.to_string(), id);
            config.vocab.insert(format!("{letter}{WORD_END}"), id + 256);
        }
        let lines = text.lines().enumerate().skip(1).take(MERGES_MAX);
        for (id, (index, line)) in (BYTE_TOKENS..).zip(lines) {
            let is_known = |token| config.vocab.contains_key(token);
            let pair = line.split_once(' ').filter(|&(left, right)| is_known(left) && is_known(right));
            let (left, right) =
                pair.ok_or_else(|| TokenizerError::Merge { line: index + 1, text: line.to_owned() })?;
            config.vocab.insert(format!("{left}{right}"), id);
            config.merges.push((left.to_owned(), right.to_owned()));
        }
        let model = BPE::from_config(config).map_err(TokenizerError::Invalid)?;
        Ok(Self(WordTokenizer::new(Model::BPE(model))))
    }

    /// Returns the token ids of a text between the start and end tokens, truncated to [`CONTEXT`] (the end token is
    /// kept) and padded with zeros.
    pub fn encode(&self, text: &str) -> [i64; CONTEXT] {
        let mut ids = vec![START_OF_TEXT];
        for piece in PIECES.find_iter(&clean(text)) {
            match piece.as_str() {
                "<start_of_text>" => ids.push(START_OF_TEXT),
                "<end_of_text>" => ids.push(END_OF_TEXT),
                word => ids.extend(self.0.encode(word)),
            }
            if ids.len() >= CONTEXT {
                break;
            }
        }
        ids.truncate(CONTEXT - 1);
        ids.push(END_OF_TEXT);
        let mut tokens = [0; CONTEXT];
        for (token, id) in tokens.iter_mut().zip(ids) {
            *token = i64::from(id);
        }
        tokens
    }
}

/// The letters that represent bytes in merge lists, in the order of the byte tokens. Printable Latin-1 characters represent
/// themselves, and the other 68 bytes are mapped to the code points from 256 on (GPT-2's table).
fn byte_alphabet() -> impl Iterator<Item = char> {
    ['!'..='~', '\u{a1}'..='\u{ac}', '\u{ae}'..='\u{143}'].into_iter().flatten()
}

/// Cleans a text: straightens quotes, resolves entities twice, collapses whitespace, and converts to lower case.
fn clean(text: &str) -> String {
    let straight: String = text.chars().map(straighten_quote).collect();
    let plain = unescape(&unescape(&straight));
    // Python treats the separators U+001C to U+001F as whitespace; the Unicode property does not.
    let is_space = |c: char| c.is_whitespace() || ('\u{1c}'..='\u{1f}').contains(&c);
    let words: Vec<&str> = plain.split(is_space).filter(|word| !word.is_empty()).collect();
    words.join(" ").to_lowercase()
}

fn straighten_quote(c: char) -> char {
    match c {
        '\u{2bc}' | '\u{2018}'..='\u{201b}' => '\'',
        '\u{201c}'..='\u{201f}' => '"',
        other => other,
    }
}

/// Resolves `&amp;`, `&lt;`, `&gt;`, `&quot;`, `&apos;`, `&nbsp;` and numeric entities; others are kept as they are.
fn unescape(text: &str) -> String {
    let mut plain = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(start) = rest.find('&') {
        plain.push_str(&rest[..start]);
        rest = &rest[start..];
        let entity = rest.find(';').and_then(|end| Some((end, entity(&rest[1..end])?)));
        let (length, letter) = entity.map_or((1, '&'), |(end, letter)| (end + 1, letter));
        plain.push(letter);
        rest = &rest[length..];
    }
    plain.push_str(rest);
    plain
}

/// The character of an entity, given without `&` and `;`.
fn entity(name: &str) -> Option<char> {
    match name {
        "amp" => Some('&'),
        "lt" => Some('<'),
        "gt" => Some('>'),
        "quot" => Some('"'),
        "apos" => Some('\''),
        "nbsp" => Some('\u{a0}'),
        _ => {
            let number = name.strip_prefix('#')?;
            let code = match number.strip_prefix(['x', 'X']) {
                Some(hex) => u32::from_str_radix(hex, 16).ok()?,
                None => number.parse().ok()?,
            };
            char::from_u32(code)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The ids between the marks, the padding cut off.
    fn ids(tokenizer: &ClipTokenizer, text: &str) -> Vec<i64> {
        let tokens = tokenizer.encode(text);
        assert_eq!(tokens[0], i64::from(START_OF_TEXT));
        let end = tokens.iter().rposition(|&token| token == i64::from(END_OF_TEXT)).unwrap();
        assert!(tokens[end + 1..].iter().all(|&token| token == 0), "zeros after the end mark");
        tokens[1..end].to_vec()
    }

    #[test]
    fn without_merges_every_byte_is_a_token() {
        let tokenizer = ClipTokenizer::bytes_only();
        let letter = |byte: u8| i64::from(byte - b'!');
        assert_eq!(
            ids(&tokenizer, "  A\tRed"),
            [letter(b'a') + 256, letter(b'r'), letter(b'e'), letter(b'd') + 256]
        );
        assert!(ids(&tokenizer, "").is_empty());
    }

    #[test]
    fn the_most_frequent_pair_merges_first() {
        let tokenizer = ClipTokenizer::from_merges("header\nb c</w>\na b\na bc</w>\n").unwrap();
        assert_eq!(ids(&tokenizer, "abc"), [514]);
        assert_eq!(ids(&tokenizer, "abab"), [513, i64::from(b'a' - b'!'), i64::from(b'b' - b'!') + 256]);
    }

    #[test]
    fn long_texts_are_cut_and_keep_the_end_mark() {
        let tokens = ClipTokenizer::bytes_only().encode(&"x ".repeat(500));
        assert_eq!(tokens[CONTEXT - 1], i64::from(END_OF_TEXT));
        assert_eq!(tokens[CONTEXT - 2], i64::from(b'x' - b'!') + 256);
    }

    #[test]
    fn text_is_cleaned_before_it_is_split() {
        assert_eq!(clean(" A  \u{1c}B\n\u{a0}c "), "a b c");
        assert_eq!(clean("x &amp;lt; y &#33; &#x21; &bogus; & \u{2019}"), "x < y ! ! &bogus; & '");
    }

    #[test]
    fn a_wrong_merge_names_its_line() {
        let error = ClipTokenizer::from_merges("header\na b\nab zz\n").unwrap_err();
        assert_eq!(error.to_string(), "merge 3 of the vocabulary, `ab zz`, is not two known tokens");
    }
}
