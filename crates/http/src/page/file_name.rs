//! The names under which files are saved.

use std::fmt::Write as _;

use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

/// With four bytes for each and an ending, a name stays within the 255 bytes that file systems take.
const CHARS_MAX: usize = 40;
const UNNAMED: &str = "object";
/// Latin letters that Unicode does not take apart into one of ASCII and a mark.
const IN_ASCII: [(char, &str); 9] = [
    ('ß', "ss"),
    ('æ', "ae"),
    ('ð', "d"),
    ('ø', "o"),
    ('þ', "th"),
    ('đ', "d"),
    ('ı', "i"),
    ('ł', "l"),
    ('œ', "oe"),
];

/// A name without an ending for what was made of a prompt: its letters and digits, in any script.
#[must_use]
pub(crate) fn of_prompt(prompt: &str) -> String {
    // Scripts such as Thai and Devanagari cannot be read without their marks, but those of emoji are no word.
    let words = prompt.split(|letter: char| !letter.is_alphanumeric() && !is_combining_mark(letter));
    joined(words.map(|word| word.trim_start_matches(is_combining_mark)))
}

/// The `Content-Disposition` that saves a file under this name (RFC 6266), or under one like it where a program knows only ASCII.
#[must_use]
pub(crate) fn attachment(name: &str) -> String {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-._".contains(&byte);
    if name.bytes().all(is_plain) {
        return format!("attachment; filename=\"{name}\"");
    }
    let (stem, ending) = name.split_once('.').unwrap_or((name, ""));
    let mut ascii = in_ascii(stem);
    for part in ending.split_terminator('.') {
        ascii = format!("{ascii}.{}", in_ascii(part));
    }
    let mut value = format!("attachment; filename=\"{ascii}\"; filename*=UTF-8''");
    for byte in name.bytes() {
        if is_plain(byte) {
            value.push(char::from(byte));
        } else {
            // Writing to a string cannot fail.
            let _ = write!(value, "%{byte:02X}");
        }
    }
    value
}

fn in_ascii(name: &str) -> String {
    let bare: String = name.nfkd().filter(|letter| !is_combining_mark(*letter)).collect();
    let bare = IN_ASCII.into_iter().fold(bare, |bare, (letter, ascii)| bare.replace(letter, ascii));
    joined(bare.split(|letter: char| !letter.is_ascii_alphanumeric()))
}

fn joined<'a>(words: impl Iterator<Item = &'a str>) -> String {
    let name = words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join("-").to_lowercase();
    let name: String = name.chars().take(CHARS_MAX).collect();
    if name.is_empty() { UNNAMED } else { name.trim_end_matches('-') }.to_owned()
}
