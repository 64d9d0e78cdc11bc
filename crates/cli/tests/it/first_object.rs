//! `sn17 make --generator`, for a user who has no network yet.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};

use serde_json::json;
use sn17_test_support::harness::{Process, User, closed_url, until};
use sn17_test_support::mock_server::answer;
use sn17_test_support::services::{Fault, KEY, MockService, Role, fal};

use crate::user::{new_user, write_mesh};

const README: &str = include_str!("../../../../README.md");

/// A user whose networks load no scoring models.
fn newcomer() -> User {
    let mut user = new_user();
    user.set_variable("SN17_SIMULATE", "true");
    user
}

fn count_objects(user: &User) -> usize {
    let listed = user.run("objects list --json");
    assert!(listed.status.success(), "{listed:?}");
    String::from_utf8(listed.stdout).unwrap().matches("\"created_at\"").count()
}

fn wait_for_task(make: &mut Process) {
    make.wait_until(|make| make.stderr().lines().position(|line| line.starts_with("task "))).unwrap();
}

#[test]
fn nothing_is_created_without_a_usable_generator() {
    let user = newcomer();
    user.is_told("make 'a red robot' --generator fal", 1, &["FAL_KEY"]);
    user.is_told("make 'a red robot' --generator studio", 1, &["sn17 login", "--generator fal"]);
    let stopped_engine = format!("make 'a red robot' --generator triposr:{}", closed_url());
    user.is_told(&stopped_engine, 1, &["the generator triposr is not ready"]);
    assert!(!user.path("data").exists());
}

#[test]
fn a_projects_data_folder_gets_no_secrets() {
    let user = newcomer();
    user.write("data/levels.json", "{}");
    let line = "make 'a red robot' --generator builtin:procedural";
    user.is_refused(line, &["already contains other files", "--data"]);
    user.is_told(&format!("{line} --data network"), 0, &["started a local network"]);
    assert_eq!(user.read_text("network/.gitignore"), "*\n");
    user.write("props.txt", "a lamp\n");
    let insisting = "make props.txt --dry-run --generator builtin:procedural --data data";
    user.is_told(insisting, 0, &["also gets the network's secret keys"]);
}

#[test]
fn a_login_keeps_its_meaning() {
    let user = newcomer();
    let url = closed_url();
    user.write(".config/sn17/login.json", format!(r#"{{"url": "{url}", "key": "k"}}"#));
    user.is_refused("make 'a red robot' --generator builtin:procedural", &[&url, "cannot be reached"]);
}

#[test]
fn views_need_a_front() {
    let user = newcomer();
    for line in ["make --left a.png", "make 'a mug' --back a.png", "make props.csv --right a.png"] {
        user.is_refused(line, &["needs a front view"]);
    }
    user.is_refused("make --front - --left -", &["only one view"]);
}

#[test]
fn make_and_serve_share_one_local_network() {
    let user = newcomer();
    user.is_told("make 'a red robot' --generator builtin:procedural", 0, &["started a local network"]);
    user.is_told("objects list", 1, &["sn17 serve --data"]);

    // From another folder, and with the generator of the last start.
    user.write("game/props.txt", "a red pot\n");
    let made = user.command("make props.txt --format spz").current_dir(user.path("game")).output().unwrap();
    assert!(made.status.success(), "{made:?}");
    assert!(!user.path("game/data").exists());

    let server = user.serve("");
    assert_eq!(count_objects(&user), 2);
    user.is_told(
        "make 'a chair' --generator builtin:procedural",
        1,
        &["already running", "without that generator"],
    );
    drop(server);

    let _server = user.serve("--generator builtin:procedural");
    until(|| user.json("generators --json")["generators"][0]["state"] != "away");
    user.is_told(
        "make 'a chair' --generator builtin:procedural",
        0,
        &["already running", "by miner procedural"],
    );
}

#[test]
fn a_network_that_serve_created_is_started_only_on_request() {
    let user = newcomer();
    drop(user.serve("--generator builtin:procedural"));
    user.is_told("make 'a chair' --generator builtin:procedural", 1, &["cannot be reached", "--data DIR"]);
    user.is_told("make 'a chair' --generator builtin:procedural --data data", 0, &["by miner procedural"]);

    drop(user.serve("--competition"));
    user.is_told("make 'a chair' --generator builtin:procedural", 1, &["not an on-demand network"]);
}

#[test]
#[ignore = "scores a mesh on a running network; `cargo xtask ci long` runs it"]
fn the_readmes_example_generates_with_fal_and_pays_once_despite_an_interruption() {
    let mut user = new_user();
    let mesh = write_mesh(&user);
    let fal = MockService::start(fal::API, mesh.clone());

    // No synthetic score reaches this threshold, and none may reject a paid object.
    user.write("policy.json", r#"{"submissions": {"threshold": 0.999}}"#);
    user.set_variable("FAL_KEY", KEY);
    user.set_variable("SN17_MODELS", "synthetic");
    user.set_variable("SN17_POLICY", "policy.json");
    let example = README.lines().find_map(|line| line.strip_prefix("sn17 make ")).unwrap();
    let line =
        format!("make {}", example.replace("--generator fal", &format!("--generator fal@{}", fal.url())));
    assert!(line.contains(&fal.url()), "the README's example does not use fal");

    // Without scoring, the first run cannot finish before it is interrupted.
    user.set_variable("SN17_NO_WORKER", "true");
    let mut first_run = user.start(&line);
    wait_for_task(&mut first_run);
    until(|| fal.paid_requests().len() >= 2);
    first_run.signal("INT");
    assert!(!first_run.wait().success());
    user.remove_variable("SN17_NO_WORKER");

    user.is_told(
        &line,
        0,
        &["resuming", "by miner fal", "cost: 2 paid calls, about $0.023", "robot.glb.input."],
    );
    assert!(user.read("robot.glb") == mesh, "the saved file is not the generator's mesh");
    let paid = fal.paid_requests();
    assert_eq!(
        Vec::from_iter(paid.iter().map(|request| &request.line)),
        ["POST /fal-ai/flux/schnell", "POST /fal-ai/trellis"]
    );
    assert!(paid[0].body["prompt"].as_str().unwrap().contains("a red wooden robot"));
    assert_eq!(paid[1].body["image_url"], "image-256");

    // Once the object is saved, the same command is a new request.
    user.is_told(&line, 0, &["robot-2.glb"]);
    assert_eq!(fal.paid_requests().len(), 4);
}

/// A newcomer with a valid key, a mock of fal, and the README's command for that mock.
fn with_fal(mesh: Vec<u8>) -> (User, MockService, String) {
    let mut user = newcomer();
    user.set_variable("FAL_KEY", KEY);
    let fal = MockService::start(fal::API, mesh);
    let line = format!("make 'a red robot' --name robot --generator fal@{}", fal.url());
    (user, fal, line)
}

#[track_caller]
fn assert_has_no_unfinished_task(user: &User) {
    user.write("props.txt", "a lamp\n");
    let planned = user.run("make props.txt --dry-run");
    assert!(planned.status.success(), "{planned:?}");
    assert!(!String::from_utf8_lossy(&planned.stderr).contains("unfinished tasks"), "{planned:?}");
}

#[test]
fn a_rejected_key_or_an_empty_account_cancels_the_unpaid_task() {
    let (mut user, fal, line) = with_fal(Vec::new());
    let refused = "service rejects the request";
    let cancelled = "nothing was charged, and the task is cancelled";
    user.set_variable("FAL_KEY", "mistyped");
    user.is_told(&line, 1, &[refused, "check the key in FAL_KEY", cancelled]);
    assert_has_no_unfinished_task(&user);

    user.set_variable("FAL_KEY", KEY);
    for status in [402, 403] {
        fal.set_faults(move |route, _| (route.role == Role::Paid).then_some(Fault::Status(status)));
        user.is_told(&line, 1, &[refused, "credit", cancelled]);
    }
    assert_has_no_unfinished_task(&user);
    assert!(fal.jobs().is_empty());
}

#[test]
fn an_account_that_runs_empty_keeps_the_partly_paid_task() {
    let (user, fal, line) = with_fal(Vec::new());
    fal.set_faults(|route, jobs| {
        (route.role == Role::Paid && !jobs.is_empty()).then_some(Fault::Status(402))
    });
    let words = ["service rejects the request", "charged so far: 1 paid call, about $0.003", "stays open"];
    user.is_told(&format!("{line} --price 0.25"), 1, &words);

    fal.set_faults(|_, _| None);
    let mut resumed = user.start(&line);
    resumed.wait_for("resuming");
    until(|| fal.jobs().len() == 2);
    assert_eq!(fal.paid_requests().iter().filter(|request| request.line.contains("flux")).count(), 1);
}

#[test]
fn generator_options_apply_only_to_generators_that_make_starts() {
    let (user, _fal, line) = with_fal(Vec::new());
    let generator = line.split_once("robot --generator ").unwrap().1;
    user.write("props.txt", "a lamp\na chair\n");
    let plan = format!("make props.txt --dry-run --generator {generator}");
    let words = ["to 2 paid calls a day (--calls-per-day)", "4 paid calls, about $0.506"];
    user.is_told(&format!("{plan} --calls-per-day 2 --price 0.25 --concurrency 3"), 0, &words);
    user.is_told(&format!("{plan} --price 1 --price 2"), 1, &["give --price once for each generator"]);
    user.is_told(&format!("{plan} --concurrency 1 --concurrency 2"), 1, &["--concurrency is given 2 times"]);

    let remote = format!("make 'a lamp' --url {} --key k", closed_url());
    for option in ["--calls-per-day", "--price", "--concurrency"] {
        user.is_refused(&format!("{remote} {option} 2"), &[option, "starts itself"]);
    }
    let _server = user.serve("");
    user.is_told(&format!("{line} --calls-per-day 2"), 1, &["starts itself", "already running"]);
}

/// Simulated scores are 0.8.
fn reject_every_result(user: &mut User) {
    user.write("policy.json", r#"{"submissions": {"threshold": 0.9}}"#);
    user.set_variable("SN17_POLICY", "policy.json");
}

#[test]
fn a_rejected_result_is_saved_under_a_name_of_its_own() {
    let mut user = newcomer();
    reject_every_result(&mut user);
    let line = "make 'a red robot' --generator builtin:procedural";
    user.is_told(&format!("{line} -o out/robot.ply"), 1, &["the task has failed", "out/robot.rejected.ply"]);
    assert!(user.read("out/robot.rejected.ply").starts_with(b"ply"));
    user.is_told(&format!("{line} -o out/robot.ply"), 1, &["out/robot.rejected-2.ply"]);
    let listed = user.serve("");
    let id = user.json("objects list --json")["tasks"][0]["id"].as_str().unwrap().to_owned();
    user.is_told(&format!("make --task {id} -o out/robot.ply"), 1, &["is saved as out/robot.rejected"]);
    drop(listed);
    assert_eq!(user.files("out").len(), 2, "the same result was saved twice");
    user.is_told(&format!("{line} -o -"), 1, &["--refused` with the same output options"]);
}

#[test]
#[ignore = "converts a mesh on a running network; `cargo xtask ci long` runs it"]
fn a_paid_mesh_is_saved_although_it_is_rejected() {
    let mesh = write_mesh(&new_user());
    let (mut user, fal, line) = with_fal(mesh.clone());
    reject_every_result(&mut user);
    user.is_told(&line, 1, &["cost: 2 paid calls", "saved as robot.rejected.glb"]);
    assert!(user.read("robot.rejected.glb") == mesh, "the saved file is not the generator's mesh");
    assert!(!user.path("robot.glb").exists());
    assert_eq!(fal.paid_requests().len(), 2);
}

#[test]
#[ignore = "scores a mesh on a running network; `cargo xtask ci long` runs it"]
fn an_image_that_the_policy_allows_reaches_the_generator_and_is_scored() {
    let (mut user, fal, _) = with_fal(write_mesh(&new_user()));
    user.remove_variable("SN17_SIMULATE");
    user.set_variable("SN17_MODELS", "synthetic");
    user.write("policy.json", r#"{"tasks": {"image_pixels_max": 1500}}"#);
    user.set_variable("SN17_POLICY", "policy.json");
    image::RgbImage::from_pixel(1600, 40, image::Rgb([200, 60, 40])).save(user.path("wide.png")).unwrap();
    let line = format!("make wide.png --name wide --generator fal@{}", fal.url());
    user.is_told(&line, 0, &["from 1600 to 1500 pixels", "wide.glb"]);
    assert_eq!(fal.paid_requests()[0].body["image_url"], "image-1500");
}

#[test]
fn an_interruption_waits_for_the_response_to_a_paid_request() {
    let user = newcomer();
    let service = TcpListener::bind("127.0.0.1:0").unwrap();
    let steps = json!([
        { "request": "POST /jobs", "paid": true, "save": { "id": ["/id"] } },
        { "request": "GET /jobs/{id}", "file": ["/file"] },
    ]);
    let url = format!("http://{}", service.local_addr().unwrap());
    user.write("paid.json", json!({ "url": url, "job": { "text": steps } }).to_string());
    let line = "make 'a red robot' --generator preset:paid.json";

    let mut make = user.start(line);
    let (mut paid, request) = next_job_request(&service);
    assert!(request.starts_with("POST /jobs "), "{request}");
    wait_for_task(&mut make);
    make.signal("INT");
    make.wait_for("waiting for the response to a paid request");
    paid.write_all(&answer(200, "", br#"{"id": "job-1"}"#)).unwrap();
    assert!(!make.wait().success());

    // The first run may still have sent a poll.
    service.set_nonblocking(true).unwrap();
    while service.accept().is_ok() {}
    service.set_nonblocking(false).unwrap();
    let _make = user.start(line);
    assert!(next_job_request(&service).1.starts_with("GET /jobs/job-1 "));
}

/// Responds to health checks, and returns the connection and first line of the next request about a job.
fn next_job_request(service: &TcpListener) -> (TcpStream, String) {
    loop {
        let (mut stream, _) = service.accept().unwrap();
        let mut lines = BufReader::new(&stream).lines().map(Result::unwrap);
        let request = lines.next().unwrap_or_default();
        lines.find(String::is_empty);
        if request.contains(" /jobs") {
            return (stream, request);
        }
        stream.write_all(&answer(200, "", b"{}")).unwrap();
    }
}
