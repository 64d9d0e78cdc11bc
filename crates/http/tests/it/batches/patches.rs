//! A row is a patch, and a binding plan shows all of its changes.

use axum::http::Method;
use serde_json::{Value, json};
use sn17_teams::decisions::asset::orders::ORDERS_MAX;

use super::steps::{DAY_1, Folder, actions, correcting, list_of, studio, submissions};
use crate::teams::{found, text};
use crate::world::World;

fn door(cells: &Value) -> Value {
    let mut row = json!({ "name": "Door", "prompt": "an oak door" });
    row.as_object_mut().unwrap().extend(cells.as_object().unwrap().clone());
    json!({ "name": "kit", "rows": [row] })
}

fn height(millimetres: u32) -> Value {
    door(&json!({ "mesh": { "height": millimetres } }))
}

async fn mesh_of_door(world: &World, plan: &Value) -> Value {
    world.asset_named(plan, "Door").await["mesh"].take()
}

async fn task_of(world: &World, plan: &Value, name: &str, version: usize) -> Value {
    let asset = world.asset_named(plan, name).await;
    world.read_v1(&format!("/v1/tasks/{}", text(&asset["versions"][version - 1]["task"]))).await.json()
}

#[tokio::test]
async fn an_absent_cell_changes_nothing_and_an_empty_cell_clears() {
    let world = studio().await;
    let mut ann = Folder::default();
    let cells = json!({ "seed": 7, "tags": ["wood"], "mesh": { "height": 2000, "triangles": 500 } });
    let plan = ann.run(&world, door(&cells)).await;
    ann.run(&world, door(&json!({ "prompt": "a steel door" }))).await;
    assert_eq!(mesh_of_door(&world, &plan).await, json!({ "height": 2000.0, "triangles": 500 }));
    let corrected = task_of(&world, &plan, "Door", 2).await;
    assert_eq!((&corrected["seed"], &corrected["tags"]), (&json!(7), &json!(["kit", "wood"])));

    let cleared =
        ann.run(&world, door(&json!({ "prompt": "a steel door", "clear": ["size", "origin"] }))).await;
    assert_eq!(cleared["rows"][0]["changes"], json!([{ "field": "size", "from": "2000 mm high", "to": "" }]));
    assert_eq!(mesh_of_door(&world, &plan).await, json!({ "triangles": 500 }));
}

#[tokio::test]
async fn only_the_list_that_has_submitted_a_value_reverts_it() {
    let world = studio().await;
    let [mut ann, mut ben] = <[Folder; 2]>::default();
    let plan = ann.run(&world, height(200)).await;
    ben.run(&world, height(200)).await;
    ann.run(&world, height(2000)).await;
    assert_eq!(ben.run(&world, height(200)).await["rows"][0]["changes"][0]["conflict"], true);
    assert_eq!(mesh_of_door(&world, &plan).await, json!({ "height": 2000.0 }));
    ann.run(&world, height(200)).await;
    assert_eq!(mesh_of_door(&world, &plan).await, json!({ "height": 200.0 }));
}

#[tokio::test]
async fn a_revert_restores_the_object_together_with_its_size() {
    let world = studio().await;
    let mut ann = Folder::default();
    let plan = ann.run(&world, height(100)).await;
    world.generate_all().await;
    ann.run(&world, door(&json!({ "prompt": "a steel door", "mesh": { "height": 900 } }))).await;
    world.generate_all().await;
    assert_eq!(actions(&ann.run(&world, height(100)).await), ["reused"]);
    let asset = world.asset_named(&plan, "Door").await;
    assert_eq!((&asset["current"], &asset["mesh"]), (&json!(1), &json!({ "height": 100.0 })));
}

#[tokio::test]
async fn a_row_that_would_make_an_edit_beyond_its_plan_is_skipped() {
    let world = studio().await;
    let [mut ann, mut ben] = <[Folder; 2]>::default();
    ann.run(&world, height(200)).await;
    let anns = ann.plan(&world, height(300)).await;
    ben.run(&world, correcting(&anns, height(400))).await;
    let response = world.submit_rows(&anns, &submissions(&anns)).await.json();
    assert_eq!(response["rows"][0]["problem"]["status"], 409, "{response}");
    assert_eq!(mesh_of_door(&world, &anns).await, json!({ "height": 400.0 }));
}

#[tokio::test]
async fn a_plan_that_is_not_binding_has_no_edits_or_calls_in_a_submission() {
    let world = studio().await;
    world.run_list(height(200)).await;
    let submission = submissions(&world.plan(door(&json!({ "prompt": "a steel door" }))).await).remove(0);
    let fields: Vec<&String> = submission.as_object().unwrap().keys().collect();
    assert_eq!(fields.len(), 4, "{fields:?}");
}

#[tokio::test]
async fn sheets_and_other_flags_get_batches_of_their_own() {
    let world = studio().await;
    let sheet = |name: &str, other: &str, rows: &[(&str, &str)]| {
        let mut list = list_of("levels", rows);
        (list["sheet"], list["other_sheets"]) = (json!(name), json!([other]));
        list
    };
    let summer = Folder::default().run(&world, sheet("Summer", "Winter", DAY_1)).await;
    let winter_rows = [("SM_Chair", "a frozen chair"), DAY_1[1], DAY_1[2]];
    let winter = Folder::default().run(&world, sheet("Winter", "Summer", &winter_rows)).await;
    assert_eq!(actions(&winter), ["new", "reused", "reused"]);

    let mut seeded = sheet("Summer", "Winter", DAY_1);
    seeded["defaults"] = json!({ "seed": 3 });
    assert_eq!(actions(&Folder::default().plan(&world, seeded.clone()).await), ["new"; 3]);
    seeded["folder_batches"] = json!([summer["batch"]["id"]]);
    let in_folder = Folder::default().plan(&world, seeded).await;
    assert_eq!(in_folder["ignore_defaults"], json!(["SM_Chair", "Mug", "Pot"]));
}

#[tokio::test]
async fn swapped_names_and_new_tags_reach_the_library() {
    let world = studio().await;
    let mut ann = Folder::default();
    ann.run(&world, list_of("props", &[("cup", "a tin pot"), ("pot", "a tin cup")])).await;
    world.generate_all().await;
    let mut swapped = list_of("props", &[("pot", "a tin pot"), ("cup", "a tin cup")]);
    swapped["rows"][0]["tags"] = json!(["kitchen"]);
    let plan = ann.run(&world, swapped).await;
    for name in ["pot", "cup"] {
        let task = task_of(&world, &plan, name, 2).await;
        assert_eq!((&task["name"], &task["prompt"]), (&json!(name), &json!(format!("a tin {name}"))));
        assert_eq!(
            (&task["asset"], &task["version"]),
            (&world.asset_named(&plan, name).await["id"], &json!(2))
        );
    }
    assert!(
        found(&world, "tag=kitchen").await.contains(&text(&task_of(&world, &plan, "pot", 2).await["id"]))
    );
}

#[tokio::test]
async fn a_rename_in_the_library_reaches_the_batch_and_outlasts_the_unchanged_list() {
    let world = studio().await;
    let mut ann = Folder::default();
    let plan = ann.run(&world, list_of("props", DAY_1)).await;
    let task = task_of(&world, &plan, "Pot", 1).await;
    world.succeed(Method::PATCH, &text(&task["url"]), &json!({ "name": "Mug" })).await;
    let again = ann.run(&world, list_of("props", DAY_1)).await;
    assert_eq!((&again["rows"][2]["name"], &again["rows"][2]["file"]), (&json!("Mug"), &json!("Mug-2")));
    assert!(submissions(&again).is_empty());
}

#[tokio::test]
async fn a_hidden_or_invalid_row_is_neither_renamed_nor_dropped() {
    let world = studio().await;
    let mut ann = Folder::default();
    let rock = |name: &str| json!({ "name": name, "prompt": "a rock" });
    let mug = json!({ "name": "Mug", "prompt": "a mug" });
    let rows = json!([mug, rock("Rock 1"), { "prompt": "a lamp" }]);
    ann.run(&world, json!({ "name": "props", "rows": rows })).await;

    let rows =
        json!([mug, { "name": "Rock 1", "prompt": "a rock", "mesh": { "triangles": 1 } }, rock("Rock 2")]);
    let plan =
        ann.run(&world, json!({ "name": "props", "rows": rows, "omitted": [{ "prompt": "a lamp" }] })).await;
    assert_eq!(actions(&plan), ["unchanged", "invalid", "new"]);
    assert_eq!(plan["dropped"], json!([]));

    // The hidden row has kept its receipt, so its later deletion is noticed.
    let plan =
        ann.run(&world, json!({ "name": "props", "rows": [mug, rock("Rock 1"), rock("Rock 2")] })).await;
    assert_eq!(plan["dropped"][0]["name"], "a lamp");

    let filtered =
        json!({ "name": "props", "rows": [{ "prompt": "a fern" }], "omitted": [mug, { "name": "Rock 1" }] });
    assert_eq!(ann.run(&world, filtered).await["batch"]["id"], plan["batch"]["id"]);
}

#[tokio::test]
async fn unnamed_prompts_with_a_long_common_start_are_different_rows() {
    let world = studio().await;
    let mut ann = Folder::default();
    let list = |last: &str| {
        let rows =
            ["a barrel", "a fence", last].map(|end| json!({ "prompt": "low poly, ".repeat(21) + end }));
        json!({ "name": "props", "rows": rows })
    };
    ann.run(&world, list("a well")).await;
    assert_eq!(actions(&ann.run(&world, list("a scarecrow")).await), ["unchanged", "unchanged", "new"]);
}

#[tokio::test]
async fn any_number_of_seeds_of_one_prompt_is_paid_once() {
    let world = studio().await;
    let rows = Vec::from_iter((0..=ORDERS_MAX).map(|seed| json!({ "prompt": "a fern", "seed": seed })));
    Folder::default().run(&world, json!({ "name": "ferns", "rows": rows })).await;
    let plan = Folder::default().plan(&world, json!({ "name": "level", "rows": rows })).await;
    assert_eq!(actions(&plan), ["reused"; ORDERS_MAX + 1]);
}
