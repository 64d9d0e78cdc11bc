//! A policy as operators write it.

pub mod migrate;

use core::fmt;

use serde::de::value::MapAccessDeserializer;
use serde::de::{DeserializeSeed, IgnoredAny, IntoDeserializer as _, MapAccess, Visitor};
use serde::{Deserialize as _, Deserializer as _};
use serde_json::Value;
use sn17_core::policy::{DuelRules, FullPolicy, OnDemandRules, Policy, TaskRules};

const ON_DEMAND: &str = "on_demand";
/// [`Policy`] has no place for this part, so the programs that use the part read it themselves.
const INCENTIVES: &str = "incentives";

/// Reads a policy file. If it has the part `on_demand`, what it leaves out is as in [`FullPolicy::on_demand`].
///
/// # Errors
/// If the text is no policy. Whether its numbers fit together is not checked.
pub fn full_from_json(text: &str) -> serde_json::Result<FullPolicy> {
    let mut named: Value = serde_json::from_str(text)?;
    let Some(on_demand) = named.as_object_mut().and_then(|parts| parts.remove(ON_DEMAND)) else {
        return Ok(FullPolicy::new(from_json(text)?, None));
    };
    // Only an error from the text itself has a line.
    frozen_parts(text, true)?;
    named.as_object_mut().and_then(|parts| parts.remove(INCENTIVES));
    let mut base = serde_json::to_value(FullPolicy::on_demand().base)?;
    overlay(&mut base, named);
    Ok(FullPolicy::new(serde_json::from_value(base)?, Some(serde_json::from_value(on_demand)?)))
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

fn frozen_parts(text: &str, may_be_on_demand: bool) -> serde_json::Result<Policy> {
    let mut json = serde_json::Deserializer::from_str(text);
    let policy = json.deserialize_map(ReadParts { may_be_on_demand })?;
    json.end().map(|()| policy)
}

struct ReadParts {
    may_be_on_demand: bool,
}

impl<'de> Visitor<'de> for ReadParts {
    type Value = Policy;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a policy")
    }

    fn visit_map<A: MapAccess<'de>>(self, parts: A) -> Result<Policy, A::Error> {
        Policy::deserialize(MapAccessDeserializer::new(FrozenParts {
            parts,
            may_be_on_demand: self.may_be_on_demand,
        }))
    }
}

/// The parts that [`Policy`] knows. The newer parts are skipped.
struct FrozenParts<A> {
    parts: A,
    may_be_on_demand: bool,
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for FrozenParts<A> {
    type Error = A::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, A::Error> {
        while let Some(name) = self.parts.next_key::<String>()? {
            match name.as_str() {
                ON_DEMAND if self.may_be_on_demand => self.parts.next_value::<OnDemandRules>().map(drop)?,
                INCENTIVES => self.parts.next_value::<IgnoredAny>().map(drop)?,
                _ => return seed.deserialize(name.into_deserializer()).map(Some),
            }
        }
        Ok(None)
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, A::Error> {
        self.parts.next_value_seed(seed)
    }
}

/// Reads a policy. A number of the duels or a time of the tasks that it names holds with few miners too, even if it equals the default.
///
/// # Errors
/// If the text is no policy. Whether its numbers fit together is not checked.
pub fn from_json(text: &str) -> serde_json::Result<Policy> {
    let parts: Value = serde_json::from_str(text)?;
    let mut policy = if parts.get(INCENTIVES).is_some() {
        frozen_parts(text, false)?
    } else {
        serde_json::from_str(text)?
    };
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
