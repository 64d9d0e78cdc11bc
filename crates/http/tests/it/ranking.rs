//! On demand, the results' rankings decide instead of their scores.

use serde_json::{Value, json};
use sn17_app::ports::Queue as _;
use sn17_app::{Scored, Scorer, ScoringJob};
use sn17_core::ledger::QueueName;
use sn17_core::policy::Policy;
use sn17_core::settle::Finding;
use sn17_core::ss58;
use sn17_core::state::{Doubt, Ranking};
use sn17_store::conformance::work;

use crate::on_demand::{ask, judge_all, present, pull, submit, task};
use crate::world::{World, measured, miner};

/// Reports this value for all four metrics, and this ranking.
struct Ranked(f64, Option<Ranking>);

#[async_trait::async_trait]
impl Scorer for Ranked {
    async fn score(&self, _: ScoringJob) -> Scored {
        Scored { ranking: self.1.clone(), ..measured(self.0, false).0.into() }
    }
}

fn ranked(metric: f64, agreement: f64, quality: f64) -> Ranked {
    Ranked(
        metric,
        Some(Ranking { alignment: metric, agreement, quality, damage: None, flaw: None, doubts: Vec::new() }),
    )
}

/// Runs a task in which miner 1 delivers the first result, and so on. Returns the task's id.
async fn run_task(world: &World, results: &[impl Scorer]) -> String {
    let id = ask(world, u8::try_from(results.len()).unwrap()).await;
    world.advance(world.app.on_demand().unwrap().reserve_secs);
    for (number, _) in (1..).zip(results) {
        assert_eq!(pull(world, number).await.as_ref(), Some(&id));
    }
    for (number, scorer) in (1..).zip(results) {
        submit(world, number, &id).await;
        let delivery = world.store.receive(QueueName::Scoring, 1, 60, 10).await.unwrap().remove(0);
        work::score(&world.app, &delivery, scorer).await.unwrap();
        world.store.ack(&delivery.receipt).await.unwrap();
        judge_all(world).await;
    }
    id
}

/// The miners' numbers, best first. The download of the best result must agree, and so must the list.
async fn order(world: &World, id: &str) -> Vec<u8> {
    let task = task(world, id).await;
    assert_eq!((&task["status"], &task["results"][0]["best"]), (&json!("succeeded"), &json!(true)));
    let order = numbers(&task);
    assert_eq!(numbers(&world.get("/v1/tasks").await.json()["tasks"][0]), order);
    assert_eq!(world.get(&format!("/get_result?id={id}")).await.body[..], [order[0]]);
    order
}

fn numbers(task: &Value) -> Vec<u8> {
    let number = |result: &Value| (1..=3).find(|&number| result["hotkey"] == address(number)).unwrap();
    task["results"].as_array().unwrap().iter().map(number).collect()
}

fn address(number: u8) -> String {
    ss58::encode(&miner(number).hotkey())
}

#[tokio::test]
async fn the_result_that_follows_the_prompt_beats_a_higher_score() {
    let world = present(2).await;
    let id = run_task(&world, &[ranked(0.95, 0.6, 0.83), ranked(0.8, 1.4, 0.8)]).await;
    assert_eq!(order(&world, &id).await, [2, 1]);
    assert!(task(&world, &id).await["too_close"].is_null());
}

#[tokio::test]
async fn details_do_not_put_a_broken_result_first_with_and_without_a_judge() {
    for world in [present(2).await, present(2).await.restarted(&Policy::on_demand()).await] {
        let id = run_task(&world, &[ranked(0.95, 5.0, 0.5), ranked(0.8, 1.0, 0.8)]).await;
        assert_eq!(order(&world, &id).await, [2, 1]);
    }
}

#[tokio::test]
async fn the_judge_uses_the_strict_quality() {
    let world = present(2).await;
    let id = run_task(&world, &[ranked(0.95, 1.0, 0.3), ranked(0.8, 1.0, 0.6)]).await;
    assert_eq!(order(&world, &id).await, [2, 1]);
}

#[tokio::test]
async fn the_score_breaks_no_draw() {
    let world = present(3).await;
    let results = [ranked(0.9, 1.0, 0.8), ranked(0.85, 1.02, 0.8), ranked(0.8, 1.04, 0.8)];
    let id = run_task(&world, &results).await;
    assert_eq!(order(&world, &id).await, [3, 2, 1]);
    assert_eq!(task(&world, &id).await["too_close"], true);
}

#[tokio::test]
async fn the_higher_merit_of_a_draw_meets_the_next_result() {
    let world = present(3).await;
    let results = [ranked(0.9, 1.0, 0.8), ranked(0.85, 1.04, 0.8), ranked(0.8, 1.0, 0.5)];
    let id = run_task(&world, &results).await;
    assert_eq!(order(&world, &id).await, [2, 1, 3]);
}

#[tokio::test]
async fn the_right_subject_beats_the_right_colour_with_and_without_a_judge() {
    for world in [present(2).await, present(2).await.restarted(&Policy::on_demand()).await] {
        let id = run_task(&world, &[ranked(0.65, 1.5, 0.8), ranked(1.0, -2.0, 0.8)]).await;
        assert_eq!(order(&world, &id).await, [2, 1]);
    }
}

#[tokio::test]
async fn without_a_judge_the_last_results_ranking_counts_too() {
    let world = present(2).await.restarted(&Policy::on_demand()).await;
    assert!(!world.app.policy().judge.enabled);
    let id = run_task(&world, &[ranked(0.95, 0.6, 0.8), ranked(0.8, 1.4, 0.8)]).await;
    assert_eq!(order(&world, &id).await, [2, 1]);
    assert!(task(&world, &id).await["too_close"].is_null());
}

#[tokio::test]
async fn scores_decide_if_one_result_has_no_ranking() {
    let world = present(2).await;
    let id = run_task(&world, &[ranked(0.8, 2.0, 1.0), Ranked(0.81, None)]).await;
    assert_eq!(order(&world, &id).await, [2, 1]);
}

#[tokio::test]
async fn a_doubtful_result_is_delivered_with_warnings() {
    let world = present(1).await;
    let doubts = vec![Doubt::MissingColour("red".to_owned()), Doubt::WeakMatch];
    let id = run_task(
        &world,
        &[Ranked(
            0.9,
            Some(Ranking { alignment: 0.9, agreement: 0.4, quality: 0.8, damage: None, flaw: None, doubts }),
        )],
    )
    .await;
    assert_eq!(order(&world, &id).await, [1]);
    let warnings = world.warnings(&id).await;
    assert_eq!([&warnings[0]["code"], &warnings[1]["code"]], ["wrong_colour", "doubtful_match"]);
    assert_eq!(warnings[0]["hotkey"], address(1));
    assert!(warnings[0]["message"].as_str().unwrap().contains("asks for red"), "{warnings}");
}

/// Finds a good object, and a prompt that names nothing.
struct Unchecked;

#[async_trait::async_trait]
impl Scorer for Unchecked {
    async fn score(&self, _: ScoringJob) -> Scored {
        let mut finding = measured(0.9, false).0;
        if let Finding::Measured { metrics, .. } = &mut finding {
            metrics.alignment = 0.0;
        }
        let ranking =
            ranked(0.0, 0.0, 0.9).1.map(|ranking| Ranking { doubts: vec![Doubt::Unchecked], ..ranking });
        let mut scored = Scored { ranking, ..finding.into() };
        scored.remarks.is_unchecked = true;
        scored
    }
}

#[tokio::test]
async fn a_result_for_an_unchecked_prompt_is_delivered_with_a_warning() {
    let world = present(1).await;
    let id = run_task(&world, &[Unchecked]).await;
    assert_eq!(order(&world, &id).await, [1]);
    let warnings = world.warnings(&id).await;
    assert_eq!(warnings[0]["code"], "doubtful_match");
    assert!(warnings[0]["message"].as_str().unwrap().contains("could not be checked"), "{warnings}");
}

#[tokio::test]
async fn a_loser_comes_before_the_result_that_it_has_beaten() {
    let world = present(3).await;
    // The first result has a higher score and merit than the second, but loses by its quality.
    let id =
        run_task(&world, &[ranked(0.95, 1.25, 0.5), ranked(0.8, 1.0, 0.54), ranked(0.8, 1.0, 0.9)]).await;
    assert_eq!(order(&world, &id).await, [3, 2, 1]);
    let all = world.get(&format!("/get_result?id={id}&all=true")).await;
    let mut archive = zip::ZipArchive::new(std::io::Cursor::new(all.body)).unwrap();
    assert_eq!(std::io::read_to_string(archive.by_name("2.spz").unwrap()).unwrap().as_bytes(), [2]);
}
