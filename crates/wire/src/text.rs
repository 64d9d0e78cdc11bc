//! Text that people write on their machines.

use std::borrow::Cow;

/// What word processors and people put before the items of a list.
pub const BULLETS: [&str; 11] = ["-", "*", "•", "+", "–", "—", "◦", "▪", "‣", "●", "·"];

/// The bytes are neither UTF-8 nor UTF-16 with a byte-order mark.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line} is not UTF-8: save the text as UTF-8")]
pub struct NotText {
    /// The line of the first invalid character, counted from 1.
    pub line: usize,
}

/// Decodes UTF-8, or UTF-16 that has a byte-order mark. The result has no byte-order mark.
///
/// # Errors
/// If the bytes are not valid in that encoding.
pub fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, NotText> {
    let (text, _, has_errors) = encoding_rs::UTF_8.decode(bytes);
    if !has_errors {
        return Ok(text);
    }
    let valid = text.split(char::REPLACEMENT_CHARACTER).next().unwrap_or_default();
    Err(NotText { line: valid.split('\n').count() })
}

/// Removes the bullet or the number from an item such as `- a chair` or `12. a chair`.
#[must_use]
pub fn without_bullet(item: &str) -> &str {
    let Some((mark, rest)) = item.split_once(char::is_whitespace) else { return item };
    let is_number = mark.strip_suffix(['.', ')']).is_some_and(|digits| digits.parse::<u32>().is_ok());
    if is_number || BULLETS.contains(&mark) { rest.trim_start() } else { item }
}

/// Removes the comment from a line such as `bomb # explosives`. The `#` in `C#` or in a URL begins no comment.
#[must_use]
pub fn without_comment(line: &str) -> &str {
    let mut marks = line.match_indices('#').map(|(at, _)| &line[..at]);
    marks.find(|before| before.ends_with(char::is_whitespace)).map_or(line, str::trim_end)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_marked_encoding_gives_the_same_text() {
        let text = "{\"prompt\": \"ein grüner Käfer 🪲\"}";
        let marked = format!("\u{feff}{text}");
        let utf16 = |bytes: fn(u16) -> [u8; 2]| Vec::from_iter(marked.encode_utf16().flat_map(bytes));
        for bytes in [text.as_bytes(), marked.as_bytes(), &utf16(u16::to_le_bytes), &utf16(u16::to_be_bytes)]
        {
            assert_eq!(decode(bytes).as_deref(), Ok(text), "{bytes:?}");
        }
    }

    #[test]
    fn an_invalid_character_is_named_with_its_line() {
        for (bytes, line) in [
            (&b"gr\xfcn"[..], 1),
            (b"\xef\xbb\xbfrot\r\ngr\xfcn", 2),
            (b"\xff\xfea\0b", 1),
            (b"\xff\xfea\0\n\0\x00\xd8b\0", 2),
        ] {
            assert_eq!(decode(bytes), Err(NotText { line }), "{bytes:?}");
        }
    }
}
