//! Recognises text that is not a prompt: placeholders, separators, titles and spreadsheet errors.

use unicode_normalization::UnicodeNormalization as _;

/// The value of a workbook's formula whose result was not saved.
pub(crate) const UNCALCULATED: &str = "#UNCALCULATED!";
/// Replaces a line break in a workbook's cell, so that each row stays on one line.
pub(crate) const LINE_BREAK: char = '\u{2028}';

/// What people and databases write into a cell that has no value.
const PLACEHOLDERS: [&str; 11] = ["-", "–", "—", "n/a", "N/A", "NA", "NULL", "null", "NaN", "None", "\\N"];
/// What stands where a prompt is still to be written or calculated, in lower case.
const UNFINISHED: [&str; 9] = ["tbd", "tba", "tbc", "todo", "to do", "n/a", "true", "false", "loading"];
/// The translations of `#N/A` that have no punctuation by which to recognise them.
const BARE_ERRORS: [&str; 6] = ["#NV", "#ND", "#YOK", "#HIÁNYZIK", "#NEDOSTUPNÝ", "#NENÍ_K_DISPOZICI"];

/// Saving a list with another program must not change its rows.
pub(crate) fn one_line(text: &str) -> String {
    sn17_environment::trimmed(text).split_whitespace().collect::<Vec<_>>().join(" ").nfc().collect()
}

pub(crate) fn without_placeholder(cell: String) -> String {
    if PLACEHOLDERS.contains(&cell.as_str()) { String::new() } else { cell }
}

pub(crate) fn is_unfinished(prompt: &str) -> bool {
    let words = prompt.trim_matches(is_decoration);
    UNFINISHED.iter().any(|known| words.eq_ignore_ascii_case(known))
}

/// Such as `---` or `═══`. An emoji is not a separator.
pub(crate) fn is_separator(text: &str) -> bool {
    text.chars().all(is_decoration)
}

fn is_decoration(letter: char) -> bool {
    // General punctuation has the dashes and bullets. The other range has box-drawing characters and blocks.
    let is_symbol = matches!(letter, '·' | '\u{2000}'..='\u{206f}' | '\u{2500}'..='\u{259f}' | '＝' | '－');
    is_symbol || letter.is_ascii_punctuation() || letter.is_whitespace() || letter.is_control()
}

/// Such as `Kitchen:`, `[Kitchen]` or `--- Kitchen ---`.
pub(crate) fn is_title(text: &str) -> bool {
    let is_framed = |mark: &&str| text.starts_with(mark) && text.ends_with(mark);
    let is_bracketed = text.starts_with('[') && text.ends_with(']') && text.matches('[').count() == 1;
    let is_marked = is_bracketed || ["--", "==", "**", "__", "—", "─", "═"].iter().any(is_framed);
    text.ends_with([':', '：']) || is_marked && !has_article(text.trim_start_matches(is_decoration))
}

/// A text that begins with "a" or "an" describes an object, unlike a name or a title.
pub(crate) fn has_article(text: &str) -> bool {
    text.split_once(' ')
        .is_some_and(|(first, _)| ["a", "an"].iter().any(|word| first.eq_ignore_ascii_case(word)))
}

/// Spreadsheets translate their errors, so this goes by the shape: `#REF!`, `#NV`, `#Н/Д`, `#¿NOMBRE?` or `Err:502`.
pub(crate) fn is_spreadsheet_error(text: &str) -> bool {
    if let Some(code) = text.strip_prefix('#') {
        let is_upper_case = code.contains(char::is_alphabetic) && !code.contains(char::is_lowercase);
        let signs = [code.ends_with(['!', '?', '！', '？']), is_upper_case, !code.contains(' ')];
        return signs.iter().filter(|is_present| **is_present).count() > 1;
    }
    text.split_once(':').is_some_and(|(word, code)| {
        let is_code = code.trim().parse::<u16>().is_ok_and(|code| (500..600).contains(&code));
        is_code && word.trim_end().chars().all(char::is_alphabetic)
    })
}

/// A stricter test for names and tags, which may well be `#A1`, `#WIP` or `Room:501`.
pub(crate) fn is_certain_error(text: &str) -> bool {
    let is_marked = match text.strip_prefix('#') {
        Some(code) => {
            let is_abbreviation =
                code.chars().nth(1) == Some('/') && code.chars().all(|letter| !letter.is_numeric());
            let has_punctuation = code.ends_with(['!', '?', '！', '？']) || is_abbreviation;
            let is_punctuated_code = has_punctuation && !code.contains(char::is_lowercase);
            is_punctuated_code || BARE_ERRORS.contains(&text)
        }
        None => text.starts_with("Err") || text.starts_with("Fehler"),
    };
    is_marked && is_spreadsheet_error(text)
}
