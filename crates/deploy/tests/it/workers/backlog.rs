//! A scorer joins a stack whose scoring function has fallen behind.

use std::process::Command;

use serde_json::{Value, json};
use sn17_deploy::sdk::rows;
use sn17_test_support::harness::{self, Process, until};

use crate::operator::Operator;

const MINERS: usize = 3;
/// The container's variables that this machine, which has no GPU, cannot satisfy.
const WITHOUT_GPU: [(&str, &str); 2] = [("SN17_PROVIDER", "cpu"), ("SN17_REQUIRE_GPU", "false")];

/// The emulator runs no containers, so the test starts the image's program with the task definition's command and variables.
pub(super) fn check_container_takes_it(operator: &Operator, container: &Value) {
    let queue = operator.stack().output("ScoringQueueUrl").unwrap();
    set_function_reads(operator, false);
    let _miners = start_miners(operator);
    until(|| messages(operator, &queue) >= MINERS);

    let mut command = Command::new(harness::programs::scorer());
    command.args(rows(&container["Command"]).map(|word| word.as_str().unwrap()));
    for variable in rows(&container["Environment"]) {
        command.env(variable["Name"].as_str().unwrap(), variable["Value"].as_str().unwrap());
    }
    let mut scorer =
        Process::start(command.envs(WITHOUT_GPU).env("SN17_HEARTBEAT", operator.path("heartbeat")));
    let scored = |scorer: &Process| scorer.stderr().matches(r#""is_answered":true"#).count();
    scorer.wait_until(|scorer| (scored(scorer) >= MINERS).then_some(())).unwrap();
    until(|| messages(operator, &queue) == 0);
    set_function_reads(operator, true);
}

/// A function that reads no synthetic results stands for a function that is too slow, without a race against the container.
fn set_function_reads(operator: &Operator, is_enabled: bool) {
    let account = &operator.account;
    let mapping = operator.stack().physical_id(account, "ScorerSubmissions").unwrap();
    let update = json!({ "UUID": mapping, "Enabled": is_enabled });
    account.sdk.call("lambda", "update_event_source_mapping", update).unwrap();
}

/// Each miner submits the result of one synthetic task.
fn start_miners(operator: &Operator) -> Vec<Process> {
    let network = operator.deployed();
    let neuron = |uid: usize| {
        let created = operator.command(&format!("sn17 miner new-key hotkey-{uid}")).output().unwrap();
        let hotkey = String::from_utf8(created.stdout).unwrap();
        json!({ "uid": uid, "hotkey": hotkey.trim(), "stake": 0.0, "incentive": 0.0 })
    };
    let metagraph = json!({ "neurons": Vec::from_iter((0..MINERS).map(neuron)) });
    assert_eq!(network.send("PUT /admin/metagraph", ("accept", "*/*"), &metagraph).0, 200);
    let validator = format!("{}@{}", operator.stack().parameter("ValidatorHotkey"), network.url);
    let start = |uid: usize| {
        let options = format!("--hotkey hotkey-{uid} --validator {validator} --submissions 1");
        Process::start(&mut operator.command(&format!("sn17 miner --procedural --no-score {options}")))
    };
    (0..MINERS).map(start).collect()
}

/// Waiting and leased messages.
fn messages(operator: &Operator, queue: &str) -> usize {
    let names = ["ApproximateNumberOfMessages", "ApproximateNumberOfMessagesNotVisible"];
    let input = json!({ "QueueUrl": queue, "AttributeNames": names });
    let found = operator.account.sdk.call("sqs", "get_queue_attributes", input).unwrap();
    names.iter().map(|name| found["Attributes"][name].as_str().unwrap().parse::<usize>().unwrap()).sum()
}
