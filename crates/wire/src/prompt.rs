//! Text prompts as miners get them: one spelling for what looks the same, and nothing invisible.

mod refused;

use unicode_normalization::UnicodeNormalization as _;

pub use refused::{NoWord, RefusedWords};

/// A character that a prompt cannot have.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("character {place} is U+{code:04X}, {what}", code = code(.character))]
pub struct WrongCharacter {
    /// Its place in the text as the client sent it, counted in characters from 1.
    pub place: usize,
    /// The character.
    pub character: char,
    /// What it is, or where it comes from.
    pub what: &'static str,
}

fn code(character: &char) -> u32 {
    u32::from(*character)
}

/// Makes typographic quotes, dashes and white space plain, leaves out invisible characters, composes letters and their
/// marks (Unicode's form NFC), and trims white space at both ends. Anything else stays, in any language and script.
///
/// # Errors
/// For the first control character, or other character that is no part of a text.
pub fn normalise(text: &str) -> Result<String, WrongCharacter> {
    let mut plain = String::with_capacity(text.len());
    let mut characters = text.chars().zip(1..).peekable();
    while let Some((character, place)) = characters.next() {
        match character {
            // One line end, not two.
            '\r' if characters.peek().is_some_and(|(next, _)| *next == '\n') => {}
            _ if character.is_whitespace() => plain.push(' '),
            _ if is_left_out(character) => {}
            _ => match what_is_wrong(character) {
                Some(what) => return Err(WrongCharacter { place, character, what }),
                None => plain.push(plain_punctuation(character)),
            },
        }
    }
    let plain = plain.trim();
    // Nothing in ASCII can be written in another way.
    Ok(if plain.is_ascii() { plain.to_owned() } else { plain.nfc().collect() })
}

/// Whether nothing of a text can be seen.
#[must_use]
pub fn is_blank(text: &str) -> bool {
    text.chars().all(|character| {
        character.is_whitespace() || is_left_out(character) || is_joiner(character) || is_filler(character)
    })
}

const fn plain_punctuation(character: char) -> char {
    match character {
        '‘' | '’' | '‚' | '‛' | '‹' | '›' | '′' => '\'',
        '“' | '”' | '„' | '‟' | '«' | '»' | '″' => '"',
        // Hyphens, dashes, the horizontal bar and the minus sign.
        '\u{2010}'..='\u{2015}' | '\u{2212}' => '-',
        _ => character,
    }
}

/// Soft hyphens, zero-width spaces, marks of byte order and of writing direction, and tags: text from web pages and
/// word processors has them, and they could hide words from people that miners' models would read.
const fn is_left_out(character: char) -> bool {
    matches!(character,
        '\u{ad}' | '\u{61c}' | '\u{180e}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}'
        | '\u{2060}'..='\u{206f}' | '\u{feff}' | '\u{e0000}'..='\u{e007f}')
}

/// Joiners and variation selectors, which letters of some scripts and emoji need, and which alone are nothing.
const fn is_joiner(character: char) -> bool {
    matches!(character,
        '\u{34f}' | '\u{200c}' | '\u{200d}' | '\u{fe00}'..='\u{fe0f}' | '\u{e0100}'..='\u{e01ef}')
}

/// Letters and symbols that look like a space.
const fn is_filler(character: char) -> bool {
    matches!(character, '\u{115f}' | '\u{1160}' | '\u{2800}' | '\u{3164}' | '\u{ffa0}')
}

fn what_is_wrong(character: char) -> Option<&'static str> {
    match character {
        '\u{fffd}' => Some("which replaces a character that was lost: send the text as UTF-8"),
        '\u{e000}'..='\u{f8ff}' | '\u{f0000}'.. => Some("which only some fonts have"),
        '\u{fdd0}'..='\u{fdef}' => Some("which is not a valid character"),
        _ if u32::from(character) & 0xfffe == 0xfffe => Some("which is not a valid character"),
        _ if character.is_control() => Some("a control character"),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn check(text: &str, normal: &str) {
        assert_eq!(normalise(text).as_deref(), Ok(normal), "{text:?}");
    }

    #[test]
    fn typography_becomes_plain() {
        check("a knight’s “shiny” helmet – or — a −5° hat", "a knight's \"shiny\" helmet - or - a -5° hat");
        check("„Käfer“ «жук» ‹x›", "\"Käfer\" \"жук\" 'x'");
        check(" \t a robot\u{a0}from\r\na\u{2028}file\u{3000}\n", "a robot from a file");
        check("\u{feff}a\u{200b} ro\u{ad}bot\u{202e}", "a robot");
    }

    #[test]
    fn every_script_stays_and_marks_are_composed() {
        for text in [
            "ein grüner Käfer",
            "緑のロボット、「赤い」",
            "зелёный жук",
            "روبوت أحمر",
            "लाल रोबोट",
            "می\u{200c}خواهم",
            "a 👩\u{200d}🚀 & a ❤\u{fe0f} <3 _x_ [50€] {a|b} ~ # @ ½ ² ©",
        ] {
            check(text, text);
        }
        check("gru\u{308}n", "grün");
        check("\u{1112}\u{1161}\u{11ab}", "한");
    }

    #[test]
    fn what_is_no_text_is_named_with_its_place() {
        for (text, message) in [
            ("a\0b", "character 2 is U+0000, a control character"),
            ("ü\r\n\u{1b}[1m", "character 4 is U+001B, a control character"),
            (
                "gr\u{fffd}n",
                "character 3 is U+FFFD, which replaces a character that was lost: send the text as UTF-8",
            ),
            ("\u{f8ff}", "character 1 is U+F8FF, which only some fonts have"),
            ("\u{1fffe}", "character 1 is U+1FFFE, which is not a valid character"),
        ] {
            assert_eq!(normalise(text).unwrap_err().to_string(), message);
        }
    }

    #[test]
    fn what_cannot_be_seen_is_blank() {
        for text in ["", "      ", "\u{200b}\u{feff}", "\u{3164}\u{200d}\n", "\u{2800}"] {
            assert!(is_blank(text), "{text:?}");
        }
        assert!(!is_blank(" . ") && !is_blank("\0"));
    }

    proptest! {
        #[test]
        fn a_normal_text_stays_as_it_is(text in any::<String>()) {
            if let Ok(normal) = normalise(&text) {
                prop_assert_eq!(normalise(&normal), Ok(normal));
            }
        }
    }
}
