//! Decodes a list. Excel's plain "CSV" has the system's legacy encoding, which the file does not name.

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::WINDOWS_1252;
use sn17_environment::file::{decode_text, key_file};
use sn17_wire::text::NotText;

use crate::kind::Kind;
use crate::notes::NotedRows;

/// What the accented letters of Excel's Macintosh and MS-DOS formats become in Windows-1252. The detector knows neither format.
const MISREAD_LETTERS: &str = "‚ƒ†‡ˆ‰ŠšŽžŸ";

/// Adds a note if the encoding was Windows-1252.
pub(crate) fn decode(bytes: &[u8], kind: Kind, notes: &mut Vec<String>) -> anyhow::Result<String> {
    key_file::refuse(bytes, kind.description())?;
    let error = match decode_text(bytes) {
        // Files that were joined have byte-order marks in between.
        Ok(text) => return Ok(text.replace("\n\u{feff}", "\n")),
        Err(error) => error,
    };
    let NotText { line } = error.downcast()?;
    let Some(text) = as_windows_1252(bytes) else {
        anyhow::bail!("line {line} is not UTF-8: save the file as UTF-8, which Excel calls \"CSV UTF-8\"");
    };
    let text = decode_text(text.as_bytes())?;
    let mut accented = NotedRows::default();
    for (line, content) in (1..).zip(text.lines()).filter(|(_, content)| !content.is_ascii()) {
        let mut words = content.split([' ', ',', ';', '\t']);
        accented.add(line, words.find(|word| !word.is_ascii()).unwrap_or_default());
    }
    notes.extend(accented.note("read as Windows-1252 (if these words are wrong, save the file as UTF-8)"));
    Ok(text)
}

/// Any bytes are valid Windows-1252, so the result counts only if the detector reads the same text.
fn as_windows_1252(bytes: &[u8]) -> Option<String> {
    // One invalid byte in a UTF-8 file must not change all of its other accents.
    if bytes.utf8_chunks().any(|chunk| !chunk.valid().is_ascii()) {
        return None;
    }
    let (text, encoding, _) = WINDOWS_1252.decode(bytes);
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(bytes, true);
    let (detected, _, _) = detector.guess(None, Utf8Detection::Deny).decode(bytes);
    let is_misread =
        |letter: char| MISREAD_LETTERS.contains(letter) || letter.is_control() && !letter.is_ascii();
    (encoding == WINDOWS_1252 && detected == text && !text.contains(is_misread)).then(|| text.into_owned())
}
