//! A network on demand stays so on AWS, since a competition would make work that rented generators charge for.

use serde_json::{Value, json};
use sn17_deploy::table_format;

use crate::operator::Operator;

fn policy(operator: &Operator) -> Value {
    serde_json::from_str(operator.stack().parameter("Policy")).unwrap()
}

#[test]
#[ignore = "needs the emulator; `cargo xtask ci aws-operations` runs it"]
fn a_released_network_stays_on_demand_until_a_competition_is_named() {
    let operator = Operator::of("on-demand", "us-east-2").with_released("d47f061b");
    std::fs::write(operator.path("limit.json"), r#"{"tasks": {"kept_days": 9}}"#).unwrap();

    // That release's backup has no note of its policy.
    operator.succeeds("sn17-aws restore backup Worker=none", "on-demand: miners work only for clients");
    assert!(policy(&operator)["on_demand"].is_object());

    operator.succeeds("sn17-aws deploy --no-smoke --policy limit.json", "on-demand: miners work only");
    let limited = policy(&operator);
    assert!(limited["on_demand"].is_object(), "{limited}");
    assert_eq!(limited["tasks"]["kept_days"], 9);

    // No miner runs, so this task would wait for a week.
    let logins: Value = serde_json::from_str(&operator.read("home/.config/sn17/own-networks.json")).unwrap();
    let key = ("x-api-key", logins[0][1]["key"].as_str().unwrap());
    assert_eq!(operator.deployed().send("POST /add_task", key, &json!({ "prompt": "a red robot" })).0, 200);
    let said = operator.succeeds("sn17-aws pause --wait 60", "tasks that stay queued");
    assert!(!said.contains("keep their deadlines") && !said.contains("open tasks and duels: "), "{said}");
    operator.succeeds("sn17-aws resume", "is running");

    operator.succeeds("sn17-aws backup again", "again is written and checked");
    operator.succeeds("sn17 restore again --data back", "is restored");
    assert_eq!(serde_json::from_str::<Value>(&operator.read("back/saved-policy")).unwrap(), limited);

    operator.succeeds("sn17-aws deploy --no-smoke --competition --policy limit.json", "a competition");
    assert_eq!(policy(&operator).get("on_demand"), None);

    assert_newer_writer_is_remembered(&operator);

    // A backup would label a later release's rows with this release's format.
    let later = table_format::FORMAT + 1;
    table_format::write(&operator.account, &operator.stack(), later).unwrap();
    operator.fails("sn17-aws backup later", &format!("has format {later}"));
}

fn assert_newer_writer_is_remembered(operator: &Operator) {
    const WARNING: &str = "sn17 99.0.0 has written to the table";
    let table = operator.stack().output("TableName").unwrap();
    assert_eq!(operator.read("back/written-by").trim(), env!("CARGO_PKG_VERSION"));

    table_format::note_writer(&operator.account, &table, "99.0.0").unwrap();
    operator.succeeds("sn17-aws deploy --no-smoke", WARNING);
    assert_eq!(table_format::writer(&operator.account, &table).unwrap().as_deref(), Some("99.0.0"));
    operator.succeeds("sn17-aws backup newer", "sn17 99.0.0 has written to the store in newer");
}
