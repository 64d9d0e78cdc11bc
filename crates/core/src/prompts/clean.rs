//! The filters that turn a language model's lines into prompts.

use serde::{Deserialize, Serialize};

use super::rules::PromptRules;
use super::words::{ARTICLES, COMMANDS, STOP_WORDS, SURROUNDINGS, TRAILING, has};

/// The filter that refused a line. The variants are in the order in which the filters run.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, thiserror::Error,
)]
#[serde(rename_all = "snake_case")]
pub enum Refused {
    /// The raw line is longer than `line_bytes_max`.
    #[error("the raw line is too long")]
    LongLine,
    /// Fewer than `words_min` words: by default three or fewer.
    #[error("too few words")]
    FewWords,
    /// Too few characters after articles were removed.
    #[error("too few characters")]
    TooShort,
    /// Too many characters after articles were removed.
    #[error("too many characters")]
    TooLong,
    /// It describes surroundings, or it is the model's talk instead of a prompt.
    #[error("has a stop word")]
    StopWord,
    /// Deleting command words and trailing prepositions left hardly anything.
    #[error("too little is left")]
    LittleLeft,
    /// It has characters that the network accepts in no prompt.
    #[error("has characters that no prompt may have")]
    Characters,
}

impl Refused {
    /// Every filter, in order.
    pub const ALL: [Self; 7] = [
        Self::LongLine,
        Self::FewWords,
        Self::TooShort,
        Self::TooLong,
        Self::StopWord,
        Self::LittleLeft,
        Self::Characters,
    ];
}

/// Turns a line into a prompt, as the original's first generator does.
///
/// The steps, in order:
///
/// * Remove words such as "3D", which would lose their digits and leave a stray letter. The original keeps that letter.
/// * Keep only letters, backticks, white space and hyphens, and require more than three words.
/// * Convert to lower case and remove articles.
/// * Check the length and refuse stop words.
/// * Remove command words, then trailing prepositions.
/// * Check what the network requires of any prompt.
///
/// Letters of other scripts are kept in the first step, so that the last one refuses the line. If they were removed,
/// the remaining part of a word could pass.
///
/// # Errors
/// The first filter that refuses the line.
pub fn clean(line: &str, rules: &PromptRules) -> Result<String, Refused> {
    if line.len() > rules.line_bytes_max {
        return Err(Refused::LongLine);
    }
    let worded = line.split_inclusive(char::is_whitespace).filter(|word| !is_number_with_letter(word));
    let kept: String = worded.flat_map(str::chars).filter_map(kept_in_list).collect();
    let mut words: Vec<&str> = kept.split(' ').filter(|word| !word.is_empty()).collect();
    if words.len() < rules.words_min {
        return Err(Refused::FewWords);
    }
    words.retain(|word| !has(ARTICLES, word));
    check_length(&words, rules.chars_min, rules.chars_max)?;
    if words.iter().any(|word| STOP_WORDS.iter().any(|list| has(list, word))) {
        return Err(Refused::StopWord);
    }
    words.retain(|word| !has(COMMANDS, word));
    cut_trailing(&mut words, rules.trailing_cuts_max);
    check_rest(&words, rules)?;
    Ok(words.join(" "))
}

/// Turns a whole sentence into a prompt, as the second generator requests them.
///
/// [`clean`] is made for phrases and would leave little of a sentence. Here case, articles, digits and the punctuation
/// that the client API allows are kept. Common words of sentences ("is", "to", "like") are allowed. A sentence that
/// describes surroundings, or that begins with a command, is refused. Every prompt that passed [`clean`] passes here
/// unchanged.
///
/// # Errors
/// The first filter that refuses the sentence.
pub fn clean_sentence(line: &str, rules: &PromptRules) -> Result<String, Refused> {
    if line.len() > rules.line_bytes_max {
        return Err(Refused::LongLine);
    }
    let kept: String = line.chars().filter_map(kept_in_sentence).collect();
    let mut words: Vec<&str> = kept.split(' ').filter(|word| !word.is_empty()).collect();
    if words.len() < rules.words_min {
        return Err(Refused::FewWords);
    }
    check_length(&words, rules.chars_min, rules.sentence_chars_max)?;
    let is_command = |word: &&str| listed(word, COMMANDS);
    if words.iter().any(|word| listed(word, SURROUNDINGS)) || words.first().is_some_and(is_command) {
        return Err(Refused::StopWord);
    }
    cut_trailing(&mut words, rules.trailing_cuts_max);
    check_rest(&words, rules)?;
    Ok(words.join(" "))
}

/// Whether the text has only characters that the client API accepts: `A-Za-z0-9 .,'():;/?!+%-`.
pub fn is_plain(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b" .,'():;/?!+%-".contains(&byte))
}

fn is_number_with_letter(word: &str) -> bool {
    let letters = word.chars().filter(|character| character.is_alphabetic()).count();
    letters == 1
        && word.as_bytes().windows(2).any(|pair| pair[0].is_ascii_digit() && pair[1].is_ascii_alphabetic())
}

/// Keeps letters (ASCII ones in lower case), backticks and hyphens, and turns white space into a space.
fn kept_in_list(character: char) -> Option<char> {
    match character {
        '`' | '-' => Some(character),
        _ if character.is_alphabetic() => Some(character.to_ascii_lowercase()),
        _ if character.is_whitespace() => Some(' '),
        _ => None,
    }
}

/// Drops quotation marks, control characters and the marks of lists and emphasis. Turns white space into a space, and a
/// typographic apostrophe into a plain one.
fn kept_in_sentence(character: char) -> Option<char> {
    match character {
        '’' => Some('\''),
        '"' | '“' | '”' | '*' | '#' | '`' | '_' => None,
        _ if character.is_whitespace() => Some(' '),
        _ if character.is_control() => None,
        _ => Some(character),
    }
}

fn check_length(words: &[&str], chars_min: usize, chars_max: usize) -> Result<(), Refused> {
    let spaces = words.len().saturating_sub(1);
    let chars = words.iter().map(|word| word.chars().count()).sum::<usize>() + spaces;
    if chars < chars_min {
        return Err(Refused::TooShort);
    }
    if chars > chars_max { Err(Refused::TooLong) } else { Ok(()) }
}

/// Whether a list has this word, ignoring case and surrounding punctuation.
fn listed(word: &str, list: &str) -> bool {
    let bare = word.trim_matches(|character: char| ".,'():;/?!".contains(character));
    list.split(' ').any(|listed| listed.eq_ignore_ascii_case(bare))
}

fn cut_trailing(words: &mut Vec<&str>, cuts_max: usize) {
    for _ in 0..cuts_max {
        if words.pop_if(|word| has(TRAILING, word)).is_none() {
            return;
        }
    }
}

fn check_rest(words: &[&str], rules: &PromptRules) -> Result<(), Refused> {
    if words.len() < rules.words_left_min || check_length(words, rules.chars_left_min, usize::MAX).is_err() {
        return Err(Refused::LittleLeft);
    }
    if words.iter().all(|word| is_plain(word)) { Ok(()) } else { Err(Refused::Characters) }
}
