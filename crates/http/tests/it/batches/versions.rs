//! An asset's versions.

use axum::http::Method;
use serde_json::{Value, json};
use sn17_app::records::Records as _;

use super::steps::{DAY_1, actions, correcting, list_of, studio, submissions};
use crate::teams::text;
use crate::world::World;

async fn again(world: &World, task: &Value, body: Value) -> Value {
    world.succeed(Method::POST, &format!("/v1/tasks/{}/again", text(task)), &body).await
}

async fn asset_of(world: &World, task: &Value) -> Value {
    world.read_v1(&format!("/v1/assets/{}", text(&task["asset"]))).await.json()
}

async fn delete(world: &World, task: &Value) {
    assert_eq!(
        world.call(Method::DELETE, &format!("/v1/tasks/{}", text(task)), &Value::Null).await.status,
        204
    );
}

#[tokio::test]
async fn a_correction_outside_the_list_becomes_current_and_is_not_paid_again_from_the_list() {
    let world = studio().await;
    let plan = world.run_list(list_of("props", DAY_1)).await;
    world.generate_all().await;
    let first = world.asset_named(&plan, "Mug").await["versions"][0]["task"].clone();

    let second = again(&world, &first, json!({ "prompt": "a blue mug" })).await;
    assert_eq!(
        (&second["version"], &second["name"], &second["batch"]),
        (&json!(2), &json!("Mug"), &plan["batch"]["id"])
    );
    assert_eq!(asset_of(&world, &second).await["current"], 1);
    assert_eq!(world.generate_all().await, 1);
    assert_eq!(asset_of(&world, &second).await["current"], 2);
    let corrected = [DAY_1[0], ("Mug", "a blue mug"), DAY_1[2]];
    assert_eq!(actions(&world.run_list(list_of("props", &corrected)).await), ["unchanged"; 3]);

    let path = format!("/v1/assets/{}", text(&second["asset"]));
    assert_eq!(world.succeed(Method::PATCH, &path, &json!({ "current": 1 })).await["current"], 1);
    assert_eq!(world.call(Method::PATCH, &path, &json!({ "current": 3 })).await.status, 422);
}

#[tokio::test]
async fn a_failed_row_that_was_retried_by_hand_is_not_bought_a_third_time() {
    let world = studio().await;
    let list = list_of("props", &DAY_1[..1]);
    let plan = world.run_list(list.clone()).await;
    let task = world.take_task().await.unwrap();
    world.finish_task(&task, 0.0).await;
    assert_eq!(world.progress(&plan).await["counts"]["failed"], 1);
    assert_eq!(actions(&world.plan(list.clone()).await), ["retry"]);
    again(&world, &json!(task.id), Value::Null).await;
    assert_eq!(actions(&world.run_list(list).await), ["unchanged"]);
    assert_eq!(world.generate_all().await, 1);
    assert_eq!(world.progress(&plan).await["cost"]["calls"], 2);
}

#[tokio::test]
async fn a_single_task_becomes_an_asset_with_its_first_repeat() {
    let world = studio().await;
    let first = world.ask_for(&json!({ "prompt": "a secret lamp" })).await["id"].clone();
    world.generate_all().await;
    let path = format!("/v1/tasks/{}/again", text(&first));
    let second = world.v1(Method::POST, &path, &[("idempotency-key", "once")], "").await.json();
    assert_eq!(
        world.v1(Method::POST, &path, &[("idempotency-key", "once")], "").await.json()["id"],
        second["id"]
    );
    let third = again(&world, &first, Value::Null).await;
    assert_eq!(
        (&third["asset"], &third["version"], &third["batch"]),
        (&second["asset"], &json!(3), &Value::Null)
    );
    assert_eq!(asset_of(&world, &third).await["file"], "a-secret-lamp");

    for task in [&first, &second["id"], &third["id"]] {
        delete(&world, task).await;
    }
    world.fire_timers().await;
    assert!(world.store.list_records(world.app.now(), "asset").await.unwrap().is_empty());
}

#[tokio::test]
async fn a_deleted_row_keeps_its_cost_but_not_its_prompt_and_is_remade_only_on_request() {
    let world = studio().await;
    let mut list = json!({ "name": "props", "rows": [{ "prompt": "a secret lamp" }] });
    let plan = world.run_list(list.clone()).await;
    world.generate_all().await;
    delete(&world, &world.asset_named(&plan, "a secret lamp").await["versions"][0]["task"]).await;

    let stored = world.store.list_records(world.app.now(), "asset").await.unwrap();
    assert!(stored.len() == 1 && stored.values().all(|json| !json.contains("secret")), "{stored:?}");
    let batch = world.progress(&plan).await;
    assert_eq!((&batch["counts"]["deleted"], &batch["cost"]["calls"]), (&json!(1), &json!(1)));
    assert_eq!(actions(&world.run_list(list.clone()).await), ["deleted"]);
    list["rows"][0]["remake_deleted"] = json!(true);
    assert_eq!(actions(&world.run_list(list).await), ["retry"]);
    assert_eq!(world.asset_named(&plan, "a secret lamp").await["file"], "a-secret-lamp");
}

#[tokio::test]
async fn a_row_adopts_an_earlier_task_with_its_file_name_and_cost() {
    let world = studio().await;
    let task = world.ask_for(&json!({ "prompt": "a chair" })).await["id"].clone();
    world.generate_all().await;
    let rows = json!([
        { "name": "Green chair", "prompt": "a chair", "task": task, "file": "green-chair" },
        { "name": "Mug", "prompt": "a mug", "task": task },
    ]);
    let plan = world.run_list(json!({ "name": "props", "rows": rows })).await;
    assert_eq!(actions(&plan), ["reused", "new"]);
    let chair = world.asset_named(&plan, "Green chair").await;
    assert_eq!(
        (&chair["file"], &chair["current"], &chair["cost"]["calls"]),
        (&json!("green-chair"), &json!(1), &json!(1))
    );
    let colleagues = world.plan(list_of("props", &[("Green chair", "a chair"), ("Mug", "a mug")])).await;
    assert_eq!((&colleagues["rows"][0]["file"], submissions(&colleagues).len()), (&json!("green-chair"), 0));
}

#[tokio::test]
async fn a_rows_new_name_tags_and_mesh_settings_cost_nothing_and_keep_colleagues_tags() {
    let world = studio().await;
    let list = |row: Value| json!({ "name": "props", "rows": [row] });
    let plan = world.run_list(list(json!({ "name": "Mug", "prompt": "a mug", "tags": ["draft"] }))).await;
    world.generate_all().await;
    let path = format!("/v1/tasks/{}", text(&world.asset_named(&plan, "Mug").await["versions"][0]["task"]));
    world.succeed(Method::PATCH, &path, &json!({ "tags": ["props", "draft", "approved"] })).await;

    let row = json!({ "name": "SM_Mug", "prompt": "a mug", "tags": ["final"], "mesh": { "triangles": 500 } });
    assert_eq!(actions(&world.run_list(correcting(&plan, list(row))).await), ["unchanged"]);
    let task = world.read_v1(&path).await.json();
    assert_eq!((&task["name"], &task["tags"]), (&json!("SM_Mug"), &json!(["props", "approved", "final"])));
    assert_eq!(world.asset_named(&plan, "SM_Mug").await["mesh"], json!({ "triangles": 500 }));
    assert_eq!(world.generate_all().await, 0);
}

#[tokio::test]
async fn an_image_row_is_planned_by_its_hash_and_uploaded_only_once() {
    use base64::Engine as _;
    let world = studio().await;
    let list = json!({ "name": "photos", "rows": [{ "name": "Mug", "image_sha256": "AB".repeat(32) }] });
    let plan = world.plan(list.clone()).await;
    let mut rows = submissions(&plan);
    assert_eq!(world.submit_rows(&plan, &rows).await.json()["rows"][0]["problem"]["status"], 422);

    let mut png = std::io::Cursor::new(Vec::new());
    image::RgbImage::new(256, 256).write_to(&mut png, image::ImageFormat::Png).unwrap();
    rows[0]["row"]["image"] = json!(base64::engine::general_purpose::STANDARD.encode(png.into_inner()));
    let response = world.submit_rows(&plan, &rows).await.json();
    assert_eq!(response["rows"][0]["asset"]["status"], "open", "{response}");
    assert!(submissions(&world.plan(list).await).is_empty());
}
