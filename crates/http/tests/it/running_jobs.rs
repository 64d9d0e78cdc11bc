//! A miner takes further tasks while its paid jobs are running. In virtual time.

use axum::http::Method;
use serde_json::{Value, json};
use sn17_teams::model::concurrency::{OPEN_JOBS_HEADER, OPEN_JOBS_MAX, WITHDRAWN_JOBS_HEADER};

use crate::on_demand::{deliver, present, pull, task};
use crate::world::World;

fn running(ids: &[String]) -> Value {
    json!({ "parked": ids, "running": ids, "concurrency": 10 })
}

/// `m1` takes these tasks, and sets each aside.
async fn start_jobs(world: &World, ids: &[String]) {
    for (count, id) in ids.iter().enumerate() {
        assert_eq!(world.report(1, &running(&ids[..count])).await.json()["task"]["id"], *id);
    }
    let mut report = running(ids);
    report["full"] = json!(true);
    assert_eq!(world.report(1, &report).await.json()["task"], Value::Null);
}

async fn finish_job(world: &World, ids: &[String], quality: f64) {
    let report = json!({ "resumes": ids[0], "parked": ids[1..], "running": ids });
    assert_eq!(world.report(1, &report).await.json()["task"]["id"], ids[0]);
    deliver(world, 1, &ids[0], quality).await;
}

#[tokio::test]
async fn a_running_job_keeps_its_task_for_as_long_as_its_miner_is_online() {
    let world = present(2).await;
    let ids = world.queue(1).await;
    // The task is reserved for the other miner at first.
    world.advance(7);
    start_jobs(&world, &ids).await;
    world.advance(2 * 3600);
    let mut paused = running(&ids);
    paused["pause"] = json!({ "cause": "20 of 20 paid calls used" });
    world.report(1, &paused).await;
    assert_eq!(pull(&world, 2).await, None);
    let waiting = &task(&world, &ids[0]).await["waiting"];
    assert_eq!(json!([waiting["miners"][0]["state"], waiting["blocked"]]), json!(["working", false]));

    world.report(1, &json!({ "parked": ids, "running": [] })).await;
    assert_eq!(pull(&world, 2).await.unwrap(), ids[0], "a job that is parked for so long loses its place");
}

#[tokio::test]
async fn the_time_of_a_result_counts_from_its_first_assignment() {
    let world = present(1).await;
    let ids = world.queue(2).await;
    start_jobs(&world, &ids).await;
    world.advance(20);
    let generator = world.get("/v1/generators").await.json()["generators"][0].take();
    assert_eq!(json!([generator["state"], generator["concurrency"]]), json!(["working", 10]));
    finish_job(&world, &ids, 0.9).await;
    assert_eq!(world.get("/v1/generators").await.json()["generators"][0]["median_secs"], 20.0);
}

#[tokio::test]
async fn a_full_miner_returns_a_task_that_it_has_not_paid_for() {
    let world = present(1).await;
    let ids = world.queue(2).await;
    start_jobs(&world, &ids[..1]).await;
    let mut report = running(&ids[..1]);
    for is_full in [false, true, false] {
        report["full"] = json!(is_full);
        let assigned = world.report(1, &report).await.json()["task"]["id"].take();
        assert_eq!(assigned, if is_full { Value::Null } else { json!(ids[1]) });
        assert_eq!(task(&world, &ids[1]).await["status"], if is_full { "queued" } else { "running" });
    }
}

#[tokio::test]
async fn a_pull_names_the_running_tasks_that_are_cancelled() {
    let world = present(1).await;
    let ids = world.queue(3).await;
    start_jobs(&world, &ids).await;
    for id in &ids[1..] {
        world.act(Method::POST, id, "/cancel", "").await;
    }
    let response = world.report(1, &running(&ids)).await;
    assert_eq!(response.header(WITHDRAWN_JOBS_HEADER), ids[1..].join(","));
    assert_eq!(response.header(OPEN_JOBS_HEADER), OPEN_JOBS_MAX.to_string());
}

#[tokio::test]
async fn a_miner_whose_results_are_rejected_gets_one_task_at_a_time() {
    let world = present(1).await;
    let ids = world.queue(6).await;
    start_jobs(&world, &ids[..5]).await;
    for done in 0..4 {
        finish_job(&world, &ids[done..5], 0.1).await;
    }
    world.advance(20);
    assert_eq!(world.report(1, &running(&ids[4..5])).await.json()["task"], Value::Null);
    finish_job(&world, &ids[4..5], 0.1).await;
    world.advance(20);
    assert_eq!(pull(&world, 1).await.unwrap(), ids[5]);
}
