//! Decodes a list. Excel's plain "CSV" has the system's legacy encoding, which the file does not name.
//!
//! `chardetng` guesses the encoding. It reports no confidence and often errs in a short list, so this module decides only whether
//! to accept the text or to ask for UTF-8.

use std::borrow::Cow;
use std::collections::BTreeSet;

use anyhow::Context as _;
use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, WINDOWS_1252};
use sn17_environment::file::{decode_text, key_file};
use sn17_wire::text::NotText;

use crate::kind::Kind;
use crate::notes::NotedRows;

/// Minimum number of different non-ASCII bytes from which the detector is trusted with an encoding other than Windows-1252.
const EVIDENCE_BYTES_MIN: usize = 9;
/// The letters and marks of Windows-1252 that rarely stand for another Latin letter.
const UNAMBIGUOUS: &str = "áâäçéíîïóôöúüß®©™«»„“”’–—…°×€£\u{a0}";
/// What common Macintosh, MS-DOS, Turkish and Baltic letters become in Windows-1252.
const MISREAD_LETTERS: &str = "‚ƒ†‡ˆ‰ŠšŽžŸðýþ";
/// The marks that people write between two letters, other than dashes.
const JOINING_MARKS: &str = "’‘´·×®™…\u{a0}\u{ad}";

/// Adds a note if the text has a legacy encoding.
pub(crate) fn decode(bytes: &[u8], kind: Kind, notes: &mut Vec<String>) -> anyhow::Result<String> {
    key_file::refuse(bytes, kind.description())?;
    let error = match decode_text(bytes) {
        // Files that were joined have byte-order marks in between.
        Ok(text) => return Ok(text.replace("\n\u{feff}", "\n")),
        Err(error) => error,
    };
    let NotText { line } = error.downcast()?;
    let (encoding, text) = legacy_text(bytes).with_context(|| {
        format!("line {line} is not UTF-8: save the file as UTF-8, which Excel calls \"CSV UTF-8\"")
    })?;
    let text = decode_text(text.as_bytes())?;
    let mut accented = NotedRows::default();
    for (line, content) in (1..).zip(text.lines()).filter(|(_, content)| !content.is_ascii()) {
        let mut words = content.split([' ', ',', ';', '\t']);
        accented.add(line, words.find(|word| !word.is_ascii()).unwrap_or_default());
    }
    let name = encoding.name().replace("windows", "Windows");
    notes
        .extend(accented.note(&format!("read as {name} (if these words are wrong, save the file as UTF-8)")));
    Ok(text)
}

/// None if the encoding is uncertain.
fn legacy_text(bytes: &[u8]) -> Option<(&'static Encoding, Cow<'_, str>)> {
    if Encoding::for_bom(bytes).is_some() || is_mostly_utf8(bytes) {
        return None;
    }
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(bytes, true);
    let encoding = detector.guess(None, Utf8Detection::Deny);
    let (detected, ..) = encoding.decode(bytes);
    let (western, ..) = WINDOWS_1252.decode(bytes);
    // The Romanian `ă` becomes `ã`, but only Portuguese has `çã`.
    let is_unambiguous =
        western.replace("çã", "").chars().all(|letter| letter.is_ascii() || UNAMBIGUOUS.contains(letter));
    if detected == western || is_unambiguous {
        let letters = Vec::from_iter(format!(" {western}  ").chars());
        return (!letters.array_windows().any(is_misread)).then_some((WINDOWS_1252, western));
    }
    let evidence: BTreeSet<_> = bytes.iter().filter(|byte| !byte.is_ascii()).collect();
    (evidence.len() >= EVIDENCE_BYTES_MIN).then_some((encoding, detected))
}

/// One invalid byte in a UTF-8 file must not change all of its other accents.
fn is_mostly_utf8(bytes: &[u8]) -> bool {
    // `ß` and a closing quote are valid UTF-8 by chance, and give a letter of this range.
    let is_evidence = |letter: &char| !letter.is_ascii() && !('\u{7c0}'..='\u{7ff}').contains(letter);
    let valid = bytes.utf8_chunks().flat_map(|chunk| chunk.valid().chars()).filter(is_evidence).count();
    valid >= bytes.utf8_chunks().map(|chunk| chunk.invalid().len()).sum()
}

/// Whether no Western text has `letter` in this place. The detector takes the encodings that it does not know, and much
/// Hungarian and Lithuanian, for Windows-1252.
fn is_misread(&[before, letter, after, next]: &[char; 4]) -> bool {
    let is_inside_word = before.is_alphabetic() && after.is_lowercase();
    let is_between_non_ascii = !before.is_ascii() && !after.is_ascii();
    match letter {
        _ if letter.is_ascii() || JOINING_MARKS.contains(letter) => false,
        _ if letter.is_control() || MISREAD_LETTERS.contains(letter) => true,
        // The Hungarian `ő`, the Lithuanian `ė` and the Polish `Ł`.
        'õ' => after != 'e',
        'ë' => !"aeiouAEIOU".contains(before),
        '£' => after.is_alphabetic(),
        // A dash may join two words, unlike in `jarr—n`.
        '–' | '—' => is_inside_word && !next.is_alphabetic(),
        // Such as `kingÕs`, or the Chinese `ÒÎ×Ó`.
        _ if letter.is_uppercase() => before.is_lowercase() || is_between_non_ascii,
        // Another script, such as `ëéñà`.
        _ if letter.is_alphabetic() => {
            [before, after].iter().all(|other| other.is_alphabetic() && !other.is_ascii())
        }
        // Such as `L”ffel`.
        _ => is_inside_word,
    }
}
