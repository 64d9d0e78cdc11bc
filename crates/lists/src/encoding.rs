//! Decodes a list. Excel's plain "CSV" has the system's legacy encoding, which the file does not name.

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::WINDOWS_1252;
use sn17_environment::file::{decode_text, key_file};
use sn17_wire::text::NotText;

use crate::kind::Kind;
use crate::notes::NotedRows;

/// What the accented letters of Excel's Macintosh and MS-DOS formats become in Windows-1252. The detector knows neither format.
const MISREAD_LETTERS: &str = "‚ƒ†‡ˆ‰ŠšŽžŸ";
/// Western letters and marks. In a short text, the detector takes some of these for another encoding.
const WESTERN_MARKS: &str = "áâãäçéêíîïóôöúüß®©™«»„“”’–—…°×€£\u{a0}";
/// The marks that people write between two letters.
const JOINING_MARKS: &str = "’‘´·×®™…–—\u{a0}\u{ad}";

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

/// Any bytes are valid Windows-1252, so the result counts only if it reads like Western text.
fn as_windows_1252(bytes: &[u8]) -> Option<String> {
    let (text, encoding, _) = WINDOWS_1252.decode(bytes);
    if encoding != WINDOWS_1252 || is_mostly_utf8(bytes) || is_misread(&text) {
        return None;
    }
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(bytes, true);
    let (detected, _, _) = detector.guess(None, Utf8Detection::Deny).decode(bytes);
    let is_western = text.chars().all(|letter| letter.is_ascii() || WESTERN_MARKS.contains(letter));
    // The Polish `Ł` becomes a pound sign without an amount.
    let is_western = is_western && text.split('£').skip(1).all(|amount| amount.starts_with(char::is_numeric));
    (is_western || detected == text).then(|| text.into_owned())
}

/// One invalid byte in a UTF-8 file must not change all of its other accents.
fn is_mostly_utf8(bytes: &[u8]) -> bool {
    // `ß` and a closing quote are valid UTF-8 by chance, and give a letter of this range.
    let is_evidence = |letter: &char| !letter.is_ascii() && !('\u{7c0}'..='\u{7ff}').contains(letter);
    let valid = bytes.utf8_chunks().flat_map(|chunk| chunk.valid().chars()).filter(is_evidence).count();
    valid >= bytes.utf8_chunks().map(|chunk| chunk.invalid().len()).sum()
}

/// Whether a text has what another encoding's letters become, such as `kingÕs`, `L”ffel`, `jarr—n` or `ëéñà`.
fn is_misread(text: &str) -> bool {
    let mut last_letters = [' '; 4];
    let has_odd_letter = text.chars().chain([' ', ' ']).any(|next| {
        last_letters.rotate_left(1);
        last_letters[3] = next;
        let [before, letter, after, next] = last_letters;
        if letter.is_ascii() {
            return false;
        }
        // A dash may join two words, but rarely leads to a single letter.
        let may_join = JOINING_MARKS.contains(letter) && (next.is_alphabetic() || !"–—".contains(letter));
        let splits_word =
            before.is_alphabetic() && after.is_lowercase() && !letter.is_alphabetic() && !may_join;
        // A Western diaeresis follows a vowel. The Lithuanian `ė` does not.
        let is_baltic = letter == 'ë'
            && before.is_ascii_alphabetic()
            && !"aeiouAEIOU".contains(before)
            && after.is_alphabetic();
        splits_word
            || is_baltic
            || before.is_lowercase() && letter.is_uppercase()
            || letter.is_control()
            || MISREAD_LETTERS.contains(letter)
    });
    let mut words = text.split(|letter: char| letter.is_ascii() && !letter.is_alphabetic());
    has_odd_letter
        || words.any(|word| {
            word.matches(char::is_alphabetic).count() > 2 && !word.bytes().any(|byte| byte.is_ascii())
        })
}
