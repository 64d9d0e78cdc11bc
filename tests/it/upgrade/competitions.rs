//! The competitions of cc9e435f (0.8.0): one whose scoring is behind, and one with ranked results.

use futures_util::TryStreamExt as _;
use serde_json::json;
use sn17_app::ports::Queue as _;
use sn17_app::{PromptsForValidator, sha256};
use sn17_core::UnixMs;
use sn17_core::ledger::{Effect, QueueName};
use sn17_test_support::fixtures::assert_contains;
use sn17_test_support::harness::User;

use super::library::{get, send};
use super::on_demand::{Opened, open_at};
use super::{user_with, user_with_restored};
use crate::server::client;

const BEHIND: &str = "cc9e435f/subnet";
const RANKED: &str = "cc9e435f/ranked";
/// When the later of the two servers was killed.
const STOPPED: UnixMs = UnixMs(1_799_069_351_000);

#[tokio::test]
async fn tk_1_the_backlog_of_cc9e435f_opens_whole() {
    assert_backlog_is_whole(&user_with(BEHIND)).await;
}

#[tokio::test]
async fn tk_1_the_backlog_of_cc9e435f_is_restored_whole() {
    assert_backlog_is_whole(&user_with_restored(BEHIND)).await;
}

#[tokio::test]
async fn tk_1_the_rankings_of_cc9e435f_open_whole() {
    assert_rankings_are_whole(&user_with(RANKED)).await;
}

#[tokio::test]
async fn tk_1_the_rankings_of_cc9e435f_are_restored_whole() {
    assert_rankings_are_whole(&user_with_restored(RANKED)).await;
}

async fn assert_backlog_is_whole(user: &User) {
    let network = open_at(&user.path("data"), STOPPED).await;
    assert_slowdown_holds(&network, user).await;
    assert_client_is_scored_first(&network).await;
    assert_followed_prompts_are_offered(&network).await;
    assert_kept_results_stay_in_order(&network.url).await;
}

async fn assert_slowdown_holds(network: &Opened, user: &User) {
    let request = client().get(format!("{}/admin/status", network.url));
    let status = send(request.header("x-admin-key", user.admin_key())).await.json();
    let factor = status["scoring_behind"]["cooldown_factor"].as_f64();
    assert!(factor.is_some_and(|factor| (factor - 1.04).abs() < 0.001), "{status}");
    assert_eq!(status["scoring"], 42);
}

/// The client's two results were queued last, and one synthetic result is leased.
async fn assert_client_is_scored_first(network: &Opened) {
    let clients_task = "01a2e0e3-96a2-7474-be15-cbcb5df5d650".parse().unwrap();
    let mut is_clients = Vec::new();
    while let [delivery] = &network.store.receive(QueueName::Scoring, 1, 60, 0).await.unwrap()[..] {
        is_clients.push(matches!(delivery.effect, Effect::Score { task, .. } if task == clients_task));
    }
    assert_eq!(is_clients, [vec![true; 2], vec![false; 39]].concat());
}

async fn assert_followed_prompts_are_offered(network: &Opened) {
    let PromptsForValidator::Batch { json, .. } = network.app.prompts_for_validator().await.unwrap() else {
        panic!("the followed collector's batch is lost");
    };
    let chunks: Vec<_> = json.stream.try_collect().await.unwrap();
    assert_eq!(String::from_utf8_lossy(&chunks.concat()).matches("from afar").count(), 120);
}

async fn assert_kept_results_stay_in_order(url: &str) {
    let path = "/v1/tasks/01a2e0e2-887f-77d6-b548-08bb6fd785b4";
    let task = get(url, path, "7521689e-ac73-480a-a898-b4963bc3d242").await.json();
    assert_contains(&task["results"], &json!([{ "uid": 44 }, { "uid": 43 }, { "uid": 42 }]), path);
}

async fn assert_rankings_are_whole(user: &User) {
    const API_KEY: &str = "a49714b0-3162-47b9-a456-3538d6928688";
    const TASK: &str = "01a2e0d5-b437-7dd6-a153-c79d31bc80ec";
    let url = open_at(&user.path("data"), STOPPED).await.url;
    let task = get(&url, &format!("/v1/tasks/{TASK}"), API_KEY).await.json();
    let results = json!([{ "comparison": "won" }, { "comparison": "lost" }, { "comparison": "copy" }]);
    assert_contains(&task["results"], &results, TASK);
    let picture = get(&url, &format!("/v1/tasks/{TASK}/results/1/front.png"), API_KEY).await;
    assert!(picture.body.starts_with(b"\x89PNG"), "{}", picture.text());
    let result = get(&url, &format!("/get_result?id={TASK}"), API_KEY).await;
    let hash = hex::encode(sha256(&result.body));
    assert_eq!(hash, "04cfd9015899b8735c7bd47d21950447a8043da62e1991beefc7d643f7802375");
}
