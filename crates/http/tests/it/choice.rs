//! Which miner gets a task: those that it names, or else the best that is worth waiting for. In virtual time.

use serde_json::{Value, json};
use sn17_app::KeyLimits;
use sn17_core::ss58;
use sn17_teams::model::miner::status::MinerStatus;
use sn17_wire::report::REPORT_HEADER;

use crate::on_demand::{PROMPT, ask, deliver, present, pull, task};
use crate::world::{World, miner};

pub(crate) fn address(number: u8) -> String {
    ss58::encode(&miner(number).hotkey())
}

pub(crate) async fn pull_saying(world: &World, number: u8, abilities: &str, report: &Value) -> Value {
    let mut request = world.pull_request(&miner(number));
    request.headers.push(("x-sn17-abilities", abilities.to_owned()));
    request.headers.push((REPORT_HEADER, report.to_string()));
    world.send_synapse(request).await.json()
}

/// A second passes, so that tasks keep their order.
async fn ask_of(world: &World, miners: &[&str], results: u8) -> String {
    let answer = world.create(&json!({ "prompt": PROMPT, "miners": miners, "results": results }), &[]).await;
    assert_eq!(answer.status, 202, "{}", answer.text());
    world.advance(1);
    answer.json()["id"].as_str().unwrap().to_owned()
}

/// `m2` has a certain lead over `m1`, and takes a minute for an object. Both are free.
pub(crate) async fn rated_pair() -> World {
    let mut world = present(2).await;
    world.key =
        world.app.add_key("batches", KeyLimits { hourly: Some(0), daily: Some(0) }).await.unwrap().text;
    for _ in 0..11 {
        let id = ask(&world, 2).await;
        pull(&world, 1).await.unwrap();
        pull(&world, 2).await.unwrap();
        deliver(&world, 1, &id, 0.8).await;
        world.advance(60);
        deliver(&world, 2, &id, 0.95).await;
    }
    assert_eq!(world.get("/leaderboard").await.json()["rows"][0]["level_with"], json!([]));
    assert_eq!([pull(&world, 1).await, pull(&world, 2).await], [None, None]);
    world
}

async fn batch_of(world: &World, count: usize, miners: &[&str]) -> Vec<String> {
    let mut ids = Vec::new();
    for _ in 0..count {
        ids.push(ask_of(world, miners, 1).await);
    }
    // A cursor passes no younger task.
    world.advance(10);
    ids
}

/// The task behind which a miner's next search begins.
async fn cursor_of(world: &World, number: u8) -> Option<String> {
    let miner: MinerStatus = world.app.record(&address(number)).await.unwrap()?;
    miner.cursors.start().map(|cursor| cursor.after.task.to_string())
}

#[tokio::test]
async fn od_3_only_the_named_miners_get_a_task_and_it_ends_with_them() {
    for (quality, status) in [(0.9, "succeeded"), (0.1, "failed")] {
        let world = present(3).await;
        let id = ask_of(&world, &["M2", &address(3), "m3"], 4).await;
        assert_eq!(task(&world, &id).await["miners"], json!(["m2", "m3"]));
        for number in [2, 3] {
            assert_eq!(pull(&world, 1).await, None);
            assert_eq!(pull(&world, number).await.unwrap(), id);
            deliver(&world, number, &id, quality).await;
        }
        assert_eq!(world.get(&format!("/v1/tasks/{id}")).await.json()["status"], status);
    }
}

#[tokio::test]
async fn a_wrong_choice_is_refused_with_the_right_names_and_costs_no_quota() {
    let mut world = present(3).await;
    world.key = world.app.add_key("one", KeyLimits { hourly: Some(1), daily: Some(1) }).await.unwrap().text;
    pull_saying(&world, 3, "image", &json!({})).await;
    for (miners, fault) in [
        (json!(["m1", "meshy"]), "there is no generator"),
        (json!([address(9)]), "there is no generator"),
        (json!(["xym2"]), "(did you mean `m2`?)"),
        (json!(["m3"]), "m3 cannot take text prompts"),
    ] {
        let answer = world.create(&json!({ "prompt": PROMPT, "miners": miners }), &[]).await;
        let text = answer.text();
        assert_eq!(answer.status, 422, "{text}");
        assert!(text.contains(fault) && text.contains("for text prompts, choose from m1, m2\""), "{text}");
    }
    ask_of(&world, &["m3", "m1"], 1).await;
}

#[tokio::test]
async fn a_refusal_names_20_miners() {
    for (miners, end) in [(20, "m20\""), (21, "m20 and the others")] {
        let answer = present(miners).await.create(&json!({ "prompt": PROMPT, "miners": ["x"] }), &[]).await;
        assert!(answer.text().contains(end), "{}", answer.text());
    }
}

#[tokio::test]
async fn a_repeated_request_must_mean_the_same_miners() {
    let world = present(3).await;
    let send = async |miners: Value| {
        world.create(&json!({ "prompt": PROMPT, "miners": miners }), &[("idempotency-key", "once")]).await
    };
    let id = send(json!(["m1", "m2"])).await.json()["id"].as_str().unwrap().to_owned();
    world.app.remove_member("m1").await.unwrap();
    world.app.rename_member("m2", "new").await.unwrap();
    for same in [json!(["m1", "m2"]), json!(["new", address(1)])] {
        assert_eq!(send(same).await.json()["id"], id);
    }
    for other in [json!([]), json!(["m1"]), json!(["m1", "m2", "m3"]), json!(["m1", "m2", "x"])] {
        assert_eq!(send(other).await.status, 422);
    }
}

#[tokio::test]
async fn a_task_goes_to_nobody_else_when_its_miner_is_away_or_removed() {
    let world = present(2).await;
    let asked =
        world.create(&json!({ "prompt": PROMPT, "miners": ["m2"], "queue_secs": 100 }), &[]).await.json();
    let id = asked["id"].as_str().unwrap();
    let assert_blocked = async |reason: &str| {
        assert_eq!(pull(&world, 1).await, None);
        let waiting = task(&world, id).await["waiting"].clone();
        assert!(
            waiting["blocked"] == true && waiting["reason"].as_str().unwrap().starts_with(reason),
            "{waiting}"
        );
        assert_eq!(world.get("/v1/tasks").await.json()["tasks"][0]["waiting"], waiting);
    };
    world.advance(50);
    assert_blocked("m2 is away").await;
    world.app.remove_member("m2").await.unwrap();
    assert_blocked("none of the selected generators is available").await;
    world.advance(50);
    assert_eq!(task(&world, id).await["failure"], "none of the selected generators (m2) is still available");
}

#[tokio::test]
async fn a_miner_passes_1100_tasks_of_another_and_leaves_it_nothing_behind_them() {
    let world = rated_pair().await;
    // This one suits `m1`, so that only a shortcut gets past it.
    let first = ask_of(&world, &[], 1).await;
    let others = batch_of(&world, 1100, &["m2"]).await;
    assert_eq!(pull(&world, 2).await.unwrap(), first);
    for is_first_open in [true, false] {
        assert_eq!([pull(&world, 1).await, pull(&world, 1).await], [None, None]);
        assert_eq!(cursor_of(&world, 1).await.as_ref(), others.last());
        for miners in [&["m1"][..], &[]] {
            let id = ask_of(&world, miners, 1).await;
            assert_eq!(pull(&world, 1).await.unwrap(), id);
            deliver(&world, 1, &id, 0.9).await;
        }
        if is_first_open {
            world.advance(60);
            deliver(&world, 2, &first, 0.9).await;
            assert_eq!(pull(&world, 2).await.unwrap(), others[0]);
        }
    }
}

#[tokio::test]
async fn the_best_miner_makes_a_whole_batch_while_the_fastest_idles_at_its_usual_pace() {
    let world = rated_pair().await;
    let ids = batch_of(&world, 40, &[]).await;
    for (made, id) in ids.iter().enumerate() {
        assert_eq!(&pull(&world, 2).await.unwrap(), id);
        for _ in 0..6 {
            world.advance(25);
            pull(&world, 2).await;
            let reply = pull_saying(&world, 1, "text,image,heartbeat", &json!({})).await;
            assert_eq!(reply["cooldown_until"], world.app.now().secs() + 4, "{reply}");
        }
        if made == 0 {
            let reason = "it waits for m2, which is rated higher than the free generators";
            assert_eq!(task(&world, &ids[39]).await["waiting"]["reason"], reason);
            assert_eq!(cursor_of(&world, 1).await.as_ref(), ids.last());
        }
        deliver(&world, 2, id, 0.9).await;
        assert_eq!(pull(&world, 1).await, None, "also between two of its tasks");
    }
}

#[tokio::test]
async fn od_2_a_batch_does_not_wait_for_a_best_miner_that_falters() {
    for trouble in ["paused", "away", "late", "removed", "refused"] {
        let world = rated_pair().await;
        let ids = batch_of(&world, 12, &[]).await;
        assert_eq!(pull(&world, 2).await.unwrap(), ids[0]);
        assert_eq!(pull(&world, 1).await, None);
        match trouble {
            "paused" => {
                drop(pull_saying(&world, 2, "text", &json!({ "pause": { "cause": "no credit" } })).await);
            }
            "away" => world.advance(30),
            "late" => {
                for _ in 0..9 {
                    assert_eq!(pull(&world, 1).await, None);
                    world.advance(20);
                    pull(&world, 2).await;
                }
            }
            "removed" => drop(world.app.remove_member("m2").await.unwrap()),
            _ => {
                deliver(&world, 2, &ids[0], 0.1).await;
                world.advance(60);
                assert_eq!(pull(&world, 2).await.unwrap(), ids[1]);
            }
        }
        assert_eq!(pull(&world, 1).await.as_ref(), ids.first(), "{trouble}");
    }
}
