//! Policies of releases up to 0.9.0, which could select another pairing of duels.
//!
//! `sn17-deploy` compiles this file too, so the file can use only `serde_json`.

use std::borrow::Cow;

use serde_json::Value;

/// Each setting's part and name.
const REMOVED: [(&str, &str); 4] = [
    ("duels", "choice"),
    ("duels", "draws"),
    ("incentives", "balanced_pairing"),
    ("incentives", "hidden_duels"),
];

/// The removed settings that a policy names, each as `part.name`.
pub fn removed_settings(text: &str) -> Vec<String> {
    let parts: Value = serde_json::from_str(text).unwrap_or_default();
    let named = REMOVED.iter().filter(|(part, name)| parts[part].get(name).is_some());
    named.map(|(part, name)| format!("{part}.{name}")).collect()
}

/// A stored policy without the removed settings. Any other text is unchanged, such as a policy's name or damaged JSON.
///
/// The text is edited as JSON, because a setting that is named can mean something else than its omitted default.
pub fn upgraded(text: &str) -> Cow<'_, str> {
    let mut parts: Value = serde_json::from_str(text).unwrap_or_default();
    let mut is_changed = false;
    for (part, name) in REMOVED {
        let settings = parts.get_mut(part).and_then(Value::as_object_mut);
        is_changed |= settings.and_then(|settings| settings.remove(name)).is_some();
    }
    if is_changed { Cow::Owned(parts.to_string()) } else { Cow::Borrowed(text) }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_the_removed_settings_are_dropped() {
        let stored = json!({
            "duels": { "choice": "first", "draws": 16, "slots": 256 },
            "incentives": { "balanced_pairing": false, "hidden_duels": false },
            "on_demand": {},
        })
        .to_string();
        assert_eq!(
            removed_settings(&stored),
            ["duels.choice", "duels.draws", "incentives.balanced_pairing", "incentives.hidden_duels"]
        );
        let upgraded: Value = serde_json::from_str(&upgraded(&stored)).unwrap();
        assert_eq!(upgraded, json!({ "duels": { "slots": 256 }, "incentives": {}, "on_demand": {} }));
    }

    #[test]
    fn any_other_text_is_unchanged() {
        for text in ["small", "{", "[]", r#"{ "duels": 1 }"#, r#"{ "duels": { "slots": 2 } }"#] {
            assert_eq!(upgraded(text), text);
            assert_eq!(removed_settings(text), [""; 0]);
        }
    }
}
