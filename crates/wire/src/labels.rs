//! The name and the tags that people give a task.

use serde::{Deserialize, Serialize};
use unicode_normalization::UnicodeNormalization as _;

use sn17_core::typed::is_control;

/// Maximum length of a name in characters.
pub const NAME_CHARS_MAX: usize = 200;
/// Maximum length of a tag in characters.
pub const TAG_CHARS_MAX: usize = 64;
/// Maximum number of a task's tags.
pub const TAGS_MAX: usize = 32;

/// Both are plain text of one line, and may look like markup or a path.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Labels {
    /// None if the prompt stands for it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// In the order in which they were given.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tags: Vec<String>,
}

/// Why a name or a list of tags is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LabelError {
    /// With its length.
    #[error("has {0} characters: shorten it to {NAME_CHARS_MAX}")]
    LongName(usize),
    /// With its length.
    #[error("has a tag of {0} characters: shorten it to {TAG_CHARS_MAX}")]
    LongTag(usize),
    /// More than [`TAGS_MAX`].
    #[error("has more than {TAGS_MAX} tags: leave some out")]
    ManyTags,
}

/// A name as somebody has typed it. None if it is blank.
pub fn read_name(text: &str) -> Result<Option<String>, LabelError> {
    let name = one_line(text, NAME_CHARS_MAX).map_err(LabelError::LongName)?;
    Ok(Some(name).filter(|name| !name.is_empty()))
}

/// Tags as somebody has typed them, without blank and repeated ones. A comma separates two tags.
pub fn read_tags<'a>(texts: impl IntoIterator<Item = &'a str>) -> Result<Vec<String>, LabelError> {
    let mut tags: Vec<String> = Vec::new();
    for text in texts.into_iter().flat_map(|text| text.split(',')) {
        let tag = one_line(text, TAG_CHARS_MAX).map_err(LabelError::LongTag)?;
        if tag.is_empty() || tags.iter().any(|known| is_same_tag(known, &tag)) {
            continue;
        }
        if tags.len() == TAGS_MAX {
            return Err(LabelError::ManyTags);
        }
        tags.push(tag);
    }
    Ok(tags)
}

/// Tags that differ only in case are the same.
pub fn is_same_tag(one: &str, other: &str) -> bool {
    one.to_lowercase() == other.to_lowercase()
}

/// The words of a text with one space between them, composed, since macOS writes the accents in a file's name apart. The error is
/// the length of a text that is too long.
fn one_line(text: &str, chars_max: usize) -> Result<String, usize> {
    let chars = text.trim().nfc().count();
    if chars > chars_max {
        return Err(chars);
    }
    let parts = text.split(|letter: char| letter.is_whitespace() || is_control(letter));
    let words: Vec<&str> = parts.filter(|word| !word.is_empty()).collect();
    Ok(words.join(" ").nfc().collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn labels_become_one_line_and_stay_text() {
        assert_eq!(read_name(" <b>cafe\u{301}\r\n\u{1b}chair ").unwrap().unwrap(), "<b>café chair");
        assert_eq!(read_name(" \n"), Ok(None));
        assert_eq!(read_tags(["Props, level 2", "", "props"]).unwrap(), ["Props", "level 2"]);
    }

    #[test]
    fn labels_have_limits() {
        assert!(read_name(&"é".repeat(NAME_CHARS_MAX)).is_ok());
        assert_eq!(read_name(&"é".repeat(201)), Err(LabelError::LongName(201)));
        assert!(read_tags([&*"é".repeat(TAG_CHARS_MAX)]).is_ok());
        assert_eq!(read_tags([&*"é".repeat(65)]), Err(LabelError::LongTag(65)));
        let numbers: Vec<String> = (0..=TAGS_MAX).map(|number| number.to_string()).collect();
        assert!(read_tags(numbers[1..].iter().map(String::as_str)).is_ok());
        assert_eq!(read_tags(numbers.iter().map(String::as_str)), Err(LabelError::ManyTags));
    }
}
