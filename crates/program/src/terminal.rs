//! What is printed: JSON for programs, colours on terminals alone, and text from untrusted sources made safe for them.

use std::borrow::Cow;
use std::ffi::OsStr;
use std::fmt::Write as _;
use std::io::{self, ErrorKind, Write as _};

use anyhow::Context as _;
use serde::Serialize;
use sn17_core::typed::is_control;

use crate::exit_gate;

/// Prints a text. Ends the program quietly when nobody reads its output any more, as in `sn17 spz info … | head`.
/// If that could lose paid work, the text is dropped instead.
pub fn print(text: &str) -> anyhow::Result<()> {
    match io::stdout().lock().write_all(text.as_bytes()) {
        Err(error) if error.kind() == ErrorKind::BrokenPipe => {
            exit_gate::exit_unless_busy();
            Ok(())
        }
        written => written.context("cannot write to standard output"),
    }
}

/// Asks a question on standard error. Any answer but `y` or `yes` means no.
pub fn confirm(question: &str) -> anyhow::Result<bool> {
    write!(io::stderr(), "{question} [y/N] ").context("cannot write to standard error")?;
    let answer =
        io::stdin().lines().next().transpose().context("cannot read the answer")?.unwrap_or_default();
    Ok(["y", "yes"].contains(&&*answer.trim().to_lowercase()))
}

/// Prints a value as one line of JSON.
pub fn print_json(value: &impl Serialize) -> anyhow::Result<()> {
    print(&(printable_json(serde_json::to_string(value)?) + "\n"))
}

/// The same JSON on one line, with texts that cannot steer a terminal: in JSON each character may be escaped.
pub fn printable_json(json: String) -> String {
    if !json.contains(is_control) {
        return json;
    }
    let mut plain = String::with_capacity(json.len() + 8);
    for character in json.chars() {
        if is_control(character) {
            // All of them have 16 bits. Writing to a string cannot fail.
            let _ = write!(plain, "\\u{:04x}", u32::from(character));
        } else {
            plain.push(character);
        }
    }
    plain
}

/// Whether an output may have colours: a terminal, unless the user's `NO_COLOR` is set to anything.
pub fn has_colours(is_terminal: bool, no_color: Option<&OsStr>) -> bool {
    is_terminal && no_color.is_none_or(OsStr::is_empty)
}

/// A name, reason or other text that somebody else has written, on one line of a table or message. Escapes what would forge
/// another line, move the cursor, change the terminal's colours or title, or turn the direction of the text after it.
pub fn printable(text: &str) -> Cow<'_, str> {
    escaped(text, is_control)
}

/// As [`printable`], for a message that may have several lines.
pub fn printable_lines(text: &str) -> Cow<'_, str> {
    escaped(text, |character| character != '\n' && is_control(character))
}

fn escaped(text: &str, is_escaped: impl Fn(char) -> bool) -> Cow<'_, str> {
    if !text.contains(&is_escaped) {
        return Cow::Borrowed(text);
    }
    let mut shown = String::with_capacity(text.len() + 8);
    for character in text.chars() {
        match character {
            '\n' if is_escaped('\n') => shown.push_str("\\n"),
            _ if is_escaped(character) => shown.extend(character.escape_unicode()),
            _ => shown.push(character),
        }
    }
    Cow::Owned(shown)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn colours_are_for_terminals_of_those_who_want_them() {
        for (is_terminal, no_color, expected) in
            [(true, None, true), (true, Some(""), true), (true, Some("1"), false), (false, None, false)]
        {
            assert_eq!(has_colours(is_terminal, no_color.map(OsStr::new)), expected, "{no_color:?}");
        }
    }

    #[test]
    fn a_terminal_is_told_nothing_by_others() {
        for (text, shown) in [
            ("no task is assigned", "no task is assigned"),
            ("me\nsecond row\u{2028}", "me\\nsecond row\\u{2028}"),
            ("красный робот 🤖", "красный робот 🤖"),
            ("\u{1b}[2J\u{1b}]0;title\u{7}ok", "\\u{1b}[2J\\u{1b}]0;title\\u{7}ok"),
            ("BAD\rok ", "BAD\\u{d}ok "),
            ("\u{9b}2J\u{202e}txt", "\\u{9b}2J\\u{202e}txt"),
        ] {
            assert_eq!(printable(text), shown);
            let json = printable_json(serde_json::to_string(text).unwrap());
            assert!(!json.contains(is_control) && serde_json::from_str::<String>(&json).unwrap() == text);
        }
        assert_eq!(printable_lines("error\n\u{1b}next"), "error\n\\u{1b}next");
    }
}
