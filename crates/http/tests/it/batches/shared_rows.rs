//! A row that several lists have is paid for once (BT-1), whatever happens to the batches.

use axum::http::Method;
use serde_json::{Value, json};

use super::steps::{DAY_1, actions, correcting, list_of, path_of, studio};
use crate::teams::add_key;
use crate::world::World;

/// Two batches that share the mug.
async fn kitchen_and_office(world: &World) -> (Value, Value) {
    let kitchen = world.run_list(list_of("kitchen", DAY_1)).await;
    let office = world.run_list(list_of("office", &[DAY_1[1], ("Desk", "a desk")])).await;
    assert_eq!(actions(&office), ["reused", "new"]);
    for (name, is_shared) in [("Mug", true), ("Pot", false)] {
        assert_eq!(world.asset_named(&kitchen, name).await["versions"][0]["shared"], is_shared);
    }
    (kitchen, office)
}

/// Two batches that share every row, so cancelling the first has spared its tasks.
async fn cancelled_kitchen_and_its_copy(world: &World) -> (Value, Value) {
    let kitchen = world.run_list(list_of("kitchen", DAY_1)).await;
    let mut copy = list_of("copy", DAY_1);
    copy["new_batch"] = json!(true);
    let copy = world.run_list(copy).await;
    world.act_on_batch(&kitchen, "cancel", &Value::Null).await;
    (kitchen, copy)
}

#[tokio::test]
async fn a_shared_row_outlives_the_cancellation_of_one_batch() {
    let world = studio().await;
    let (kitchen, office) = kitchen_and_office(&world).await;
    for running in [false, true] {
        let cancelled = world.act_on_batch(&kitchen, "cancel", &json!({ "running": running })).await;
        assert_eq!((&cancelled["remaining"], &cancelled["batch"]["counts"]["open"]), (&json!(0), &json!(0)));
    }
    assert_eq!(world.generate_all().await, 2);
    assert_eq!(world.progress(&office).await["counts"]["done"], 2);
}

#[tokio::test]
async fn a_spared_row_is_cancelled_once_no_other_batch_wants_it() {
    let world = studio().await;
    let (_, copy) = cancelled_kitchen_and_its_copy(&world).await;
    assert_eq!(world.call(Method::DELETE, &path_of(&copy), &Value::Null).await.status, 204);
    assert_eq!(world.generate_all().await, 0);
}

#[tokio::test]
async fn a_new_row_does_not_revive_the_other_rows_of_a_cancelled_batch() {
    let world = studio().await;
    let (kitchen, copy) = cancelled_kitchen_and_its_copy(&world).await;
    let mut addition = list_of("kitchen", &[("Lamp", "a lamp")]);
    addition["batch"] = kitchen["batch"]["id"].clone();
    world.run_list(addition).await;
    world.act_on_batch(&copy, "cancel", &Value::Null).await;
    assert_eq!(world.generate_all().await, 1);
}

#[tokio::test]
async fn identical_rows_and_rows_with_numbered_files_are_found_by_other_lists() {
    let world = studio().await;
    let mugs = [("mug", "a red mug"), ("mug", "a blue mug"), ("mug", "a blue mug")];
    world.run_list(list_of("kitchen", &mugs)).await;
    let office = [mugs[1], mugs[1], mugs[1], ("desk", "a desk"), ("lamp", "a lamp"), ("pen", "a pen")];
    let office = world.run_list(list_of("office", &office)).await;
    assert_eq!(actions(&office)[..3], ["reused", "reused", "new"]);
    assert_eq!(world.generate_all().await, 7);
}

#[tokio::test]
async fn a_spared_row_that_is_listed_again_outlives_the_other_batchs_cancellation() {
    let world = studio().await;
    let (kitchen, copy) = cancelled_kitchen_and_its_copy(&world).await;
    world.run_list(list_of("kitchen", DAY_1)).await;
    assert_eq!(world.progress(&kitchen).await["cancelled_by"], Value::Null);
    world.act_on_batch(&copy, "cancel", &Value::Null).await;
    assert_eq!(world.generate_all().await, 3);
}

#[tokio::test]
async fn a_shared_row_is_retried_once_for_both_batches() {
    for retries_by_list in [false, true] {
        let world = studio().await;
        let (kitchen, office) = kitchen_and_office(&world).await;
        for batch in [&kitchen, &office] {
            world.act_on_batch(batch, "cancel", &Value::Null).await;
        }
        world.fire_timers().await;
        assert!(world.take_task().await.is_none());

        world.act_on_batch(&office, "retry", &Value::Null).await;
        if retries_by_list {
            assert_eq!(
                actions(&world.run_list(list_of("kitchen", DAY_1)).await),
                ["retry", "reused", "retry"]
            );
        } else {
            world.act_on_batch(&kitchen, "retry", &Value::Null).await;
        }
        assert_eq!(world.generate_all().await, 4);
        assert_eq!(world.progress(&kitchen).await["counts"]["done"], 3);
    }
}

#[tokio::test]
async fn a_retried_row_is_found_after_its_batch_is_deleted() {
    let world = studio().await;
    let plan = world.run_list(list_of("props", DAY_1)).await;
    world.act_on_batch(&plan, "cancel", &Value::Null).await;
    world.act_on_batch(&plan, "retry", &Value::Null).await;
    world.generate_all().await;
    assert_eq!(world.call(Method::DELETE, &path_of(&plan), &Value::Null).await.status, 204);
    assert_eq!(actions(&world.plan(list_of("props", DAY_1)).await), ["reused"; 3]);
}

#[tokio::test]
async fn a_renamed_row_is_found_under_its_new_name_and_only_its_renamer_renames_it_back() {
    let mut world = studio().await;
    let ann = world.key.clone();
    let old = list_of("props", &[("Mug", "a mug")]);
    let plan = world.run_list(old.clone()).await;
    world.run_list(correcting(&plan, list_of("props", &[("Typo", "a mug")]))).await;
    assert_eq!(actions(&world.plan(list_of("final", &[("Typo", "a mug")])).await), ["unchanged"]);

    world.key = add_key(&world, "bo", Some("Props")).await;
    world.run_list(old.clone()).await;
    assert_eq!(world.asset_named(&plan, "Typo").await["file"], "Typo");
    world.key = ann;
    world.run_list(correcting(&plan, old)).await;
    assert_eq!(world.asset_named(&plan, "Mug").await["file"], "Mug");
    assert_eq!(world.generate_all().await, 1);
}
