//! The on-demand network of cc9e435f (0.8.0), which has step prices, receipts, deletions and an interrupted cancellation.

use serde_json::{Value, json};
use sn17_core::UnixMs;
use sn17_test_support::fixtures::assert_contains;
use sn17_test_support::harness::User;

use super::library::get;
use super::on_demand::{Opened, open_at};
use super::{user_with, user_with_restored};

pub(super) const FOLDER: &str = "cc9e435f/team";
pub(super) const API_KEY: &str = "93143686-dab2-4300-9b21-7a1c3a6211d2";
pub(super) const OPEN_BATCH: &str = "/v1/batches/da4a314bdc2a45e2";
/// A minute after the server was killed, when its pending work is due.
const RESTARTED: UnixMs = UnixMs(1_799_068_254_000);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tk_1_the_team_folder_of_cc9e435f_opens_whole() {
    assert_is_whole(user_with(FOLDER)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tk_1_the_team_backup_of_cc9e435f_is_restored_whole() {
    assert_is_whole(user_with_restored(FOLDER)).await;
}

async fn assert_is_whole(mut user: User) {
    let network = open_at(&user.path("data"), RESTARTED).await;
    user.set_variable("SN17_URL", &network.url);
    user.set_variable("SN17_KEY", API_KEY);
    assert_costs_are_unchanged(&network.url).await;
    assert_deletions_hold(&network.url).await;
    assert_sweep_finishes_cancellation(&network).await;
    assert_only_the_folder_with_receipts_reverts(&user);
}

async fn assert_costs_are_unchanged(url: &str) {
    let versions = json!([{ "cost": { "calls": 3, "usd": 0.61 } }, { "cost": { "calls": 2, "usd": 0.31 } }]);
    let gem = json!({ "name": "Gem", "current": 2, "mesh": { "height": 200.0 }, "versions": versions });
    let usage = json!({ "team": "props", "cost": { "calls": 9, "usd": 0.92, "unpriced_calls": 4 } });
    let studio = json!({ "name": "studio", "text_cost": { "usd": 0.31 }, "image_cost": { "usd": 0.3 } });
    let meshy = json!({ "name": "meshy", "usd_per_call": null, "concurrency": 10 });
    for (path, expected) in [
        ("/v1/assets/36098c3c9233a6d4-83a0519d6c28ce9b", gem),
        ("/v1/usage", usage),
        ("/v1/generators", json!({ "generators": [meshy, studio, { "name": "guest" }] })),
        (OPEN_BATCH, json!({ "counts": { "open": 3 }, "cost": { "calls": 3 } })),
    ] {
        assert_contains(&get(url, path, API_KEY).await.json(), &expected, path);
    }
}

async fn assert_deletions_hold(url: &str) {
    for path in ["/v1/batches/6afe06b51a02d64c", "/v1/tasks/01a89707-e720-751e-bb51-1fcbb709666d"] {
        assert_eq!(get(url, path, API_KEY).await.status, 404, "{path}");
    }
}

async fn assert_sweep_finishes_cancellation(network: &Opened) {
    assert_ne!(cancelled_crates(&network.url).await, 100);
    network.app.sweep().await.unwrap();
    assert_eq!(cancelled_crates(&network.url).await, 100);
}

async fn cancelled_crates(url: &str) -> Value {
    get(url, "/v1/batches/2eefb07ba7dddb71", API_KEY).await.json()["counts"]["cancelled"].take()
}

fn assert_only_the_folder_with_receipts_reverts(user: &User) {
    let revert = json!({ "action": "reused", "warnings": [] });
    let conflict = json!({ "action": "superseded", "warnings": [{ "code": "row_outdated" }] });
    for (folder, gem) in [("props-3d", revert), ("elsewhere", conflict)] {
        let plan = user.json(&format!("make old/props.csv --dry-run --json -o {folder}"));
        let expected = json!({ "at_most": { "calls": 0 }, "rows": [gem, { "action": "unchanged" }] });
        assert_contains(&plan, &expected, folder);
    }
}
