//! A miner's history, which outlasts the process.

use serde_json::json;

use crate::host::{Host, on_every_host};
use crate::payload;
use crate::server::Server;

on_every_host!(a_miners_verdicts_stay);

async fn a_miners_verdicts_stay(host: Host) {
    let mut server = match host {
        Host::Embedded => Server::spawned(1, json!({})).await,
        Host::Deployed(_) => host.mining(1).await,
    };
    let miner = server.miner(1);
    let task = miner.task(&server).await;
    let passed = miner.submit(&server, &task, b"").await;
    server.pass((passed.cooldown_until() + 1).saturating_sub(server.now_secs())).await;
    let task = miner.task(&server).await;
    server.script(&miner, json!({ "score": 0.25 })).await;
    for _ in 0..2 {
        assert_eq!(miner.submit(&server, &task, &payload::robot()).await.status, 200);
    }
    if host.deployment().is_none() {
        server.kill();
        server.restart().await;
    }

    let path = format!("/v1/miners/{}", miner.address());
    let page = server.get(&path).await.json();
    let verdicts = page["verdicts"].as_array().unwrap();
    assert_eq!(verdicts.iter().map(|past| &past["verdict"]).collect::<Vec<_>>(), ["rejected", "empty"]);
    assert_eq!(verdicts[0]["prompt"], task.prompt);
    assert_eq!(
        verdicts[0]["reason"],
        "the score 0.250 is below the threshold 0.6; low quality: 0.00, at least 0.47 is needed"
    );
    assert_eq!(verdicts[0]["rules"], server.get("/v1/rules").await.json()["version"]);
    assert_eq!(server.get(&format!("{path}/verdicts.csv")).await.text().lines().count(), 3);
    let feed = server.get(&format!("{path}/feed")).await;
    assert_eq!((feed.status, feed.text().contains("<entry>")), (200, false), "{}", feed.text());
}
