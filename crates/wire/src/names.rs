//! Finds what a client meant by a wrong name.

use crate::inputs::View;

/// A name, and what else people call the same thing, in lower case and without separators.
pub type Name = (&'static str, &'static [&'static str]);

/// Names shorter than this are not recognised when misspelt: too many others are like them.
const MISSPELT_CHARS_MIN: usize = 4;
/// Maximum number of characters of a wrong name that are looked at.
const GIVEN_CHARS_MAX: usize = 64;
const VIEW_NAMES: [Name; 4] =
    [("front", &["main"]), ("left", &[]), ("back", &["rear", "behind"]), ("right", &[])];

/// The one of `names` that is meant by `given`: the name in another spelling (`getStatus` for `get_status`), with one
/// wrong letter, or by another word. None if `given` is like none of them.
#[must_use]
pub fn meant(given: &str, names: &[Name]) -> Option<&'static str> {
    let given = letters(given);
    let is_same = |(right, others): &&Name| letters(right) == given || others.contains(&given.as_str());
    let is_like = |(right, _): &&Name| is_misspelt(&given, &letters(right));
    let found = names.iter().find(is_same).or_else(|| names.iter().find(is_like));
    found.map(|(right, _)| *right)
}

/// The view of this name.
///
/// # Errors
/// A message for the client.
pub fn parse_view(name: &str) -> Result<View, String> {
    View::named(name).ok_or_else(|| {
        let suggestion = meant(name, &VIEW_NAMES).map(|view| format!("did you mean `{view}`? "));
        format!(
            "there is no such view; {}the views are `front`, `left`, `back` and `right`",
            suggestion.unwrap_or_default()
        )
    })
}

fn letters(name: &str) -> String {
    let letters = name.chars().take(GIVEN_CHARS_MAX).filter(char::is_ascii_alphanumeric);
    letters.map(|letter| letter.to_ascii_lowercase()).collect()
}

/// Whether one letter is missing, added or wrong, or two neighbours are exchanged.
fn is_misspelt(given: &str, right: &str) -> bool {
    right.len() >= MISSPELT_CHARS_MIN && strsim::osa_distance(given, right) <= 1
}

#[cfg(test)]
mod tests {
    use super::*;

    const NAMES: [Name; 3] = [("get_status", &["status"]), ("id", &["taskid"]), ("prompt", &["text"])];

    #[test]
    fn names_are_found_by_spelling_and_by_sense() {
        for (given, right) in [
            ("getStatus", "get_status"),
            ("GET-STATUS", "get_status"),
            ("status", "get_status"),
            ("get_statsu", "get_status"),
            ("task_id", "id"),
            ("ID", "id"),
            ("promt", "prompt"),
            ("prompts", "prompt"),
            ("prampt", "prompt"),
            ("Text", "prompt"),
        ] {
            assert_eq!(meant(given, &NAMES), Some(right), "{given}");
        }
        for given in ["", "x", "it", "i", "pompom", "stat", "get", &"prompt".repeat(1000)] {
            assert_eq!(meant(given, &NAMES), None, "{given}");
        }
    }
}
