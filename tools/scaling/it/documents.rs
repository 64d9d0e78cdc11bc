//! The documents say what was measured.

use std::fs;
use std::path::PathBuf;

use sn17_scaling::costs::{self, Traffic};

use crate::costs::measure;
use crate::templates::stacks;

/// Compares a document with what it should say, or writes it where `SN17_WRITE_DOCS` is set.
fn check(name: &str, expected: &str) {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../..").join(name);
    if std::env::var_os("SN17_WRITE_DOCS").is_some() {
        fs::write(&path, expected).expect("the document can be written");
    }
    let found = fs::read_to_string(&path).unwrap_or_default();
    let differs = expected.lines().zip(found.lines()).find(|(expected, found)| expected != found);
    assert_eq!(differs, None, "{name} is out of date: run this test with SN17_WRITE_DOCS=1");
    assert_eq!(expected.lines().count(), found.lines().count(), "{name} is out of date");
}

#[tokio::test]
async fn the_costs_are_as_documented_and_within_their_budgets() {
    let (operations, stacks) = (measure().await, stacks());
    check("docs/reference/cost-model.md", &costs::document(&operations, &stacks));
    let figures = costs::figures(&operations, &stacks);
    check("crates/deploy/src/estimate.json", &format!("{:#}\n", serde_json::json!(figures)));
    let (idle, objects) = (figures["idle_generators"], figures["objects_from_generators"]);
    assert!(
        idle <= 1.0 && objects <= 2.0,
        "hosted generators cost ${idle} idle, and ${objects} for 1,000 objects"
    );
    let idle = costs::month(&operations, &stacks.lambda, Traffic::of(0));
    assert!(idle <= 10.0, "a new stack costs ${idle:.2} a month while nothing happens");
    let miner = costs::idle_miner(&operations, &stacks.lambda);
    assert!(miner <= 5.0, "an idle miner on demand costs ${miner:.2} a month");
    let waiting = costs::waiting::week(&operations, &stacks.lambda);
    assert!(waiting <= 2.0, "1,000 tasks that wait a week cost ${waiting:.2}");
    let million = costs::million_tasks(&operations, &stacks.lambda);
    assert!(million <= 200.0, "a million tasks cost ${million:.2}");
}
