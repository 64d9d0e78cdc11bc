//! A network that has paid by an edition keeps it until it is told otherwise.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::binary::{self, stdout};
use crate::folder::{Started, text};
use crate::wrong_folder::real;

/// The files that a release has downloaded, with their lengths.
const PUBLISHED: [(&str, u64); 3] = [
    ("dinov2-small.safetensors", 88_249_960),
    ("siglip-base-patch16-224.safetensors", 812_672_320),
    ("siglip-base-patch16-224.tokenizer.json", 2_399_357),
];

/// A cache in which small models go by the names of the editions. Its ONNX Runtime is the user's.
fn cache() -> TempDir {
    let cache = tempfile::tempdir().unwrap();
    let own = cache.path().join("sn17");
    for edition in ["open-1", "open-2", "open-3", "open-4", "open-5", "open-6"] {
        let folder = own.join("models").join(edition);
        stdout(&["models", "synthetic", text(&folder)]);
        let file = folder.join("models.json");
        let mut manifest: Value = serde_json::from_slice(&fs::read(&file).unwrap()).unwrap();
        (manifest["version"], manifest["set"], manifest["synthetic"]) =
            (json!(edition), json!("open"), json!(false));
        fs::write(file, manifest.to_string()).unwrap();
    }
    for (name, bytes) in PUBLISHED {
        fs::File::create(own.join("models/open-1").join(name)).unwrap().set_len(bytes).unwrap();
    }
    let said = stdout(&["models", "get", "synthetic"]);
    let users = Path::new(said.split_once(" is in ").unwrap().1.trim_end()).ancestors().nth(2).unwrap();
    for entry in
        fs::read_dir(users).unwrap().map(Result::unwrap).filter(|entry| entry.file_name() != "models")
    {
        symlink(entry.path(), own.join(entry.file_name())).unwrap();
    }
    cache
}

/// Checks the version that a network tells its miners, and that it warns of `open-1` alone.
async fn scores_by(cache: &TempDir, data: &Path, arguments: &[&str], expected: &str) {
    let mut command = Command::new(binary::path());
    command.env("XDG_CACHE_HOME", cache.path()).env("HF_HUB_OFFLINE", "1");
    let started = Started::by(command, data, arguments).unwrap();
    let rules = crate::server::client().get(format!("{}/v1/rules", started.url)).send().await.unwrap();
    assert_eq!(rules.headers()["x-sn17-models-version"], expected, "{arguments:?}");
    let log = started.log();
    let is_warned = log.contains("accepts cards") && log.contains("`--models open-6`");
    assert_eq!(is_warned, expected == "open-1", "{arguments:?}: {log}");
}

#[tokio::test]
async fn a_network_keeps_its_edition_through_a_backup_and_changes_it_by_one_option() {
    binary::need_onnx_runtime();
    let (cache, server) = (cache(), real().await);
    let data = server.data();
    scores_by(&cache, &cache.path().join("new"), &[], "open-6").await;
    let restored = async |name: &str, arguments: &[&str], expected: &str| {
        let (backup, restored) = (cache.path().join(format!("{name}-backup")), cache.path().join(name));
        stdout(&["backup", text(&backup), "--data", text(&data)]);
        stdout(&["restore", text(&backup), "--data", text(&restored)]);
        scores_by(&cache, &restored, arguments, expected).await;
    };
    scores_by(&cache, &data, &[], "open-1").await;
    assert_eq!(fs::read_to_string(data.join("scored-by")).unwrap(), "open\n", "as earlier releases read it");
    restored("before", &["--models", "open"], "open-1").await;
    fs::remove_file(data.join("scored-by")).unwrap();
    scores_by(&cache, &data, &["--models", "open"], "open-1").await;

    scores_by(&cache, &data, &["--models", "open-2"], "open-2").await;
    scores_by(&cache, &data, &["--models", "open"], "open-2").await;
    restored("after", &[], "open-2").await;
    scores_by(&cache, &data, &["--models", "open-3"], "open-3").await;
    scores_by(&cache, &data, &["--models", "open"], "open-3").await;
    scores_by(&cache, &data, &["--models", "open-4"], "open-4").await;
    scores_by(&cache, &data, &[], "open-4").await;
    scores_by(&cache, &data, &["--models", "open-5"], "open-5").await;
    scores_by(&cache, &data, &[], "open-5").await;
    scores_by(&cache, &data, &["--models", "open-6"], "open-6").await;
}

#[tokio::test]
async fn an_on_demand_network_keeps_its_edition_from_its_first_task_on() {
    binary::need_onnx_runtime();
    let cache = cache();
    let data = cache.path().join("on-demand");
    scores_by(&cache, &data, &["--policy", "on-demand", "--models", "open-4"], "open-4").await;
    scores_by(&cache, &data, &[], "open-6").await;

    scores_by(&cache, &data, &["--models", "open-4"], "open-4").await;
    let started = Started::over(&data, &["--no-worker"]).unwrap();
    let key = stdout(&["keys", "add", "--owner", "team", "--data", text(&data)]);
    let request = crate::server::client().post(format!("{}/v1/tasks", started.url));
    let request = request.header("x-api-key", key.trim()).header("content-type", "application/json");
    assert_eq!(request.body(r#"{"prompt": "a mug"}"#).send().await.unwrap().status(), 202);
    drop(started);
    scores_by(&cache, &data, &[], "open-4").await;
    scores_by(&cache, &data, &["--models", "open"], "open-4").await;
    scores_by(&cache, &data, &["--models", "open-5"], "open-5").await;
}

#[test]
fn a_benchmark_that_began_with_the_earlier_default_keeps_it() {
    let (cache, folder) = (cache(), tempfile::tempdir().unwrap());
    let models_of_run = |arguments: &[&str]| {
        let mut command = Command::new(binary::path());
        command.env("XDG_CACHE_HOME", cache.path()).env("HF_HUB_OFFLINE", "1").current_dir(folder.path());
        let output = command
            .args(["bench", "--generator", "builtin:procedural", "--count", "1", "--json"])
            .args(arguments)
            .output()
            .unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        serde_json::from_slice::<Value>(&output.stdout).unwrap()["settings"]["models"].clone()
    };

    assert_eq!(models_of_run(&["--out", "old", "--models", "open-5"]), "open-5");
    assert_eq!(models_of_run(&["--out", "old"]), "open-5");
    assert_eq!(models_of_run(&["--out", "compared", "--against", "old"]), "open-5");
    assert_eq!(models_of_run(&["--out", "new"]), "open-6");

    // A run without its report was interrupted, and concerns only a run that asks for the same objects.
    assert_eq!(models_of_run(&["--models", "open-5"]), "open-5");
    fs::remove_file(folder.path().join("sn17-bench/1/report.json")).unwrap();
    assert_eq!(models_of_run(&["--seed", "77"]), "open-6");
    assert_eq!(models_of_run(&[]), "open-5");
}
