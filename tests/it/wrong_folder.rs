//! A command that is pointed at the wrong folder changes nothing in it.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::json;
use sn17_core::standings::Snapshot;

use crate::binary::{self, stdout};
use crate::folder::{Started, copy, outcome, refusal, state, text};
use crate::payload;
use crate::server::Server;

/// A stopped network with a result, whose verdicts were scripted.
pub(crate) async fn used() -> Server {
    let mut server = Server::spawned(1, json!({ "tasks": { "first_result_secs": 0 } })).await;
    let (miner, task) = (server.miner(1), server.add_task("a red robot").await);
    miner.submit(&server, &miner.task(&server).await, &payload::sparse("a red robot")).await;
    assert_eq!(server.ended(&task).await["status"], "Success");
    assert!(server.stop().await);
    server
}

/// The same as if the open models had scored it.
pub(crate) async fn real() -> Server {
    let server = used().await;
    let (data, file) = (server.data(), server.data().with_file_name("standings.json"));
    let export = stdout(&["admin", "export", "--data", text(&data)]);
    let mut standings: Snapshot = sn17_wire::standings::Standings::read(export.as_bytes()).unwrap();
    standings.miners[0].record.last_synthetic = Some(0);
    fs::write(&file, serde_json::to_vec(&sn17_wire::standings::Standings::of(&standings)).unwrap()).unwrap();
    assert!(stdout(&["admin", "restore", text(&file), "--data", text(&data)]).contains("restored 1"));
    fs::write(data.join("scored-by"), "open\n").unwrap();
    server
}

fn with_files(folder: PathBuf, files: &[&str]) -> PathBuf {
    for file in files.iter().map(|file| folder.join(file)) {
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, "{}").unwrap();
    }
    folder
}

/// The command, in which `@` is the folder, fails with these words and leaves the folder as it is.
fn assert_refused(command: &str, folder: &Path, words: &str) {
    let before = state(folder);
    let arguments: Vec<String> = command.split(' ').map(|word| word.replace('@', text(folder))).collect();
    let (is_done, said) = outcome(&arguments.iter().map(String::as_str).collect::<Vec<_>>());
    assert!(!is_done && said.contains(text(folder)) && said.contains(words), "{arguments:?}: {said}");
    assert_eq!(state(folder), before, "{arguments:?}");
}

#[tokio::test]
#[ignore = "starts the program many times; `cargo xtask ci long` runs it"]
async fn no_command_changes_a_folder_that_is_not_for_it() {
    let server = real().await;
    let (network, scratch) = (server.data(), tempfile::tempdir().unwrap());
    let path = |name: &str| scratch.path().join(name);
    stdout(&["backup", text(&path("backup")), "--data", text(&network)]);
    stdout(&["models", "synthetic", text(&path("models"))]);
    fs::write(path("file"), "text").unwrap();
    for name in ["no-store", "unmounted", "unplugged", "killed-restore"] {
        copy(&network, &path(name));
        fs::remove_dir_all(path(name).join("ledger")).unwrap();
    }
    fs::create_dir(path("unmounted/ledger")).unwrap();
    std::os::unix::fs::symlink("/nowhere", path("unplugged/ledger")).unwrap();
    fs::create_dir(path("killed-restore/.restoring-a1b2c3")).unwrap();
    let wrong = [
        (path("backup"), "`sn17 restore "),
        (with_files(path("home"), &[".bashrc", "notes.txt", "ledger/2026.csv"]), "contains no network"),
        (path("models"), "contains no network"),
        (path("file"), "--data"),
        (path("no-store"), "begin-anew"),
        (path("unmounted"), "begin-anew"),
        (path("unplugged"), "is a link to /nowhere"),
        (path("killed-restore"), "has not finished"),
    ];

    let (standings, new) = (network.with_file_name("standings.json"), path("new"));
    let (standings, new) = (text(&standings), text(&new));
    let (simulate, collector) =
        ("serve --simulate --listen 127.0.0.1:0", "prompts serve --listen 127.0.0.1:0");
    let uses = [
        "serve --no-worker --listen 127.0.0.1:0",
        simulate,
        collector,
        "keys add --owner me",
        "keys list",
        "keys revoke 12345678",
        "status",
        "admin dead-letters",
        "admin redrive",
        "admin metagraph get",
        "admin smoke",
        &format!("admin export --out {new}"),
        &format!("admin restore {standings}"),
        &format!("backup {new}"),
    ];
    for (folder, words) in &wrong {
        uses.iter().for_each(|command| assert_refused(&format!("{command} --data @"), folder, words));
    }
    assert_refused(&format!("{simulate} --data @"), &network, "real models have scored");
    assert_refused(&format!("{collector} --data @"), &network, "not of a collector");

    copy(&used().await.data(), &path("another"));
    let folders = wrong.iter().map(|(folder, _)| folder.clone()).chain([path("another")]);
    for folder in folders {
        assert_refused(&format!("backup @ --data {}", text(&network)), &folder, "already exists");
        if folder != path("backup") {
            assert_refused(&format!("restore @ --data {new}"), &folder, "is not a complete backup");
        }
        assert_refused(&format!("restore {} --data @", text(&path("backup"))), &folder, "is not empty");
        if folder != path("home") && folder != path("models") {
            assert_refused("demo --cluster --out @", &folder, "");
        }
    }
    assert!(!path("new").exists());
}

#[tokio::test]
#[ignore = "starts the program many times; `cargo xtask ci long` runs it"]
async fn a_folder_where_nothing_can_be_lost_is_taken_and_any_other_on_purpose() {
    let scratch = tempfile::tempdir().unwrap();
    let prepared =
        with_files(scratch.path().join("prepared"), &["lost+found/1", "policy.json", "rules/mine"]);
    Started::over(&prepared, &["--no-worker"]).unwrap();
    assert_eq!(fs::read_to_string(prepared.join("rules/mine")).unwrap(), "{}");
    // Real models were chosen, and have not scored yet.
    fs::write(prepared.join("scored-by"), "open\n").unwrap();
    Started::over(&prepared, &["--simulate"]).unwrap();

    let server = used().await;
    let data = server.data();
    for is_first in [true, false] {
        fs::remove_dir_all(data.join("ledger")).unwrap();
        let said = refusal(&data, &["--no-worker"]);
        assert!(said.contains(&format!("`touch {}/begin-anew`", text(&data))), "it holds once: {said}");
        if is_first {
            fs::write(data.join("begin-anew"), "").unwrap();
            Started::over(&data, &["--no-worker"]).unwrap();
        }
    }
}

#[test]
#[ignore = "starts the program many times; `cargo xtask ci long` runs it"]
fn a_first_start_that_is_killed_leaves_a_folder_to_start_in() {
    // Each is killed as soon as this is there.
    for file in [
        "ledger",
        "ledger/lock",
        "ledger/version",
        "ledger/keyspaces/1",
        "api-key-secret",
        "judged-by",
        "tls",
    ] {
        let scratch = tempfile::tempdir().unwrap();
        let data = scratch.path().join("data");
        let mut command = Command::new(binary::path());
        command.args(["serve", "--no-worker", "--listen", "127.0.0.1:0", "--data", text(&data)]);
        let mut child = command.stdout(std::process::Stdio::null()).spawn().unwrap();
        while !data.join(file).exists() && child.try_wait().unwrap().is_none() {
            std::thread::sleep(std::time::Duration::from_micros(100));
        }
        child.kill().and_then(|()| child.wait()).unwrap();
        let started = Started::over(&data, &["--no-worker"]).unwrap_or_else(|said| panic!("{file}: {said}"));
        assert_eq!(started.log(), "", "{file}");
        assert_eq!(fs::read_to_string(data.join("judged-by")).unwrap(), "built-in\n", "{file}");
    }
}

#[tokio::test]
#[ignore = "starts the program many times; `cargo xtask ci long` runs it"]
async fn a_network_whose_notes_are_lost_asks_for_its_models_and_its_judge() {
    let server = real().await;
    let data = server.data();
    for (name, option) in [("scored-by", "--models"), ("judged-by", "--judge")] {
        for content in [Some(""), Some("op"), None] {
            let file = data.join(name);
            content.map_or_else(|| fs::remove_file(&file), |content| fs::write(&file, content)).unwrap();
            let said = refusal(&data, &[]);
            assert!(said.contains(text(&file)) && said.contains(option), "{content:?}: {said}");
            assert!(refusal(&data, &["--simulate"]).contains("real models have scored"));
        }
        fs::write(data.join("scored-by"), "open\n").unwrap();
    }
    Started::over(&data, &["--no-worker", "--judge", "built-in"]).unwrap();
}

#[tokio::test]
#[ignore = "starts the program many times; `cargo xtask ci long` runs it"]
async fn models_are_found_again_from_any_working_folder() {
    binary::need_onnx_runtime();
    let server = used().await;
    let (data, beside) = (server.data(), server.data().parent().unwrap().canonicalize().unwrap());
    stdout(&["models", "synthetic", text(&beside.join("my-models"))]);
    // A network keeps only real models.
    let file = beside.join("my-models/models.json");
    let mut manifest: serde_json::Value = serde_json::from_slice(&fs::read(&file).unwrap()).unwrap();
    (manifest["set"], manifest["synthetic"]) = (json!("other"), json!(false));
    fs::write(file, manifest.to_string()).unwrap();
    let start_in = |folder: &Path, arguments: &[&str]| {
        let mut command = Command::new(binary::path());
        command.current_dir(folder);
        Started::by(command, &data, arguments).unwrap();
        assert_eq!(
            fs::read_to_string(data.join("scored-by")).unwrap().trim(),
            text(&beside.join("my-models"))
        );
    };
    start_in(&beside, &["--models", "my-models"]);
    start_in(Path::new("/"), &[]);
    // As earlier releases have noted it.
    fs::write(data.join("scored-by"), "my-models\n").unwrap();
    start_in(Path::new("/"), &[]);
}
