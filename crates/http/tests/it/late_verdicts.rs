//! What a miner learns through `PullVerdicts`, and what its page says of its session. In virtual time.

use serde_json::{Value, json};
use sn17_core::policy::Policy;
use sn17_core::settle::Finding;
use sn17_core::{TaskId, ss58};
use sn17_wire::synapse::DendriteRequest;

use crate::world::{Answer, World, miner, options, world, world_with};

async fn pull_verdicts(world: &World, number: u8, tasks: &str) -> Answer {
    let mut request = DendriteRequest { path: "/PullVerdicts", ..world.pull_request(&miner(number)) };
    request.headers.push(("x-sn17-task-id", tasks.to_owned()));
    world.send_synapse(request).await
}

async fn status_of(world: &World, number: u8) -> Value {
    let path = format!("/v1/miners/{}", ss58::encode(&miner(number).hotkey()));
    world.get(&path).await.json()["status"].take()
}

#[tokio::test]
async fn a_miner_learns_a_late_rejection_and_its_longer_cooldown_without_a_violation() {
    let mut policy = Policy::default();
    policy.submissions.wait_secs = 0;
    let world = world_with(policy, options()).await;
    let (task, prompt) = world.pull(&miner(1)).await;
    let submitted =
        world.send_synapse(world.submit_request(&miner(1), &task, &prompt, b"noise")).await.json();
    let pending = pull_verdicts(&world, 1, &task).await.json();
    let outcome =
        json!({ "task_id": task, "verdict": "pending", "score": null, "models": null, "reason": null });
    let cooldown_until = &submitted["cooldown_until"];
    assert_eq!(pending, json!({ "cooldown_until": cooldown_until, "submissions": [outcome], "duels": [] }));

    world.settle_next(Finding::Invalid { reason: "not a splat".to_owned() }).await;
    let late = pull_verdicts(&world, 1, &task).await.json();
    let outcome = &late["submissions"][0];
    assert_eq!([&outcome["verdict"], &outcome["reason"]], ["rejected", "not a splat"]);
    assert!(outcome["remedy"].as_str().unwrap().contains("sn17 spz convert"), "{outcome}");
    assert!(late["cooldown_until"].as_u64() > cooldown_until.as_u64(), "{late}");
    assert_eq!(status_of(&world, 1).await["violations"], 0);
    assert_eq!(pull_verdicts(&world, 2, &task).await.json()["submissions"], json!([]), "DU-3");
}

#[tokio::test]
async fn strangers_and_malformed_lists_are_refused() {
    let world = world().await;
    let list = |count| (0..count).map(|id| TaskId(id).to_string()).collect::<Vec<_>>().join(",");
    for (number, tasks, status) in
        [(1, list(16), 200), (1, list(17), 400), (1, "robot".to_owned(), 400), (9, list(1), 403)]
    {
        assert_eq!(pull_verdicts(&world, number, &tasks).await.status, status, "{tasks}");
    }
}

#[tokio::test]
async fn a_miners_status_follows_its_session() {
    let world = world().await;
    assert_eq!(status_of(&world, 9).await["state"], "unregistered");
    assert_eq!(status_of(&world, 1).await["state"], "never_pulled");
    let (task, prompt) = world.pull(&miner(1)).await;
    assert_eq!(status_of(&world, 1).await["state"], "working");
    let submitted = world.send_synapse(world.submit_request(&miner(1), &task, &prompt, b"")).await.json();
    world.send_synapse(world.pull_request(&miner(1))).await;
    let expected = json!({
        "state": "cooldown", "last_pull": world.app.now().secs(), "cooldown_until": submitted["cooldown_until"],
        "violations": 1, "violations_allowed": 100, "generation_secs": null,
    });
    assert_eq!(status_of(&world, 1).await, expected);
    world.advance(3600);
    assert_eq!(status_of(&world, 1).await["state"], "offline");
}
