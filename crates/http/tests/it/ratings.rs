//! What moves the ratings on demand, and who gets a task by them. In virtual time.

use axum::body::Body;
use axum::http::Request;
use serde_json::{Value, json};
use sn17_core::policy::Policy;
use sn17_core::settle::Finding;
use sn17_teams::model::queue::performance::Performance;

use crate::choice::{address, pull_saying};
use crate::on_demand::{PROMPT, ask, deliver, present, pull, submit, task};
use crate::parking::{resume, take_and_park};
use crate::world::{World, miner};

const REFUSED: f64 = 0.1;
const ABILITIES: &str = "text,image,heartbeat";

/// The wins and losses of a miner before the judge.
async fn games_of(world: &World, number: u8) -> [u64; 2] {
    let board = world.get("/leaderboard").await.json();
    let row = board["rows"].as_array().unwrap().iter().find(|row| row["hotkey"] == address(number)).unwrap();
    let [duels, wins, draws] = ["duels", "wins", "draws"].map(|name| row[name].as_u64().unwrap());
    [wins, duels - wins - draws]
}

async fn without_a_judge(miners: u8) -> World {
    let mut policy = Policy::on_demand();
    policy.tasks.copies = miners;
    present(miners).await.restarted(&policy).await
}

/// A task that each of the miners has taken.
async fn task_of_all(world: &World, miners: u8) -> String {
    let id = ask(world, miners).await;
    for number in 1..=miners {
        assert_eq!(pull(world, number).await.unwrap(), id);
    }
    id
}

async fn post(world: &World, path: &str, body: &Value) {
    let request =
        Request::post(path).header("x-api-key", &world.key).header("content-type", "application/json");
    let answer = world.send(request.body(Body::from(body.to_string())).unwrap()).await;
    assert_eq!(answer.status, 200, "{}", answer.text());
}

async fn pass(world: &World, number: u8, id: &str) {
    let answer = world.send_synapse(world.submit_request(&miner(number), id, PROMPT, &[])).await;
    assert_eq!(answer.status, 200);
}

async fn crash(world: &World, number: u8, id: &str) {
    assert_eq!(pull(world, number).await.unwrap(), id);
    pull_saying(world, number, ABILITIES, &json!({ "pause": { "cause": "it crashed" }, "failed": id })).await;
}

/// The miner's generator makes an object from a control prompt. The miner takes no task yet.
async fn verify(world: &World, number: u8) {
    pull_saying(world, number, ABILITIES, &json!({ "pause": { "cause": "backoff" }, "verified": "text" }))
        .await;
}

async fn has_judge_decided(world: &World) -> bool {
    world.get("/leaderboard").await.json()["rows"][0]["level_with"] == json!([])
}

/// Which of two free miners gets a task with one result. It delivers.
///
/// A miner with a certain lead must get the task even after the reservation has ended.
async fn taker_of_one_result(world: &World, order_of_pulls: [u8; 2]) -> u8 {
    world.advance(120);
    assert_eq!([pull(world, 1).await, pull(world, 2).await], [None, None]);
    let id = ask(world, 1).await;
    if has_judge_decided(world).await || do_people_decide(world).await {
        world.advance(10);
    }
    for number in order_of_pulls {
        if pull(world, number).await.is_some() {
            deliver(world, number, &id, 0.9).await;
            return number;
        }
    }
    panic!("each leaves the task to the other")
}

async fn first_generator(world: &World) -> Value {
    world.get("/v1/generators").await.json()["generators"][0]["name"].clone()
}

async fn do_people_decide(world: &World) -> bool {
    world.get("/leaderboard").await.json()["people"]["decides"].as_bool().unwrap()
}

#[tokio::test]
async fn od_7_each_kind_of_failure_loses_once_before_or_after_the_accepted_answer() {
    for failure in ["refused", "empty", "crashes"] {
        for (order, has_library) in [([1, 2], true), ([2, 1], true), ([1, 2], false), ([2, 1], false)] {
            let world = present(2).await;
            world.set_library(&json!({ "keeps": has_library })).await;
            let id = task_of_all(&world, 2).await;
            if failure == "crashes" {
                for _ in 0..4 {
                    crash(&world, 1, &id).await;
                }
                verify(&world, 1).await;
                pull(&world, 1).await.unwrap();
            }
            for number in order {
                match (number, failure) {
                    (2, _) => deliver(&world, 2, &id, 0.9).await,
                    (_, "refused") => deliver(&world, 1, &id, REFUSED).await,
                    (_, "empty") => pass(&world, 1, &id).await,
                    _ => crash(&world, 1, &id).await,
                }
            }
            assert_eq!(games_of(&world, 1).await, [0, 1], "{failure} {order:?}");

            submit(&world, 2, &id).await;
            if failure == "empty" {
                pass(&world, 1, &id).await;
            }
            assert_eq!([pull(&world, 1).await, pull(&world, 2).await], [None, None]);
            assert_eq!(games_of(&world, 2).await, [1, 0], "{failure} {order:?}");
        }
    }
}

#[tokio::test]
async fn od_7_a_task_has_more_forfeits_than_one_commit_holds_and_needs_no_judge() {
    let world = without_a_judge(16).await;
    let id = task_of_all(&world, 16).await;
    let has_failed = |number| number == 1 || number == 16;
    for number in 1..=16 {
        deliver(&world, number, &id, if has_failed(number) { REFUSED } else { 0.9 }).await;
    }
    for number in 1..=16 {
        assert_eq!(games_of(&world, number).await, if has_failed(number) { [0, 14] } else { [2, 0] });
    }
}

#[tokio::test]
async fn od_7_a_replacement_wins_a_task_with_one_result() {
    let world = present(2).await;
    let id = ask(&world, 1).await;
    world.advance(10);
    for (number, quality) in [(1, REFUSED), (2, 0.9)] {
        assert_eq!(pull(&world, number).await.unwrap(), id);
        deliver(&world, number, &id, quality).await;
    }
    assert_eq!([games_of(&world, 1).await, games_of(&world, 2).await], [[0, 1], [1, 0]]);
}

#[tokio::test]
async fn od_7_failures_on_tasks_with_one_result_count_once_they_outweigh_the_lead() {
    for is_crash in [false, true] {
        let world = present(2).await;
        for _ in 0..4 {
            let id = task_of_all(&world, 2).await;
            deliver(&world, 1, &id, 0.95).await;
            deliver(&world, 2, &id, 0.8).await;
        }
        let mut losses = Vec::new();
        for _ in 0..10 {
            world.advance(120);
            let id = ask(&world, 1).await;
            world.advance(10);
            if is_crash {
                crash(&world, 1, &id).await;
            } else {
                assert_eq!(pull(&world, 1).await.unwrap(), id);
                deliver(&world, 1, &id, REFUSED).await;
            }
            assert_eq!(pull(&world, 2).await.unwrap(), id);
            deliver(&world, 2, &id, 0.8).await;
            verify(&world, 1).await;
            losses.push(games_of(&world, 1).await[1]);
        }
        assert!(losses[3] == 0 && losses[9] > 0, "crash: {is_crash}, {losses:?}");
    }
}

#[tokio::test]
async fn od_7_the_next_pull_rates_what_a_crash_has_left() {
    let world = present(2).await;
    let id = task_of_all(&world, 2).await;
    deliver(&world, 1, &id, REFUSED).await;
    let task_id: sn17_core::TaskId = id.parse().unwrap();
    let as_after_a_crash = |old: Option<Performance>| {
        let mut record = json!(old?);
        record["forfeits"] =
            json!([{ "task": task_id, "winner": miner(2).hotkey(), "loser": miner(1).hotkey() }]);
        serde_json::from_str(&record.to_string()).ok()
    };
    assert!(
        sn17_app::records::update(&world.store, world.app.now(), &address(1), as_after_a_crash)
            .await
            .unwrap()
    );
    tokio::join!(pull(&world, 1), pull(&world, 1), pull(&world, 1));
    assert_eq!([games_of(&world, 1).await, games_of(&world, 2).await], [[0, 1], [1, 0]]);
}

#[tokio::test]
async fn od_7_nothing_is_lost_without_a_fault() {
    for trouble in ["limit", "one crash", "away", "unscored", "cancelled", "removed", "passes late"] {
        let world = present(2).await;
        let id = task_of_all(&world, 2).await;
        match trouble {
            "limit" => {
                pull_saying(
                    &world,
                    1,
                    ABILITIES,
                    &json!({ "pause": { "cause": "20 of 20 paid calls used" } }),
                )
                .await;
            }
            "one crash" => crash(&world, 1, &id).await,
            "unscored" => {
                submit(&world, 1, &id).await;
                world.settle_next(Finding::Failed { reason: "out of memory".into() }).await;
            }
            "cancelled" => {
                deliver(&world, 1, &id, REFUSED).await;
                post(&world, &format!("/v1/tasks/{id}/cancel"), &json!({})).await;
            }
            "removed" => {
                deliver(&world, 1, &id, REFUSED).await;
                world.app.remove_member("m1").await.unwrap();
            }
            _ => world.advance(30),
        }
        deliver(&world, 2, &id, 0.9).await;
        if trouble == "passes late" {
            pass(&world, 1, &id).await;
        }
        assert_eq!([pull(&world, 1).await, pull(&world, 2).await], [None, None]);
        assert_eq!(games_of(&world, 2).await, [0, 0], "{trouble}");
        let performance: Performance = world.app.record(&address(2)).await.unwrap().unwrap();
        assert!(!performance.has_forfeits(), "{trouble}");
    }
}

#[tokio::test]
async fn od_7_a_task_that_ends_before_the_retry_is_lost_once_the_generator_is_seen_to_work() {
    for is_control_prompt in [true, false] {
        let world = without_a_judge(3).await;
        let id = task_of_all(&world, 3).await;
        crash(&world, 1, &id).await;
        deliver(&world, 2, &id, 0.9).await;
        deliver(&world, 3, &id, 0.9).await;
        pull_saying(&world, 1, ABILITIES, &json!({ "verified": "image" })).await;
        assert_eq!(games_of(&world, 1).await, [0, 0]);
        for _ in 0..2 {
            if is_control_prompt {
                verify(&world, 1).await;
            } else {
                world.advance(60);
                deliver(&world, 1, &task_of_all(&world, 1).await, 0.9).await;
            }
            tokio::join!(pull(&world, 1), pull(&world, 1));
            assert_eq!([games_of(&world, 1).await, games_of(&world, 3).await], [[0, 2], [1, 0]]);
        }
    }
}

#[tokio::test]
async fn od_7_an_outage_costs_no_rating_except_for_tasks_that_fail_in_another_run() {
    // A miner has at most 64 pending losses.
    for (count, failing_again, losses) in [(2, 0, 2), (2, 2, 2), (3, 0, 0), (3, 1, 1), (65, 65, 64)] {
        let world = present(2).await;
        world.advance(60);
        let ids = world.queue(count).await;
        for run in [&ids[..], &ids[..failing_again]] {
            for id in run {
                crash(&world, 1, id).await;
            }
            verify(&world, 1).await;
        }
        for _ in &ids {
            deliver(&world, 2, &pull(&world, 2).await.unwrap(), 0.9).await;
        }
        pull(&world, 1).await;
        assert_eq!(games_of(&world, 1).await, [0, losses], "{count} tasks, {failing_again} again");
    }
}

#[tokio::test]
async fn od_7_a_retry_or_a_cancellation_settles_an_earlier_failure() {
    for (ending, losses) in [("delivered", 0), ("refused", 1), ("cancelled", 0), ("too slow", 1)] {
        let world = without_a_judge(2).await;
        let id = task_of_all(&world, 2).await;
        crash(&world, 1, &id).await;
        verify(&world, 1).await;
        pull(&world, 1).await.unwrap();
        deliver(&world, 2, &id, 0.9).await;
        pull(&world, 1).await.unwrap();
        match ending {
            "delivered" => deliver(&world, 1, &id, 0.9).await,
            "refused" => deliver(&world, 1, &id, REFUSED).await,
            "cancelled" => post(&world, &format!("/v1/tasks/{id}/cancel"), &json!({})).await,
            _ => {}
        }
        for _ in 0..2 {
            world.run_for(600, 60).await;
            verify(&world, 1).await;
        }
        assert_eq!(games_of(&world, 1).await, [0, losses], "{ending}");
    }
}

#[tokio::test]
async fn od_7_a_failure_also_loses_to_a_late_result() {
    let world = without_a_judge(3).await;
    let id = task_of_all(&world, 3).await;
    take_and_park(&world, &id).await;
    crash(&world, 2, &id).await;
    deliver(&world, 3, &id, 0.9).await;
    world.run_for(900, 60).await;
    verify(&world, 2).await;
    assert_eq!(games_of(&world, 2).await, [0, 1]);
    resume(&world, &id).await;
    deliver(&world, 1, &id, 0.9).await;
    world.advance(600);
    pull(&world, 2).await;
    assert_eq!([games_of(&world, 1).await, games_of(&world, 2).await], [[1, 0], [0, 2]]);
}

#[tokio::test]
async fn a_better_generator_that_fails_eight_times_in_ten_gets_no_single_results_though_people_prefer_it() {
    let world = present(2).await;
    for count in 1..=50 {
        world.advance(120);
        let id = task_of_all(&world, 2).await;
        let has_delivered = count % 5 == 0;
        deliver(&world, 1, &id, if has_delivered { 0.95 } else { REFUSED }).await;
        deliver(&world, 2, &id, 0.8).await;
        if has_delivered {
            post(&world, &format!("/v1/tasks/{id}/choice"), &json!({ "verdict": "prefer", "miner": "m1" }))
                .await;
        }
        if count % 10 == 0 {
            assert_eq!(taker_of_one_result(&world, [1, 2]).await, 2, "after {count} tasks");
        }
    }
    assert_eq!(games_of(&world, 1).await, [10, 40]);
    assert!(has_judge_decided(&world).await);
    let last = &world.get("/leaderboard").await.json()["rows"][1];
    assert_eq!(json!([last["name"], last["people"]["level_with"]]), json!(["m1", []]));
    assert_eq!(first_generator(&world).await, "m2");
    assert!(!do_people_decide(&world).await);
}

#[tokio::test]
async fn od_8_people_overrule_the_judge_once_they_tell_two_miners_apart() {
    let world = present(2).await;
    let mut takers = Vec::new();
    for _ in 0..8 {
        let id = task_of_all(&world, 2).await;
        deliver(&world, 1, &id, 0.8).await;
        deliver(&world, 2, &id, 0.95).await;
        post(&world, &format!("/v1/tasks/{id}/choice"), &json!({ "verdict": "prefer", "miner": "m1" })).await;

        let taker = taker_of_one_result(&world, [1, 2]).await;
        assert_eq!(taker_of_one_result(&world, [2, 1]).await, taker);
        assert_eq!(do_people_decide(&world).await, taker == 1);
        assert_eq!(first_generator(&world).await, format!("m{taker}"));
        takers.push(taker);
    }
    assert_eq!(takers, [2, 2, 2, 2, 2, 2, 1, 1]);

    ask(&world, 1).await;
    pull(&world, 1).await.unwrap();
    let waiting = task(&world, &ask(&world, 1).await).await["waiting"].clone();
    assert!(waiting["reason"].as_str().unwrap().starts_with("it waits for m1"), "{waiting}");
}

#[tokio::test]
async fn the_higher_score_is_the_best_after_a_draw_and_without_a_judge() {
    for world in [present(2).await, without_a_judge(2).await] {
        for (quality, best) in [(REFUSED, 2), (0.91, 1)] {
            let id = task_of_all(&world, 2).await;
            deliver(&world, 2, &id, 0.9).await;
            deliver(&world, 1, &id, quality).await;
            assert_eq!(task(&world, &id).await["results"][0]["hotkey"], address(best));
        }
        assert_eq!(games_of(&world, 1).await, [0, 1]);
    }
}
