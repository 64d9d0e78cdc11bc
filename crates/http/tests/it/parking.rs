//! A miner sets a paid job aside, works on other tasks, and resumes the job later. In virtual time.

use std::convert::identity;

use axum::http::Method;
use serde_json::{Value, json};
use sn17_app::ports::BlobKey;
use sn17_core::ledger::LoadSpec;
use sn17_core::state::{Key, Prompt};
use sn17_teams::model::concurrency::OPEN_JOBS_MAX;
use sn17_wire::report::{LATE_HEADER, REPORT_HEADER};

use crate::blame::ask_with_image;
use crate::on_demand::{PROMPT, ask, deliver, present, pull, submit, task};
use crate::teams::text;
use crate::world::{Answer, World, measured, miner, world_on_demand};

const REASON: &str = "m1 is retrying a paid job: status 503";

/// `m1` takes this task and parks it. Returns the task as it was assigned.
pub(crate) async fn take_and_park(world: &World, id: &str) -> Value {
    let assigned = world.report(1, &json!({})).await.json()["task"].take();
    assert_eq!(assigned["id"], id);
    world.report(1, &json!({ "keeps": id, "parked": [id], "parked_because": "status 503" })).await;
    assigned
}

pub(crate) async fn resume(world: &World, id: &str) -> Answer {
    world.report(1, &json!({ "keeps": id, "resumes": id })).await
}

async fn heartbeat(world: &World, report: &Value) -> Value {
    let mut request = world.pull_request(&miner(1));
    request.headers.extend([("x-sn17-heartbeat", "1".to_owned()), (REPORT_HEADER, report.to_string())]);
    world.send_synapse(request).await.json()
}

#[tokio::test]
async fn a_parked_job_blocks_no_other_task_and_is_resumed_with_its_seed() {
    let world = present(1).await;
    let ids = world.queue(2).await;
    let assigned = take_and_park(&world, &ids[0]).await;
    assert_eq!(resume(&world, &ids[0]).await.json()["task"]["id"], ids[1], "the held task comes first");
    let waiting = &task(&world, &ids[0]).await["waiting"];
    assert_eq!(json!([waiting["reason"], waiting["blocked"]]), json!([REASON, true]));

    let swap = json!({
        "resumes": ids[0], "keeps": ids[1], "parked": [ids[1]], "failed": ids[1], "pause": { "cause": "no credit" },
    });
    for _ in 0..2 {
        let resumed = world.report(1, &swap).await;
        assert_eq!((&resumed.json()["task"], resumed.header("x-sn17-task")), (&assigned, "wanted"));
    }
    assert_eq!(task(&world, &ids[1]).await["status"], "running", "a pause gives no parked task back");
    for id in &ids {
        resume(&world, id).await;
        deliver(&world, 1, id, 0.9).await;
        assert_eq!(task(&world, id).await["status"], "succeeded");
    }
}

#[tokio::test]
async fn od_6_a_parked_job_keeps_its_place_for_15_minutes_even_offline() {
    let world = world_on_demand(2, identity).await;
    let id = ask(&world, 1).await;
    take_and_park(&world, &id).await;
    world.run_for(899, 29).await;
    assert_eq!(pull(&world, 2).await, None);
    let waiting = &task(&world, &id).await["waiting"];
    assert!(text(&waiting["reason"]).starts_with(&format!("{REASON}; m1 is away")), "{waiting}");
    assert_eq!(waiting["blocked"], true);

    world.advance(1);
    assert_eq!(task(&world, &id).await["waiting"]["blocked"], false);
    deliver(&world, 2, &pull(&world, 2).await.unwrap(), 0.8).await;
    assert_eq!(task(&world, &id).await["status"], "succeeded");
    assert_eq!(resume(&world, &id).await.header(LATE_HEADER), "1");
    deliver(&world, 1, &id, 0.9).await;
    assert_eq!(task(&world, &id).await["results"].as_array().unwrap().len(), 2);
    assert_eq!(world.get("/leaderboard").await.json()["rows"][0]["duels"], 0);
}

#[tokio::test]
async fn a_task_with_a_result_waits_15_minutes_for_a_parked_job() {
    let world = present(2).await;
    let id = ask(&world, 2).await;
    take_and_park(&world, &id).await;
    deliver(&world, 2, &pull(&world, 2).await.unwrap(), 0.8).await;
    for (secs, status) in [(840, "running"), (60, "succeeded")] {
        world.run_for(secs, 60).await;
        assert_eq!(task(&world, &id).await["status"], status);
    }
}

async fn image_blob(world: &World, id: &str) -> BlobKey {
    let id = id.parse().unwrap();
    let view = world.app.ports().ledger.read(world.app.now(), LoadSpec::keys([Key::Task(id)])).await.unwrap();
    let Prompt::Image { blob, .. } = &view.task(id).unwrap().1.prompt else { panic!("a text task") };
    BlobKey(blob.clone())
}

#[tokio::test]
async fn od_6_a_failed_image_task_gets_its_object_days_after_it_was_filed() {
    for is_parked in [true, false] {
        let world = present(1).await;
        world.set_library(&json!({ "keeps": true })).await;
        let id = ask_with_image(&world).await;
        let first_image = image_blob(&world, &id).await;
        let assigned = take_and_park(&world, &id).await;
        if !is_parked {
            resume(&world, &id).await;
        }
        world.run_for(3540, 60).await;
        assert_eq!(task(&world, &id).await["status"], "running");
        world.run_for(120, 60).await;
        assert_eq!(text(&task(&world, &id).await["failure"]).ends_with("status 503"), is_parked);
        world.fire_timers().await;
        world.advance(5 * 24 * 3600);
        world.store.sweep(world.app.now()).await.unwrap();
        world.app.ports().blobs.delete(&first_image).await.unwrap();

        let resumed = resume(&world, &id).await;
        assert_eq!((resumed.header("x-sn17-task"), resumed.header(LATE_HEADER)), ("withdrawn", "1"));
        assert_eq!(resumed.json()["task"], assigned);
        world.send_synapse(world.submit_request(&miner(1), &id, &text(&assigned["prompt"]), &[7])).await;
        world.settle_next(measured(0.9, false).0).await;
        world.fire_timers().await;
        let file = text(&task(&world, &id).await["results"][0]["splats"]["spz"]);
        assert_eq!(world.get(&file).await.body, [7]);
    }
}

#[tokio::test]
async fn a_task_that_can_take_no_object_is_withdrawn_without_another_task() {
    for ending in ["cancelled", "deleted", "submitted", "cancelled while held"] {
        let world = present(1).await;
        let id = ask(&world, 1).await;
        take_and_park(&world, &id).await;
        assert_eq!(world.report(1, &json!({ "parked": [id] })).await.header("x-sn17-task"), "");
        if matches!(ending, "submitted" | "cancelled while held") {
            resume(&world, &id).await;
        }
        match ending {
            "submitted" => submit(&world, 1, &id).await,
            "deleted" => drop(world.act(Method::DELETE, &id, "", "").await),
            _ => drop(world.act(Method::POST, &id, "/cancel", "").await),
        }
        let next = ask(&world, 1).await;
        let response = resume(&world, &id).await;
        assert_eq!(
            (&response.json()["task"], response.header("x-sn17-task")),
            (&Value::Null, "withdrawn"),
            "{ending}"
        );
        assert_eq!(pull(&world, 1).await.unwrap(), next);
    }
}

#[tokio::test]
async fn a_paid_job_that_a_restored_backup_lacks_is_resumed_though_its_place_is_taken() {
    let world = world_on_demand(2, identity).await;
    let id = ask(&world, 1).await;
    pull(&world, 2).await.unwrap();
    assert_eq!(resume(&world, &id).await.json()["task"]["id"], id);
    deliver(&world, 1, &id, 0.9).await;
    assert_eq!(task(&world, &id).await["status"], "succeeded");
}

#[tokio::test]
async fn only_an_ordinary_pull_parks_a_task_or_gives_an_unlisted_task_back() {
    let world = present(1).await;
    let id = ask(&world, 1).await;
    pull(&world, 1).await;
    assert_eq!(
        heartbeat(&world, &json!({ "parked": [id], "pause": { "cause": "down" } })).await["task"]["id"],
        id
    );
    take_and_park(&world, &id).await;
    world.advance(20);
    world.report(1, &json!({ "parked": [id] })).await;
    heartbeat(&world, &json!({})).await;
    assert_eq!(task(&world, &id).await["waiting"]["reason"], REASON);
    assert_eq!(pull(&world, 1).await.unwrap(), id, "the task is back in the queue, also for this miner");
}

#[tokio::test]
async fn a_miner_parks_a_limited_number_of_tasks() {
    let world = present(1).await;
    let ids = world.queue(OPEN_JOBS_MAX + 1).await;
    for count in 0..=ids.len() {
        let response = world.report(1, &json!({ "parked": ids[..count] })).await;
        assert_eq!(response.json()["task"]["id"], ids[count.min(OPEN_JOBS_MAX)]);
    }
}

#[tokio::test]
async fn od_6_an_unscored_late_result_outlasts_a_long_stop() {
    let world = present(1).await;
    world.set_library(&json!({ "keeps": true })).await;
    let id = ask_for_an_hour(&world).await;
    take_and_park(&world, &id).await;
    world.run_for(3660, 60).await;
    world.fire_timers().await;
    assert_eq!(resume(&world, &id).await.header(LATE_HEADER), "1");
    submit(&world, 1, &id).await;

    world.advance(5 * 24 * 3600);
    world.app.resume().await.unwrap();
    world.store.sweep(world.app.now()).await.unwrap();
    world.settle_next(measured(0.9, false).0).await;
    assert_eq!(task(&world, &id).await["results"].as_array().unwrap().len(), 1);
}

#[tokio::test]
async fn a_failed_task_warns_that_its_paid_job_may_still_deliver() {
    let world = present(1).await;
    let id = ask_for_an_hour(&world).await;
    take_and_park(&world, &id).await;
    world.report(1, &json!({ "parked": [id], "spent": { "task": id, "calls": 1 } })).await;
    assert!(world.warnings(&id).await.is_null());
    world.run_for(3660, 60).await;
    assert_eq!(world.warnings(&id).await[0]["code"], "result_pending");
    resume(&world, &id).await;
    deliver(&world, 1, &id, 0.9).await;
    assert!(world.warnings(&id).await.is_null());
}

async fn ask_for_an_hour(world: &World) -> String {
    text(&world.ask_for(&json!({ "prompt": PROMPT, "results": 1, "queue_secs": 3600 })).await["id"])
}
