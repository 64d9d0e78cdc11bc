//! The life of a stack's hosted generators, as the operator's commands manage it. A mock server plays the service.

use std::path::Path;

use serde_json::{Value, json};
use sn17_deploy::sdk::rows;
use sn17_test_support::harness::until;
use sn17_test_support::services::{KEY as VALID_KEY, MockService, Status, meshy};
use walkdir::WalkDir;

use crate::operator::Operator;

const REGION: &str = "eu-central-1";
const WRONG_KEY: &str = "key-that-the-service-rejects";
const PRESET: &str = include_str!("../../../generator/presets/meshy.json");

/// Meshy's API, with a job that never ends.
pub(crate) fn start_meshy() -> MockService {
    let service = MockService::start(meshy::API, Vec::new());
    service.set_status(|_| Status::Running);
    service
}

#[track_caller]
pub(crate) fn wait_for_poll(service: &MockService) {
    let polls = service.jobs().first().map_or(0, |job| job.polls);
    until(|| service.jobs().first().is_some_and(|job| job.polls > polls));
}

fn generators(operator: &Operator) -> Value {
    serde_json::from_str(operator.stack().parameter("Generators")).unwrap()
}

fn stored_keys(operator: &Operator) -> Value {
    let arn = operator.stack().parameter("GeneratorKeysSecretArn").to_owned();
    serde_json::from_str(&operator.account.secret(&arn).unwrap()).unwrap()
}

/// The values of the field that the alarm's metric filter matches in the function's log.
fn logged_interventions(operator: &Operator) -> Vec<Value> {
    let group = operator.stack().physical_id(&operator.account, "GeneratorLogs").unwrap();
    let log =
        operator.account.sdk.call("logs", "filter_log_events", json!({ "logGroupName": group })).unwrap();
    let parse = |event: &Value| serde_json::from_str::<Value>(event["message"].as_str()?).ok();
    rows(&log["events"]).filter_map(parse).filter_map(|line| line.get("needs_operator").cloned()).collect()
}

/// Everything that a dry run could leave behind.
fn traces(operator: &Operator, stack: &str) -> [Value; 4] {
    let list = |service, operation, input, field: &str| {
        operator.account.sdk.call_unless("ValidationError", service, operation, input).unwrap()[field].clone()
    };
    let secrets = list("secretsmanager", "list_secrets", json!({}), "SecretList");
    let own_secrets =
        rows(&secrets).filter(|secret| secret["Name"] == format!("sn17/{stack}/generator-keys"));
    [
        list("cloudformation", "describe_stack_events", json!({ "StackName": stack }), "StackEvents"),
        list("cloudformation", "list_change_sets", json!({ "StackName": stack }), "Summaries"),
        list("s3", "list_object_versions", json!({ "Bucket": format!("{stack}-code") }), "Versions"),
        own_secrets.map(|secret| secret["SecretVersionsToStages"].clone()).collect(),
    ]
}

#[track_caller]
fn dry_run(operator: &Operator, stack: &str, arguments: &str, expected: &[&str]) -> String {
    let before = traces(operator, stack);
    let said = operator.succeeds(&format!("sn17-aws deploy --dry-run {arguments}"), "nothing was changed");
    assert_eq!(traces(operator, stack), before);
    assert!(expected.iter().all(|words| said.contains(words)), "expected {expected:?} in:\n{said}");
    assert!(!said.contains(VALID_KEY) && !said.contains(WRONG_KEY), "{said}");
    said
}

fn assert_no_key_in(folder: &Path) {
    for entry in WalkDir::new(folder).into_iter().map(Result::unwrap).filter(|entry| entry.path().is_file()) {
        let text = String::from_utf8_lossy(&std::fs::read(entry.path()).unwrap()).into_owned();
        assert!(!text.contains(VALID_KEY) && !text.contains(WRONG_KEY), "{}", entry.path().display());
    }
}

#[test]
#[ignore = "needs the emulator; `cargo xtask ci aws-operations` runs it"]
fn generators_are_added_changed_and_removed() {
    const STACK: &str = "hosted";
    let service = start_meshy();
    let meshy = format!("--generator meshy@{}", service.url());
    let mut operator = Operator::of(STACK, REGION);

    let untouched = traces(&operator, STACK);
    operator.fails(&format!("sn17-aws deploy {meshy}"), "MESHY_API_KEY");
    operator.set_variable("MESHY_API_KEY", Some(WRONG_KEY));
    operator.fails("sn17-aws deploy --generator builtin:procedural", "hosted");
    operator.fails(&format!("sn17-aws deploy {meshy} --up sideways"), "sideways");
    operator.fails(&format!("sn17-aws deploy {meshy} --policy default"), "need an on-demand network");
    assert_eq!(traces(&operator, STACK), untouched);
    let first = format!("Worker=none {meshy} --price 0.4 --calls-per-day 7");
    let before_deployment = dry_run(
        &operator,
        STACK,
        &first,
        &["add meshy", "add MESHY_API_KEY", "add Generator (", "a month while idle"],
    );

    let said = operator.succeeds(&format!("sn17-aws deploy {first}"), "meshy is paused");
    assert!(said.contains("on-demand: miners work only") && !said.contains(WRONG_KEY), "{said}");
    until(|| logged_interventions(&operator).contains(&json!("access_denied")));

    // A rotation, a second generator, and an unchanged first generator.
    std::fs::write(operator.path("own.json"), PRESET).unwrap();
    operator.set_variable("MESHY_API_KEY", Some(VALID_KEY));
    let own = format!("--generator preset:own.json@{}", service.url());
    let said =
        dry_run(&operator, STACK, &own, &["add preset-own", "replace MESHY_API_KEY", "change Generator ("]);
    assert!(!said.contains("change meshy"), "{said}");
    let said = operator.succeeds(&format!("sn17-aws deploy {own}"), "meshy is ready; at most 7 paid calls");
    assert!(said.contains("preset-own is ready; at most 20 paid calls"), "{said}");
    assert_eq!(generators(&operator)[0]["price"], 0.4);

    operator.set_variable("MESHY_API_KEY", None);
    let costs = before_deployment.lines().find(|line| line.contains("a month while idle")).unwrap();
    dry_run(&operator, STACK, "", &["is up to date", costs]);
    operator.fails("sn17-aws deploy --dry-run --weights", "add Subtensor=URL");
    operator.fails("sn17-aws deploy --remove-generator tripo", "its generators are: meshy, preset-own");
    operator.succeeds(
        "sn17-aws deploy --remove-generator meshy --remove-generator preset-own",
        "miners remove meshy",
    );
    assert_eq!(stored_keys(&operator), json!({ "MESHY_API_KEY": VALID_KEY }));

    dry_run(&operator, STACK, "", &["remove Generator ("]);
    operator.succeeds("sn17-aws deploy", "the deleted secret");
    assert!(operator.stack().output("GeneratorsQueueUrl").is_err());
    assert!(
        service.requests().iter().all(|request| request.line.starts_with("GET")),
        "no deployment is paid for"
    );
}

#[test]
#[ignore = "needs the emulator; `cargo xtask ci aws-operations` runs it"]
fn an_open_job_survives_a_removal_and_a_move_without_a_second_payment() {
    let service = start_meshy();
    let mut old = Operator::of("jobs-old", REGION);
    old.set_variable("MESHY_API_KEY", Some(VALID_KEY));
    std::fs::write(old.path("own.json"), PRESET).unwrap();
    let own = format!("--generator preset:own.json@{} --name props --timeout 3000", service.url());
    let said = old.succeeds(&format!("sn17-aws deploy Worker=none {own}"), "props is ready");
    let key = said.split_once("\nkey ").unwrap().1.split_whitespace().next().unwrap();
    let task = json!({ "prompt": "a red robot" });
    assert_eq!(old.deployed().send("POST /add_task", ("x-api-key", key), &task).0, 200);
    wait_for_poll(&service);

    old.succeeds("sn17-aws deploy --remove-generator props", "props still finishes the paid jobs");
    old.succeeds("sn17-aws deploy", "function and keys stay");
    wait_for_poll(&service);

    let said =
        old.succeeds("sn17-aws delete --yes --wait 0 --backup saved", "open paid jobs in the backup: 1");
    assert!(
        said.contains("the deleted secret sn17/jobs-old/generator-keys") && said.contains("objects/"),
        "{said}"
    );
    let backup = old.path("saved");
    assert_no_key_in(&backup);

    let mut new = Operator::of("jobs-new", REGION);
    let said = new.succeeds(&format!("sn17-aws restore {} Worker=none", backup.display()), "are not running");
    let options = said.lines().find(|line| line.starts_with("  --generator")).unwrap();
    new.set_variable("MESHY_API_KEY", Some(VALID_KEY));
    new.succeeds(&format!("sn17-aws deploy {options}"), "miner    props is");
    wait_for_poll(&service);
    assert_eq!(service.paid_requests().len(), 1);
    // The job would otherwise be polled for as long as the emulator runs.
    new.succeeds("sn17-aws delete --yes --no-backup", "lost without a backup: 1");
}

#[test]
#[ignore = "needs the emulator; `cargo xtask ci aws-operations` runs it"]
fn a_paid_request_survives_a_hard_pause_and_its_deleted_job_fails_the_task() {
    let service = start_meshy();
    // The other tests use up the concurrency quota of their region.
    let mut operator = Operator::of("jobs-gone", "ca-central-1");
    operator.set_variable("MESHY_API_KEY", Some(VALID_KEY));
    let deploy = format!("sn17-aws deploy Worker=none --generator meshy@{}", service.url());
    let said = operator.succeeds(&deploy, "meshy is ready");
    let key = said.split_once("\nkey ").unwrap().1.split_whitespace().next().unwrap();
    let network = operator.deployed();
    let order = || network.send("POST /v1/tasks", ("x-api-key", key), &json!({ "prompt": "a red robot" })).1;
    service.hold_paid_responses(true);
    let task: Value = serde_json::from_slice(&order()).unwrap();
    until(|| !service.jobs().is_empty());
    operator.succeeds("sn17-aws pause --hard", "");
    service.hold_paid_responses(false);
    operator.succeeds("sn17-aws resume", "");
    wait_for_poll(&service);
    wait_for_poll(&service);

    service.expire_jobs();
    let path = format!("/v1/tasks/{}?wait=10", task["id"].as_str().unwrap());
    let current = || serde_json::from_slice::<Value>(&network.get(&path, key)).unwrap();
    until(|| current()["status"] == "failed");
    assert!(current()["failure"].to_string().contains("no longer has the paid job"), "{}", current());
    assert_eq!(service.paid_requests().len(), 1);
    order();
    until(|| service.paid_requests().len() == 2);
    // The job would otherwise be polled for as long as the emulator runs.
    operator.succeeds("sn17-aws delete --yes --no-backup", "");
}

#[test]
#[ignore = "needs the emulator; `cargo xtask ci aws-operations` runs it"]
fn a_stack_name_that_is_too_long_is_refused_before_anything_is_created() {
    const STACK: &str = "a-name-with-forty-one-characters-in-total";
    let operator = Operator::of(STACK, REGION);
    let untouched = traces(&operator, STACK);
    operator.fails("sn17-aws deploy Worker=none", "the limit in eu-central-1 is 40");
    assert_eq!(traces(&operator, STACK), untouched);
}
