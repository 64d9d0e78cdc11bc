//! The operators' view of the network at a glance.

use axum::body::Body;
use axum::http::Request;
use serde_json::{Value, json};
use sn17_app::StatusScope;
use sn17_core::policy::Policy;
use sn17_core::settle::Finding;
use sn17_core::ss58;
use sn17_http::{HttpOptions, Observer};
use sn17_wire::status::SettledSubmission;

use crate::world::{ADMIN_KEY, World, measured, miner, options, world, world_with};

async fn status(world: &World) -> Value {
    let request = Request::get("/admin/status").header("x-admin-key", ADMIN_KEY).body(Body::empty());
    let answer = world.send(request.unwrap()).await;
    assert!(!answer.text().contains("robot"), "a client's prompt is nobody else's business");
    // health.rs tests these fields.
    let mut status = answer.json();
    status.as_object_mut().unwrap().retain(|name, _| !["health", "warnings"].contains(&name.as_str()));
    status
}

#[tokio::test]
async fn the_status_tells_what_waits_who_is_there_and_the_last_verdicts() {
    let world = world().await;
    let task = world.task("a robot").await.to_string();
    world.advance(100);
    let (good, score) = measured(0.9, false);
    world.deliver(&miner(1), b"a splat", good).await;
    world.advance(5);
    let invalid = Finding::Invalid { reason: "not a splat".to_owned() };
    world.deliver(&miner(2), b"no splat", invalid).await;
    let settled = |secs_ago: u64, number: u8, verdict: &str| {
        let (time, miner) = (world.app.now().secs() - secs_ago, ss58::encode(&miner(number).hotkey()));
        json!({ "time": time, "task": task, "miner": miner, "verdict": verdict })
    };
    let (mut accepted, mut rejected) = (settled(5, 1, "accepted"), settled(0, 2, "rejected"));
    (accepted["score"], accepted["models"]) = (json!(score), json!("original"));
    rejected["reason"] = json!("not a splat");
    let expected = json!({
        "version": env!("CARGO_PKG_VERSION"), "uptime_secs": 105, "open_tasks": 1, "scoring": 0, "judging": 0,
        "dead_letters": 0, "miners": 3, "active_miners": 2, "verdicts": [rejected, accepted], "errors": [],
    });
    assert_eq!(status(&world).await, expected);

    let (id, prompt) = world.pull(&miner(3)).await;
    world.send_synapse(world.submit_request(&miner(3), &id, &prompt, b"")).await;
    assert_eq!(status(&world).await["verdicts"][0], settled(0, 3, "empty"));
    world.advance(3595);
    assert_eq!(status(&world).await["active_miners"], 2, "the first one pulled an hour ago");
}

#[tokio::test]
async fn a_process_among_many_leaves_out_what_only_it_remembers() {
    let options = HttpOptions { observer: Some(Observer::new(|_| {})), ..options() };
    let world = world_with(Policy::default(), options).await;
    world.task("a robot").await;
    let expected = json!({
        "version": env!("CARGO_PKG_VERSION"), "open_tasks": 1, "scoring": 0, "judging": 0, "dead_letters": 0,
        "miners": 3, "active_miners": 0, "verdicts": [],
    });
    assert_eq!(status(&world).await, expected);
}

#[tokio::test]
async fn a_process_among_many_finds_the_same_last_verdicts_in_the_ledger() {
    let options = HttpOptions { observer: Some(Observer::new(|_| {})), ..options() };
    let world = world_with(Policy::default(), options).await;
    // More than are shown, and of one miner more than its latest pages hold.
    for turn in 0..60 {
        let invalid = Finding::Invalid { reason: format!("fault {turn}") };
        let finding = if turn % 4 == 0 { invalid } else { measured(0.9, false).0 };
        let number = if turn % 7 == 0 { 2 } else { 1 };
        world.deliver(&miner(number), format!("splat {turn}").as_bytes(), finding).await;
        world.advance(4000);
    }
    let remembered = world.app.network_status(StatusScope::Process).await.unwrap().verdicts.unwrap();
    let expected: Vec<_> =
        remembered.into_iter().map(|verdict| SettledSubmission { task: String::new(), ..verdict }).collect();
    assert_eq!(expected.len(), 50);
    assert_eq!(status(&world).await["verdicts"], json!(expected));
}
