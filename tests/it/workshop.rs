//! What the maker of a generator uses: the bench, and a miner's alerts.

use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use axum::Router;
use axum::routing::post;
use serde_json::{Value, json};
use sn17_core::ss58;
use sn17_splat::procedural::Quality;
use sn17_test_support::judge_server::ModelServer;
use tokio::sync::mpsc;

use crate::binary::{self, failure, stdout};
use crate::payload;
use crate::process::write_metagraph;
use crate::server::Server;

const ALERT_WITHIN: Duration = Duration::from_secs(600);

/// A generator that notes each prompt, and answers by its first word. After the first `crash` it cannot be run any more.
const GENERATOR: &str = r#"#!/bin/sh
cd "$(dirname "$0")"
echo "$1" >> asked
case "$1" in
    lamp*|twin*) echo "loading the model"; cat lamp.spz ;;
    mesh*) printf 'ply\nformat ascii 1.0\nelement vertex 0\nelement face 1\nend_header\n' ;;
    slow*) sleep 600 ;;
    crash*) [ -e crashed ] || chmod -x "$0"; touch crashed; echo "CUDA out of memory" >&2; exit 1 ;;
esac
"#;

fn allow_to_run(program: &Path) {
    std::fs::set_permissions(program, std::os::unix::fs::PermissionsExt::from_mode(0o755)).unwrap();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "scores objects and waits for a time-out; `cargo xtask ci long` runs it"]
async fn a_bench_names_each_fault_goes_on_after_a_crash_and_is_compared_later() {
    binary::need_onnx_runtime();
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name).to_str().unwrap().to_owned();
    let prompts = "lamp of brass\nmesh of wire\ncrash test dummy\nslow snail\nnothing at all\ntwin tower\n";
    std::fs::write(path("prompts.txt"), prompts).unwrap();
    std::fs::write(path("lamp.spz"), payload::composed("a lamp", Quality::Intact)).unwrap();
    std::fs::write(path("make"), GENERATOR).unwrap();
    allow_to_run(path("make").as_ref());
    // The low threshold keeps the synthetic models' scores out of the verdicts.
    std::fs::write(path("policy.json"), r#"{"submissions": {"threshold": 0}}"#).unwrap();
    let (generator, list, out, policy) =
        (path("make") + " {prompt}", path("prompts.txt"), path("first"), path("policy.json"));
    let bench = ["bench", "--json", "--policy", &policy, "--timeout", "5", "--generator"];
    let first = [&bench[..], &[&generator, "--prompts", &list, "--out", &out]].concat();

    assert!(failure(&first).contains("run the command again to resume"));
    allow_to_run(path("make").as_ref());
    let report: Value = serde_json::from_str(&stdout(&first)).unwrap();
    let asked = std::fs::read_to_string(path("asked")).unwrap();
    let asked: Vec<&str> = asked.lines().filter_map(|prompt| prompt.split(' ').next()).collect();
    assert_eq!(asked[..3], ["lamp", "mesh", "crash"]);
    // The prompts of the outage come last, and an object after them shows that they fail by themselves.
    assert_eq!(asked[3..], ["slow", "nothing", "twin", "crash", "lamp", "mesh"]);
    let expected = [
        ("accepted", "null[]"),
        ("failed", "it has no faces"),
        ("failed", "CUDA out of memory"),
        ("failed", "did not finish within 5 s"),
        ("passed", "empty"),
        ("accepted", "the same object as for prompt 1"),
    ];
    for (at, (verdict, words)) in expected.into_iter().enumerate() {
        let row = &report["rows"][at];
        assert!(
            row["verdict"] == verdict && format!("{}{}", row["reason"], row["remarks"]).contains(words),
            "{row}"
        );
    }
    let page = std::fs::read_to_string(path("first/index.html")).unwrap();
    assert!(page.contains("SYNTHETIC") && page.matches("data:image/jpeg").count() == 2);

    // This judge always finds the second picture worse, which decides nothing once it is asked in both orders.
    let answer = |_: &_| Ok(json!({ "issues": "", "worst": 2 }).to_string());
    let judge = ModelServer::start(([127, 0, 0, 1], 0).into(), None, answer).await.unwrap();
    std::fs::write(path("chair.spz"), payload::composed("a chair", Quality::Intact)).unwrap();
    let chairs = format!("sh -c 'cat {}' {{prompt}}", path("chair.spz"));
    let (second, url) = (path("second"), judge.url());
    let second =
        [&bench[..], &[&chairs, "--against", &out, "--count", "2", "--out", &second, "--judge-url", &url]]
            .concat();
    let against = &serde_json::from_str::<Value>(&stdout(&second)).unwrap()["against"];
    assert_eq!(
        ["wins", "draws", "losses"].map(|name| against[name].as_u64()),
        [1, 1, 0].map(Some),
        "{against}"
    );
    assert_eq!(against["duels"][0]["reason"], "the judge's verdict depends on the order");
}

/// A chat's webhook, and the messages that arrive there.
async fn chat() -> (String, mpsc::UnboundedReceiver<Value>) {
    let (alerted, alerts) = mpsc::unbounded_channel();
    let chat =
        post(async move |body: String| alerted.send(serde_json::from_str::<Value>(&body).unwrap()).unwrap());
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/chat", listener.local_addr().unwrap());
    tokio::spawn(axum::serve(listener, Router::new().route("/chat", chat)).into_future());
    (url, alerts)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "waits for the alerts of a running miner; `cargo xtask ci long` runs it"]
async fn a_generator_whose_answers_are_empty_is_an_alert_and_the_doctor_finds_it_with_the_same_options() {
    let (url, mut alerts) = chat().await;
    let policy = json!({ "miners": { "cooldown_secs": 0, "throttle_secs": 0 } });
    let server = Server::simulating_with(0, policy).await;
    let folder = tempfile::tempdir().unwrap();
    let hotkey = folder.path().join("hotkey").to_str().unwrap().to_owned();
    server.admit(1, stdout(&["miner", "new-key", &hotkey]).trim()).await;
    let validator = format!("{}@{}", ss58::encode(&server.validator), server.address());
    crate::programs::healthy(&hotkey, &validator).await;
    let run = async |command: &[&str], source: &[&str]| {
        let mut miner = tokio::process::Command::new(binary::path());
        miner.current_dir(&folder).args(command).args(source).env("SN17_NOTIFY", &url).kill_on_drop(true);
        miner.args(["--hotkey", &hotkey, "--validator", &validator, "--no-score", "--submissions", "3"]);
        tokio::time::timeout(ALERT_WITHIN, miner.output()).await.unwrap().unwrap()
    };
    let empty = ["--generator", "CARD=1 true {prompt}"];
    assert!(run(&["miner"], &empty).await.status.success());
    assert_eq!(alerts.try_recv().unwrap()["kind"], "generator_away");

    for (source, is_well) in [(&empty[..], false), (&["--procedural"], true)] {
        let ended = run(&["miner", "doctor"], source).await;
        assert_eq!(ended.status.success(), is_well, "{ended:?}");
        assert_eq!(alerts.try_recv().unwrap()["kind"], "test");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "waits for the alerts of a running miner; `cargo xtask ci long` runs it"]
async fn a_miner_tells_of_refusals_and_of_the_end_of_its_registration() {
    let (url, mut alerts) = chat().await;
    let mut next = async || tokio::time::timeout(ALERT_WITHIN, alerts.recv()).await.unwrap().unwrap();
    stdout(&["miner", "doctor", "--notify", &url]);
    assert_eq!(next().await["kind"], "test");

    let miners = json!({ "cooldown_secs": 1, "throttle_secs": 0, "penalty_secs": 0 });
    let server = Server::simulating_with(0, json!({ "miners": miners })).await;
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name).to_str().unwrap().to_owned();
    let address = stdout(&["miner", "new-key", &path("hotkey")]).trim().to_owned();
    std::fs::write(path("lamp.spz"), payload::composed("a lamp", Quality::Intact)).unwrap();
    for _ in 0..3 {
        server.control("verdict", json!({ "hotkey": address, "score": 0.2 })).await;
    }
    server.admit(1, &address).await;
    let validator = format!("{}@{}", ss58::encode(&server.validator), server.address());
    crate::programs::healthy(&path("hotkey"), &validator).await;
    let mut miner = tokio::process::Command::new(binary::path());
    miner.args([
        "miner",
        "--hotkey",
        &path("hotkey"),
        "--validator",
        &validator,
        "--splats",
        &path(""),
        "--no-score",
    ]);
    let _miner = miner.env("SN17_NOTIFY", &url).stderr(Stdio::null()).kill_on_drop(true).spawn().unwrap();

    let alert = next().await;
    assert_eq!((&alert["kind"], &alert["hotkey"]), (&json!("refusals"), &json!(address)));
    assert!(alert["text"].as_str().unwrap().contains("the score 0.200 is below"), "{alert}");
    write_metagraph(&server.data(), &[server.stranger().neuron()]);
    assert_eq!(next().await["kind"], "unregistered");
}
