//! A network whose miners work only for clients, in virtual time.

use std::convert::identity;

use axum::body::Body;
use axum::http::Request;
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use serde_json::{Value, json};
use sn17_app::ports::Queue as _;
use sn17_app::{App, Judge, JudgeError, JudgeKind, MemberError, MemberRejection, Question, Weighed};
use sn17_core::judging::Answer;
use sn17_core::ledger::QueueName;
use sn17_core::policy::Policy;
use sn17_core::random::mix;

use crate::world::{World, measured, miner, world_on_demand};

pub(crate) const PROMPT: &str = "a secret chair";
const OURS: &str = "text,image,heartbeat";

async fn pull_with(world: &World, number: u8, abilities: Option<&str>) -> Value {
    let mut request = world.pull_request(&miner(number));
    request.headers.extend(abilities.map(|list| ("x-sn17-abilities", list.to_owned())));
    world.send_synapse(request).await.json()
}

pub(crate) async fn pull(world: &World, number: u8) -> Option<String> {
    pull_with(world, number, Some(OURS)).await["task"]["id"].as_str().map(str::to_owned)
}

/// Every miner pulls; returns those that get a task.
async fn takers(world: &World, miners: u8) -> Vec<u8> {
    let mut takers = Vec::new();
    for number in 1..=miners {
        takers.extend(pull(world, number).await.map(|_| number));
    }
    takers
}

pub(crate) async fn present(miners: u8) -> World {
    let world = world_on_demand(miners, identity).await;
    assert!(takers(&world, miners).await.is_empty());
    world
}

pub(crate) async fn ask(world: &World, results: u8) -> String {
    let request =
        Request::post("/v1/tasks").header("x-api-key", &world.key).header("content-type", "application/json");
    let body = Body::from(json!({ "prompt": PROMPT, "results": results }).to_string());
    world.send(request.body(body).unwrap()).await.json()["id"].as_str().unwrap().to_owned()
}

pub(crate) async fn task(world: &World, id: &str) -> Value {
    world.app.sweep().await.unwrap();
    world.get(&format!("/v1/tasks/{id}")).await.json()
}

pub(crate) async fn submit(world: &World, number: u8, id: &str) {
    assert_eq!(
        world.send_synapse(world.submit_request(&miner(number), id, PROMPT, &[number])).await.status,
        200
    );
}

struct NeverAsked;

#[async_trait::async_trait]
impl Judge for NeverAsked {
    async fn ask(&self, _: &Question) -> Result<Answer, JudgeError> {
        panic!("a result is scored a second time")
    }

    fn kind(&self) -> JudgeKind {
        JudgeKind::BuiltIn
    }
}

pub(crate) async fn deliver(world: &World, number: u8, id: &str, quality: f64) {
    submit(world, number, id).await;
    world.settle_next(measured(quality, false).0).await;
    judge_all(world).await;
}

/// Each verdict of the judge is committed twice.
pub(crate) async fn judge_all(world: &World) {
    while let Some(delivery) = world.store.receive(QueueName::Judging, 1, 60, 0).await.unwrap().pop() {
        let Weighed::Found(judgement) = world.app.weigh(&delivery, Some(&NeverAsked)).await.unwrap() else {
            panic!("no verdict")
        };
        world.app.pronounce(&judgement).await.unwrap();
        world.app.pronounce(&judgement).await.unwrap();
        world.store.ack(&delivery.receipt).await.unwrap();
    }
}

#[tokio::test]
async fn od_1_an_idle_hour_brings_no_task_duel_or_violation() {
    let world = present(2).await;
    for step in 0..900 {
        let reply = pull_with(&world, if step % 2 == 0 { 1 } else { 2 }, None).await;
        assert!(reply["task"].is_null() && reply["cooldown_violations"] == 0, "{reply}");
        assert_eq!(reply["cooldown_until"], world.app.now().secs() + 4);
        assert_eq!(world.app.make_duels().await.unwrap(), 0);
        world.advance(4);
    }
}

#[tokio::test]
async fn od_3_a_task_that_nobody_can_answer_ends_at_once() {
    let world = world_on_demand(0, identity).await;
    for reason in ["no generator is online", "no online generator accepts text prompts"] {
        let answer = world.get(&format!("/v1/tasks/{}", ask(&world, 1).await)).await;
        assert!(answer.json()["failure"].as_str().unwrap().starts_with(reason), "{}", answer.text());
        world.app.add_member("m1", miner(1).hotkey()).await.unwrap();
        pull_with(&world, 1, Some("image")).await;
    }
}

#[tokio::test]
async fn od_2_another_gets_the_task_of_a_miner_that_vanishes_or_is_removed() {
    for (abilities, secs) in [(Some(OURS), 30), (None, 120), (None, 1)] {
        let world = world_on_demand(2, identity).await;
        pull(&world, 1).await;
        let id = ask(&world, 1).await;
        assert_eq!(pull_with(&world, 1, abilities).await["task"]["id"], id);
        world.advance(secs - 1);
        assert_eq!(pull(&world, 2).await, None);
        world.advance(1);
        if secs == 1 {
            world.app.remove_member("m1").await.unwrap();
        }
        assert!(pull_with(&world, 2, Some("image")).await["task"].is_null());
        assert_eq!(pull(&world, 2).await.unwrap(), id);
        deliver(&world, 2, &id, 0.9).await;
        assert_eq!(task(&world, &id).await["status"], "succeeded");
        assert_eq!(pull(&world, 1).await, None, "nobody waits for it any more");
    }
}

#[tokio::test]
async fn od_3_a_task_outlasts_a_restart_slow_scoring_and_its_miners_absence() {
    let world = present(1).await;
    let first = ask(&world, 1).await;
    world.advance(1);
    let second = ask(&world, 1).await;
    world.advance(600);
    world.app.resume().await.unwrap();
    world.advance(29);
    assert_eq!(task(&world, &first).await["status"], "queued");
    submit(&world, 1, &pull(&world, 1).await.unwrap()).await;
    assert_eq!(pull(&world, 1).await.unwrap(), second, "without a cooldown or a verdict");
    world.advance(30);
    assert_eq!(task(&world, &second).await["waiting"]["miners"][0]["state"], "away");
    world.settle_next(measured(0.9, false).0).await;
    assert_eq!(task(&world, &first).await["status"], "succeeded");
    deliver(&world, 1, &pull(&world, 1).await.unwrap(), 0.9).await;
    assert_eq!(task(&world, &second).await["status"], "succeeded");
}

#[tokio::test]
async fn od_2_hanging_generators_are_replaced_three_times() {
    let world = present(5).await;
    let id = ask(&world, 1).await;
    for holders in [1, 2, 3, 4, 4] {
        for _ in 0..5 {
            takers(&world, 5).await;
            world.advance(20);
        }
        assert_eq!(takers(&world, 5).await.len(), holders);
        world.advance(20);
    }
    deliver(&world, takers(&world, 5).await[0], &id, 0.9).await;
    assert_eq!(task(&world, &id).await["status"], "succeeded", "a result waits for no late miner");
}

#[tokio::test]
async fn open_tasks_outlast_a_change_of_policy() {
    let policy = |name| {
        let mut policy = Policy::named(name).unwrap();
        policy.submissions.wait_secs = 0;
        policy
    };
    for [before, after] in [["on-demand", "small"], ["small", "on-demand"]] {
        let world = present(2).await.restarted(&policy(before)).await;
        let held = ask(&world, 1).await;
        world.advance(10);
        assert_eq!(pull(&world, 1).await.unwrap(), held);
        let waiting = ask(&world, 1).await;
        let world = world.restarted(&policy(after)).await;
        world.advance(10);
        for (number, id) in [(1, held), (2, waiting)] {
            assert_eq!(pull(&world, number).await.unwrap(), id, "{after}");
            deliver(&world, number, &id, 0.9).await;
            assert_eq!(task(&world, &id).await["status"], "succeeded", "{after}");
        }
    }
}

#[tokio::test]
async fn the_leaderboard_counts_a_miners_last_100_tasks() {
    let world = present(1).await;
    for count in 1..=101 {
        ask(&world, 1).await;
        deliver(&world, 1, &pull(&world, 1).await.unwrap(), if count == 1 { 0.1 } else { 0.9 }).await;
        let work = world.app.ranking().await.unwrap().rows.remove(0).work.unwrap();
        assert_eq!((work.tasks, work.accepted_share == Some(1.0)), (count.min(100), count > 100));
    }
}

#[tokio::test]
async fn the_leaderboard_is_live_for_up_to_32_miners() {
    for (miners, shown) in [(32, 31), (33, 33)] {
        let world = world_on_demand(miners, identity).await;
        world.app.note_leaderboard().await.unwrap();
        world.app.remove_member("m1").await.unwrap();
        assert_eq!(world.app.ranking().await.unwrap().rows.len(), shown);
    }
}

#[tokio::test]
async fn refused_results_reach_their_client_and_their_miner_backs_off() {
    let world = present(1).await;
    for pause in [1, 1, 1, 5, 10, 20, 40, 80, 120, 120] {
        let id = ask(&world, 1).await;
        deliver(&world, 1, &pull(&world, 1).await.unwrap(), 0.1).await;
        let task = task(&world, &id).await;
        assert!(task["failure"].as_str().unwrap().contains("below the threshold"), "{task}");
        let file = world.get(task["refused"][0]["file"].as_str().unwrap()).await;
        assert_eq!((file.header("x-sn17-refused"), &file.body[..]), ("true", &[1][..]));
        assert_eq!(pull_with(&world, 1, None).await["cooldown_until"], world.app.now().secs() + pause);
        world.advance(pause);
    }
}

#[tokio::test]
async fn od_4_a_comparison_moves_two_ratings_once_and_the_winner_is_preferred() {
    let world = present(2).await;
    let id = ask(&world, 2).await;
    assert_eq!(takers(&world, 2).await, [1, 2]);
    world.advance(3);
    deliver(&world, 1, &id, 0.8).await;
    assert_eq!(
        world.get(task(&world, &id).await["results"][0]["splats"]["spz"].as_str().unwrap()).await.body,
        [1]
    );
    deliver(&world, 2, &id, 0.95).await;
    let best = &world.get("/leaderboard").await.json()["rows"][0];
    assert_eq!(
        json!([best["name"], best["duels"], best["accepted_share"], best["median_secs"]]),
        json!(["m2", 1, 1.0, 3.0])
    );
    let hotkey = best["hotkey"].as_str().unwrap();
    for path in
        ["/duels".to_owned(), format!("/leaderboard/{hotkey}/history"), format!("/v1/miners/{hotkey}")]
    {
        let answer = world.get(&path).await;
        assert!(answer.status == 200 && !answer.text().contains("secret") && !answer.text().contains(&id));
    }
    let mut of_loser = 0;
    for _ in 0..60 {
        takers(&world, 2).await;
        let id = ask(&world, 1).await;
        let [taker] = takers(&world, 2).await[..] else { panic!("not one miner") };
        of_loser += u32::from(taker == 1);
        deliver(&world, taker, &id, 0.9).await;
    }
    assert_eq!(of_loser, 0);
}

#[tokio::test]
async fn a_task_wakes_one_of_256_held_pulls() {
    let world = world_on_demand(255, App::with_held_pulls).await;
    world.app.add_member("m0", miner(0).hotkey()).await.unwrap();
    assert!(matches!(world.app.invite("more", 1).await, Err(MemberError::Rejected(MemberRejection::Full))));
    let mut pulls: FuturesUnordered<_> = (0..=255).map(|number| pull(&world, number)).collect();
    let client = async {
        while !world.app.ranking().await.unwrap().rows.iter().all(|row| row.work.as_ref().unwrap().present) {
            tokio::task::yield_now().await;
        }
        ask(&world, 1).await
    };
    let (first, id) = tokio::join!(pulls.next(), client);
    assert_eq!(first, Some(Some(id)));
    world.app.leave();
    assert!(pulls.all(async |task| task.is_none()).await);
}

#[tokio::test]
#[ignore = "plays seasons of many tasks; `cargo xtask ci long` runs it"]
async fn a_season_orders_five_generators() {
    for seed in 0..if std::env::var_os("SN17_FULL").is_some() { 20 } else { 2 } {
        let ordered_after = season(seed).await;
        println!("in the right order from task {ordered_after} on");
        assert!(ordered_after <= 80, "{ordered_after}");
    }
}

/// Each generator's quality is 0.04 above the last one's, and varies by 0.04 either way.
async fn season(seed: u64) -> u64 {
    let (world, mut ordered_after) = (present(5).await, 0);
    for count in 1..=100 {
        let id = ask(&world, 4).await;
        for number in takers(&world, 5).await {
            let noise = f64::from(mix(1000 * seed + 8 * count + u64::from(number)).to_le_bytes()[0]) / 255.0;
            deliver(&world, number, &id, 0.72 + 0.04 * f64::from(number) + 0.08 * noise).await;
        }
        world.advance(10);
        assert!(takers(&world, 5).await.is_empty());
        let names = world.app.ranking().await.unwrap().rows.into_iter().map(|row| row.name.unwrap());
        if names.ne(["m5", "m4", "m3", "m2", "m1"]) {
            ordered_after = count + 1;
        }
    }
    ordered_after
}
