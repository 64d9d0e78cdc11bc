//! The Worker's manifest, held against what the Worker reads.

use std::collections::BTreeSet;
use std::fs;

use sn17_aws::settings::{Role, edge_access};
use toml::{Table, Value};

const MANIFEST: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../edge/worker/wrangler.toml");
/// The environments that are deployed.
const ENVIRONMENTS: [&str; 2] = ["staging", "production"];
/// What must not be shown.
const SECRETS: [&str; 3] = ["SN17_API_KEY_SECRET", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"];

fn manifest() -> Table {
    fs::read_to_string(MANIFEST).unwrap().parse().unwrap()
}

/// A variable that no environment has would leave all of production at 500.
#[test]
fn every_environment_has_the_variables_of_the_edge() {
    let manifest = manifest();
    let faults = edge_access(|_| None).unwrap_err().0;
    let names = Role::Edge.variables().iter().map(|variable| variable.name());
    let required = names.filter(|name| faults.iter().any(|fault| fault.starts_with(*name)));
    let expected: BTreeSet<&str> = required.chain(["SN17_STAGE"]).collect();
    for environment in ENVIRONMENTS {
        let environment = &manifest["env"][environment];
        let variables = environment["vars"].as_table().unwrap().keys().map(String::as_str);
        let secrets = environment["secrets"]["required"].as_array().unwrap();
        let secrets: Vec<&str> = secrets.iter().filter_map(Value::as_str).collect();
        assert_eq!(secrets, SECRETS);
        assert_eq!(variables.chain(secrets).collect::<BTreeSet<&str>>(), expected);
    }
}

/// No environment has a schedule, and the build is the one that is measured.
#[test]
fn every_environment_is_unscheduled_and_built_for_size() {
    let manifest = manifest();
    for environment in ENVIRONMENTS {
        assert_eq!(manifest["env"][environment]["triggers"]["crons"].as_array().map(Vec::len), Some(0));
    }
    assert_eq!(manifest["build"]["command"].as_str(), Some("worker-build --profile edge"));
    assert_eq!(manifest["observability"]["enabled"].as_bool(), Some(true));
    assert_eq!(manifest["observability"]["logs"]["invocation_logs"].as_bool(), Some(false));
}
