//! Words and phrases that an operator does not want in prompts.

use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

use super::{is_joiner, is_left_out};
use crate::text::{without_bullet, without_comment};

/// What separates two phrases on one line: the commas of all scripts, semicolons and tabs. No phrase needs one, since
/// punctuation between words does not count.
const COMMAS: [char; 8] = [',', '，', '、', '،', ';', '；', '؛', '\t'];

/// Maximum number of characters of an entry that an error quotes.
const QUOTED_CHARS_MAX: usize = 40;

/// Words and phrases that no prompt may have.
///
/// They are found as whole words, whatever the case, the width of letters, the encoding of accents and the punctuation
/// between words. In scripts that put no spaces between words, a phrase is found wherever it stands.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RefusedWords {
    /// Sorted by their words. None begins with the words of another one, which would be found first anyway.
    phrases: Vec<Phrase>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Phrase {
    /// As [`words_of`] writes them.
    words: Box<str>,
    /// As the operator has written it.
    written: Box<str>,
}

/// An entry of a list that could never be found in a prompt.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: `{entry}` has no letter or digit")]
pub struct NoWord {
    /// Its line, counted from 1.
    pub line: usize,
    /// The entry, shortened.
    pub entry: String,
}

impl RefusedWords {
    /// Reads a list: one word or phrase a line, or several that are separated by commas. `#` begins a comment.
    ///
    /// # Errors
    /// For the first entry without a letter or digit.
    pub fn read(list: &str) -> Result<Self, NoWord> {
        let lines = (1..).zip(list.trim_start_matches('\u{feff}').lines());
        Self::of_lines(lines.filter(|(_, text)| !text.trim_start().starts_with('#')))
    }

    /// Reads numbered lines that are not comments. A bullet before a phrase and a comment after it are not a part of the phrase.
    ///
    /// # Errors
    /// For the first entry without a letter or digit.
    pub fn of_lines<'a>(lines: impl IntoIterator<Item = (usize, &'a str)>) -> Result<Self, NoWord> {
        let mut phrases = Vec::new();
        for (line, text) in lines {
            let entries = without_bullet(without_comment(text.trim())).split(COMMAS);
            for entry in entries.map(|entry| without_bullet(entry.trim())).filter(|entry| !entry.is_empty()) {
                let words = words_of(entry);
                if words.is_empty() {
                    let entry = entry.chars().take(QUOTED_CHARS_MAX).flat_map(char::escape_debug).collect();
                    return Err(NoWord { line, entry });
                }
                phrases.push(Phrase { words: words.into(), written: entry.into() });
            }
        }
        phrases.sort_by(|a, b| a.words.cmp(&b.words));
        phrases.dedup_by(|next, kept| next.words.starts_with(&*kept.words));
        Ok(Self { phrases })
    }

    /// The first phrase that a prompt has, as the operator has written it.
    #[must_use]
    pub fn find(&self, prompt: &str) -> Option<&str> {
        if self.phrases.is_empty() {
            return None;
        }
        let words = words_of(prompt);
        let mut rest = words.as_str();
        while !rest.is_empty() {
            // No phrase begins with another one, so only the last that sorts before the rest can be its beginning.
            let later = self.phrases.partition_point(|phrase| *phrase.words <= *rest);
            if let Some(phrase) = later.checked_sub(1).map(|last| &self.phrases[last])
                && rest.starts_with(&*phrase.words)
            {
                return Some(&phrase.written);
            }
            rest = rest.split_once(' ').map_or("", |(_, rest)| rest);
        }
        None
    }

    /// Whether any prompt passes.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.phrases.is_empty()
    }
}

/// The words of a text, each with a space after it, in one spelling. A letter of a script without spaces is a word.
fn words_of(text: &str) -> String {
    let mut words = String::with_capacity(text.len() + 1);
    let seen = text.nfkc().filter(|character| !is_left_out(*character) && !is_joiner(*character));
    for character in seen.flat_map(folded) {
        if is_combining_mark(character) {
            // It belongs to the letter before, even if that one is a word.
            let place = words.trim_end_matches(' ').len();
            words.insert(place, character);
        } else if !character.is_alphanumeric() {
            end_word(&mut words);
        } else if is_without_spaces(character) {
            end_word(&mut words);
            words.extend([character, ' ']);
        } else {
            words.push(character);
        }
    }
    end_word(&mut words);
    words
}

fn end_word(words: &mut String) {
    if !words.is_empty() && !words.ends_with(' ') {
        words.push(' ');
    }
}

/// Letters that differ only in case become the same, also where one has no counterpart: `ß` and `SS`, `ς` and `Σ`.
fn folded(character: char) -> impl Iterator<Item = char> {
    character.to_lowercase().flat_map(char::to_uppercase).flat_map(char::to_lowercase)
}

/// Whether a letter's script puts no spaces between words: Thai, Lao, Burmese, Khmer, Japanese, Chinese.
const fn is_without_spaces(letter: char) -> bool {
    matches!(letter,
        '\u{e00}'..='\u{eff}' | '\u{1000}'..='\u{109f}' | '\u{1780}'..='\u{17ff}' | '\u{3005}'..='\u{3007}'
        | '\u{3040}'..='\u{30ff}' | '\u{31f0}'..='\u{31ff}' | '\u{3400}'..='\u{4dbf}' | '\u{4e00}'..='\u{9fff}'
        | '\u{f900}'..='\u{faff}' | '\u{20000}'..='\u{3ffff}')
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn refused(list: &str) -> RefusedWords {
        RefusedWords::read(list).unwrap()
    }

    #[track_caller]
    fn finds(phrase: &str, prompts: &[&str]) {
        for prompt in prompts {
            assert_eq!(refused(phrase).find(prompt), Some(phrase), "{prompt:?}");
        }
    }

    #[track_caller]
    fn passes(phrase: &str, prompts: &[&str]) {
        for prompt in prompts {
            assert_eq!(refused(phrase).find(prompt), None, "{prompt:?}");
        }
    }

    #[test]
    fn whole_words_count_however_they_are_written() {
        finds(
            "gun",
            &["gun", "a GUN.", "a toy-gun", "the gun's grip", "ａ ｇｕｎ", "a g\u{200d}un", "a 𝐠𝐮𝐧"],
        );
        passes("gun", &["", "a gunner", "begun", "a g u n", "guns"]);
        finds("Machine gun", &["a machine  gun", "machine-gun", "a (machine) 'GUN'"]);
        passes("Machine gun", &["a machine", "gun machine", "a machine with a gun", "machine guns"]);
        finds("Käfer", &["ein KÄFER", "ein Ka\u{308}fer"]);
        passes("Käfer", &["ein Kafer"]);
        finds("STRASSE", &["eine Straße"]);
        finds("λόγος", &["ΛΌΓΟΣ"]);
        finds("оружие", &["красное ОРУЖИЕ"]);
        finds("سلاح", &["سلاح، أحمر"]);
        // The virama and the nukta are marks within a word.
        finds("लकड़ी", &["लाल लकड़ी का"]);
        passes("षमा", &["क्षमा"]);
    }

    #[test]
    fn without_spaces_a_phrase_counts_wherever_it_stands() {
        finds("武器", &["红色武器模型", "武、器"]);
        finds("けん銃", &["赤いけん銃です"]);
        finds("ปืน", &["หุ่นยนต์ถือปืนสีแดง"]);
        passes("ปืน", &["ปื้น"]);
        finds("T型战车", &["一辆Ｔ型战车"]);
    }

    #[test]
    fn a_list_has_lines_commas_and_comments() {
        let list = refused("\u{feff}# weapons\r\n gun , Machine Gun\r\n\r\n刀，剑、枪\n");
        for (prompt, word) in
            [("a gun", "gun"), ("machine gun", "Machine Gun"), ("一把剑", "剑"), ("枪", "枪")]
        {
            assert_eq!(list.find(prompt), Some(word));
        }
        assert!(!list.is_empty() && refused("# none yet\n\n,\n").is_empty());
        let error = RefusedWords::read("gun\n\nknife, !?!\n").unwrap_err();
        assert_eq!(error.to_string(), "line 3: `!?!` has no letter or digit");
    }

    #[test]
    fn numbers_bullets_and_comments_are_no_part_of_a_phrase() {
        let list = refused("1. gun, 2) rifle\n-\tknife\nbomb  # explosives, mines\n9 mm");
        for word in ["gun", "rifle", "knife", "bomb", "9 mm"] {
            assert_eq!(list.find(&format!("a {word}")), Some(word));
        }
        assert_eq!(list.find("mines of 3 mm"), None);
    }

    proptest! {
        /// Against every phrase at every place.
        #[test]
        fn one_search_finds_what_a_thorough_one_does(
            phrases in prop::collection::vec(prop::collection::vec("[abä刀]{1,2}", 1..4), 0..12),
            prompt in prop::collection::vec("[abä刀]{1,2}", 0..12),
        ) {
            let phrases: Vec<String> = phrases.iter().map(|words| words.join(" ")).collect();
            let text = format!(" {}", words_of(&prompt.join(" ")));
            let is_there = phrases.iter().any(|phrase| text.contains(&format!(" {}", words_of(phrase))));
            prop_assert_eq!(refused(&phrases.join("\n")).find(&prompt.join(" ")).is_some(), is_there);
        }
    }
}
