//! Text files that operators bring. Editors and shells write them as UTF-8 or UTF-16, with or without a byte-order mark,
//! and with any line ends.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use serde::de::DeserializeOwned;

use crate::file::bounded::read_within;
use crate::file::key_file::{self, may_hold_key};

/// Size limit for files that a person writes, such as a policy or a key, in bytes.
pub const WRITTEN_BYTES_MAX: u64 = 16 << 20;
/// Size limit for lists of prompts in bytes; a collector's batch may have as many.
pub const LIST_BYTES_MAX: u64 = 64 << 20;
/// Number of characters that an error quotes before and after the place that it is about.
const QUOTED_CHARS: usize = 40;
/// What an error asks for in place of a key file, if the caller has not said.
const ANOTHER_FILE: &str = "another file";

/// Files that are not plain text although they may look like it, by their first bytes, and what to do about them.
const FOREIGN: [(&[u8], &str); 6] = [
    (b"\x1f\x8b", "it is compressed with gzip: unpack it first"),
    (b"PK\x03\x04", "it is a ZIP archive or an office document: save it as plain text"),
    (b"%PDF", "it is a PDF: save it as plain text"),
    (b"{\\rtf", "it is rich text: save it as plain text"),
    (b"\xff\xfe\0\0", "it is UTF-32: save it as UTF-8"),
    (b"\0\0\xfe\xff", "it is UTF-32: save it as UTF-8"),
];

/// A text file's content, with `\n` as its only line end. Its errors quote nothing that may be a key.
#[derive(Debug)]
pub struct TextFile {
    file: PathBuf,
    text: String,
    is_utf8: bool,
    /// The kind of file that the user should have passed. None if the file is meant to hold a secret.
    expected: Option<&'static str>,
}

impl TextFile {
    /// Reads a file that sn17 has written, of at most `bytes_max` bytes. The size of a larger one is noticed before it is read.
    pub fn read(file: &Path, bytes_max: u64) -> anyhow::Result<Self> {
        Self::read_as(file, bytes_max, ANOTHER_FILE)
    }

    /// Reads a user's file in a format that a key file does not fit, such as a policy. `expected` names that format. A
    /// valid file may also contain a key, so only the errors treat key files differently.
    pub fn read_as(file: &Path, bytes_max: u64, expected: &'static str) -> anyhow::Result<Self> {
        Self::decoded(file, read_within(file, bytes_max)?, expected)
    }

    /// Reads a user's list. Any text is a valid list, so a key file is refused before its lines are used.
    pub fn read_list(file: &Path, bytes_max: u64, expected: &'static str) -> anyhow::Result<Self> {
        Self::list_of(file, read_within(file, bytes_max)?, expected)
    }

    /// As [`read_list`](Self::read_list), for a file that has been read elsewhere. Errors name it as `file`.
    pub fn list_of(file: &Path, bytes: Vec<u8>, expected: &'static str) -> anyhow::Result<Self> {
        let list = Self::decoded(file, bytes, expected)?;
        key_file::refuse(list.as_bytes(), expected)
            .with_context(|| format!("cannot read {}", file.display()))?;
        Ok(list)
    }

    /// The text of a file that has been read elsewhere. Errors name it as `file`.
    pub fn of(file: &Path, bytes: Vec<u8>) -> anyhow::Result<Self> {
        Self::decoded(file, bytes, ANOTHER_FILE)
    }

    fn decoded(file: &Path, bytes: Vec<u8>, expected: &'static str) -> anyhow::Result<Self> {
        let (text, is_utf8) =
            decode(bytes, expected).with_context(|| format!("cannot read {}", file.display()))?;
        Ok(Self { file: file.to_owned(), text, is_utf8, expected: Some(expected) })
    }

    /// Reads a file that holds a secret, of which errors quote nothing.
    pub fn read_secret(file: &Path) -> anyhow::Result<Self> {
        let bytes = read_within(file, WRITTEN_BYTES_MAX)?;
        let Ok((text, is_utf8)) = decode(bytes, ANOTHER_FILE) else {
            anyhow::bail!("cannot read {}: it is not UTF-8 text", file.display());
        };
        Ok(Self { file: file.to_owned(), text, is_utf8, expected: None })
    }

    pub fn file(&self) -> &Path {
        &self.file
    }

    pub fn as_str(&self) -> &str {
        &self.text
    }

    pub const fn as_bytes(&self) -> &[u8] {
        self.text.as_bytes()
    }

    /// Fails if the file has another encoding than UTF-8, so that nothing can be appended to it.
    pub fn ensure_utf8(&self) -> anyhow::Result<()> {
        anyhow::ensure!(self.is_utf8, "{} is UTF-16: save it as UTF-8 first", self.file.display());
        Ok(())
    }

    pub fn json<T: DeserializeOwned>(&self) -> anyhow::Result<T> {
        serde_json::from_str(&self.text).map_err(|error| self.malformed(&error))
    }

    /// An error of the JSON in this file, with its place, and the text there unless the file may hold a key.
    pub fn malformed(&self, error: &serde_json::Error) -> anyhow::Error {
        self.fault(error, &reason_of(error))
    }

    /// As [`malformed`](Self::malformed), in other words.
    pub fn fault(&self, error: &serde_json::Error, reason: &str) -> anyhow::Error {
        if self.text.trim().is_empty() {
            return anyhow::anyhow!("it is empty");
        }
        let Some(expected) = self.expected else {
            return anyhow::anyhow!("line {}, column {} is invalid", error.line(), error.column());
        };
        // A text without any bracket may be a password.
        if !self.text.contains(['{', '[']) || may_hold_key(self.as_bytes()) {
            return key_file::unquoted_fault(&self.text, error, reason, expected);
        }
        let (number, column) = (error.line(), error.column());
        let line = self.text.split('\n').nth(number.saturating_sub(1)).unwrap_or_default();
        let (quoted, place) = quote(line, column);
        let mut words = format!("line {number}, column {place}, in `{quoted}`: {reason}");
        if quoted.contains(['“', '”', '„', '‘', '’']) {
            // Writing to a string cannot fail.
            let _ = write!(words, "; JSON takes only plain quotes (\")");
        }
        anyhow::Error::msg(words)
    }
}

/// Serde's message without the position.
pub(crate) fn reason_of(error: &serde_json::Error) -> String {
    let words = error.to_string();
    without_rust_type(words.rsplit_once(" at line ").map_or(words.as_str(), |(reason, _)| reason))
}

/// Says "a whole number" where serde ends its reason with a type such as `u8`.
fn without_rust_type(reason: &str) -> String {
    let Some((found, expected)) = reason.rsplit_once(", expected ") else { return reason.to_owned() };
    let expected = match expected {
        "u8" => "a whole number from 0 to 255",
        "u16" => "a whole number from 0 to 65535",
        "u32" => "a whole number from 0 to 4294967295",
        "u64" | "usize" => "a whole number, 0 or more",
        "f32" | "f64" => "a number",
        other => other,
    };
    format!("{found}, expected {expected}")
}

/// The part of a line around a column that is counted in bytes from 1, and that column in characters.
fn quote(line: &str, column: usize) -> (String, usize) {
    let at = line.floor_char_boundary(column.saturating_sub(1).min(line.len()));
    let (before, after) = line.split_at(at);
    let place = before.chars().count();
    let quoted = line.chars().skip(place.saturating_sub(QUOTED_CHARS));
    let length = place.min(QUOTED_CHARS) + after.chars().take(QUOTED_CHARS).count();
    (quoted.take(length).collect::<String>().trim().to_owned(), place + 1)
}

/// Decodes text as [`TextFile`] does. An error does not name a file.
pub fn decode_text(bytes: Vec<u8>, expected: &'static str) -> anyhow::Result<String> {
    Ok(decode(bytes, expected)?.0)
}

/// Decodes a file's bytes; also returns whether they are UTF-8.
fn decode(mut bytes: Vec<u8>, expected: &'static str) -> anyhow::Result<(String, bool)> {
    if let Some((_, advice)) = FOREIGN.iter().find(|(start, _)| bytes.starts_with(start)) {
        anyhow::bail!("{advice}");
    }
    let is_utf8 = !matches!(bytes[..], [0xff, 0xfe, ..] | [0xfe, 0xff, ..]);
    if !is_utf8 {
        let text = sn17_wire::text::decode(&bytes).ok().context("it is broken UTF-16: save it as UTF-8")?;
        bytes = text.into_owned().into_bytes();
    } else if bytes.starts_with(b"\xef\xbb\xbf") {
        bytes.drain(..3);
    }
    unify_line_ends(&mut bytes);
    if let Some(at) = bytes.iter().position(|byte| *byte == 0) {
        key_file::refuse(&bytes, expected)?;
        let is_utf16 = is_utf8 && bytes.iter().filter(|byte| **byte == 0).count() >= bytes.len() / 4;
        // Lambda decodes a `text/*` body as UTF-8, which replaces both bytes of the byte-order mark.
        anyhow::ensure!(
            !bytes.starts_with("\u{fffd}\u{fffd}".as_bytes()),
            "it is UTF-16 that was damaged by decoding it as UTF-8: save it as UTF-8, or upload it as application/octet-stream"
        );
        anyhow::ensure!(!is_utf16, "it seems to be UTF-16 without a byte-order mark: save it as UTF-8");
        anyhow::bail!("line {} has a zero byte, so it is not a text file", line_of(&bytes, at));
    }
    match String::from_utf8(bytes) {
        Ok(text) => Ok((without_fence(text), is_utf8)),
        Err(error) => {
            key_file::refuse(error.as_bytes(), expected)?;
            Err(not_utf8(error.as_bytes(), error.utf8_error()))
        }
    }
}

/// Blanks the two lines of a Markdown fence around the whole text, which comes along when it is copied from a chat. The
/// other lines keep their numbers.
fn without_fence(text: String) -> String {
    const FENCE: &str = "```";
    let (Some(open), Some(close)) = (text.find(FENCE), text.rfind(FENCE)) else { return text };
    let begin = text[open..].find('\n').map_or(text.len(), |end| open + end + 1);
    let is_around = text[..open].trim().is_empty() && text[close + FENCE.len()..].trim().is_empty();
    if !is_around || begin > close {
        return text;
    }
    let lines = text[..begin].matches('\n').count();
    format!("{}{}", "\n".repeat(lines), &text[begin..close])
}

/// Turns `\r\n` and `\r` into `\n`.
fn unify_line_ends(bytes: &mut Vec<u8>) {
    if !bytes.contains(&b'\r') {
        return;
    }
    let mut length = 0;
    for at in 0..bytes.len() {
        let byte = match bytes[at] {
            b'\r' if bytes.get(at + 1) == Some(&b'\n') => continue,
            b'\r' => b'\n',
            byte => byte,
        };
        bytes[length] = byte;
        length += 1;
    }
    bytes.truncate(length);
}

/// Says what bytes that are not UTF-8 seem to be.
fn not_utf8(bytes: &[u8], error: std::str::Utf8Error) -> anyhow::Error {
    let at = error.valid_up_to();
    let number = line_of(bytes, at);
    if bytes.iter().any(|byte| byte.is_ascii_control() && !b"\t\n\x0c".contains(byte)) {
        return anyhow::anyhow!("it is not a text file");
    }
    // In a file of Latin-1 nothing before would be UTF-8.
    if error.error_len().is_none() && !bytes[..at].is_ascii() {
        return anyhow::anyhow!("line {number} ends within a character: the end of the file is missing");
    }
    let advice = format!("line {number} is not UTF-8 but probably Latin-1: save the file as UTF-8");
    // More than half of the bytes of a binary key are not ASCII.
    let may_be_binary = bytes.iter().filter(|byte| !byte.is_ascii()).count() > bytes.len() / 3;
    let may_be_password =
        !bytes.trim_ascii().iter().any(|byte| byte.is_ascii_whitespace() || b"[{,".contains(byte));
    if may_be_binary || may_be_password || may_hold_key(bytes) {
        return anyhow::Error::msg(advice);
    }
    let start = bytes[..at].iter().rposition(|byte| *byte == b'\n').map_or(0, |end| end + 1);
    let line = bytes[start..].split(|byte| *byte == b'\n').next().unwrap_or_default();
    // Each byte of Latin-1 is the character of the same number.
    let shown: String = line.iter().take(at - start + QUOTED_CHARS).copied().map(char::from).collect();
    let column = shown.char_indices().nth(at - start).map_or(0, |(column, _)| column);
    let (quoted, _) = quote(&shown, column + 1);
    anyhow::anyhow!("{advice}. It has `{quoted}`")
}

/// Number of the line that has the byte at this position, counted from 1.
fn line_of(bytes: &[u8], at: usize) -> usize {
    1 + bytes[..at].iter().filter(|byte| **byte == b'\n').count()
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "ein Fuchs\n\nzwei Füchse 🦊\n";

    fn read(bytes: &[u8]) -> anyhow::Result<TextFile> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), bytes).unwrap();
        TextFile::read(file.path(), 1000)
    }

    /// What is wrong with a file of these bytes, without its name.
    fn fault(bytes: &[u8]) -> String {
        let error = read(bytes).unwrap_err();
        assert!(error.to_string().starts_with("cannot read /"), "{error}");
        error.root_cause().to_string()
    }

    fn utf16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(bytes).collect()
    }

    #[test]
    fn every_encoding_with_a_name_and_every_line_end_is_read() {
        for ends in ["\n", "\r\n", "\r"] {
            let text = TEXT.replace('\n', ends);
            let marked = format!("\u{feff}{text}");
            let (little, big) = (utf16(&marked, u16::to_le_bytes), utf16(&marked, u16::to_be_bytes));
            for bytes in [text.as_bytes(), marked.as_bytes(), &little, &big] {
                assert_eq!(read(bytes).unwrap().as_str(), TEXT, "{bytes:?}");
            }
            assert!(read(marked.as_bytes()).unwrap().ensure_utf8().is_ok());
            assert!(
                read(&little).unwrap().ensure_utf8().unwrap_err().to_string().contains("save it as UTF-8")
            );
        }
        for nothing in [&b""[..], b"\xef\xbb\xbf", b"\xff\xfe"] {
            assert_eq!(read(nothing).unwrap().as_str(), "");
        }
    }

    #[test]
    fn what_is_no_such_text_is_named_with_what_to_do() {
        let latin = fault(b"a fox\r\nun caf\xe9 noir\r\n");
        assert_eq!(
            latin,
            "line 2 is not UTF-8 but probably Latin-1: save the file as UTF-8. It has `un café noir`"
        );
        assert!(fault(b"un caf\xe9").starts_with("line 1 is not UTF-8 but probably Latin-1"));
        let cut = fault("ein Füchslein 🦊".as_bytes().strip_suffix(b"\x8a").unwrap());
        assert_eq!(cut, "line 1 ends within a character: the end of the file is missing");
        assert_eq!(fault(b"a\n\x01\xff\xd8"), "it is not a text file");
        assert_eq!(fault(b"a fox\nan\0 owl"), "line 2 has a zero byte, so it is not a text file");
        for (bytes, words) in [
            (utf16("a fox", u16::to_le_bytes), "UTF-16 without a byte-order mark: save it as UTF-8"),
            (
                String::from_utf8_lossy(b"\xff\xfea\0b\0").as_bytes().to_vec(),
                "upload it as application/octet-stream",
            ),
            (b"\xff\xfea".to_vec(), "broken UTF-16"),
            (b"\xff\xfe\x00\xd8a\0".to_vec(), "broken UTF-16"),
            (b"\xff\xfe\0\0a\0\0\0".to_vec(), "UTF-32"),
            (b"\x1f\x8b\x08".to_vec(), "unpack it"),
            (b"PK\x03\x04".to_vec(), "office document"),
            (br"{\rtf1\ansi a fox}".to_vec(), "rich text"),
        ] {
            let said = fault(&bytes);
            assert!(said.contains(words), "{said}");
        }
    }

    #[test]
    fn a_fence_around_the_text_is_none_of_it() {
        for (text, expected) in [
            ("```json\n{\"a\": 1}\n```\n", "\n{\"a\": 1}\n"),
            ("\n```\na fox\nan owl\n```", "\n\na fox\nan owl\n"),
            ("a fox\n```\nan owl\n```", "a fox\n```\nan owl\n```"),
            ("```a fox```", "```a fox```"),
            ("```", "```"),
            ("```\n```", "\n"),
        ] {
            assert_eq!(read(text.as_bytes()).unwrap().as_str(), expected, "{text}");
        }
    }

    #[test]
    fn a_secret_is_not_quoted() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), b"\xef\xbb\xbfabc\r\n").unwrap();
        assert_eq!(TextFile::read_secret(file.path()).unwrap().as_str(), "abc\n");
        std::fs::write(file.path(), b"abc\xe9").unwrap();
        let error = format!("{:#}", TextFile::read_secret(file.path()).unwrap_err());
        assert!(error.ends_with("it is not UTF-8 text"), "{error}");
        std::fs::write(file.path(), r#"["tulip"]"#).unwrap();
        let error = TextFile::read_secret(file.path()).unwrap().json::<Vec<u8>>().unwrap_err();
        assert_eq!(error.to_string(), "line 1, column 8 is invalid");
    }

    #[test]
    fn in_1_a_file_larger_than_it_may_be_is_not_read() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("file");
        std::fs::write(&file, [b' '; 9]).unwrap();
        assert_eq!(TextFile::read(&file, 9).unwrap().as_str().len(), 9);
        let error = TextFile::read(&file, 8).unwrap_err().to_string();
        assert!(error.ends_with("file has more than 8 bytes"), "{error}");
        // This file takes no space on the disk, and would take more memory than there is.
        std::fs::File::create(&file).unwrap().set_len(1 << 36).unwrap();
        assert!(TextFile::read(&file, 8).is_err());
        let missing = TextFile::read(&folder.path().join("nowhere"), 8).unwrap_err();
        assert!(missing.to_string().starts_with("cannot read "), "{missing}");
    }

    #[test]
    fn an_error_in_json_names_the_place_and_quotes_it() {
        let fault = |text: &str| {
            read(text.as_bytes())
                .unwrap()
                .json::<std::collections::BTreeMap<String, u8>>()
                .unwrap_err()
                .to_string()
        };
        assert_eq!(
            fault("\u{feff}{\r\n  \"é\": 1,\r\n  \"b\": x\r\n}"),
            "line 3, column 8, in `\"b\": x`: expected value"
        );
        let typed = fault("{\n  \"a\": \"one\"\n}");
        assert!(
            typed.starts_with("line 2, column ")
                && typed.ends_with(
                    "in `\"a\": \"one\"`: invalid type: string \"one\", expected a whole number from 0 to 255"
                ),
            "{typed}"
        );
        let typographic = fault("{“a”: 1}");
        assert!(typographic.ends_with("; JSON takes only plain quotes (\")"), "{typographic}");
        assert_eq!(fault(" \n"), "it is empty");
        let long = format!("{{\"a\": 1, {}x", " ".repeat(900));
        assert!(fault(&long).len() < 200, "one line may be the whole file");
    }
}
