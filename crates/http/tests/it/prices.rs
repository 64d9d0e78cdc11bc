//! Prices of miners, the estimated costs of tasks, miners and keys, and the list of generators. In virtual time.

use axum::body::Body;
use axum::http::{Method, Request};
use serde_json::{Value, json};
use sn17_app::records::{RecordWrite, Records as _};
use sn17_teams::model::spending::TASK_CALLS_MAX;
use sn17_wire::report::REPORT_HEADER;

use crate::choice::{address, pull_saying};
use crate::on_demand::{PROMPT, ask, deliver, present, pull, submit, task};
use crate::world::{ADMIN_KEY, World, measured, miner, world};

/// Returns the answer's status.
async fn set_price(world: &World, name: &str, usd: Option<f64>) -> u16 {
    let path = format!("/admin/miners/{name}/price");
    let request = if usd.is_some() { Request::put(path) } else { Request::delete(path) };
    let body = usd.map(|usd| json!({ "usd_per_call": usd }).to_string()).unwrap_or_default();
    world.send(request.header("x-admin-key", ADMIN_KEY).body(Body::from(body)).unwrap()).await.status
}

async fn report_calls(world: &World, number: u8, id: &str, calls: u32) {
    pull_saying(world, number, "text,paid,heartbeat", &json!({ "spent": { "task": id, "calls": calls } }))
        .await;
}

async fn submit_after_calls(world: &World, id: &str, calls: u32, object: &[u8]) {
    let mut request = world.submit_request(&miner(1), id, PROMPT, object);
    request.headers.push((REPORT_HEADER, json!({ "spent": { "task": id, "calls": calls } }).to_string()));
    assert_eq!(world.send_synapse(request).await.status, 200);
}

/// A new task, which `m1` has.
async fn begin(world: &World) -> String {
    ask(world, 1).await;
    pull(world, 1).await.unwrap()
}

async fn cost_of_miner(world: &World) -> Value {
    json!(world.app.miner_list().await.unwrap())["costs"][address(1)]["cost"].clone()
}

async fn cost_of_key(world: &World) -> Value {
    world.get("/v1/usage").await.json()["cost"].clone()
}

#[tokio::test]
async fn each_call_is_counted_once_at_the_price_of_its_time() {
    let world = present(1).await;
    let id = begin(&world).await;
    report_calls(&world, 1, &id, 1).await;
    assert_eq!(task(&world, &id).await["cost"], json!({ "calls": 1, "usd": null }));
    set_price(&world, "m1", Some(0.1)).await;
    for calls in [2, 2, 1] {
        report_calls(&world, 1, &id, calls).await;
    }
    set_price(&world, "m1", Some(0.2)).await;
    submit_after_calls(&world, &id, 3, &[1]).await;
    submit_after_calls(&world, &id, 3, &[1]).await;
    world.settle_next(measured(0.9, false).0).await;
    world.fire_timers().await;

    world.advance(1);
    let failed = begin(&world).await;
    submit_after_calls(&world, &failed, 1, &[]).await;
    report_calls(&world, 1, &id, 3).await;
    set_price(&world, "m1", None).await;

    let tasks = &world.get("/v1/tasks").await.json()["tasks"];
    assert_eq!(tasks[0]["cost"], json!({ "calls": 1, "usd": 0.2 }));
    assert_eq!(tasks[1]["cost"], json!({ "calls": 3, "usd": 0.3, "unpriced_calls": 1 }));
    assert_eq!(cost_of_miner(&world).await, json!({ "calls": 4, "usd": 0.5, "unpriced_calls": 1 }));
    assert_eq!(cost_of_key(&world).await, cost_of_miner(&world).await);
    for public in ["/leaderboard".to_owned(), format!("/v1/miners/{}", address(1))] {
        assert!(!world.get(&public).await.text().contains("usd"));
    }
}

#[tokio::test]
async fn a_step_with_a_list_price_costs_that_price() {
    let world = present(1).await;
    let id = begin(&world).await;
    set_price(&world, "m1", Some(0.375)).await;
    let list_prices = json!({ "text": [{ "micro_usd": 3000, "draws_image": true }, {}], "image": [{}] });
    let mut report = json!({ "calls": { "text": 2, "image": 1 }, "daily_calls": 20, "calls_today": 2, "list_prices": list_prices });
    report["spent"] = json!({ "task": id, "calls": 2 });
    pull_saying(&world, 1, "text,image,paid,heartbeat", &report).await;
    assert_eq!(task(&world, &id).await["cost"], json!({ "calls": 2, "usd": 0.378 }));
    assert_eq!(cost_of_key(&world).await, cost_of_miner(&world).await);

    let listed = async || world.get("/v1/generators").await.json()["generators"][0].take();
    let generator = listed().await;
    assert_eq!(json!([generator["text_cost"]["usd"], generator["image_cost"]["usd"]]), json!([0.378, 0.375]));
    assert_eq!(generator["calls_today"], 2);
    world.advance(24 * 3600);
    assert!(listed().await["calls_today"].is_null(), "yesterday's calls count today");
}

#[tokio::test]
async fn a_miner_that_reports_nothing_costs_one_call_an_object_while_it_has_a_price() {
    let world = present(1).await;
    let free = begin(&world).await;
    deliver(&world, 1, &free, 0.9).await;
    assert!(task(&world, &free).await["cost"].is_null());
    for kind in ["miner-bill", "key-bill"] {
        assert!(world.store.list_records(world.app.now(), kind).await.unwrap().is_empty());
    }

    set_price(&world, &address(1), Some(0.25)).await;
    let refused = begin(&world).await;
    deliver(&world, 1, &refused, 0.1).await;
    submit(&world, 1, &refused).await;
    set_price(&world, "m1", None).await;
    deliver(&world, 1, &begin(&world).await, 0.9).await;
    assert_eq!(task(&world, &refused).await["cost"], json!({ "calls": 1, "usd": 0.25 }));
    assert_eq!(cost_of_miner(&world).await, json!({ "calls": 1, "usd": 0.25 }));
}

#[tokio::test]
async fn cancelled_and_deleted_tasks_stay_in_the_totals() {
    let world = present(1).await;
    let id = begin(&world).await;
    world.act(Method::POST, &id, "/cancel", "").await;
    report_calls(&world, 1, &id, 1).await;
    assert_eq!(task(&world, &id).await["cost"]["calls"], 1);

    world.act(Method::DELETE, &id, "", "").await;
    report_calls(&world, 1, &id, 2).await;
    report_calls(&world, 1, &id, 2).await;
    assert_eq!(cost_of_miner(&world).await["calls"], 2);
    assert_eq!(cost_of_key(&world).await["calls"], 1);
}

#[tokio::test]
async fn a_repeated_submission_is_charged_once_even_if_its_task_was_cancelled() {
    for is_cancelled in [false, true] {
        let world = present(1).await;
        let id = begin(&world).await;
        set_price(&world, "m1", Some(0.25)).await;
        if is_cancelled {
            world.act(Method::POST, &id, "/cancel", "").await;
        }
        let cost = json!({ "calls": 2, "usd": 0.5 });
        for _ in 0..2 {
            submit_after_calls(&world, &id, 2, &[1]).await;
            assert_eq!(task(&world, &id).await["cost"], cost, "cancelled: {is_cancelled}");
            assert_eq!(cost_of_miner(&world).await, cost);
            assert_eq!(cost_of_key(&world).await, cost);
        }
    }
}

#[tokio::test]
async fn a_submission_is_taken_though_its_calls_cannot_be_counted_yet() {
    let world = present(1).await;
    let id = begin(&world).await;
    let damage = RecordWrite {
        kind: "miner-bill",
        id: address(1),
        expect: None,
        json: Some("0".to_owned()),
        expires: None,
    };
    assert!(world.store.write_record(world.app.now(), damage.clone()).await.unwrap());
    submit_after_calls(&world, &id, 2, &[1]).await;
    world.settle_next(measured(0.9, false).0).await;
    assert_eq!(task(&world, &id).await["status"], "succeeded");

    let repair = RecordWrite { expect: Some(1), json: None, ..damage };
    assert!(world.store.write_record(world.app.now(), repair).await.unwrap());
    report_calls(&world, 1, &id, 2).await;
    assert_eq!(task(&world, &id).await["cost"]["calls"], 2);
}

#[tokio::test]
async fn prices_and_reports_have_limits() {
    let world = present(1).await;
    for (usd, status) in [(0.0, 200), (1000.0, 200), (1000.01, 400), (-0.01, 400)] {
        assert_eq!(set_price(&world, "m1", Some(usd)).await, status, "{usd}");
    }
    assert_eq!(set_price(&world, "nobody", Some(1.0)).await, 404);

    let id = begin(&world).await;
    world.app.add_member("m2", miner(2).hotkey()).await.unwrap();
    for without_the_task in [2, 9] {
        report_calls(&world, without_the_task, &id, 1).await;
    }
    report_calls(&world, 1, &id, TASK_CALLS_MAX + 1).await;
    assert_eq!(task(&world, &id).await["cost"]["calls"], TASK_CALLS_MAX);
}

#[tokio::test]
async fn a_key_sees_the_generators_with_their_calls_and_prices() {
    let network = present(3).await;
    let rented = json!({ "calls": { "text": 2, "image": 1 }, "pause": { "cause": "no credit", "category": "out_of_credit" } });
    pull_saying(&network, 1, "text,image,paid", &rented).await;
    pull_saying(&network, 2, "image", &json!({})).await;
    set_price(&network, "m2", Some(0.05)).await;

    let list = network.get("/v1/generators").await.json();
    let columns = ["name", "state", "cause", "text_calls", "image_calls", "usd_per_call"];
    let row_of = |generator: &Value| columns.map(|column| generator[column].clone());
    let rows: Vec<_> = list["generators"].as_array().unwrap().iter().map(row_of).collect();
    let expected = json!([
        ["m1", "paused", "out of credit", 2, 1, null],
        ["m2", "ready", null, null, 1, 0.05],
        ["m3", "ready", null, 0, 0, null],
    ]);
    assert_eq!(json!(rows), expected);
    assert_eq!(list["results_max"], 4);
    assert_eq!(network.send(Request::get("/v1/generators").body(Body::empty()).unwrap()).await.status, 401);
    assert_eq!(world().await.get("/v1/generators").await.json()["generators"], json!([]));
}

#[tokio::test]
async fn a_paid_image_is_counted_for_a_task_that_was_given_back() {
    let world = present(1).await;
    set_price(&world, "m1", Some(0.25)).await;
    let id = begin(&world).await;
    let mut report = json!({ "calls": { "text": 1, "image": 0 }, "pause": { "cause": "down" } });
    for calls in [0, 1, 1, 2] {
        report["spent"] = json!({ "task": id, "calls": calls });
        pull_saying(&world, 1, "text,image,heartbeat", &report).await;
    }
    let waiting = task(&world, &id).await;
    assert_eq!(json!([waiting["status"], waiting["cost"]["calls"]]), json!(["queued", 2]));
    let generator = &world.get("/v1/generators").await.json()["generators"][0];
    assert_eq!(json!([generator["text_calls"], generator["image_calls"]]), json!([1, 0]));
    pull(&world, 1).await.unwrap();
    submit_after_calls(&world, &id, 2, &[1]).await;
    assert_eq!(cost_of_key(&world).await, json!({ "calls": 2, "usd": 0.5 }));
}

#[tokio::test]
async fn a_parked_task_that_is_deleted_is_not_counted_twice() {
    for is_resumed_first in [false, true] {
        let world = present(1).await;
        let ids = world.queue(2).await;
        pull(&world, 1).await;
        let spent = json!({ "task": ids[0], "calls": 2 });
        world.report(1, &json!({ "parked": [ids[0]], "spent": spent })).await;
        submit_after_calls(&world, &ids[1], 1, &[1]).await;
        let resuming = json!({ "resumes": ids[0], "spent": spent });
        if is_resumed_first {
            world.report(1, &resuming).await;
        }
        world.act(Method::DELETE, &ids[0], "", "").await;
        world.report(1, &resuming).await;
        assert_eq!(cost_of_miner(&world).await["calls"], 3);
    }
}
