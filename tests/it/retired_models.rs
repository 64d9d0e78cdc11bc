//! A network that has scored with a retired version of the open set switches to the current one.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};
use sn17_core::standings::Snapshot;
use sn17_wire::standings::Standings;
use tempfile::TempDir;

use crate::binary::{self, stdout};
use crate::folder::{Started, text};
use crate::wrong_folder::real;

/// Writes small models that go by a version of the open set.
fn write_open(folder: &Path, version: &str) {
    stdout(&["models", "synthetic", text(folder)]);
    let file = folder.join("models.json");
    let mut manifest: Value = serde_json::from_slice(&fs::read(&file).unwrap()).unwrap();
    (manifest["version"], manifest["set"], manifest["synthetic"]) =
        (json!(version), json!("open"), json!(false));
    fs::write(file, manifest.to_string()).unwrap();
}

/// A cache in which small models pass for the open set. Its ONNX Runtime is the user's.
fn cache() -> TempDir {
    let cache = tempfile::tempdir().unwrap();
    let own = cache.path().join("sn17");
    write_open(&own.join("models/open-7"), "open-7");
    let said = stdout(&["models", "get", "synthetic"]);
    let users = Path::new(said.split_once(" is in ").unwrap().1.trim_end()).ancestors().nth(2).unwrap();
    for entry in
        fs::read_dir(users).unwrap().map(Result::unwrap).filter(|entry| entry.file_name() != "models")
    {
        symlink(entry.path(), own.join(entry.file_name())).unwrap();
    }
    cache
}

fn offline(cache: &TempDir) -> Command {
    let mut command = Command::new(binary::path());
    command.env("XDG_CACHE_HOME", cache.path()).env("HF_HUB_OFFLINE", "1");
    command
}

/// Checks that a network starts with the open set, tells its miners so, and notes it. Returns the log.
async fn log_of_start(cache: &TempDir, data: &Path, arguments: &[&str]) -> String {
    let started = Started::by(offline(cache), data, arguments).unwrap();
    let rules = crate::server::client().get(format!("{}/v1/rules", started.url)).send().await.unwrap();
    assert_eq!(rules.headers()["x-sn17-models-version"], "open-7", "{arguments:?}");
    assert_eq!(fs::read_to_string(data.join("scored-by")).unwrap(), "open-7\n");
    started.log()
}

#[tokio::test]
async fn a_network_switches_by_itself_says_so_once_and_keeps_its_ratings() {
    binary::need_onnx_runtime();
    let (cache, server) = (cache(), real().await);
    let (data, copy) = (server.data(), cache.path().join("copy"));
    write_open(&copy, "open-3");
    let records = || {
        let export = stdout(&["admin", "export", "--data", text(&data)]);
        let standings: Snapshot = Standings::read(export.as_bytes()).unwrap();
        Vec::from_iter(standings.miners.into_iter().map(|miner| miner.record.rating))
    };
    let before = records();
    for (note, retired, arguments) in [
        ("open", "open-1", vec![]),
        ("open-6", "open-6", vec!["--models", "open"]),
        (text(&copy), "open-3", vec![]),
    ] {
        fs::write(data.join("scored-by"), format!("{note}\n")).unwrap();
        let log = log_of_start(&cache, &data, &arguments).await;
        assert!(log.contains(&format!("has scored with {retired}, which sn17 no longer runs")), "{log}");
    }
    let log = log_of_start(&cache, &data, &["--models", "open-7"]).await;
    assert!(!log.contains("no longer runs") && !log.contains("other models"), "{log}");
    assert_eq!(records(), before);
}

#[test]
fn a_benchmark_that_a_retired_set_began_starts_again_only_on_request() {
    binary::need_onnx_runtime();
    let (cache, folder) = (cache(), tempfile::tempdir().unwrap());
    let bench = |arguments: &[&str]| {
        let mut command = offline(&cache);
        command.current_dir(folder.path()).args([
            "bench",
            "--generator",
            "builtin:procedural",
            "--count",
            "1",
        ]);
        let output = command.args(arguments).output().unwrap();
        if output.status.success() {
            Ok(())
        } else {
            Err(String::from_utf8_lossy(&output.stderr).into_owned())
        }
    };
    bench(&[]).unwrap();
    // A run without its report was interrupted.
    let run = folder.path().join("sn17-bench/1");
    fs::remove_file(run.join("report.json")).unwrap();
    let settings = fs::read_to_string(run.join("settings.json")).unwrap();
    fs::write(run.join("settings.json"), settings.replace("open-7", "open-5")).unwrap();

    assert!(bench(&[]).unwrap_err().contains("was scored with open-5"));
    bench(&["--seed", "77"]).unwrap();
    bench(&["--models", "open"]).unwrap();
}
