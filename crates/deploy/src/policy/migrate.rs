//! Policies of releases up to 0.9.0, which could select another pairing of duels.

use std::borrow::Cow;

use serde_json::Value;

/// A copy of the list in `sn17_wire::policy::migrate`. This crate depends on no crate of the network, so that `xtask` builds quickly.
const REMOVED: [(&str, &str); 4] = [
    ("duels", "choice"),
    ("duels", "draws"),
    ("incentives", "balanced_pairing"),
    ("incentives", "hidden_duels"),
];

/// A stack's or a backup's policy without the removed settings, which `sn17 policy` rejects. Any other text is unchanged.
pub(crate) fn upgraded(text: &str) -> Cow<'_, str> {
    let mut parts: Value = serde_json::from_str(text).unwrap_or_default();
    let mut is_changed = false;
    for (part, name) in REMOVED {
        let settings = parts.get_mut(part).and_then(Value::as_object_mut);
        is_changed |= settings.and_then(|settings| settings.remove(name)).is_some();
    }
    if is_changed { Cow::Owned(parts.to_string()) } else { Cow::Borrowed(text) }
}
