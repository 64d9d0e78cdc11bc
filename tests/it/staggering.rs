//! Miners that start together are spread out (CD-4).

use serde_json::{Value, json};

use crate::server::Server;

#[tokio::test]
async fn cd_4_miners_that_start_together_get_different_cooldowns_unless_the_policy_forbids_it() {
    assert!(start_together(json!({})).await.iter().any(|has_usual_cooldown| !has_usual_cooldown));
    assert_eq!(start_together(json!({ "incentives": { "staggered_returns": false } })).await, [true; 16]);
}

/// Returns whether each miner has got the usual cooldown.
async fn start_together(policy: Value) -> Vec<bool> {
    let server = Server::simulating_with(16, policy).await;
    let since = server.now_secs();
    let mut tasks = Vec::new();
    for miner in (1..=16).map(|number| server.miner(number)) {
        tasks.push((miner.task(&server).await, miner));
    }
    let mut are_usual = Vec::new();
    for (task, miner) in tasks {
        let until = miner.submit(&server, &task, b"").await.cooldown_until();
        are_usual.push((since..=server.now_secs()).contains(&(until - server.policy.miners.cooldown_secs)));
    }
    are_usual
}
