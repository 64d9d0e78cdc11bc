//! Text files that users bring, in UTF-8 or UTF-16 and with any line ends.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use serde::de::DeserializeOwned;

use crate::file::bounded::read_within;
use crate::file::key_file;

/// Size limit for files that a person writes, such as a policy or a key, in bytes.
pub const WRITTEN_BYTES_MAX: u64 = 16 << 20;
/// Size limit for lists of prompts in bytes; a collector's batch may have as many.
pub const LIST_BYTES_MAX: u64 = 64 << 20;
/// What an error asks for in place of a key file, if the caller has not said.
const ANOTHER_FILE: &str = "another file";

/// Files that are not plain text although they may look like it, by their first bytes, and what to do about them.
const FOREIGN: [(&[u8], &str); 4] = [
    (b"\x1f\x8b", "it is compressed with gzip: unpack it first"),
    (b"PK\x03\x04", "it is a ZIP archive or an office document: save it as plain text"),
    (b"%PDF", "it is a PDF: save it as plain text"),
    (b"{\\rtf", "it is rich text: save it as plain text"),
];

/// A text file's content, with `\n` as its only line end. Its errors do not quote the file, which may hold a key.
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
        Self::decoded(file, &read_within(file, bytes_max)?, expected)
    }

    /// Reads a user's list. Any text is a valid list, so a key file is refused before its lines are used.
    pub fn read_list(file: &Path, bytes_max: u64, expected: &'static str) -> anyhow::Result<Self> {
        let list = Self::read_as(file, bytes_max, expected)?;
        key_file::refuse(list.as_bytes(), expected)
            .with_context(|| format!("cannot read {}", file.display()))?;
        Ok(list)
    }

    /// The text of a file that has been read elsewhere. Errors name it as `file`.
    pub fn of(file: &Path, bytes: &[u8]) -> anyhow::Result<Self> {
        Self::decoded(file, bytes, ANOTHER_FILE)
    }

    fn decoded(file: &Path, bytes: &[u8], expected: &'static str) -> anyhow::Result<Self> {
        let text = decode_text(bytes)
            .map_err(|error| key_file::refuse(bytes, expected).map_or_else(Into::into, |()| error))
            .with_context(|| format!("cannot read {}", file.display()))?;
        let is_utf8 = str::from_utf8(bytes).is_ok();
        Ok(Self { file: file.to_owned(), text, is_utf8, expected: Some(expected) })
    }

    /// Reads a file that holds a secret. Errors give only positions, because even the name of a member may be the secret.
    pub fn read_secret(file: &Path) -> anyhow::Result<Self> {
        let bytes = read_within(file, WRITTEN_BYTES_MAX)?;
        let Ok(text) = Self::of(file, &bytes) else {
            anyhow::bail!("cannot read {}: it is not UTF-8 text", file.display());
        };
        Ok(Self { expected: None, ..text })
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

    /// An error of the JSON in this file, with its position.
    pub fn malformed(&self, error: &serde_json::Error) -> anyhow::Error {
        if self.text.trim().is_empty() {
            return anyhow::anyhow!("it is empty");
        }
        let Some(expected) = self.expected else {
            return anyhow::anyhow!("line {}, column {} is invalid", error.line(), error.column());
        };
        json_error(&self.text, error, expected)
    }
}

/// Describes an error in a JSON text without quoting the text. `expected` names the right kind of file.
pub fn json_error(text: &str, error: &serde_json::Error, expected: &'static str) -> anyhow::Error {
    // serde counts bytes, but an editor counts characters.
    let line = text.split('\n').nth(error.line().saturating_sub(1)).unwrap_or_default();
    let (before, after) = line.split_at(line.floor_char_boundary(error.column().saturating_sub(1)));
    let position = format!("line {}, column {}", error.line(), before.chars().count() + 1);
    if let Err(key_file) = key_file::refuse(text.as_bytes(), expected) {
        return anyhow::anyhow!("{key_file} ({position} is invalid)");
    }
    let is_typographic = error.is_syntax() && after.contains(['“', '”', '„', '‘', '’']);
    let advice = if is_typographic { "; JSON takes only plain quotes (\")" } else { "" };
    anyhow::anyhow!("{position}: {}{advice}", reason_of(error))
}

/// Serde's message without the position, and without a value of the wrong type, which may be a password.
fn reason_of(error: &serde_json::Error) -> String {
    let words = error.to_string();
    let reason =
        without_rust_type(words.rsplit_once(" at line ").map_or(words.as_str(), |(reason, _)| reason));
    match reason.rsplit_once(", expected ") {
        Some((found, expected)) if found.starts_with("invalid ") => {
            format!("invalid value, expected {expected}")
        }
        _ => reason,
    }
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

/// Decodes text as [`TextFile`] does. An error does not name a file.
pub fn decode_text(bytes: &[u8]) -> anyhow::Result<String> {
    if let Some((_, advice)) = FOREIGN.iter().find(|(start, _)| bytes.starts_with(start)) {
        anyhow::bail!("{advice}");
    }
    let text = sn17_wire::text::decode(bytes)?;
    // UTF-32, and UTF-16 without a byte-order mark, decode without an error.
    anyhow::ensure!(!text.contains('\0'), "it has zero bytes, so it is not UTF-8 text: save it as UTF-8");
    Ok(without_fence(text.replace("\r\n", "\n").replace('\r', "\n")))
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
        for (bytes, words) in [
            (b"a fox\r\nun caf\xe9 noir\r\n".to_vec(), "line 2 is not UTF-8: save the text as UTF-8"),
            (b"\xff\xfea".to_vec(), "line 1 is not UTF-8"),
            (utf16("a fox", u16::to_le_bytes), "zero bytes, so it is not UTF-8 text: save it as UTF-8"),
            (b"\xff\xfe\0\0a\0\0\0".to_vec(), "zero bytes"),
            (b"$NACL\xe9".to_vec(), "it is a key file"),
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
    fn an_error_in_json_names_the_place_and_quotes_nothing() {
        let fault = |text: &str| {
            read(text.as_bytes())
                .unwrap()
                .json::<std::collections::BTreeMap<String, u8>>()
                .unwrap_err()
                .to_string()
        };
        assert_eq!(fault("\u{feff}{\r\n  \"é\": x\r\n}"), "line 2, column 8: expected value");
        assert_eq!(
            fault("{\n  \"a\": \"tulip\"\n}"),
            "line 2, column 14: invalid value, expected a whole number from 0 to 255"
        );
        assert_eq!(fault("\"tulip\""), "line 1, column 7: invalid value, expected a map");
        let typographic = fault("{“a”: 1}");
        assert!(typographic.ends_with("; JSON takes only plain quotes (\")"), "{typographic}");
        assert_eq!(fault(" \n"), "it is empty");
    }
}
