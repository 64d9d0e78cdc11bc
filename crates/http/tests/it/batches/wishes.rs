//! A job is bought only for a wanted task (BT-4), within the confirmed calls (BT-5), whatever happens to a request (BT-6).

use axum::http::Method;
use serde_json::{Value, json};
use sn17_app::records::Records as _;
use sn17_wire::report::REPORT_HEADER;

use super::steps::{Assignment, DAY_1, Folder, actions, list_of, many_rows, path_of, studio};
use crate::on_demand::present;
use crate::teams::text;
use crate::world::{World, miner};

/// Asks as a miner does before a paid call, after `spent` earlier calls.
async fn may_pay(world: &World, number: u8, task: &str, spent: u32) -> bool {
    let report = json!({ "keeps": task, "pays": true, "calls": { "text": 1 }, "spent": { "task": task, "calls": spent } });
    let mut request = world.pull_request(&miner(number));
    request.headers.push(("x-sn17-abilities", "text,image,paid,heartbeat".to_owned()));
    request.headers.push(("x-sn17-heartbeat", "1".to_owned()));
    request.headers.push((REPORT_HEADER, report.to_string()));
    world.send_synapse(request).await.json()["task"]["id"] == task
}

async fn read_task(world: &World, task: &str) -> Value {
    world.read_v1(&format!("/v1/tasks/{task}")).await.json()
}

async fn pending_work(world: &World) -> usize {
    world.store.list_records(world.app.now(), "pending-work").await.unwrap().len()
}

async fn start_one(world: &World) -> (Value, Assignment) {
    let plan = Folder::default().run(world, list_of("props", &DAY_1[..1])).await;
    let task = world.take_task().await.unwrap();
    assert!(may_pay(world, 1, &task.id, 0).await);
    (plan, task)
}

#[tokio::test]
async fn bt_4_an_edit_a_removal_and_a_dropped_row_withdraw_their_waiting_tasks() {
    let world = studio().await;
    let mut ann = Folder::default();
    let list = |chair: &str, lamp: &str| json!({ "name": "props", "rows": [{ "name": "Chair", "prompt": chair }, { "prompt": lamp }, { "prompt": "a pot" }] });
    let plan = ann.run(&world, list("a chiar", "a lmap")).await;
    let corrected = ann.run(&world, list("a chair", "a lamp")).await;
    assert_eq!(corrected["dropped"], json!([{ "asset": plan["rows"][1]["asset"], "name": "a lmap" }]));
    let pot = format!("/v1/assets/{}", text(&plan["rows"][2]["asset"]));
    world.succeed(Method::PATCH, &pot, &json!({ "removed": true })).await;
    assert_eq!((world.generate_all().await, pending_work(&world).await), (2, 0));
}

#[tokio::test]
async fn bt_4_variations_of_one_prompt_withdraw_nothing() {
    let world = studio().await;
    let plan = world.run_list(list_of("props", &DAY_1[1..2])).await;
    let first = text(&world.asset_named(&plan, "Mug").await["versions"][0]["task"]);
    for _ in 0..2 {
        world.succeed(Method::POST, &format!("/v1/tasks/{first}/again"), &Value::Null).await;
    }
    assert_eq!(world.generate_all().await, 3);
}

#[tokio::test]
async fn bt_4_repeating_the_current_object_keeps_a_queued_correction() {
    let world = studio().await;
    let mut ann = Folder::default();
    let plan = ann.run(&world, list_of("props", &[("Chair", "a green chair")])).await;
    world.generate_all().await;
    let red = list_of("props", &[("Chair", "a red chair")]);
    ann.run(&world, red.clone()).await;
    let first = text(&world.asset_named(&plan, "Chair").await["versions"][0]["task"]);
    world.succeed(Method::POST, &format!("/v1/tasks/{first}/again"), &Value::Null).await;
    assert_eq!(world.generate_all().await, 2);
    assert_eq!(world.asset_named(&plan, "Chair").await["current"], 2);
    assert_eq!(actions(&ann.run(&world, red).await), ["unchanged"]);
}

#[tokio::test]
async fn bt_4_a_retry_does_not_buy_a_row_that_was_corrected_after_a_cancellation() {
    let world = studio().await;
    let mut ann = Folder::default();
    let list = |desk: &str| json!({ "name": "props", "rows": [{ "prompt": "a mug" }, { "prompt": desk }] });
    let plan = ann.run(&world, list("a dsek")).await;
    world.act_on_batch(&plan, "cancel", &Value::Null).await;
    ann.run(&world, list("a desk")).await;
    world.act_on_batch(&plan, "retry", &json!({})).await;
    assert_eq!(world.generate_all().await, 2);
}

#[tokio::test]
async fn naming_a_generator_replaces_a_borrowed_task_that_waits_for_another() {
    let world = present(2).await;
    let list = |name: &str, generators: &[&str]| {
        let mut list = list_of(name, &DAY_1[1..2]);
        list["defaults"] = json!({ "generators": generators });
        list
    };
    Folder::default().run(&world, list("props", &["m1"])).await;
    let mut ben = Folder::default();
    assert_eq!(actions(&ben.run(&world, list("level", &[])).await), ["reused"]);
    assert_eq!(actions(&ben.run(&world, list("level", &["m2"])).await), ["changed"]);
}

#[tokio::test]
async fn bt_4_a_failed_job_is_not_repeated_after_a_cancellation() {
    let world = studio().await;
    let (plan, task) = start_one(&world).await;
    world.act_on_batch(&plan, "cancel", &Value::Null).await;
    assert!(!may_pay(&world, 1, &task.id, 1).await);
    assert_eq!(read_task(&world, &task.id).await["status"], "cancelled");
}

#[tokio::test]
async fn bt_4_an_edited_row_does_not_wait_for_the_job_that_it_replaces() {
    let world = present(2).await;
    let mut ann = Folder::default();
    let list = |generator: &str| json!({ "name": "props", "rows": [{ "name": "Mug", "prompt": "a mug", "generators": [generator] }] });
    let plan = ann.run(&world, list("m2")).await;
    assert!(world.report(2, &json!({})).await.json()["task"].is_object());
    ann.run(&world, list("m1")).await;
    assert_eq!(world.generate_all().await, 1);
    let asset = world.asset_named(&plan, "Mug").await;
    assert_eq!((&asset["status"], &asset["versions"][0]["status"]), (&json!("done"), &json!("open")));
}

#[tokio::test]
async fn bt_4_other_flags_replace_only_the_clients_own_tasks_that_have_not_begun() {
    let world = studio().await;
    let [mut ann, mut ben] = <[Folder; 2]>::default();
    let plan = ann.run(&world, list_of("props", DAY_1)).await;
    world.take_task().await.unwrap();
    let mut seeded = list_of("props", DAY_1);
    (seeded["defaults"], seeded["batch"]) = (json!({ "seed": 3 }), plan["batch"]["id"].clone());
    assert_eq!(actions(&ben.run(&world, seeded.clone()).await), ["unchanged"; 3]);
    assert_eq!(actions(&ann.run(&world, seeded).await), ["unchanged", "changed", "changed"]);
    assert_eq!(actions(&ann.run(&world, list_of("props", DAY_1)).await), ["unchanged"; 3]);
    assert_eq!(world.generate_all().await, 3);
}

#[tokio::test]
async fn bt_4_accepting_a_rejected_result_withdraws_the_rows_retry() {
    let world = studio().await;
    let (plan, task) = start_one(&world).await;
    world.finish_task(&task, 0.0).await;
    assert_eq!(actions(&world.run_list(list_of("props", &DAY_1[..1])).await), ["retry"]);
    let vote = json!({ "verdict": "prefer", "miner": "m1" });
    world.succeed(Method::POST, &format!("/v1/tasks/{}/choice", task.id), &vote).await;
    assert_eq!(world.generate_all().await, 0);
    assert_eq!(world.asset_named(&plan, "SM_Chair").await["status"], "done");
}

#[tokio::test]
async fn bt_5_retries_share_the_allowance_and_leave_each_row_its_first_attempt() {
    let world = studio().await;
    let plan = Folder::default().run(&world, list_of("props", &DAY_1[..2])).await;
    assert_eq!((&plan["estimate"]["at_most"]["calls"], &plan["limit"]["retries"]), (&json!(3), &json!(1)));
    let first = world.take_task().await.unwrap().id;
    for (spent, is_allowed) in [(0, true), (1, true), (1, true), (2, false)] {
        assert_eq!(may_pay(&world, 1, &first, spent).await, is_allowed, "after {spent} calls");
    }
    let failed = read_task(&world, &first).await;
    assert!(
        failed["status"] == "failed" && failed.to_string().contains("paid calls are used up"),
        "{failed}"
    );
    let second = world.take_task().await.unwrap().id;
    assert!(may_pay(&world, 1, &second, 0).await && !may_pay(&world, 1, &second, 1).await);

    world.fire_timers().await;
    let retry = world.act_on_batch(&plan, "retry", &json!({ "dry_run": true, "binding": true })).await;
    world.act_on_batch(&plan, "retry", &json!({ "limit": retry["limit"] })).await;
    let retried = world.take_task().await.unwrap().id;
    assert!(may_pay(&world, 1, &retried, 1).await && !may_pay(&world, 1, &retried, 2).await);
}

#[tokio::test]
async fn bt_5_a_request_without_a_limit_is_retried_as_before() {
    let world = studio().await;
    world.run_list(list_of("props", &DAY_1[..1])).await;
    assert!(may_pay(&world, 1, &world.take_task().await.unwrap().id, 8).await);
}

#[tokio::test]
async fn bt_6_one_request_cancels_a_batch_that_it_cannot_count() {
    let world = studio().await;
    let plan = world.run_list(many_rows(170)).await;
    assert_eq!(world.act_on_batch(&plan, "cancel", &Value::Null).await["remaining"], 30);
    assert!(world.take_task().await.is_none());
    world.app.sweep().await.unwrap();
    world.fire_timers().await;
    assert_eq!(world.progress(&plan).await["counts"]["cancelled"], 170);
    assert_eq!((world.generate_all().await, pending_work(&world).await), (0, 0));
}

#[tokio::test]
async fn bt_6_a_retry_right_after_a_cancellation_finds_every_row() {
    let world = studio().await;
    let plan = world.run_list(many_rows(290)).await;
    world.act_on_batch(&plan, "cancel", &Value::Null).await;
    let dry_run = json!({ "dry_run": true });
    let early = world.call(Method::POST, &format!("{}/retry", path_of(&plan)), &dry_run).await;
    assert_eq!((early.status, early.header("retry-after")), (503, "1"));
    assert_eq!(world.act_on_batch(&plan, "retry", &dry_run).await["estimate"]["at_most"]["calls"], 290);
}

#[tokio::test]
async fn bt_6_the_sweep_finishes_the_deletion_of_a_large_batch() {
    let world = studio().await;
    let plan = world.run_list(many_rows(170)).await;
    world.act_on_batch(&plan, "cancel", &Value::Null).await;
    assert_eq!(world.call(Method::DELETE, &path_of(&plan), &Value::Null).await.status, 204);
    world.app.sweep().await.unwrap();
    assert!(world.store.list_records(world.app.now(), "asset").await.unwrap().is_empty());
    assert_eq!((world.generate_all().await, pending_work(&world).await), (0, 0));
}

#[tokio::test]
async fn bt_3_a_plan_does_not_fit_the_batch_that_follows_its_deleted_batch() {
    let world = studio().await;
    let plan = world.plan(list_of("props", DAY_1)).await;
    assert_eq!(world.call(Method::DELETE, &path_of(&plan), &Value::Null).await.status, 204);
    world.plan(list_of("props", DAY_1)).await;
    assert_eq!(world.submit_rows(&plan, &super::steps::submissions(&plan)).await.status, 404);
}

#[tokio::test]
async fn bt_2_a_job_that_is_reported_after_its_tasks_deletion_counts_for_the_batch() {
    let world = studio().await;
    let (plan, task) = start_one(&world).await;
    assert_eq!(world.call(Method::DELETE, &format!("/v1/tasks/{}", task.id), &Value::Null).await.status, 204);
    world.report(1, &json!({ "spent": { "task": task.id, "calls": 1 } })).await;
    assert_eq!(world.progress(&plan).await["cost"], json!({ "calls": 1, "usd": 0.25 }));
}
