//! A generator's command and its temporary folder end with the program that has started it.

use std::io::Read as _;
use std::path::Path;
use std::process::{Output, Stdio};
use std::time::Duration;

use sn17_core::ss58;
use sn17_test_support::harness;
use tokio::process::{Child, Command};
use tokio::time::timeout;

use crate::binary::{self, stdout};
use crate::payload;
use crate::programs::healthy;
use crate::server::Server;

const WITHIN: Duration = Duration::from_secs(600);

/// The arguments of a miner that is registered at this network.
async fn miner(server: &Server, folder: &Path) -> Vec<String> {
    let hotkey = folder.join("hotkey").to_str().unwrap().to_owned();
    server.admit(1, stdout(&["miner", "new-key", &hotkey]).trim()).await;
    let validator = format!("{}@{}", ss58::encode(&server.validator), server.address());
    healthy(&hotkey, &validator).await;
    ["miner", "--hotkey", &hotkey, "--validator", &validator, "--no-score"].map(str::to_owned).into()
}

/// Starts the program in a folder with the pipe `pipe`. `hangup` says what SIGHUP does, whatever it does to these tests.
async fn start(folder: &Path, hangup: &str, arguments: &[String], generator: &str) -> Child {
    assert!(Command::new("mkfifo").arg(folder.join("pipe")).status().await.unwrap().success());
    let mut command = Command::new("env");
    command
        .arg(format!("--{hangup}-signal=HUP"))
        .arg(binary::path())
        .args(arguments)
        .args(["--generator", generator]);
    command
        .current_dir(folder)
        .env("TMPDIR", folder)
        .env("RUST_LOG", "info")
        .env(binary::MODELS.0, binary::MODELS.1);
    command
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .unwrap()
}

/// Runs what blocks on a pipe. Its thread does not keep a failed test from ending.
async fn on_pipe<T: Send + 'static>(work: impl FnOnce() -> std::io::Result<T> + Send + 'static) -> T {
    let (done, result) = tokio::sync::oneshot::channel();
    std::thread::spawn(move || drop(done.send(work())));
    timeout(WITHIN, result).await.expect("the command does not come, or goes on").unwrap().unwrap()
}

/// Sends a signal while the command works, and waits until nothing is left of the command.
async fn ended_by(signal: &str, arguments: &[String]) -> Output {
    let folder = tempfile::tempdir().unwrap();
    // Far more than a pipe holds: once it is printed, the program has begun to read.
    let generator = "sh -c 'echo $$ > id; seq 99999; sleep 600 > pipe & wait' {prompt} {out}";
    let child = start(folder.path(), "default", arguments, generator).await;
    let pipe = folder.path().join("pipe");
    let mut held = on_pipe(|| std::fs::File::open(pipe)).await;
    let is_temporary = |entry: std::io::Result<std::fs::DirEntry>| {
        entry.is_ok_and(|entry| entry.file_name().to_string_lossy().starts_with("sn17-"))
    };
    let has_temporary = || std::fs::read_dir(&folder).unwrap().any(is_temporary);
    assert!(has_temporary());
    harness::signal(signal, child.id().unwrap());
    // The pipe ends when the child of the command does.
    assert_eq!(on_pipe(move || held.read(&mut [0])).await, 0);
    let removed = async {
        while has_temporary() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(WITHIN, removed).await.expect("the folder stays");
    let ended = timeout(WITHIN, child.wait_with_output()).await.unwrap().unwrap();
    let id = std::fs::read_to_string(folder.path().join("id")).unwrap();
    let is_in_order = ended.status.code().is_some();
    assert!(!(is_in_order && Path::new("/proc").join(id.trim()).exists()), "the command is left as a zombie");
    ended
}

#[tokio::test(flavor = "multi_thread")]
async fn nothing_is_left_of_a_miner_or_a_doctor() {
    let (server, folder) = (Server::simulating(0).await, tempfile::tempdir().unwrap());
    let miner = miner(&server, folder.path()).await;
    let ended = ended_by("HUP", &miner).await;
    assert!(ended.status.success(), "it stops in order: {ended:?}");
    ended_by("KILL", &miner).await;
    ended_by("TERM", &["miner", "doctor"].map(str::to_owned)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn nothing_is_left_of_a_bench() {
    binary::need_onnx_runtime();
    let bench = ["bench", "--count", "1", "--out", "report"].map(str::to_owned);
    let ended = ended_by("HUP", &bench).await;
    assert!(String::from_utf8_lossy(&ended.stderr).contains("interrupted"), "{ended:?}");
    ended_by("KILL", &bench).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_miner_goes_on_if_it_was_started_as_by_nohup() {
    let (server, folder) = (Server::simulating(0).await, tempfile::tempdir().unwrap());
    let mut arguments = miner(&server, folder.path()).await;
    arguments.extend(["--submissions", "1"].map(str::to_owned));
    let child = start(folder.path(), "ignore", &arguments, "sh -c 'cat pipe' {prompt}").await;
    let pipe = folder.path().join("pipe");
    let mut pipe = on_pipe(|| std::fs::File::create(pipe)).await;
    harness::signal("HUP", child.id().unwrap());
    on_pipe(move || std::io::Write::write_all(&mut pipe, &payload::robot())).await;
    let ended = timeout(WITHIN, child.wait_with_output()).await.unwrap().unwrap();
    assert!(String::from_utf8_lossy(&ended.stderr).contains("answered"), "{ended:?}");
}
