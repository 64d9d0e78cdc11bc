//! A policy as operators write it.

use serde_json::Value;
use sn17_core::policy::{DuelRules, Policy};

/// Reads a policy. A number of the duels that it names holds with few miners too, even if it equals the default.
///
/// # Errors
/// If the text is no policy. Whether its numbers fit together is not checked.
pub fn from_json(text: &str) -> serde_json::Result<Policy> {
    let mut policy: Policy = serde_json::from_str(text)?;
    let named = &serde_json::from_str::<Value>(text)?["duels"];
    // A copy of all numbers names the defaults too, but says by itself which of them give way.
    if named["few_miners"]["fit_slots"].is_null() {
        let (few, defaults) = (&mut policy.duels.few_miners, DuelRules::default());
        few.fit_slots &= named["slots"] != defaults.slots;
        few.fit_start_delay &= named["start_delay_secs"] != defaults.start_delay_secs;
        few.fit_pace &= named["per_minute"] != defaults.per_minute;
    }
    Ok(policy)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_named_default_holds_and_a_printed_policy_stays_what_it_was() {
        let fitted = |text| {
            let few = from_json(text).unwrap().duels.few_miners;
            [few.fit_slots, few.fit_start_delay, few.fit_pace]
        };
        assert_eq!(fitted("{}"), [true; 3]);
        assert_eq!(fitted(r#"{"duels": {"slots": 256}}"#), [false, true, true]);
        assert_eq!(fitted(r#"{"duels": {"start_delay_secs": 1800, "per_minute": 6}}"#), [true, false, false]);
        let printed = serde_json::to_string(&Policy::default()).unwrap();
        assert_eq!(from_json(&printed).unwrap(), Policy::default());
    }
}
