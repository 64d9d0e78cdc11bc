//! A team's batches: what a list costs on its first and later runs, and how a batch ends. In virtual time.

mod limits;
mod patches;
mod shared_rows;
pub(crate) mod steps;
mod versions;
mod wishes;

use axum::http::Method;
use serde_json::{Value, json};

use crate::on_demand::{present, pull};
use crate::teams::{add_key, found, operate, post, text};
use steps::{DAY_1, DAY_2, actions, correcting, list_of, many_rows, studio, submissions};

#[tokio::test]
async fn bt_1_a_colleague_pays_only_for_new_and_changed_rows() {
    let mut world = studio().await;
    let first = world.run_list(list_of("props", DAY_1)).await;
    assert_eq!(first["estimate"]["summary"], "at most 3 paid calls, about $0.75");
    assert_eq!(world.generate_all().await, 3);

    world.key = add_key(&world, "bo", Some("Props")).await;
    let download = world.run_list(list_of("props (1)", DAY_1)).await;
    assert_eq!(actions(&download), ["unchanged"; 3]);
    assert!(submissions(&download).is_empty());
    let mut edited = list_of("props (2)", DAY_2);
    edited["dry_run"] = true.into();
    let doubtful = world.plan(edited).await;
    assert_eq!((&doubtful["batch"], &doubtful["may_correct"]["id"]), (&Value::Null, &first["batch"]["id"]));
    let second = world.run_list(correcting(&first, list_of("props (2)", DAY_2))).await;
    assert_eq!(actions(&second), ["changed", "unchanged", "new"]);
    assert_eq!((&second["batch"]["id"], &second["unlisted"]), (&first["batch"]["id"], &json!(["Pot"])));
    assert_eq!(world.generate_all().await, 2);

    let batch = world.progress(&first).await;
    assert_eq!((&batch["counts"]["done"], &batch["cost"]), (&json!(4), &json!({ "calls": 5, "usd": 1.25 })));
    let chair = world.asset_named(&first, "SM_Chair").await;
    assert_eq!((&chair["file"], &chair["current"]), (&json!("SM_Chair"), &json!(2)));
    assert_eq!(chair["versions"][1]["created_by"], "bo");
    assert_eq!(
        actions(&world.run_list(list_of("props", DAY_1)).await),
        ["superseded", "unchanged", "unchanged"]
    );
    assert_eq!(world.generate_all().await, 0);
}

#[tokio::test]
async fn bt_1_two_colleagues_who_start_one_list_at_once_share_its_tasks() {
    let mut world = studio().await;
    let ann = world.key.clone();
    let anns = world.plan(list_of("props", DAY_1)).await;
    world.key = add_key(&world, "bo", Some("Props")).await;
    let bos = world.plan(list_of("props (1)", DAY_1)).await;
    // This copy differs in one row, and is planned before any row exists, so it gets a batch of its own.
    let other = world.plan(list_of("more", &[DAY_1, &[("Pan", "a pan")]].concat())).await;
    assert_eq!(anns["batch"]["id"], bos["batch"]["id"]);
    tokio::join!(world.submit(&bos), world.submit(&other), world.submit(&bos));
    world.key = ann;
    world.submit(&anns).await;

    assert_eq!(world.generate_all().await, 4);
    let (first, second) = (world.progress(&anns).await, world.progress(&other).await);
    assert_eq!((&first["counts"]["done"], &second["counts"]["done"]), (&json!(3), &json!(4)));
    assert_eq!(first["cost"]["calls"].as_u64().unwrap() + second["cost"]["calls"].as_u64().unwrap(), 4);
}

#[tokio::test]
async fn two_different_lists_with_one_name_leave_each_others_assets_alone() {
    let world = studio().await;
    let kitchen = world.run_list(list_of("props", DAY_1)).await;
    world.generate_all().await;
    let rows = [
        ("SM_Chair", "a pilot's chair"),
        ("Door", "an airlock"),
        ("Bed", "a bunk"),
        ("Lamp", "a lamp"),
        DAY_1[1],
    ];
    let spaceship = world.run_list(list_of("props", &[rows[1], rows[2], rows[3], rows[4]])).await;
    assert_ne!(kitchen["batch"]["id"], spaceship["batch"]["id"]);
    assert_eq!(actions(&spaceship), ["new", "new", "new", "reused"]);
    let extended = world.run_list(list_of("props", &rows)).await;
    assert_eq!(extended["batch"]["id"], spaceship["batch"]["id"]);
    assert_eq!(world.generate_all().await, 4);
    assert_eq!(world.asset_named(&kitchen, "SM_Chair").await["versions"].as_array().unwrap().len(), 1);
}

#[tokio::test]
async fn a_dry_run_stores_nothing_and_an_invalid_row_is_reported_by_its_line() {
    let world = studio().await;
    let rows = json!([
        { "line": 4, "name": "Essay", "prompt": "very ".repeat(2000) },
        { "line": 5, "name": "Empty" },
        { "line": 6, "prompt": "a pot", "generators": ["m9"] },
        { "line": 7, "prompt": "a pan", "mesh": { "size": 10, "height": 10 } },
        { "line": 8, "prompt": "a cup", "mesh": { "triangles": 99 } },
        { "line": 9, "prompt": "a mug", "mesh": { "triangles": 100.0 } },
    ]);
    let plan = world.plan(json!({ "name": "props", "rows": rows, "dry_run": true })).await;
    let expected =
        [(4, "long"), (5, "neither"), (6, "no generator `m9`"), (7, "either"), (8, "triangle budget")];
    for (row, (line, words)) in plan["rows"].as_array().unwrap().iter().zip(expected) {
        assert!(
            row["line"] == line && row["action"] == "invalid" && text(&row["message"]).contains(words),
            "{row}"
        );
    }
    assert_eq!((&plan["rows"][5]["file"], &plan["estimate"]["tasks"]), (&json!("a-mug"), &json!(1)));
    assert_eq!(world.read_v1("/v1/batches").await.json()["batches"], json!([]));
}

#[tokio::test]
async fn a_list_and_a_submission_have_limits() {
    let world = studio().await;
    let plan = world.plan(many_rows(26)).await;
    let rows = submissions(&plan);
    assert_eq!(world.submit_rows(&plan, &rows).await.status, 422);
    assert_eq!(world.submit_rows(&plan, &rows[..25]).await.status, 200);
    let blank_rows = |count| json!({ "name": "long", "rows": vec![json!({}); count], "dry_run": true });
    assert_eq!(world.call(Method::POST, "/v1/batches", &blank_rows(10_000)).await.status, 200);
    assert_eq!(world.call(Method::POST, "/v1/batches", &blank_rows(10_001)).await.status, 422);
    // The request and its rows are two of the 80,000 objects and arrays that are parsed at all.
    assert_eq!(world.call(Method::POST, "/v1/batches", &blank_rows(79_998)).await.status, 422);
    assert_eq!(world.call(Method::POST, "/v1/batches", &blank_rows(79_999)).await.status, 413);
}

#[tokio::test]
async fn a_list_and_a_cursor_have_a_maximum_length() {
    let world = studio().await;
    let list = list_of("props", DAY_1).to_string();
    for (bytes, status) in [(5 << 20, 200), ((5 << 20) + 1, 413)] {
        let padded = list.clone() + &" ".repeat(bytes - list.len());
        let headers = [("content-type", "application/json")];
        assert_eq!(world.v1(Method::POST, "/v1/batches", &headers, padded).await.status, status);
    }
    for (digits, status) in [(64, 200), (65, 422)] {
        let path = format!("/v1/batches?cursor={}", "a".repeat(digits));
        assert_eq!(world.call(Method::GET, &path, &Value::Null).await.status, status);
    }
}

#[tokio::test]
async fn bt_3_a_batch_that_is_cancelled_during_its_creation_keeps_only_the_paid_work() {
    let world = studio().await;
    let plan = world.plan(many_rows(130)).await;
    let rows = submissions(&plan);
    for chunk in rows[..125].chunks(25) {
        world.submit_rows(&plan, chunk).await;
    }
    let running = world.take_task().await.unwrap();

    let cancelled = world.act_on_batch(&plan, "cancel", &Value::Null).await;
    assert!(found(&world, "status=queued").await.is_empty());
    assert_eq!(world.submit_rows(&plan, &rows[125..]).await.status, 409);
    assert_eq!((&cancelled["remaining"], &cancelled["batch"]["counts"]["open"]), (&json!(0), &json!(1)));
    world.fire_timers().await;
    world.finish_task(&running, 0.9).await;
    assert_eq!(world.generate_all().await, 0);
    let batch = world.progress(&plan).await;
    assert_eq!((&batch["counts"]["done"], &batch["counts"]["cancelled"]), (&json!(1), &json!(124)));
    assert_eq!((&batch["cancelled_by"], &batch["cost"]["calls"]), (&json!("ann"), &json!(1)));
}

#[tokio::test]
async fn a_cancelled_row_that_has_begun_goes_to_no_further_generator() {
    let world = present(2).await;
    let list = json!({ "name": "pair", "rows": [{ "prompt": "a pot", "generators": ["m1", "m2"] }] });
    let plan = world.run_list(list.clone()).await;
    let running = world.take_task().await.unwrap();
    world.act_on_batch(&plan, "cancel", &Value::Null).await;
    assert_eq!(pull(&world, 2).await, None);
    world.finish_task(&running, 0.9).await;
    let task = world.read_v1(&format!("/v1/tasks/{}", running.id)).await.json();
    assert_eq!((&task["status"], &task["miners"]), (&json!("succeeded"), &json!(["m1", "m2"])));
    let message = text(&world.plan(list).await["rows"][0]["message"]);
    assert!(message.contains("before all of its generators had delivered"), "{message}");
}

#[tokio::test]
async fn a_retry_repeats_each_failure_once_in_pages() {
    let world = studio().await;
    let plan = world.run_list(many_rows(27)).await;
    let done = world.take_task().await.unwrap();
    world.finish_task(&done, 0.9).await;
    world.act_on_batch(&plan, "cancel", &Value::Null).await;
    let stale = world.plan(many_rows(27)).await;

    let dry_run = world.act_on_batch(&plan, "retry", &json!({ "dry_run": true })).await;
    assert_eq!((&dry_run["estimate"]["tasks"], &dry_run["rows"]), (&json!(26), &json!([])));
    let first = world.act_on_batch(&plan, "retry", &Value::Null).await;
    let second = world.act_on_batch(&plan, "retry", &json!({ "cursor": first["next_cursor"] })).await;
    assert_eq!((second["rows"].as_array().unwrap().len(), &second["next_cursor"]), (1, &Value::Null));
    // A colleague had planned to retry the same rows.
    world.submit(&stale).await;
    assert_eq!(world.generate_all().await, 26);
    let batch = world.progress(&plan).await;
    assert_eq!((&batch["counts"]["done"], &batch["cancelled_by"]), (&json!(27), &Value::Null));
}

#[tokio::test]
async fn progress_has_an_expected_end_and_names_the_changed_assets() {
    let world = studio().await;
    let plan = world.run_list(many_rows(4)).await;
    let before = world.progress(&plan).await["revision"].clone();
    let task = world.take_task().await.unwrap();
    world.advance(20);
    world.finish_task(&task, 0.9).await;
    let expected = sn17_wire::v1::timestamp(world.app.now().plus_secs(3 * 20));
    assert_eq!(world.progress(&plan).await["expected_end"], expected);
    world.advance(10 * 20 + 1);
    assert_eq!(world.progress(&plan).await["expected_end"], Value::Null, "the batch has stalled");
    let path = format!("{}/assets?since={before}", steps::path_of(&plan));
    let changed = world.read_v1(&path).await.json()["assets"].clone();
    assert_eq!((changed.as_array().unwrap().len(), &changed[0]["versions"][0]["task"]), (1, &json!(task.id)));
}

#[tokio::test]
async fn a_used_up_quota_rejects_rows_until_it_is_renewed() {
    let mut world = studio().await;
    world.key = text(&post(&world, "keys", &json!({ "owner": "bo", "hourly": 2 })).await["key"]);
    let plan = world.plan(list_of("props", DAY_1)).await;
    let response = world.submit_rows(&plan, &submissions(&plan)).await.json();
    assert!(
        response["rows"][1]["asset"].is_object() && response["rows"][2]["problem"]["status"] == 429,
        "{response}"
    );
    world.advance(response["retry_after_secs"].as_u64().unwrap());
    world.take_task().await;
    world.submit(&plan).await;
    assert_eq!(found(&world, "tag=props").await.len(), 3);
}

#[tokio::test]
async fn tm_1_another_team_finds_neither_a_batch_nor_its_objects() {
    let mut world = studio().await;
    let plan = world.run_list(list_of("props", DAY_1)).await;
    let batch = steps::path_of(&plan);
    let asset = format!("/v1/assets/{}", text(&plan["rows"][0]["asset"]));
    let task = found(&world, "q=chair").await.remove(0);
    world.key = add_key(&world, "eve", Some("Rivals")).await;

    let mut continued = list_of("props", DAY_1);
    continued["batch"] = plan["batch"]["id"].clone();
    let requests = [
        (Method::GET, batch.clone(), Value::Null),
        (Method::DELETE, batch.clone(), Value::Null),
        (Method::GET, format!("{batch}/assets"), Value::Null),
        (Method::POST, format!("{batch}/rows"), json!({ "run": 1, "rows": submissions(&plan) })),
        (Method::POST, format!("{batch}/cancel"), Value::Null),
        (Method::POST, format!("{batch}/retry"), Value::Null),
        (Method::POST, "/v1/batches".to_owned(), continued),
        (Method::GET, asset.clone(), Value::Null),
        (Method::PATCH, asset, json!({ "removed": true })),
    ];
    for (method, path, body) in requests {
        assert_eq!(world.call(method.clone(), &path, &body).await.status, 404, "{method} {path}");
    }
    assert_eq!(world.read_v1("/v1/batches").await.json()["batches"], json!([]));
    let mut copy = list_of("props", DAY_1);
    copy["previous_batch"] = plan["batch"]["id"].clone();
    copy["rows"][0]["task"] = json!(task);
    assert_eq!(actions(&world.plan(copy).await), ["new"; 3]);
}

#[tokio::test]
async fn a_private_batch_moves_to_the_team_with_its_key() {
    let mut world = present(1).await;
    let plan = world.run_list(list_of("props", DAY_1)).await;
    post(&world, "keys/move", &json!({ "key": world.key, "team": "Props" })).await;
    post(&world, "keys/move-tasks", &json!({ "key": world.key })).await;
    world.key = add_key(&world, "bo", Some("Props")).await;
    assert_eq!(world.read_v1("/v1/batches").await.json()["batches"][0]["id"], plan["batch"]["id"]);
    assert_eq!(actions(&world.plan(list_of("props", DAY_1)).await), ["unchanged"; 3]);
    assert_eq!(actions(&world.plan(list_of("day 2", DAY_1)).await), ["unchanged"; 3]);
}

#[tokio::test]
async fn a_deleted_batch_leaves_its_objects_for_a_later_list() {
    let world = studio().await;
    let plan = world.run_list(list_of("props", DAY_1)).await;
    assert_eq!(world.call(Method::DELETE, &steps::path_of(&plan), &Value::Null).await.status, 422);
    world.generate_all().await;
    assert_eq!(world.call(Method::DELETE, &steps::path_of(&plan), &Value::Null).await.status, 204);
    assert_eq!(world.read_v1("/v1/batches").await.json()["batches"], json!([]));
    let again = world.run_list(list_of("props", DAY_1)).await;
    assert_eq!(actions(&again), ["reused"; 3]);
    assert_eq!(world.progress(&again).await["counts"]["done"], 3);
}

#[tokio::test]
async fn a_network_without_a_library_says_that_it_has_no_batches() {
    let world = present(1).await;
    let plan = world.run_list(list_of("earlier", DAY_2)).await;
    world.act_on_batch(&plan, "cancel", &Value::Null).await;
    operate(&world, Method::PUT, "library", &json!({ "keeps": false })).await;
    let retry = format!("{}/retry", steps::path_of(&plan));
    assert_eq!(world.call(Method::POST, &retry, &Value::Null).await.status, 409);
    let response = world.call(Method::POST, "/v1/batches", &list_of("props", DAY_1)).await;
    assert!(response.status == 409 && response.text().contains("no library"), "{}", response.text());
}
