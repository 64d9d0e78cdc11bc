//! File names for objects. The names are safe on Linux, macOS and Windows, and are the same in every client.

use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

/// Maximum length of a stem. With a number and two extensions, a name stays well within a file system's 255 bytes.
const STEM_BYTES_MAX: usize = 200;
/// Maximum length of a stem that is derived from a prompt.
const SLUG_BYTES_MAX: usize = 100;
const UNNAMED: &str = "object";

/// The file name, without an extension, for an object that a person has named. A safe name stays as it was typed.
pub fn stem_of_name(name: &str) -> String {
    let composed: String = name.nfc().collect();
    let safe_parts = composed.split(is_forbidden).map(str::trim).filter(|part| !is_only_dots(part));
    let joined = safe_parts.collect::<Vec<_>>().join("-");
    // A leading dot hides a file, and a leading hyphen looks like an option. Windows removes trailing dots and spaces.
    let visible = joined.trim_start_matches(['.', '-', ' ']);
    usable(visible[..visible.floor_char_boundary(STEM_BYTES_MAX)].trim_end_matches(['.', ' ']))
}

/// The file name for an object without a name: `A green chair!` becomes `a-green-chair`. Letters of every script stay.
pub fn stem_of_prompt(prompt: &str) -> String {
    let prompt = folded(prompt).replace(['\'', '’'], "");
    let words = prompt.split(is_word_boundary).filter(|word| word.contains(char::is_alphanumeric));
    let slug = words.collect::<Vec<_>>().join("-");
    usable(slug[..slug.floor_char_boundary(SLUG_BYTES_MAX)].trim_end_matches('-'))
}

/// Names that differ only in case, or in how accents are encoded, are the same file on macOS.
pub fn folded(name: &str) -> String {
    name.to_lowercase().nfc().collect()
}

/// `chair`, `chair-2`, `chair-3` and so on. A long stem is shortened, so that every name is itself a valid stem.
pub fn numbered(stem: &str) -> impl Iterator<Item = String> {
    (1_u64..).map(move |number| with_number(stem, number))
}

fn with_number(stem: &str, number: u64) -> String {
    if number == 1 {
        return stem.to_owned();
    }
    let suffix = format!("-{number}");
    format!("{}{suffix}", &stem[..stem.floor_char_boundary(STEM_BYTES_MAX - suffix.len())])
}

fn is_forbidden(letter: char) -> bool {
    // Bidirectional controls can disguise a file's extension.
    let is_invisible = matches!(letter, '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' | '\u{feff}');
    letter.is_control() || is_invisible || r#"<>:"/\|?*"#.contains(letter)
}

fn is_only_dots(part: &str) -> bool {
    part.chars().all(|letter| letter == '.')
}

fn is_word_boundary(letter: char) -> bool {
    !(letter.is_alphanumeric() || is_combining_mark(letter) || letter == '_')
}

fn usable(stem: &str) -> String {
    // Windows reserves a device name with any extension.
    let (first, rest) = stem.split_at(stem.find('.').unwrap_or(stem.len()));
    if stem.is_empty() {
        UNNAMED.to_owned()
    } else if is_windows_device(first.trim_end()) {
        format!("{first}-{UNNAMED}{rest}")
    } else {
        stem.to_owned()
    }
}

fn is_windows_device(name: &str) -> bool {
    let name = name.to_lowercase();
    let number = name.strip_prefix("com").or_else(|| name.strip_prefix("lpt"));
    let is_port = number.is_some_and(|number| number.parse().is_ok_and(char::is_numeric));
    is_port || ["con", "prn", "aux", "nul", "conin$", "conout$"].contains(&name.as_str())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_safe_name_stays_as_typed() {
        for name in
            ["SM_Kitchen_Knife_01", "SM_Crate_A", "Green chair (old)", "椅子", "v1.2 Café", "Bob's mug"]
        {
            assert_eq!(stem_of_name(name), name);
        }
    }

    #[test]
    fn an_unsafe_name_loses_only_the_unsafe_characters() {
        let cases = [
            ("../x", "x"),
            ("Kitchen/Pot: large", "Kitchen-Pot-large"),
            ("CON", "CON-object"),
            ("nul.old", "nul-object.old"),
            (".hidden.", "hidden"),
            ("a\u{202e}blg", "a-blg"),
            ("???", "object"),
        ];
        for (name, stem) in cases {
            assert_eq!(stem_of_name(name), stem);
        }
    }

    #[test]
    fn the_longest_name_keeps_its_number() {
        let second = numbered(&"a".repeat(STEM_BYTES_MAX)).nth(1).unwrap();
        assert!(stem_of_name(&second).ends_with("a-2"));
    }

    #[test]
    fn a_prompt_becomes_a_slug() {
        assert_eq!(stem_of_prompt("Bob's Green Chair!"), "bobs-green-chair");
    }

    proptest! {
        #[test]
        fn a_stem_is_short_safe_and_stable(name in "[a-cé.: /\\\\*\\-\u{0}]{0,260}") {
            let stem = stem_of_name(&name);
            prop_assert!((1..=STEM_BYTES_MAX).contains(&stem.len()) && !stem.contains(is_forbidden));
            for numbered in numbered(&stem).take(2) {
                prop_assert_eq!(stem_of_name(&numbered), numbered);
            }
        }
    }
}
