//! An operator bans a miner, and lifts the ban.

use std::time::Duration;

use reqwest::Method;
use serde_json::{Value, json};
use sn17_core::TaskId;

use crate::host::{Host, on_every_host};
use crate::miner::Task;
use crate::server::{Answer, Server};

on_every_host!(au_8_a_banned_miner_is_told_the_reason_and_works_again_once_the_ban_is_lifted);

/// Only catches a hang. Each instance of a host caches the bans for a few seconds.
const KNOWN_WITHIN: Duration = Duration::from_secs(90);
/// Stays below a hotkey's rate limit.
const POLL_EVERY: Duration = Duration::from_millis(500);
const REASON: &str = "copies the results of others";

async fn au_8_a_banned_miner_is_told_the_reason_and_works_again_once_the_ban_is_lifted(host: Host) {
    let server = host.mining(0).await;
    // Other tests share a deployment's registered miners, and would meet this ban in a cache.
    let miner = server.stranger();
    let address = miner.address();
    let (name, ban) = (&address[..20], format!("/admin/bans/{address}"));
    operate(&server, Method::POST, "/admin/miners", json!({ "name": name, "hotkey": address })).await;
    miner.task(&server).await;

    let bans = operate(&server, Method::PUT, &ban, json!({ "reason": REASON })).await;
    assert!(bans.as_array().unwrap().iter().any(|listed| listed["hotkeys"] == json!([address])), "{bans}");
    let is_refused = |answer: &Answer| answer.status == 403 && answer.message().ends_with(REASON);
    until("a pull is refused", async || is_refused(&miner.pull(&server).await)).await;
    // An instance that has not seen the ban yet ignores this submission.
    let no_task = Task { id: TaskId(0).to_string(), prompt: String::new() };
    until("a result is refused", async || is_refused(&miner.submit_once(&server, &no_task, &[]).await)).await;
    let page = format!("/v1/miners/{address}");
    until("the page has the reason", async || server.get(&page).await.text().contains(REASON)).await;

    operate(&server, Method::DELETE, &ban, Value::Null).await;
    until("a pull gets a task", async || miner.pull(&server).await.task().is_some()).await;
    operate(&server, Method::DELETE, &format!("/admin/miners/{name}"), Value::Null).await;
}

async fn operate(server: &Server, method: Method, path: &str, body: Value) -> Value {
    let response = server.operate(method, path, &body).await;
    assert_eq!(response.status, 200, "{}", response.text());
    response.json()
}

async fn until(event: &str, mut holds: impl AsyncFnMut() -> bool) {
    let seen = async {
        while !holds().await {
            tokio::time::sleep(POLL_EVERY).await;
        }
    };
    tokio::time::timeout(KNOWN_WITHIN, seen).await.unwrap_or_else(|_| panic!("timed out until {event}"));
}
