//! Tells English by a vocabulary that was made of English texts. Groups of letters, which the detector goes by, tell little
//! about a few words.

use sn17_core::language::is_english;
use unicode_normalization::UnicodeNormalization as _;

/// No text tower reads further.
const CHARS_MAX: usize = 512;
/// A vocabulary has most shorter groups of letters, whatever their language.
const LETTERS_MIN: usize = 3;
/// The English words below that length.
const SHORT: [&str; 8] = ["a", "an", "at", "by", "in", "of", "on", "to"];
/// Within a text these are words of other languages too: `a` is "and" in Czech and in Welsh.
const ARTICLES: [&str; 2] = ["a", "an"];
/// Words that other languages hardly have.
const MARKS: [&str; 4] = ["the", "with", "and", "from"];
/// So many English words are as good as one of those.
const MANY: usize = 4;
const ENDINGS: [&str; 4] = ["", "s", "ed", "ing"];

/// The beginning of a text, and how much of it is English.
#[derive(Debug)]
pub(super) struct Words {
    /// In lower case.
    pub(super) text: String,
    /// The number of words that the vocabulary has whole; `None` if letters or short words say that the text is not English.
    pub(super) english: Option<usize>,
    /// Whether these words leave no doubt.
    pub(super) is_plain_english: bool,
}

impl Words {
    pub(super) fn of(text: &str, vocabulary_has: impl Fn(&str) -> bool) -> Self {
        let text = text.nfkc().take(CHARS_MAX).collect::<String>().to_lowercase();
        if !is_english(&text) {
            return Self { text, english: None, is_plain_english: false };
        }
        let words: Vec<&str> =
            text.split(|letter: char| !letter.is_alphabetic()).filter(|word| !word.is_empty()).collect();
        let is_whole = |word: &str| {
            let mut stems = ENDINGS.iter().filter_map(|ending| word.strip_suffix(ending));
            word.is_ascii() && stems.any(|stem| stem.len() >= LETTERS_MIN && vocabulary_has(stem))
        };
        let whole = words.iter().filter(|word| is_whole(word)).count();
        let (known, all) = (whole + words.iter().filter(|word| SHORT.contains(word)).count(), words.len());
        let is_marked = known >= MANY
            || words.first().is_some_and(|word| ARTICLES.contains(word))
            || words.iter().any(|word| MARKS.contains(word));
        // "a katana" is English; the Hungarian "a szék" is not.
        let is_half = 2 * known > all || 2 * known == all && text.is_ascii();
        let is_plain_english = 3 * known > 2 * all || is_marked && is_half;
        Self { text, english: Some(whole), is_plain_english }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(text: &str) -> Words {
        Words::of(text, |word| ["red", "robot", "rouge", "toy", "with", "cha", "tool", "ma"].contains(&word))
    }

    #[test]
    fn english_is_plain_by_most_words_or_by_half_of_them_with_an_article() {
        for text in [
            "Robots",
            "red robot",
            "a katana",
            "a Pokémon toy",
            "robocop with red katana",
            "red toy robot in nouveau onyx jade filigree",
            "ＲＥＤ",
        ] {
            assert!(words(text).is_plain_english, "{text}");
        }
        for text in
            ["", "katana", "ma", "kiti cha mbao", "puidust tool", "a szék", "un robot rouge", "stul a zidle"]
        {
            assert!(!words(text).is_plain_english, "{text}");
        }
    }

    #[test]
    fn a_long_text_is_cut() {
        assert_eq!(words(&"ж".repeat(100_000)).text.chars().count(), CHARS_MAX);
    }
}
