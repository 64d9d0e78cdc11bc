//! A policy as operators write it.

pub mod migrate;

use serde_json::Value;
use sn17_core::policy::{DuelRules, Policy, TaskRules};

use crate::json::{self, JsonError};

/// Reads a policy file. If the file has the section `on_demand`, omitted settings are as in [`Policy::on_demand`].
///
/// # Errors
/// If the text is no policy. [`Policy::validate`] checks whether the values fit together.
pub fn from_json(text: &str) -> Result<Policy, JsonError> {
    // A `Policy` cannot tell a setting that the file names from an omitted setting.
    let named: Value = serde_json::from_str(text)?;
    // Only an error from the text itself has a line.
    let mut policy: Policy = match json::from_slice(text.as_bytes()) {
        // This section may be repeated, and the last occurrence counts.
        Err(error) if error.to_string().starts_with("duplicate field `on_demand`") => {
            json::from_value(&named)?
        }
        parsed => parsed?,
    };
    if policy.on_demand.is_some() {
        let mut settings = serde_json::to_value(Policy::on_demand())?;
        overlay(&mut settings, named);
        return json::from_value(&settings);
    }
    hold_named_defaults(&mut policy, &named);
    Ok(policy)
}

fn overlay(base: &mut Value, named: Value) {
    match (base, named) {
        (Value::Object(base), Value::Object(named)) => {
            for (name, value) in named {
                overlay(base.entry(name).or_insert(Value::Null), value);
            }
        }
        (base, named) => *base = named,
    }
}

/// A number of the duels or a time of the tasks that a file names holds with few miners too, even if the value equals the default.
fn hold_named_defaults(policy: &mut Policy, parts: &Value) {
    let named = &parts["duels"];
    // A copy of all numbers names the defaults too, but says by itself which of them give way.
    if named["few_miners"]["fit_slots"].is_null() {
        let (few, defaults) = (&mut policy.duels.few_miners, DuelRules::default());
        few.fit_slots &= named["slots"] != defaults.slots;
        few.fit_start_delay &= named["start_delay_secs"] != defaults.start_delay_secs;
        few.fit_pace &= named["per_minute"] != defaults.per_minute;

        let (named, defaults) = (&parts["tasks"], TaskRules::default());
        let names_default = named["assignable_secs"] == defaults.assignable_secs
            || named["deadline_secs"] == defaults.deadline_secs;
        if names_default && named["fit_few_miners"].is_null() {
            policy.tasks.fit_few_miners = false;
        }
    }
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

    #[test]
    fn one_file_gives_every_section() {
        let mut competition = Policy::default();
        competition.incentives.duel_share = 0.2;
        assert_eq!(from_json(r#"{"incentives": {"duel_share": 0.2}}"#).unwrap(), competition);

        let mut on_demand = Policy { incentives: competition.incentives, ..Policy::on_demand() };
        on_demand.on_demand.as_mut().unwrap().idle_secs = 2;
        for text in [
            r#"{"incentives": {"duel_share": 0.2}, "on_demand": {"idle_secs": 2}}"#,
            r#"{"on_demand": {"hold_secs": 1}, "incentives": {"duel_share": 0.2}, "on_demand": {"idle_secs": 2}}"#,
        ] {
            assert_eq!(from_json(text).unwrap(), on_demand, "{text}");
        }
    }

    #[test]
    fn a_named_scheme_of_weights_holds() {
        use sn17_core::policy::WeightScheme::{FifthPower, RankCurve, Reward};
        for (text, scheme) in [
            (r#"{"weights": {"floor": 1}}"#, FifthPower),
            (r#"{"weights": {"scheme": "reward"}}"#, Reward),
            (r#"{"weights": {"scheme": "rank-curve"}}"#, RankCurve),
            (r#"{"on_demand": {}}"#, Reward),
            (r#"{"on_demand": {}, "weights": {"scheme": "fifth-power"}}"#, FifthPower),
        ] {
            assert_eq!(from_json(text).unwrap().weights.scheme, scheme, "{text}");
        }
    }

    #[test]
    fn an_error_in_any_section_has_its_line() {
        for text in [
            "{\"on_demand\": {\n\"idle\": 1}}",
            "{\"on_demand\": {},\n\"tasks\": {\"copies\": -1}}",
            "{\"on_demand\": {},\n\"incentives\": {\"share\": 1}}",
            "{\n\"on_demand\": null}",
            "{\"tasks\": {},\n\"tasks\": {}}",
        ] {
            assert_eq!(from_json(text).unwrap_err().cause.line(), 2, "{text}");
        }
    }

    #[test]
    fn tk_1_tasks_wait_longer_for_few_miners_unless_the_file_sets_their_times() {
        let times = |text, miners| {
            let rules = from_json(text).unwrap().tasks_among(miners);
            [rules.assignable_secs, rules.deadline_secs]
        };
        assert_eq!([times("{}", 63), times("{}", 64)], [[600, 900], [300, 600]]);
        for (text, expected) in [
            (r#"{"tasks": {"assignable_secs": 300}}"#, [300, 600]),
            (r#"{"tasks": {"deadline_secs": 600}}"#, [300, 600]),
            (r#"{"tasks": {"assignable_secs": 100}}"#, [100, 600]),
            (r#"{"tasks": {"deadline_secs": 700}}"#, [300, 700]),
            (r#"{"tasks": {"fit_few_miners": false}}"#, [300, 600]),
            (r#"{"tasks": {"deadline_secs": 600, "fit_few_miners": true}}"#, [600, 900]),
            (r#"{"tasks": {"organic_route": "both"}}"#, [300, 600]),
            (r#"{"miners": {"cooldown_secs": 150}}"#, [300, 600]),
            (r#"{"miners": {"cooldown_secs": 200}}"#, [400, 700]),
            (r#"{"miners": {"cooldown_secs": 3600}}"#, [600, 900]),
            (r#"{"submissions": {"lifetime_secs": 87010}}"#, [310, 610]),
        ] {
            assert_eq!(times(text, 2), expected, "{text}");
        }
    }
}
