//! `sn17 policy`: prints the numbers of a policy, as a file to copy.

use std::path::PathBuf;

use clap::Args;
use serde_json::Value;
use sn17_core::policy::Policy;
use sn17_environment::file::policy_file::Request;

#[derive(Args, Debug)]
pub(crate) struct PolicyArgs {
    /// The policy to print: `default` (a competition), `small` (a competition for two to ten miners), `on-demand` (for
    /// your own generators), or a JSON file to validate.
    #[arg(default_value = "default")]
    policy: PathBuf,
    /// Print only the settings that differ from the defaults.
    #[arg(long)]
    changes: bool,
    /// Apply the JSON file on top of the `on-demand` policy, as an on-demand network does.
    #[arg(long)]
    on_demand: bool,
}

pub(crate) fn run(args: &PolicyArgs) -> anyhow::Result<()> {
    let request = Request::read(&args.policy)?;
    let policy = if args.on_demand { request.on_demand() } else { request }.policy;
    policy.validate()?;
    let text = if args.changes {
        serde_json::to_string_pretty(&changes(&policy)?)?
    } else {
        serde_json::to_string_pretty(&policy)?
    };
    println!("{text}");
    Ok(())
}

/// The numbers that differ from the defaults, in the form of a policy.
fn changes(policy: &Policy) -> serde_json::Result<Value> {
    let defaults = if policy.on_demand.is_some() { Policy::on_demand() } else { Policy::default() };
    let mut parts = serde_json::to_value(policy)?;
    let defaults = serde_json::to_value(defaults)?;
    for (name, part) in parts.as_object_mut().into_iter().flatten() {
        if let Value::Object(numbers) = part {
            numbers.retain(|number, value| *value != defaults[name][number]);
        }
    }
    if let Value::Object(parts) = &mut parts {
        parts.retain(|name, part| {
            name == "on_demand" || part.as_object().is_some_and(|numbers| !numbers.is_empty())
        });
    }
    Ok(parts)
}

#[cfg(test)]
mod tests {
    use sn17_wire::policy::from_json;

    use super::*;

    #[test]
    fn the_part_on_demand_brings_its_own_defaults() {
        let mut policy = Policy::on_demand();
        assert_eq!(changes(&policy).unwrap().to_string(), r#"{"on_demand":{}}"#);
        policy.miners.penalty_secs = Policy::default().miners.penalty_secs;
        policy.on_demand.as_mut().unwrap().idle_secs = 2;
        for text in [changes(&policy).unwrap().to_string(), serde_json::to_string(&policy).unwrap()] {
            assert_eq!(from_json(&text).unwrap(), policy);
        }
    }

    #[test]
    fn the_printed_settings_are_a_policy() {
        let printed = serde_json::to_string(&Policy::default()).unwrap();
        assert_eq!(from_json(&printed).unwrap(), Policy::default());
    }

    #[test]
    fn changes_are_a_policy_by_themselves() {
        for policy in [Policy::default(), Policy::small(), Policy::upstream()] {
            let changes = changes(&policy).unwrap();
            assert_eq!(serde_json::from_value::<Policy>(changes).unwrap(), policy);
        }
        assert_eq!(changes(&Policy::default()).unwrap(), serde_json::json!({}));
    }

    #[test]
    fn the_page_gives_a_reason_for_each_number_of_the_small_policy() {
        let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/policy.md");
        let page = std::fs::read_to_string(page).unwrap();
        let table = page.split_once("| for a small network | value |").expect("it has a table").1;
        let mut listed = serde_json::json!({});
        for row in table.lines().skip(2).map_while(|line| line.strip_prefix("| `")) {
            let mut cells = row.split(" | ");
            let (part, name) = cells.next().unwrap().trim_end_matches('`').split_once('.').unwrap();
            listed[part][name] = serde_json::from_str(cells.next().unwrap()).unwrap();
        }
        assert_eq!(serde_json::from_value::<Policy>(listed.clone()).unwrap(), Policy::small());
        let names = |value: &Value| {
            value.as_object().unwrap().values().map(|part| part.as_object().unwrap().len()).sum::<usize>()
        };
        assert_eq!(names(&listed), names(&changes(&Policy::small()).unwrap()), "a number that is no change");
    }
}
