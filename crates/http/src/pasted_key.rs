//! Reads keys as people paste them: chats, documents and editors add characters that cannot be seen.

use std::borrow::Cow;

use sn17_wire::client::{ClientError, read_api_key};
use sn17_wire::v1::ProblemKind;
use unicode_general_category::{GeneralCategory, get_general_category};

use crate::refusal::{Refusal, Words};

/// A header's text without what cannot be seen at either end. Some programs write headers in Latin-1, most in UTF-8.
pub(crate) fn trimmed(header: &[u8]) -> Cow<'_, str> {
    match str::from_utf8(header) {
        Ok(text) => text.trim_matches(is_invisible).into(),
        Err(_) => {
            let text: String = header.iter().copied().map(char::from).collect();
            text.trim_matches(is_invisible).to_owned().into()
        }
    }
}

/// The key in the trimmed text of `Authorization: Bearer KEY`, which may be empty. Some programs leave out the first word.
pub(crate) fn bearer(text: &str) -> Option<&str> {
    let (scheme, key) = text.split_once(is_invisible).unwrap_or((text, ""));
    if scheme.eq_ignore_ascii_case("bearer") {
        return Some(key.trim_start_matches(is_invisible));
    }
    read_api_key(Some(text.replace(is_invisible, "").as_bytes())).is_ok().then_some(text)
}

/// Checks the format of a trimmed API key. A refusal names the first character that people could not find by looking.
pub(crate) fn api_key(text: &str) -> Result<&str, Refusal> {
    let mut characters = text.chars().zip(1_usize..);
    let Some((character, place)) = characters.find(|(character, _)| !character.is_ascii_graphic()) else {
        return Ok(read_api_key(Some(text.as_bytes()))?);
    };
    let what = if is_invisible(character) { "is invisible" } else { "is not valid in a key" };
    let (error, code) = (ClientError::MalformedApiKey, u32::from(character));
    let message =
        format!("{}: character {place} is U+{code:04X}, which {what}; copy the key again", error.detail());
    Err(Refusal { words: Words::Plain(message.into()), kind: ProblemKind::Unauthorized, ..error.into() })
}

/// White space, control characters, and format characters such as the zero-width space.
fn is_invisible(character: char) -> bool {
    character.is_whitespace()
        || character.is_control()
        || (!character.is_ascii() && get_general_category(character) == GeneralCategory::Format)
}
