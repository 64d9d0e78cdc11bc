//! The boundaries of a plan's limits.

use axum::http::Method;
use serde_json::json;
use sn17_teams::decisions::asset::orders::CONCURRENT_ORDERS_MAX;
use sn17_teams::decisions::batch::submission::SHEETS_MAX;
use sn17_teams::model::batch::api::FOLDER_BATCHES_MAX;

use super::steps::{DAY_1, Folder, list_of, studio};

#[tokio::test]
async fn a_plan_names_a_limited_number_of_its_folders_batches() {
    let world = studio().await;
    for (count, is_accepted) in [(FOLDER_BATCHES_MAX, true), (FOLDER_BATCHES_MAX + 1, false)] {
        let mut list = list_of("props", DAY_1);
        list["folder_batches"] = (1..=count).map(|id| format!("{id:016x}")).collect();
        let response = world.call(Method::POST, "/v1/batches", &list).await;
        assert_eq!(response.status < 300, is_accepted, "{}", response.text());
    }
}

#[tokio::test]
async fn a_batch_records_a_limited_number_of_renamed_sheets() {
    let world = studio().await;
    for count in 1..=SHEETS_MAX + 1 {
        let mut list = list_of("props", DAY_1);
        list["sheet"] = json!(format!("Draft {count}"));
        let plan = Folder::default().run(&world, list).await;
        assert_eq!(plan["batch"]["sheets"].as_array().unwrap().len(), count.min(SHEETS_MAX));
    }
    assert_eq!(world.generate_all().await, DAY_1.len());
}

#[tokio::test]
async fn lists_that_are_planned_together_share_a_limited_number_of_identical_rows() {
    for (count, paid_again) in [(CONCURRENT_ORDERS_MAX, 0), (CONCURRENT_ORDERS_MAX + 1, 1)] {
        let world = studio().await;
        let rows = vec![("Rock", "a rock"); count];
        let plans = [world.plan(list_of("cave", &rows)).await, world.plan(list_of("beach", &rows)).await];
        for plan in &plans {
            world.submit(plan).await;
        }
        assert_eq!(world.generate_all().await, count + paid_again);
    }
}

#[tokio::test]
async fn a_file_or_a_name_in_the_wrong_place_is_directed_to_the_right_route() {
    let world = studio().await;
    for file in ["PK\u{3}\u{4}", "\u{feff}name,prompt\nOar,an oar", "--boundary"] {
        let response = world.v1(Method::POST, "/v1/batches", &[], file.to_owned()).await;
        assert_eq!(response.status, 400);
        assert!(response.text().contains("`POST /v1/lists`"), "{}", response.text());
    }
    let response = world.call(Method::GET, "/v1/batches/props", &json!(null)).await;
    assert_eq!(response.status, 404);
    assert!(response.text().contains("is not a batch id: `GET /v1/batches`"), "{}", response.text());
}

#[tokio::test]
async fn a_task_may_name_its_generators_as_a_row_does() {
    let world = studio().await;
    let mut request = json!({ "prompt": "a pot", "generators": ["m1"] });
    let task = world.succeed(Method::POST, "/v1/tasks", &request).await;
    assert_eq!(task["miners"], json!(["m1"]));
    request["miners"] = json!(["m2"]);
    assert_eq!(world.call(Method::POST, "/v1/tasks", &request).await.status, 422);
}
