//! `deploy` upgrades a running stack of store format 7.
//!
//! If `SN17_PREVIOUS_RELEASE` names a folder like the unpacked archive of 0.9.0, that release deploys the stacks first. Otherwise
//! this release does, and only the table is old.

use std::fs::File;
use std::path::PathBuf;

use serde_json::{Value, json};
use sn17_aws::schema::row::Row;
use sn17_core::ledger::{DecisionId, Stored};
use sn17_core::state::{Item, Key, SubmissionState};
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_deploy::table_format;
use sn17_store::transfer::{self, Entry};
use sn17_test_support::services::KEY as MESHY_KEY;

use crate::generators::{start_meshy, wait_for_poll};
use crate::operator::{Operator, attributes};

/// An API key in the recorded table, and its hash.
const API_KEY: &str = "e495dfc5-4b14-49a4-9601-bc898885c102";
const OWNER: &str = "cadc6d57fb20dbc4f0964be3a7e6fc8c33973b3440098b22e4997e084107b84c";
const DEPLOY: &str = "sn17-aws deploy --no-smoke";

/// Runs a command of the previous release, or else of this release.
fn as_previous_release(operator: &mut Operator, run: impl FnOnce(&Operator) -> String) -> String {
    let previous = previous_release().unwrap_or_else(|| operator.release.clone());
    let own = std::mem::replace(&mut operator.release, previous);
    let said = run(operator);
    operator.release = own;
    said
}

fn previous_release() -> Option<PathBuf> {
    std::env::var_os("SN17_PREVIOUS_RELEASE").map(PathBuf::from)
}

fn now() -> UnixMs {
    (sn17_aws::native::host().now)()
}

fn row(operator: &Operator, partition: &str, sort: &str) -> Value {
    let key = json!({ "pk": { "S": partition }, "sk": { "S": sort } });
    let request = json!({ "TableName": operator.table(), "Key": key, "ConsistentRead": true });
    operator.account.sdk.call("dynamodb", "get_item", request).unwrap()["Item"].take()
}

fn record(operator: &Operator, kind: &str) -> Value {
    serde_json::from_str(row(operator, &format!("Z#{kind}"), "only")["v"]["S"].as_str().unwrap()).unwrap()
}

/// The stack's mode, and the format of its table.
fn state(operator: &Operator) -> String {
    let (switches, format) = (record(operator, "switches"), row(operator, table_format::PARTITION, "X"));
    format!("{} in format {}", switches["mode"].as_str().unwrap(), format["v"]["S"].as_str().unwrap())
}

/// Writes an item as format 7 has it.
fn put_old(operator: &Operator, key: Key, old: &Value) {
    let (item, expires) = sn17_core::migrate::item(&old.to_string(), None).unwrap();
    let stored = Stored { rev: 1, decision: DecisionId(1), expires, item };
    let mut row = attributes(Row::new(&key, &stored, &[], 4).unwrap());
    row.as_object_mut().unwrap().remove(sn17_aws::schema::ITEM);
    row["v"] = json!({ "S": old.to_string() });
    operator.put_row(&row);
}

fn put_queued_task(operator: &Operator) -> TaskId {
    let created = now();
    // Format 7 adds two years to the timeout of a queued task.
    let deadline = created.plus_secs((7 + 2 * 365) * 86_400).0;
    let task = json!({ "Task": {
        "prompt": { "Text": "a small green boat" }, "owner": OWNER, "origin": "Api", "created": created,
        "assignable_until": deadline - 1, "deadline": deadline, "copies": 1, "holders": [], "results": [],
        "first_result_due": deadline, "judging": false, "state": "Open", "loans": [], "webhook": null, "extras": null,
    } });
    let id = TaskId::new(created, 1);
    put_old(operator, Key::Task(id), &task);
    id
}

/// Copies a recorded submission, whose file is in the bucket, and takes its verdict away.
fn put_unscored_submission(operator: &Operator) -> Key {
    let recorded = row(
        operator,
        "T#01a2faa0-58f0-722f-9fb5-a8455e21d42e",
        "S#5HNo3F1zPjGSb4e2QuGkQ9fwNUMNmDA1uqUhyV4yXUoYeHd8",
    );
    let mut item: Value = serde_json::from_str(recorded["v"]["S"].as_str().unwrap()).unwrap();
    item["Submission"]["kind"] = json!("Synthetic");
    item["Submission"]["state"] =
        json!({ "Submitted": { "resends": 0, "resend_at": now().plus_secs(3600) } });
    let key = Key::Submission(TaskId::without_time(2), Hotkey([1; 32]));
    put_old(operator, key, &item);
    key
}

fn saved_item(operator: &Operator, backup: &str, key: Key) -> Item {
    let dump = File::open(operator.path(backup).join("ledger.dump")).unwrap();
    let item = |entry| match entry {
        Entry::Item(saved, stored) if saved == key => Some(stored.item),
        Entry::Item(..) | Entry::Record { .. } | Entry::Message(_) => None,
    };
    transfer::entries(dump).unwrap().map(Result::unwrap).find_map(item).unwrap()
}

#[test]
#[ignore = "needs the emulator; `cargo xtask ci aws-operations` runs it"]
fn an_upgrade_keeps_the_queued_work_though_each_step_is_interrupted() {
    let mut operator = Operator::of("upgraded", "ap-northeast-1").with_released("72308dad-aws");
    let first = "sn17-aws deploy Stage=prod Worker=none --policy on-demand";
    as_previous_release(&mut operator, |operator| operator.succeeds(first, "address"));
    operator.load_released_stack();
    let (task, submission) = (put_queued_task(&operator), put_unscored_submission(&operator));
    operator.succeeds("sn17-aws deploy --dry-run", "pause the stack for its upgrade to store format 8");

    // Until the format is raised, the operator can give the upgrade up.
    operator.kills(DEPLOY, "waiting for verdicts");
    assert_eq!(state(&operator), "paused in format 7");
    assert_eq!(row(&operator, table_format::PARTITION, "upgrade")["v"]["S"], "7");
    operator.succeeds("sn17-aws resume", "is running");

    operator.kills(DEPLOY, "waiting for open tasks");
    let said = operator.fails(&format!("{DEPLOY} --s3-bucket=missing"), "run the same command again");
    assert!(said.contains("stay unscored until after the upgrade: 1"), "{said}");
    assert_eq!(state(&operator), "paused in format 8");
    operator.fails("sn17-aws resume", "has an unfinished upgrade");
    if previous_release().is_some() {
        as_previous_release(&mut operator, |operator| operator.fails(DEPLOY, "has format 8"));
    }

    operator.kills(DEPLOY, "resuming upgraded");
    let before = now();
    operator.succeeds(DEPLOY, "resuming upgraded");
    assert_eq!(state(&operator), "running in format 8");
    assert_eq!(operator.stack().parameter("RollBack"), "on-alarms");
    assert!(record(&operator, "uptime")["started"].as_u64().unwrap() > before.0);
    assert!(!operator.succeeds(DEPLOY, "address").contains("pausing"));

    assert_task_is_rewritten_when_cancelled(&operator, task);
    // The table now has rows of both formats.
    operator.succeeds("sn17-aws backup mixed", "mixed is written and checked");
    let Item::Submission(saved) = saved_item(&operator, "mixed", submission) else {
        panic!("{submission:?}")
    };
    assert!(matches!(saved.state, SubmissionState::Submitted { .. }), "{saved:?}");
    operator.succeeds("sn17 restore mixed --data data", "is restored");
    operator.verify_indexes("data");
}

fn assert_task_is_rewritten_when_cancelled(operator: &Operator, task: TaskId) {
    let (network, path) = (operator.deployed(), format!("/v1/tasks/{task}"));
    assert_eq!(network.json(&path, API_KEY)["status"], "queued");
    assert_eq!(network.send(&format!("POST {path}/cancel"), ("x-api-key", API_KEY), &Value::Null).0, 200);
    assert_eq!(network.json(&path, API_KEY)["status"], "cancelled");
    let row = row(operator, &format!("T#{task}"), "T");
    assert!(row["v"].is_null() && row[sn17_aws::schema::ITEM].is_object(), "{row}");
}

#[test]
#[ignore = "needs the emulator; `cargo xtask ci aws-operations` runs it"]
fn an_upgrade_keeps_a_paid_job_and_the_operators_own_pause() {
    let service = start_meshy();
    let mut operator = Operator::of("upgraded-job", "ap-south-1");
    operator.set_variable("MESHY_API_KEY", Some(MESHY_KEY));
    let first = format!(
        "sn17-aws deploy Worker=none --generator meshy@{} --concurrency 1 --timeout 3000",
        service.url()
    );
    let said = as_previous_release(&mut operator, |operator| operator.succeeds(&first, "meshy is ready"));
    let key = said.split_once("\nkey ").unwrap().1.split_whitespace().next().unwrap();
    let network = operator.deployed();
    let order = |prompt: &str| {
        let (_, body) = network.send("POST /v1/tasks", ("x-api-key", key), &json!({ "prompt": prompt }));
        format!("/v1/tasks/{}", serde_json::from_slice::<Value>(&body).unwrap()["id"].as_str().unwrap())
    };
    let paid = order("a red robot");
    wait_for_poll(&service);
    let queued = order("a blue robot");
    let mark_as_old = || table_format::write(&operator.account, &operator.stack(), 7).unwrap();

    mark_as_old();
    operator.succeeds(DEPLOY, "resuming upgraded-job");
    wait_for_poll(&service);

    mark_as_old();
    operator.succeeds("sn17-aws pause --wait 0", "is paused");
    operator.succeeds(DEPLOY, "stays paused until");
    assert_eq!(state(&operator), "paused in format 8");
    operator.succeeds("sn17-aws resume", "is running");

    // A pause in the middle of an upgrade is the operator's own, too.
    mark_as_old();
    operator.kills(DEPLOY, "waiting for open tasks");
    operator.succeeds("sn17-aws pause --hard", "is paused");
    operator.succeeds(DEPLOY, "stays paused until");
    operator.succeeds("sn17-aws resume", "is running");

    wait_for_poll(&service);
    assert_eq!(service.paid_requests().len(), 1);
    for task in [paid, queued].map(|path| network.json(&path, key)) {
        assert!(task["status"] == "running" || task["status"] == "queued", "{task}");
    }
    // The job would otherwise be polled for as long as the emulator runs.
    operator.succeeds("sn17-aws delete --yes --no-backup", "");
}
