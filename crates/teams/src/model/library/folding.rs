//! Normalises the texts that a search compares.

use unicode_normalization::UnicodeNormalization as _;

/// A text without the differences that people do not type into a search: case, width, accents, optional vowel marks and ASCII
/// punctuation. The result needs no escaping in JSON, so a store can look for it in a record as that is stored.
pub fn fold(text: &str) -> String {
    let mut folded = String::with_capacity(text.len());
    for letter in text.nfkd().flat_map(char::to_lowercase) {
        match letter {
            // The accents of Latin, Greek and Cyrillic, and the vowel marks of Hebrew and Arabic. In other scripts a mark makes
            // another letter.
            '\u{300}'..='\u{36f}' | '\u{5b0}'..='\u{5bd}' | '\u{5c1}' | '\u{5c2}' | '\u{64b}'..='\u{655}' => {
            }
            'ß' => folded.push_str("ss"),
            'ς' => folded.push('σ'),
            'ı' => folded.push('i'),
            // Phones type the curly quotes.
            '\u{2018}'..='\u{201f}' => folded.push(' '),
            _ if letter.is_ascii_punctuation() || letter.is_control() => folded.push(' '),
            _ => folded.push(letter),
        }
    }
    folded.nfc().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_are_found_in_any_script() {
        for (text, typed, is_found) in [
            ("Grüner Gießkrug", "GIESSKRUG", true),
            ("café", "cafe", true),
            ("Зелёный стул", "зеленый", true),
            ("ΘΡΟΝΟΣ", "θρόνος", true),
            ("KIRMIZI İskemle", "kırmızı iskemle", true),
            ("一把绿色的椅子", "椅子", true),
            ("ｿﾌｧｰ", "ソファー", true),
            ("كُرْسِيّ", "كرسي", true),
            ("a pirate's chest", "pirate’s", true),
            ("green_chair", "green-chair", true),
            ("バス", "ハス", false),
            ("책상", "채", false),
        ] {
            assert_eq!(fold(text).contains(&fold(typed)), is_found, "{typed} in {text}");
        }
    }

    #[test]
    fn folded_text_stands_in_json_as_it_is() {
        let folded = fold(&('\0'..='\u{ffff}').collect::<String>());
        assert!(!folded.contains(|letter| matches!(letter, '"' | '\\' | ..' ')), "JSON would escape it");
    }
}
