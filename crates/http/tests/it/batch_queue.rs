//! How the queue serves a batch: its rows wait for slow generators, and single tasks overtake them. In virtual time.

use axum::http::Method;
use serde_json::{Value, json};
use sn17_app::KeyLimits;
use sn17_core::index::queued_due_entry;
use sn17_teams::model::miner::status::MinerStatus;

use crate::choice::{address, pull_saying, rated_pair};
use crate::on_demand::{PROMPT, ask, deliver, present, pull, task};
use crate::teams::text;
use crate::world::World;

const HOUR_SECS: u64 = 3600;
const FAST: u8 = 1;
const SLOW: u8 = 2;

/// Online miners, and a key without a quota.
async fn network(miners: u8) -> World {
    let mut world = present(miners).await;
    world.key = world.app.add_key("ann", KeyLimits { hourly: Some(0), daily: Some(0) }).await.unwrap().text;
    world
}

/// Returns the ids of the batch's tasks in the order in which they are served.
async fn order_batch(world: &World, rows: usize, defaults: &Value) -> Vec<String> {
    let rows: Vec<Value> =
        (0..rows).map(|row| json!({ "name": format!("row {row}"), "prompt": PROMPT })).collect();
    let plan = world.plan(json!({ "name": "props", "rows": rows, "defaults": defaults })).await;
    let path = format!("/v1/batches/{}/rows", text(&plan["batch"]["id"]));
    let mut ids = Vec::new();
    for planned in plan["rows"].as_array().unwrap().chunks(25) {
        let rows: Vec<&Value> = planned.iter().map(|row| &row["submit"]).collect();
        let request = json!({ "run": plan["batch"]["run"], "defaults": defaults, "rows": rows });
        let response = world.succeed(Method::POST, &path, &request).await;
        let outcomes = response["rows"].as_array().unwrap();
        ids.extend(outcomes.iter().map(|row| text(&row["asset"]["versions"][0]["task"])));
    }
    // A cursor passes no younger task.
    world.advance(10);
    ids.sort();
    ids
}

async fn deliver_next(world: &World, number: u8) -> String {
    let id = pull(world, number).await.unwrap();
    deliver(world, number, &id, 0.9).await;
    id
}

/// A batch whose rows all have the result of `FAST`. `SLOW` has delivered the first row, which is not in the list.
async fn half_finished_batch(rows: usize, defaults: &Value) -> (World, Vec<String>) {
    let world = network(2).await;
    let mut ids = order_batch(&world, rows + 1, defaults).await;
    deliver_next(&world, SLOW).await;
    for _ in 0..=rows {
        deliver_next(&world, FAST).await;
    }
    ids.remove(0);
    (world, ids)
}

/// Lets time pass with a sweep every minute. `SLOW` pulls with this report, or is offline.
async fn pass_minutes(world: &World, minutes: u64, report: Option<&Value>) {
    for _ in 0..minutes {
        world.advance(60);
        if let Some(report) = report {
            pull_saying(world, SLOW, "text,image,heartbeat", report).await;
        }
        world.app.sweep().await.unwrap();
    }
}

async fn read_task(world: &World, id: &str) -> Value {
    world.get(&format!("/v1/tasks/{id}")).await.json()
}

async fn open_tasks(world: &World) -> u64 {
    world.app.ports().ledger.open_tasks().await.unwrap()
}

/// The number of tasks that the next sweep reads.
async fn due_tasks(world: &World) -> usize {
    world.app.ports().ledger.due(queued_due_entry(world.app.now()), 10_000).await.unwrap().len()
}

fn assert_lacks_slow_result(task: &Value, reason: &str) {
    assert_eq!(task["status"], "succeeded", "{task}");
    let warnings = task["warnings"].as_array().unwrap();
    let warning = warnings.iter().find(|warning| warning["code"] == "result_missing").unwrap();
    assert_eq!(task["miner_names"][text(&warning["hotkey"])], "m2", "{task}");
    assert!(text(&warning["message"]).contains(reason), "{warning}");
}

#[tokio::test]
async fn od_3_forty_rows_get_the_results_of_generators_of_5_and_90_seconds() {
    let world = network(2).await;
    let ids = order_batch(&world, 40, &json!({ "results": 2 })).await;
    let mut left_for_fast = ids.len();
    for id in &ids {
        for step in 0..18 {
            // A heartbeat every 25 seconds keeps the miner online.
            if step % 5 == 0 {
                assert_eq!(&pull(&world, SLOW).await.unwrap(), id);
                world.app.sweep().await.unwrap();
            }
            let fast = if left_for_fast > 0 { pull(&world, FAST).await } else { None };
            world.advance(5);
            if let Some(fast) = fast {
                deliver(&world, FAST, &fast, 0.8).await;
                left_for_fast -= 1;
            }
        }
        deliver(&world, SLOW, id, 0.9).await;
    }
    for id in &ids {
        let task = read_task(&world, id).await;
        assert_eq!((&task["status"], &task["warnings"]), (&json!("succeeded"), &Value::Null), "{task}");
        assert_eq!(task["results"].as_array().unwrap().len(), 2);
    }
}

#[tokio::test]
async fn od_3_rows_stop_waiting_for_a_generator_in_trouble_and_name_it() {
    let limit = json!({ "pause": { "cause": "20 of 20 paid calls used", "category": "daily_limit", "until": 4_000_000_000_000_u64 } });
    let no_credit = json!({ "pause": { "cause": "pay up", "category": "out_of_credit" } });
    for (report, minutes, reason) in
        [(None, 20, "was offline"), (Some(&limit), 10, "was paused"), (Some(&no_credit), 75, "out of credit")]
    {
        let (world, ids) = half_finished_batch(3, &json!({ "results": 2 })).await;
        pass_minutes(&world, 9, report).await;
        assert_eq!(open_tasks(&world).await, 3, "{reason}");
        pass_minutes(&world, minutes - 9, report).await;
        for id in &ids {
            assert_lacks_slow_result(&read_task(&world, id).await, reason);
        }
    }
}

#[tokio::test]
async fn od_3_rows_do_not_wait_for_a_generator_that_its_host_has_not_started() {
    let world = network(2).await;
    let ids = order_batch(&world, 3, &json!({ "results": 2 })).await;
    deliver_next(&world, SLOW).await;
    world.app.note_miner_stopped(crate::world::miner(SLOW).hotkey()).await.unwrap();
    for _ in &ids {
        deliver_next(&world, FAST).await;
    }
    for id in &ids[1..] {
        assert_lacks_slow_result(&read_task(&world, id).await, "was offline");
    }
}

#[tokio::test]
async fn the_leaderboard_shows_failures_that_count_as_an_outage() {
    let world = network(1).await;
    order_batch(&world, 6, &json!({})).await;
    for _ in 0..5 {
        let id = pull(&world, FAST).await.unwrap();
        world.report(FAST, &json!({ "pause": { "cause": "the answer is empty" }, "failed": id })).await;
    }
    deliver_next(&world, FAST).await;
    let row = world.get("/leaderboard").await.json()["rows"][0].take();
    assert_eq!(json!([row["accepted_share"], row["attempts"]]), json!([1.0, { "failed": 5, "of": 6 }]));
}

#[tokio::test]
async fn od_3_rows_stop_waiting_for_a_generator_that_fails_on_everything() {
    let (world, ids) = half_finished_batch(10, &json!({})).await;
    for _ in 0..80 {
        if let Some(id) = pull(&world, SLOW).await {
            world.report(SLOW, &json!({ "pause": { "cause": "out of memory" }, "failed": id })).await;
        }
        world.run_for(60, 60).await;
    }
    assert_eq!(open_tasks(&world).await, 0);
    assert_lacks_slow_result(&read_task(&world, &ids[9]).await, "which was");
}

#[tokio::test]
async fn od_3_rows_outlast_a_short_outage_and_a_stopped_network() {
    let (world, ids) = half_finished_batch(3, &json!({ "results": 2 })).await;
    let unreachable = json!({ "pause": { "cause": "no connection", "category": "unreachable" } });
    pass_minutes(&world, 39, Some(&unreachable)).await;
    world.advance(12 * HOUR_SECS);
    world.app.resume().await.unwrap();
    pass_minutes(&world, 9, None).await;
    for id in &ids {
        assert_eq!(&deliver_next(&world, SLOW).await, id);
    }
}

#[tokio::test]
async fn od_3_a_row_waits_no_longer_than_its_queue_timeout() {
    let (world, ids) = half_finished_batch(2, &json!({ "results": 2, "queue_secs": 1800 })).await;
    pass_minutes(&world, 29, Some(&json!({}))).await;
    assert_eq!(read_task(&world, &ids[1]).await["status"], "running");
    pass_minutes(&world, 1, Some(&json!({}))).await;
    assert_lacks_slow_result(&read_task(&world, &ids[1]).await, "was busy with other tasks");
}

#[tokio::test]
async fn od_3_a_single_task_waits_ten_minutes_for_a_busy_generator() {
    let world = network(2).await;
    ask(&world, 2).await;
    world.report(SLOW, &json!({})).await;
    deliver_next(&world, FAST).await;
    let id = ask(&world, 2).await;
    deliver_next(&world, FAST).await;
    for minute in 1..=10 {
        world.advance(60);
        world.report(SLOW, &json!({})).await;
        assert_eq!(task(&world, &id).await["status"] == "succeeded", minute == 10);
    }
    assert_lacks_slow_result(&read_task(&world, &id).await, "was busy with other tasks");
}

async fn half_finished_rows_cost_little(rows: usize) {
    let (world, ids) = half_finished_batch(rows, &json!({ "results": 2 })).await;
    assert_eq!(due_tasks(&world).await, 0);
    // The miner passes up to 1,032 tasks in one search.
    assert_eq!(pull(&world, FAST).await, None);
    let fast: MinerStatus = world.app.record(&address(FAST)).await.unwrap().unwrap();
    assert_eq!(fast.cursors.start().map(|cursor| cursor.after.task.to_string()).as_ref(), ids.last());

    let mut reviews = 0;
    for id in &ids[..30] {
        assert_eq!(&pull(&world, SLOW).await.unwrap(), id);
        world.advance(60);
        deliver(&world, SLOW, id, 0.9).await;
        reviews += due_tasks(&world).await;
        world.app.sweep().await.unwrap();
    }
    assert!(reviews <= 3 * rows, "{reviews} reviews in half an hour");
    assert_eq!(open_tasks(&world).await, u64::try_from(rows - 30).unwrap());

    let single = ask(&world, 2).await;
    assert_eq!([deliver_next(&world, FAST).await, deliver_next(&world, SLOW).await], [single.as_str(); 2]);
    assert_eq!(read_task(&world, &single).await["status"], "succeeded");
}

#[tokio::test]
async fn half_finished_rows_are_reviewed_rarely_and_delay_no_other_task() {
    half_finished_rows_cost_little(35).await;
}

#[tokio::test]
#[ignore = "generates 1,000 objects; `cargo xtask ci long` runs it"]
async fn a_thousand_half_finished_rows_are_reviewed_rarely_and_delay_no_other_task() {
    half_finished_rows_cost_little(1000).await;
}

async fn single_tasks_overtake(count: usize) {
    let world = network(1).await;
    let rows = order_batch(&world, count, &json!({ "results": 1 })).await;
    for row in &rows[..2] {
        assert_eq!(&deliver_next(&world, 1).await, row);
        // Only ten of these tasks have a normal priority.
        for single in world.queue(15).await {
            assert_eq!(deliver_next(&world, 1).await, single);
        }
    }
    assert_eq!(deliver_next(&world, 1).await, rows[2]);
    let miner: MinerStatus = world.app.record(&address(1)).await.unwrap().unwrap();
    assert_eq!(miner.cursors.scan_start().map(|position| position.task.to_string()).as_ref(), rows.last());
}

#[tokio::test]
async fn tk_2_single_tasks_overtake_a_batch_also_beyond_the_keys_turn() {
    single_tasks_overtake(30).await;
}

#[tokio::test]
#[ignore = "orders 1,000 rows; `cargo xtask ci long` runs it"]
async fn tk_2_single_tasks_overtake_a_thousand_rows() {
    single_tasks_overtake(1000).await;
}

#[tokio::test]
async fn tk_2_a_single_task_is_found_behind_a_page_of_tasks_for_another_miner() {
    let world = network(2).await;
    order_batch(&world, 3, &json!({ "results": 1 })).await;
    for _ in 0..9 {
        world.ask_for(&json!({ "prompt": PROMPT, "miners": ["m2"] })).await;
    }
    world.advance(1);
    let single = ask(&world, 1).await;
    world.advance(6);
    assert_eq!(pull(&world, 1).await.unwrap(), single);
}

#[tokio::test]
async fn tk_2_a_single_task_overtakes_rows_on_which_the_generator_fails() {
    let world = network(1).await;
    let rows = order_batch(&world, 30, &json!({ "results": 1 })).await;
    let single = ask(&world, 1).await;
    for expected in [&single, &rows[0], &rows[1]] {
        assert_eq!(&fail_next(&world).await, expected, "a failing single task does not block the batch");
    }
    world.advance(1);
    let single = ask(&world, 1).await;
    assert_eq!(pull(&world, 1).await.unwrap(), single);
}

async fn fail_next(world: &World) -> String {
    let id = pull(world, 1).await.unwrap();
    world.report(1, &json!({ "pause": { "cause": "out of memory" }, "failed": id })).await;
    id
}

#[tokio::test]
async fn tk_2_the_better_miner_takes_single_tasks_before_the_rows_that_are_left_to_it() {
    let world = rated_pair().await;
    let rows = order_batch(&world, 30, &json!({ "results": 1 })).await;
    assert_eq!(pull(&world, 2).await.unwrap(), rows[0]);
    assert_eq!(pull(&world, 1).await, None);
    let singles = world.queue(12).await;
    deliver(&world, 2, &rows[0], 0.9).await;
    for single in singles {
        assert_eq!(pull(&world, 1).await, None);
        assert_eq!(deliver_next(&world, 2).await, single);
    }
}

#[tokio::test]
async fn od_8_two_rejections_in_twenty_leave_no_generator_idle() {
    let world = network(2).await;
    // One comparison gives a large lead, which is not significant.
    let compared = ask(&world, 2).await;
    assert!(pull(&world, 1).await.is_some() && pull(&world, 2).await.is_some());
    deliver(&world, 1, &compared, 0.1).await;
    deliver(&world, 2, &compared, 0.9).await;
    order_batch(&world, 60, &json!({ "results": 1 })).await;
    for round in 0..16 {
        let ids = [pull(&world, 1).await.unwrap(), pull(&world, 2).await.unwrap()];
        world.advance(5);
        deliver(&world, 1, &ids[0], if [3, 7].contains(&round) { 0.1 } else { 0.9 }).await;
        deliver(&world, 2, &ids[1], 0.9).await;
        // The other miner takes over a rejected row.
        deliver_next(&world, 2).await;
    }
    let ranking = world.get("/leaderboard").await.json();
    let rating = |place: usize| ranking["rows"][place]["rating"].as_f64().unwrap();
    assert!(rating(0) > rating(1) + 100.0, "{ranking}");
    assert_eq!(ranking["rows"][0]["level_with"], json!([address(1)]));
}

#[tokio::test]
async fn a_generators_daily_limit_is_listed_while_its_miner_reports_it() {
    let world = network(1).await;
    for limit in [json!(20), json!(50), Value::Null] {
        world.report(1, &json!({ "calls": { "text": 2, "image": 1 }, "daily_calls": limit })).await;
        assert_eq!(world.get("/v1/generators").await.json()["generators"][0]["daily_calls"], limit);
    }
}
