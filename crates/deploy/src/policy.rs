//! Which policy a stack gets. A network on demand stays so until another policy is named, since a competition makes work for
//! idle miners, which costs money with a rented generator.

// The file is shared, because a dependency on `sn17-wire` would make `xtask` wait for the network's crates to build.
#[path = "../../wire/src/policy/migrate.rs"]
pub mod migrate;

use std::ffi::OsStr;

use serde_json::{Value, json};

/// The template's parameter. It holds JSON, or the name of a built-in policy.
pub const POLICY: &str = "Policy";
/// The name of that policy. A backup that knows no settings presets the parameter with it.
pub const ON_DEMAND: &str = "on-demand";
/// The part of a policy that makes it one on demand.
const ON_DEMAND_PART: &str = "on_demand";

/// All that has a say in a stack's policy.
#[derive(Clone, Copy, Debug, Default)]
pub struct Wishes<'a> {
    /// `--policy`: a name or a file.
    pub option: Option<&'a OsStr>,
    /// `Policy=…`.
    pub parameter: Option<&'a str>,
    /// `--competition`.
    pub competition: bool,
    /// Whether the stack will run hosted generators, which select the on-demand policy.
    pub has_generators: bool,
    /// The policy of the network that is being restored.
    pub backup: Option<&'a str>,
    /// The policy of the stack as it is.
    pub stack: Option<&'a str>,
}

/// Which defaults a policy file changes, unless it has the part `on_demand`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Defaults {
    OnDemand,
    Competition,
}

/// The parameter's new value; none if the stack keeps its own. `read` turns a name or a file into JSON.
pub fn choose(
    wishes: Wishes<'_>,
    read: impl FnOnce(&OsStr, Defaults) -> anyhow::Result<String>,
) -> anyhow::Result<Option<String>> {
    let (stored, backup) = (wishes.stack, wishes.backup.map(migrate::upgraded));
    let stack = stored.map(migrate::upgraded);
    let wishes = Wishes { backup: backup.as_deref(), stack: stack.as_deref(), ..wishes };
    let was_on_demand = wishes.backup.or(wishes.stack).is_some_and(is_on_demand);
    let stays_on_demand = (was_on_demand || wishes.has_generators) && !wishes.competition;
    let defaults = if stays_on_demand { Defaults::OnDemand } else { Defaults::Competition };
    let chosen = match (wishes.option, wishes.parameter) {
        (Some(name_or_file), _) => Some(read(name_or_file, defaults)?),
        (None, Some(text)) if stays_on_demand => Some(with_on_demand(text)),
        (None, Some(text)) => Some(text.to_owned()),
        (None, None) if was_on_demand && wishes.competition => Some("{}".to_owned()),
        (None, None) if stays_on_demand && !was_on_demand => {
            Some(with_on_demand(wishes.backup.or(wishes.stack).unwrap_or("{}")))
        }
        (None, None) => restored(wishes, read)?,
    };
    anyhow::ensure!(
        !(wishes.competition && chosen.as_deref().is_some_and(is_on_demand)),
        "--competition contradicts the policy, which is on demand: omit one of them"
    );
    Ok(chosen.or_else(|| wishes.stack.filter(|_| wishes.stack != stored).map(str::to_owned)))
}

/// The policy, as a deployment prints it.
pub(crate) fn line(policy: &str) -> &'static str {
    if is_on_demand(policy) {
        "on-demand: miners work only for clients"
    } else {
        "a competition, in which idle miners get synthetic tasks"
    }
}

/// What a backup brings, if the operator names nothing.
fn restored(
    wishes: Wishes<'_>,
    read: impl FnOnce(&OsStr, Defaults) -> anyhow::Result<String>,
) -> anyhow::Result<Option<String>> {
    match wishes.backup {
        None => Ok(None),
        // The stack may have been prepared with settings, of which the backup has none.
        Some(ON_DEMAND) if wishes.stack.is_some_and(is_on_demand) => Ok(None),
        Some(ON_DEMAND) => Ok(Some(with_on_demand("{}"))),
        // A stack that was deployed by hand may have had a name.
        Some(name @ ("default" | "small")) => read(OsStr::new(name), Defaults::Competition).map(Some),
        Some(text) => Ok(Some(text.to_owned())),
    }
}

pub(crate) fn is_on_demand(policy: &str) -> bool {
    let has_part = |parts: Value| parts.get(ON_DEMAND_PART).is_some();
    policy == ON_DEMAND || serde_json::from_str(policy).is_ok_and(has_part)
}

/// A text that is no policy stays as it is, for the check that says what is wrong with it.
fn with_on_demand(policy: &str) -> String {
    match serde_json::from_str(policy) {
        Ok(Value::Object(mut parts)) if !parts.contains_key(ON_DEMAND_PART) => {
            parts.insert(ON_DEMAND_PART.to_owned(), json!({}));
            Value::Object(parts).to_string()
        }
        Ok(_) | Err(_) => policy.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PLAIN: &str = r#"{"on_demand":{}}"#;
    const PATIENT: &str = r#"{"on_demand": {"absent_secs": 300}}"#;
    const LIMIT: &str = r#"{"tasks": {"kept_days": 9}}"#;

    /// Stands in for `sn17 policy`, and answers a file with the defaults that it was told to take.
    fn read(name: &OsStr, defaults: Defaults) -> anyhow::Result<String> {
        Ok(match name.to_str().unwrap() {
            ON_DEMAND => PLAIN.to_owned(),
            "default" => "{}".to_owned(),
            file => format!("{file} over {defaults:?}"),
        })
    }

    fn chosen(wishes: Wishes<'_>) -> Option<String> {
        choose(wishes, read).unwrap()
    }

    fn stack(policy: &str) -> Wishes<'_> {
        Wishes { stack: Some(policy), ..Wishes::default() }
    }

    fn backup(policy: &str) -> Wishes<'_> {
        Wishes { backup: Some(policy), ..Wishes::default() }
    }

    fn with_option<'a>(wishes: Wishes<'a>, option: &'a str) -> Wishes<'a> {
        Wishes { option: Some(OsStr::new(option)), ..wishes }
    }

    #[test]
    fn a_stack_keeps_its_policy_if_none_is_named() {
        for wishes in [Wishes::default(), stack(PATIENT), stack(LIMIT)] {
            assert_eq!(chosen(wishes), None, "{wishes:?}");
        }
    }

    #[test]
    fn a_stored_policy_loses_its_removed_settings() {
        let stored = r#"{"duels": {"choice": "first", "slots": 0}}"#;
        let upgraded = r#"{"duels":{"slots":0}}"#;
        assert_eq!(chosen(stack(stored)).unwrap(), upgraded);
        assert_eq!(chosen(backup(stored)).unwrap(), upgraded);
        assert_eq!(
            chosen(Wishes { has_generators: true, ..stack(stored) }).unwrap(),
            with_on_demand(upgraded)
        );
        assert_eq!(
            chosen(Wishes { parameter: Some(stored), ..stack("{}") }).unwrap(),
            stored,
            "it is rejected later"
        );
    }

    #[test]
    fn a_file_changes_the_settings_of_the_kind_that_the_network_has() {
        let into_competition = Wishes { stack: Some("{}"), ..backup(ON_DEMAND) };
        for wishes in [stack(PATIENT), stack(ON_DEMAND), backup(PATIENT), into_competition] {
            assert_eq!(chosen(with_option(wishes, "f")).unwrap(), "f over OnDemand", "{wishes:?}");
        }
        let into_on_demand = Wishes { stack: Some(PLAIN), ..backup(LIMIT) };
        for wishes in [Wishes::default(), stack(LIMIT), into_on_demand] {
            assert_eq!(chosen(with_option(wishes, "f")).unwrap(), "f over Competition", "{wishes:?}");
        }
    }

    #[test]
    fn the_parameter_counts_as_a_file() {
        let named = |policy, text| chosen(Wishes { parameter: Some(text), ..stack(policy) }).unwrap();
        let raised: Value = serde_json::from_str(&named(PLAIN, LIMIT)).unwrap();
        assert_eq!(raised, json!({ "on_demand": {}, "tasks": { "kept_days": 9 } }));
        assert_eq!(named(PLAIN, PATIENT), PATIENT);
        assert_eq!(named(PLAIN, "{"), "{");
        assert_eq!(named("{}", LIMIT), LIMIT);
    }

    #[test]
    fn a_competition_can_be_named_with_or_without_a_file() {
        for network in [stack(PATIENT), backup(PATIENT), backup(ON_DEMAND)] {
            assert_eq!(chosen(with_option(network, "default")).unwrap(), "{}");
            let wishes = Wishes { competition: true, ..network };
            assert_eq!(chosen(wishes).unwrap(), "{}");
            assert_eq!(chosen(with_option(wishes, "f")).unwrap(), "f over Competition");
            assert_eq!(chosen(Wishes { parameter: Some(LIMIT), ..wishes }).unwrap(), LIMIT);
            assert!(choose(with_option(wishes, ON_DEMAND), read).is_err());
            assert!(choose(Wishes { parameter: Some(PATIENT), ..wishes }, read).is_err());
        }
        assert_eq!(chosen(Wishes { competition: true, ..stack(LIMIT) }), None);
    }

    #[test]
    fn generators_select_the_on_demand_policy_and_keep_the_settings() {
        let with_generators = |wishes| chosen(Wishes { has_generators: true, ..wishes });
        assert_eq!(with_generators(Wishes::default()).unwrap(), PLAIN);
        assert_eq!(with_generators(stack(LIMIT)).unwrap(), with_on_demand(LIMIT));
        assert_eq!(with_generators(stack(PATIENT)), None);
        assert_eq!(with_generators(with_option(stack(LIMIT), "f")).unwrap(), "f over OnDemand");
    }

    #[test]
    fn a_backup_brings_its_policy() {
        assert_eq!(chosen(backup(PATIENT)).unwrap(), PATIENT);
        assert_eq!(chosen(backup(LIMIT)).unwrap(), LIMIT);
        assert_eq!(chosen(backup("default")).unwrap(), "{}");
        assert_eq!(chosen(backup(ON_DEMAND)).unwrap(), PLAIN);
        assert_eq!(chosen(Wishes { stack: Some(LIMIT), ..backup(ON_DEMAND) }).unwrap(), PLAIN);
        assert_eq!(chosen(Wishes { stack: Some(PATIENT), ..backup(ON_DEMAND) }), None);
    }
}
