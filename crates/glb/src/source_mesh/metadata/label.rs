//! Tells a plain name or notice from a text that may hold settings or a key.
//!
//! Names cannot simply go: editors show them, rigs are matched by them, and a licence may demand the copyright notice.

/// Enough for a copyright notice with the address of its licence.
const CHARS_MAX: usize = 200;
/// Signs of JSON, of an assignment or a query, and of a Windows path.
const SIGNS_OF_SETTINGS: [char; 5] = ['{', '}', '"', '=', '\\'];
/// In lower case. "Key" alone is Blender's name for a morph target.
const WORDS_FOR_KEYS: [&str; 8] =
    ["api key", "api-key", "api_key", "apikey", "bearer", "password", "secret", "token"];
/// Services' keys have at least so many letters and digits in a row.
const KEY_CHARS_MIN: usize = 20;

pub(super) fn is_label(text: &str) -> bool {
    if text.chars().count() > CHARS_MAX {
        return false;
    }
    if text.contains(SIGNS_OF_SETTINGS) || text.contains(char::is_control) {
        return false;
    }
    let lower_case = text.to_lowercase();
    let names_a_key = WORDS_FOR_KEYS.iter().any(|word| lower_case.contains(word));
    let has_a_key = text.split(|letter: char| !letter.is_ascii_alphanumeric()).any(looks_like_a_key);
    !names_a_key && !has_a_key && !text.split(' ').any(is_private_location)
}

fn looks_like_a_key(word: &str) -> bool {
    // Bones have long names that end in a number, such as `mixamorigRightHandMiddle1`.
    let stem = word.trim_end_matches(|letter: char| letter.is_ascii_digit());
    word.len() >= KEY_CHARS_MIN && stem.contains(|letter: char| letter.is_ascii_digit())
}

/// A path on the generator's machine, or an address other than a web page's: with a login, a port or a query.
fn is_private_location(word: &str) -> bool {
    match word.split_once("://") {
        Some((scheme, rest)) => !scheme.ends_with("https") || rest.contains(['@', ':', '?']),
        None => word.len() > 1 && word.trim_start_matches('~').starts_with('/'),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_and_notices_are_labels() {
        for text in [
            "",
            "Key 1",
            "Stuhl / grün",
            "Armature|clip0|baselayer",
            "mixamorigRightHandMiddle1",
            "pygltflib@v1.16.0",
            "Khronos glTF Blender I/O v4.0.43",
            "https://github.com/mikedh/trimesh",
            "© 2026 Ann (https://creativecommons.org/licenses/by/4.0/)",
            &"é".repeat(CHARS_MAX),
            &"1a".repeat(KEY_CHARS_MIN)[..KEY_CHARS_MIN - 1],
        ] {
            assert!(is_label(text), "{text}");
        }
    }

    #[test]
    fn settings_keys_and_locations_are_not() {
        for text in [
            r#"{"seed": 5}"#,
            "run.py --steps=5",
            "two\nlines",
            "API_KEY: abc",
            "r8_madeUp0madeUp1madeUp2madeUp3",
            "made from /home/ann/chair.obj",
            "~/chair.obj",
            r"C:\Users\ann\chair.obj",
            "https://ann:pw@gpu.example/",
            "http://gpu/",
            &"é".repeat(CHARS_MAX + 1),
            &"1a".repeat(KEY_CHARS_MIN)[..KEY_CHARS_MIN],
        ] {
            assert!(!is_label(text), "{text}");
        }
    }
}
