//! Unique names for the objects and materials of a text format.

use std::collections::BTreeMap;

#[derive(Default)]
pub(super) struct Names {
    /// For each name in use, the last number that was appended to that name.
    used: BTreeMap<String, usize>,
}

impl Names {
    /// Replaces the characters that `is_allowed` rejects, and appends a number if the name is taken.
    pub(super) fn unique(&mut self, wanted: &str, fallback: &str, is_allowed: fn(char) -> bool) -> String {
        let mut base: String =
            wanted.chars().map(|letter| if is_allowed(letter) { letter } else { '_' }).collect();
        if base.trim_matches('_').is_empty() {
            fallback.clone_into(&mut base);
        }
        // A USD identifier must not start with a digit.
        if base.starts_with(|letter: char| letter.is_ascii_digit()) {
            base.insert(0, '_');
        }
        let mut name = base.clone();
        while self.used.contains_key(&name) {
            let number = self.used.entry(base.clone()).or_insert(1);
            *number += 1;
            name = format!("{base}_{number}");
        }
        self.used.insert(name.clone(), 1);
        name
    }
}
