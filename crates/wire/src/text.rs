//! Text that people write on their machines: with or without a byte-order mark, in UTF-8 or UTF-16.

use std::borrow::Cow;
use std::ops::RangeInclusive;

/// Maximum number of characters, or bytes if it is no text, that [`beginning`] shows.
const SHOWN_MAX: usize = 40;
/// Number of bytes that are searched for a key. They hold a whole mnemonic that starts in the shown part, even in UTF-16.
const SEARCHED_BYTES: usize = 512;
/// Parts of the names that files give their keys, and the first bytes of an encrypted wallet, in lower case.
const KEY_MARKS: [&str; 6] = ["key", "mnemonic", "password", "secret", "token", "$nacl"];
/// Minimum length of a word with a digit that may be a key.
const KEY_CHARS_MIN: usize = 16;
/// Minimum number of words in a mnemonic, and the number of letters in each.
const MNEMONIC_WORDS_MIN: usize = 12;
const MNEMONIC_LETTERS: RangeInclusive<usize> = 3..=8;

/// The bytes are neither UTF-8 nor UTF-16.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("byte {place} is not UTF-8: save the text as UTF-8")]
pub struct NotText {
    /// The first byte that belongs to no character, counted from 1.
    pub place: usize,
}

/// Reads UTF-8, or UTF-16 of either byte order, and leaves out the byte-order mark. UTF-16 without a mark is recognised
/// if it begins with two ASCII characters, as JSON does.
///
/// # Errors
/// If the bytes are neither.
pub fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, NotText> {
    match bytes {
        [0xef, 0xbb, 0xbf, text @ ..] => utf8(text, 3),
        [0xff, 0xfe, text @ ..] => utf16(text, u16::from_le_bytes, 2),
        [0xfe, 0xff, text @ ..] => utf16(text, u16::from_be_bytes, 2),
        [1..=0x7f, 0, 1..=0x7f, 0, ..] => utf16(bytes, u16::from_le_bytes, 0),
        [0, 1..=0x7f, 0, 1..=0x7f, ..] => utf16(bytes, u16::from_be_bytes, 0),
        _ => utf8(bytes, 0),
    }
}

fn utf8(bytes: &[u8], mark_bytes: usize) -> Result<Cow<'_, str>, NotText> {
    let text = str::from_utf8(bytes);
    text.map(Cow::Borrowed).map_err(|error| NotText { place: mark_bytes + error.valid_up_to() + 1 })
}

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16, mark_bytes: usize) -> Result<Cow<'static, str>, NotText> {
    let (pairs, rest) = bytes.as_chunks::<2>();
    if !rest.is_empty() {
        return Err(NotText { place: mark_bytes + bytes.len() });
    }
    let mut text = String::with_capacity(pairs.len());
    let mut units = 0;
    for character in char::decode_utf16(pairs.iter().map(|pair| unit(*pair))) {
        let character = character.map_err(|_unpaired| NotText { place: mark_bytes + 2 * units + 1 })?;
        units += character.len_utf16();
        text.push(character);
    }
    Ok(text.into())
}

/// How a text or other data begins, on one line, for an error message. Control characters and other invisible ones are
/// escaped. Data that may begin with a key or a password is replaced by a note.
#[must_use]
pub fn beginning(bytes: &[u8]) -> String {
    if may_begin_with_key(bytes) {
        return "(not shown, because it may contain a key)".to_owned();
    }
    let mut shown = String::new();
    let is_cut = match decode(bytes) {
        Ok(text) => {
            let mut characters = text.chars();
            for character in characters.by_ref().take(SHOWN_MAX) {
                match character {
                    '"' | '\'' | '\\' => shown.push(character),
                    _ => shown.extend(character.escape_debug()),
                }
            }
            characters.next().is_some()
        }
        Err(_) => {
            for byte in bytes.iter().take(SHOWN_MAX) {
                match byte {
                    b'"' | b'\'' | b'\\' => shown.push(char::from(*byte)),
                    _ => shown.extend(byte.escape_ascii().map(char::from)),
                }
            }
            bytes.len() > SHOWN_MAX
        }
    };
    if is_cut {
        shown.push('…');
    }
    shown
}

/// Errs towards yes, which only costs an error its excerpt.
pub(crate) fn may_begin_with_key(bytes: &[u8]) -> bool {
    // Without the zero bytes, UTF-16 reads as ASCII.
    let start: Vec<u8> = bytes.iter().copied().take(SEARCHED_BYTES).filter(|byte| *byte != 0).collect();
    let start = String::from_utf8_lossy(&start).to_ascii_lowercase();
    let mut tokens =
        start.split(|character: char| !character.is_ascii_alphanumeric() && !"+/-_".contains(character));
    let words: Vec<&str> = start
        .split(|character: char| !character.is_ascii_alphabetic())
        .filter(|word| !word.is_empty())
        .collect();
    KEY_MARKS.iter().any(|mark| start.contains(mark))
        || tokens.any(may_be_key)
        || words.windows(MNEMONIC_WORDS_MIN).any(may_be_mnemonic)
}

fn may_be_key(token: &str) -> bool {
    token.len() >= KEY_CHARS_MIN && token.contains(|character: char| character.is_ascii_digit())
}

fn may_be_mnemonic(words: &[&str]) -> bool {
    words.iter().all(|word| MNEMONIC_LETTERS.contains(&word.len()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_may_be_a_key_is_not_shown() {
        let eleven = "bottom drive obey lake curtain smoke basket hold race lonely fit";
        for (text, is_shown) in [
            (eleven, true),
            (&format!("{eleven} walk"), false),
            (&format!("{eleven} on"), true),
            ("fac7959dbfe72f0", true),
            ("fac7959dbfe72f05", false),
            ("PASSWORD=tulip", false),
        ] {
            for bytes in [text.as_bytes().to_vec(), utf16_of(text, u16::to_le_bytes)] {
                assert_eq!(beginning(&bytes).starts_with(&text[..10]), is_shown, "{text}");
            }
        }
    }

    fn utf16_of(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(bytes).collect()
    }

    #[test]
    fn every_encoding_gives_the_same_text() {
        let text = "{\"prompt\": \"ein grüner Käfer 🪲\"}";
        for mark in ["", "\u{feff}"] {
            let marked = format!("{mark}{text}");
            let encodings = [
                marked.clone().into_bytes(),
                utf16_of(&marked, u16::to_le_bytes),
                utf16_of(&marked, u16::to_be_bytes),
            ];
            for bytes in encodings {
                assert_eq!(decode(&bytes).as_deref(), Ok(text), "{bytes:?}");
            }
        }
        for empty in [&b""[..], b"\xef\xbb\xbf", b"\xff\xfe", b"\xfe\xff"] {
            assert_eq!(decode(empty).as_deref(), Ok(""));
        }
    }

    #[test]
    fn what_is_no_text_is_named_with_its_place() {
        for (bytes, place) in [
            (&b"gr\xfcn"[..], 3),
            (b"\xef\xbb\xbfgr\xfcn", 6),
            (b"\xff\xfea\0b", 5),
            (b"\xff\xfea\0\x00\xd8b\0", 5),
        ] {
            assert_eq!(decode(bytes), Err(NotText { place }), "{bytes:?}");
        }
    }

    #[test]
    fn a_beginning_is_short_and_on_one_line() {
        assert_eq!(beginning(b"'{prompt: a \"red\" robot}'"), "'{prompt: a \"red\" robot}'");
        assert_eq!(beginning("a\r\n\u{1b}\u{202e}ü".as_bytes()), "a\\r\\n\\u{1b}\\u{202e}ü");
        assert_eq!(beginning(b"gr\xfcn\n"), "gr\\xfcn\\n");
        assert_eq!(beginning("x".repeat(41).as_bytes()), format!("{}…", "x".repeat(40)));
        assert_eq!(beginning(&[0xff; 41]), format!("{}…", "\\xff".repeat(40)));
    }
}
