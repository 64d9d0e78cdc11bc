//! `sn17 make --generator`, for a user who has no network yet.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

use std::cell::RefCell;
use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};
use std::process::{Command, Stdio};

use serde_json::json;
use sn17_test_support::hosted_generators::{self, KEY};
use sn17_test_support::mock_server::answer;
use sn17_test_support::strict;

use crate::own_network::{Running, printed_json, serve_with};
use crate::paid_queue::until;
use crate::user::User;

const README: &str = include_str!("../../../../README.md");

/// A user whose networks load no scoring models.
fn newcomer() -> User {
    let mut user = User::new();
    user.variables.push(("SN17_SIMULATE", "true".to_owned()));
    user
}

fn count_objects(user: &User) -> usize {
    let listed = user.run("objects list --json");
    assert!(listed.status.success(), "{listed:?}");
    String::from_utf8(listed.stdout).unwrap().matches("\"created_at\"").count()
}

/// Starts a command, and returns once its task exists.
fn start_task(user: &User, line: &str) -> Running {
    let mut make = Running(user.command(line).stderr(Stdio::piped()).spawn().unwrap());
    let mut lines = BufReader::new(make.0.stderr.as_mut().unwrap()).lines();
    assert!(lines.any(|line| line.unwrap().starts_with("task ")), "sn17 {line} has ended early");
    make
}

fn send_interrupt(make: &Running) {
    assert!(Command::new("kill").args(["-INT", &make.0.id().to_string()]).status().unwrap().success());
}

#[test]
fn nothing_is_created_without_a_usable_generator() {
    let user = newcomer();
    user.is_told("make 'a red robot' --generator fal", 1, &["FAL_KEY"]);
    user.is_told("make 'a red robot' --generator studio", 1, &["sn17 login", "--generator fal"]);
    let stopped_engine = format!("make 'a red robot' --generator triposr:{}", crate::user::closed());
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
    assert_eq!(fs::read_to_string(user.path("network/.gitignore")).unwrap(), "*\n");
    user.write("props.txt", "a lamp\n");
    let insisting = "make props.txt --dry-run --generator builtin:procedural --data data";
    user.is_told(insisting, 0, &["also gets the network's secret keys"]);
}

#[test]
fn a_login_keeps_its_meaning() {
    let user = newcomer();
    let url = crate::user::closed();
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

    let (server, _) = serve_with(&user, "");
    assert_eq!(count_objects(&user), 2);
    user.is_told(
        "make 'a chair' --generator builtin:procedural",
        1,
        &["already running", "without that generator"],
    );
    drop(server);

    let _server = serve_with(&user, "--generator builtin:procedural");
    until(|| printed_json(&user, "generators --json")["generators"][0]["state"] != "away");
    user.is_told(
        "make 'a chair' --generator builtin:procedural",
        0,
        &["already running", "by miner procedural"],
    );
}

#[test]
fn a_network_that_serve_created_is_started_only_on_request() {
    let user = newcomer();
    drop(serve_with(&user, "--generator builtin:procedural"));
    user.is_told("make 'a chair' --generator builtin:procedural", 1, &["cannot be reached", "--data DIR"]);
    user.is_told("make 'a chair' --generator builtin:procedural --data data", 0, &["by miner procedural"]);

    drop(serve_with(&user, "--competition"));
    user.is_told("make 'a chair' --generator builtin:procedural", 1, &["not an on-demand network"]);
}

#[test]
#[ignore = "scores a mesh on a running network; `cargo xtask ci long` runs it"]
fn the_readmes_example_generates_with_fal_and_pays_once_despite_an_interruption() {
    let mut user = User::new();
    user.write("a.obj", "v 0 0 0\nv 1 0 0\nv 0 1 0\nv 0 0 1\nf 1 3 2\nf 1 2 4\nf 1 4 3\nf 2 3 4\n");
    user.is_told("spz mesh a.obj own.glb --triangles 200", 0, &["triangles"]);
    let mesh = fs::read(user.path("own.glb")).unwrap();
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap();
    let fal = runtime.block_on(hosted_generators::fal(mesh.clone(), strict::image(256)));

    // Synthetic scores say nothing about an object, so none may be rejected.
    user.write("policy.json", r#"{"submissions": {"threshold": 0}}"#);
    let variables = [("FAL_KEY", KEY), ("SN17_MODELS", "synthetic"), ("SN17_POLICY", "policy.json")];
    user.variables.extend(variables.map(|(name, value)| (name, value.to_owned())));
    let example = README.lines().find_map(|line| line.strip_prefix("sn17 make ")).unwrap();
    let line =
        format!("make {}", example.replace("--generator fal", &format!("--generator fal@{}", fal.url())));
    assert!(line.contains(&fal.url()), "the README's example does not use fal");

    // Without scoring, the first run cannot finish before it is interrupted.
    user.variables.push(("SN17_NO_WORKER", "true".to_owned()));
    let mut first_run = start_task(&user, &line);
    let paid = RefCell::new(Vec::new());
    until(|| {
        paid.borrow_mut().extend(strict::posts(&fal));
        paid.borrow().len() >= 2
    });
    send_interrupt(&first_run);
    assert!(!first_run.0.wait().unwrap().success());
    user.variables.pop();

    user.is_told(&line, 0, &["resuming", "by miner fal", "cost: 2 paid calls", "robot.glb.input."]);
    assert!(fs::read(user.path("robot.glb")).unwrap() == mesh, "the saved file is not the generator's mesh");
    let paid = [paid.into_inner(), strict::posts(&fal)].concat();
    assert_eq!(
        Vec::from_iter(paid.iter().map(|(line, _)| line)),
        ["POST /fal-ai/flux/schnell", "POST /fal-ai/trellis"]
    );
    assert!(paid[0].1["prompt"].as_str().unwrap().contains("a red wooden robot"));
    assert_eq!(paid[1].1["image_url"], "image-256");

    // Once the object is saved, the same command is a new request.
    user.is_told(&line, 0, &["robot-2.glb"]);
    assert_eq!(strict::posts(&fal).len(), 2);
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

    let mut make = Running(user.command(line).stderr(Stdio::piped()).spawn().unwrap());
    let mut log = BufReader::new(make.0.stderr.take().unwrap()).lines().map(Result::unwrap);
    let (mut paid, request) = next_job_request(&service);
    assert!(request.starts_with("POST /jobs "), "{request}");
    assert!(log.any(|line| line.starts_with("task ")));
    send_interrupt(&make);
    assert!(log.any(|line| line.contains("waiting for the response to a paid request")));
    paid.write_all(&answer(200, "", br#"{"id": "job-1"}"#)).unwrap();
    assert!(!make.0.wait().unwrap().success());

    // The first run may still have sent a poll.
    service.set_nonblocking(true).unwrap();
    while service.accept().is_ok() {}
    service.set_nonblocking(false).unwrap();
    let _make = Running(user.command(line).stderr(Stdio::null()).spawn().unwrap());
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
