//! The log of `sn17 miner` has the verdicts that arrive after their submissions' responses.

use std::time::Duration;

use serde_json::json;
use sn17_core::ss58;
use tokio::process::Command;
use tokio::time::timeout;

use crate::binary::{self, stdout};
use crate::server::Server;

#[tokio::test(flavor = "multi_thread")]
async fn a_miner_logs_late_verdicts_and_alerts_after_three_rejections() {
    let miners = json!({ "cooldown_secs": 4, "throttle_secs": 0, "penalty_secs": 0 });
    let policy = json!({ "submissions": { "wait_secs": 0 }, "miners": miners });
    let (server, folder) = (Server::simulating_with(0, policy).await, tempfile::tempdir().unwrap());
    let hotkey = folder.path().join("hotkey").to_str().unwrap().to_owned();
    server.admit(1, stdout(&["miner", "new-key", &hotkey]).trim()).await;
    for _ in 0..3 {
        server.script_for_anyone(json!({ "score": 0.25, "delay_ms": 500 })).await;
    }
    let validator = format!("{}@{}", ss58::encode(&server.validator), server.address());
    let mut miner = Command::new(binary::path());
    miner.args(["miner", "--hotkey", &hotkey, "--validator", &validator]);
    miner.args(["--procedural", "--no-score", "--submissions", "3"]).current_dir(folder.path());
    miner.env("RUST_LOG", "info").env(binary::MODELS.0, binary::MODELS.1).kill_on_drop(true);
    let output = timeout(Duration::from_secs(600), miner.output()).await.unwrap().unwrap();

    let log = String::from_utf8_lossy(&output.stderr);
    let lines_with = |words: &str| log.lines().filter(|line| line.contains(words)).collect::<Vec<_>>();
    let (pending, late) = (lines_with("verdict pending"), lines_with("late verdict"));
    assert!(pending.len() == 3 && pending.iter().all(|line| !line.contains("score")), "{log}");
    assert!(
        late.len() == 3 && late.iter().all(|line| line.contains("rejected") && line.contains("0.2")),
        "{log}"
    );
    assert!(late.iter().all(|line| line.contains("prompt") && line.contains("remedy")), "{log}");
    assert_eq!(lines_with("in a row").len(), 1, "{log}");
}
