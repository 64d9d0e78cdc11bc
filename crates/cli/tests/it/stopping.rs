//! What `make` and `serve` pay and say when they are stopped with paid work open, and started again.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

use std::fmt::Write as _;
use std::fs::File;

use serde_json::json;
use sn17_test_support::harness::{Process, User, until};
use sn17_test_support::services::{KEY, MockService, Status, meshy};

use crate::user::{new_user, write_mesh};

const ROWS: usize = 5;
const CONCURRENCY: usize = 2;

fn user_of_meshy() -> (User, MockService) {
    let mut user = new_user();
    user.set_variable("SN17_SIMULATE", "true");
    user.set_variable("MESHY_API_KEY", KEY);
    let meshy = MockService::start(meshy::API, write_mesh(&user));
    (user, meshy)
}

fn write_list(user: &User, thing: &str) {
    let mut list = "name,prompt\n".to_owned();
    (0..ROWS).for_each(|row| writeln!(list, "prop{row},{thing} number {row}").unwrap());
    user.write("props.csv", list);
}

/// Stops a list while its first jobs are running. Returns the command, and what the stopped run has said.
fn stop_a_list(user: &User, meshy: &MockService) -> (String, String) {
    write_list(user, "a misspelt jug");
    meshy.set_status(|_| Status::Running);
    let line =
        format!("make props.csv --generator meshy@{} --concurrency {CONCURRENCY} --data team", meshy.url());
    let mut make = user.start(&format!("{line} --yes"));
    until(|| meshy.jobs().iter().filter(|job| job.polls > 1).count() == CONCURRENCY);
    make.signal("INT");
    assert!(!make.wait().success());
    meshy.set_status(|_| Status::Succeeded);
    (line, make.stdout() + &make.stderr())
}

fn polls(meshy: &MockService) -> u32 {
    meshy.jobs().iter().map(|job| job.polls).sum()
}

#[test]
fn a_stopped_list_names_its_open_jobs() {
    let (user, meshy) = user_of_meshy();
    let (_, said) = stop_a_list(&user, &meshy);
    let warning =
        said.lines().find(|line| line.contains("2 paid jobs open")).unwrap_or_else(|| panic!("{said}"));
    assert!(["prop0", "prop1", "can expire"].iter().all(|words| warning.contains(words)), "{said}");
    assert!(!said.contains("the tasks continue") && said.contains("so far 2 paid calls"), "{said}");
}

#[test]
fn a_corrected_list_buys_no_outdated_row_before_or_after_the_answer() {
    let (user, meshy) = user_of_meshy();
    let (line, _) = stop_a_list(&user, &meshy);
    write_list(&user, "a clay jug");
    let polls_before = polls(&meshy);
    user.is_told(&format!("{line} --dry-run"), 0, &["paid calls"]);
    user.is_told(&line, 1, &["--yes", "2 paid jobs open"]);
    assert_eq!((meshy.jobs().len(), polls(&meshy)), (CONCURRENCY, polls_before), "a miner has started");

    user.is_told(&format!("{line} --yes"), 0, &[]);
    let outdated = meshy.jobs().iter().filter(|job| job.input.contains("misspelt")).count();
    assert_eq!((outdated, meshy.jobs().len()), (CONCURRENCY, CONCURRENCY + ROWS));
}

#[test]
fn an_unchanged_list_continues_without_a_question() {
    let (user, meshy) = user_of_meshy();
    let (line, _) = stop_a_list(&user, &meshy);
    let said = [
        "with 2 paid jobs that can expire",
        "charges for them too",
        "has made 3 paid calls during this command",
    ];
    user.is_told(&line, 0, &said);
    assert_eq!(meshy.jobs().len(), ROWS);
    let said = String::from_utf8(user.run(&format!("{line} --dry-run")).stderr).unwrap();
    assert!(!said.contains("paid job"), "a finished job has come back: {said}");
}

#[test]
fn serve_waits_for_the_response_to_a_paid_request() {
    let (user, meshy) = user_of_meshy();
    let options = format!("--generator meshy@{}", meshy.url());
    let mut server = user.serve(&options);
    meshy.hold_paid_responses(true);
    let client = server.client(&user.saved_key());
    let task = client.post("/v1/tasks", &json!({ "prompt": "a red robot" })).unwrap();
    until(|| !meshy.jobs().is_empty());
    server.process.signal("TERM");
    server.process.wait_for("waiting for the response to a paid request");
    meshy.hold_paid_responses(false);
    assert!(server.process.wait().success());

    let _server = user.serve(&options);
    user.is_told(&format!("make --task {} -o robot.spz", task["id"].as_str().unwrap()), 0, &[]);
    assert_eq!(meshy.jobs().len(), 1);
}

#[test]
fn a_second_signal_ends_the_wait_for_a_paid_response() {
    let (user, meshy) = user_of_meshy();
    meshy.hold_paid_responses(true);
    let mut make = user.start(&format!("make 'a red robot' --generator meshy@{} --data team", meshy.url()));
    until(|| !meshy.jobs().is_empty());
    make.wait_for("task ");
    make.signal("INT");
    make.wait_for("waiting for the response to a paid request");
    make.signal("INT");
    assert!(!make.wait().success());
}

/// Ctrl-C also ends the `tee` of `sn17 make 2>&1 | tee log`.
#[test]
fn a_closed_pipe_does_not_end_the_wait_for_a_paid_response() {
    let (user, meshy) = user_of_meshy();
    write_list(&user, "a clay jug");
    meshy.hold_paid_responses(true);
    let line = format!("make props.csv --generator meshy@{} --data team --yes", meshy.url());
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let log = File::create(user.path("log")).unwrap();
    let mut make = Process::start_uncaptured(user.command(&line).stdout(writer).stderr(log));
    until(|| !meshy.jobs().is_empty());
    make.signal("INT");
    until(|| user.read_text("log").contains("waiting for the response") || make.exit_status().is_some());
    meshy.hold_paid_responses(false);
    assert!(!make.wait().success());
    user.is_told(&line, 0, &[]);
    assert_eq!(meshy.jobs().len(), ROWS);
}

#[test]
fn a_closed_pipe_does_not_skip_the_end_of_a_local_network() {
    let (user, meshy) = user_of_meshy();
    let (line, _) = stop_a_list(&user, &meshy);
    meshy.set_status(|job| if job.input == "a robot" { Status::Succeeded } else { Status::Running });
    for (output, code) in [("-o robot.spz", 0), ("-o - --to network", 1)] {
        let single = line
            .replace("props.csv", &format!("'a robot' {output}"))
            .replace("--concurrency 2", "--concurrency 9");
        let (reader, writer) = std::io::pipe().unwrap();
        drop(reader);
        let log = File::create(user.path("log")).unwrap();
        let status = Process::start_uncaptured(user.command(&single).stdout(writer).stderr(log)).wait();
        let said = user.read_text("log");
        assert!(status.code() == Some(code) && said.contains("paid jobs open: prop0"), "{said}");
    }
}
