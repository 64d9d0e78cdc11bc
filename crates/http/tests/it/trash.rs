//! The trash keeps a team's tasks for 30 days, and tags change without overwriting each other. In virtual time.

use axum::body::Body;
use axum::http::{Method, Request};
use serde_json::{Value, json};
use sn17_app::ports::BlobKey;
use sn17_app::records::Records as _;
use sn17_core::{UnixMs, library};
use sn17_teams::decisions::library::trash::TRASH_SECS;
use sn17_wire::labels::TAGS_MAX;

use crate::on_demand::{ask, deliver, present, pull, task};
use crate::peoples_choices::made;
use crate::teams::{add_key, found, operate, text};
use crate::world::{Answer, World, miner};

/// Its key is Ann's, in the team `props`.
pub(crate) async fn studio(miners: u8) -> World {
    let mut world = present(miners).await;
    world.key = add_key(&world, "Ann", Some("props")).await;
    world
}

/// An archived task, to which the miners have delivered these qualities.
pub(crate) async fn archived(world: &World, qualities: &[f64]) -> String {
    let id = made(world, qualities).await;
    world.fire_timers().await;
    id
}

/// Posts to a task's route, which must succeed.
pub(crate) async fn act(world: &World, id: &str, action: &str) -> Value {
    let response = world.act(Method::POST, id, action, "").await;
    assert_eq!(response.status, 200, "{action}: {}", response.text());
    response.json()
}

pub(crate) async fn public_status(world: &World, url: &str) -> u16 {
    world.send(Request::get(url).body(Body::empty()).unwrap()).await.status
}

/// The asset of a task, which gets a cancelled second version.
pub(crate) async fn asset_of(world: &World, id: &str) -> String {
    let second = world.act(Method::POST, id, "/again", "{}").await.json();
    act(world, &text(&second["id"]), "/cancel").await;
    world.fire_timers().await;
    text(&second["asset"])
}

pub(crate) async fn first_version(world: &World, asset: &str) -> Value {
    let asset = world.read_v1(&format!("/v1/assets/{asset}")).await.json();
    asset["versions"].as_array().unwrap().iter().find(|version| version["number"] == 1).unwrap().clone()
}

async fn used_bytes(world: &World) -> Value {
    world.get("/v1/usage").await.json()["library"]["used_bytes"].clone()
}

async fn patch(world: &World, id: &str, change: &Value) -> Answer {
    world.v1(Method::PATCH, &format!("/v1/tasks/{id}"), &[], change.to_string()).await
}

#[tokio::test]
async fn a_trashed_task_leaves_lists_links_and_its_asset_and_is_restored_whole() {
    let mut world = studio(1).await;
    let id = archived(&world, &[0.9]).await;
    let asset = asset_of(&world, &id).await;
    patch(&world, &id, &json!({ "name": "throne", "tags": ["hall"] })).await;
    let link = text(&act(&world, &id, "/share").await["url"]);
    let before = task(&world, &id).await;

    world.key = add_key(&world, "Bo", Some("props")).await;
    let trashed = act(&world, &id, "/trash").await;
    assert_eq!(trashed["trashed_by"], "Bo");
    for query in ["", "q=throne", "tag=hall", "status=succeeded"] {
        assert!(!found(&world, query).await.contains(&id), "{query}");
        assert_eq!(found(&world, &format!("trash=only&{query}")).await, [id.as_str()], "{query}");
    }
    assert_eq!(public_status(&world, &link).await, 404);
    assert_eq!(world.act(Method::POST, &id, "/share", "").await.status, 409);
    assert_eq!(first_version(&world, &asset).await["status"], "deleted");

    world.advance(TRASH_SECS - 1);
    assert_eq!(act(&world, &id, "/trash").await["purge_at"], trashed["purge_at"]);
    world.app.sweep().await.unwrap();
    for _ in 0..2 {
        assert_eq!(act(&world, &id, "/restore").await, before);
    }
    world.advance(TRASH_SECS);
    assert_eq!(task(&world, &id).await, before);
    assert_eq!(world.get(&text(&before["results"][0]["splats"]["spz"])).await.body, [1]);
    assert_eq!(public_status(&world, &link).await, 200);
    assert_eq!(first_version(&world, &asset).await["status"], "done");
    assert!(found(&world, "trash=only").await.is_empty());
}

#[tokio::test]
async fn lb_4_the_sweep_deletes_a_task_with_its_files_after_exactly_30_days() {
    let world = studio(2).await;
    let id = archived(&world, &[0.9, 0.1]).await;
    let deleted_directly = archived(&world, &[0.9, 0.9]).await;
    act(&world, &id, "/trash").await;
    act(&world, &deleted_directly, "/trash").await;
    assert_eq!(world.act(Method::DELETE, &deleted_directly, "", "").await.status, 204);

    world.advance(TRASH_SECS - 1);
    assert_eq!(task(&world, &id).await["status"], "succeeded");
    assert_eq!(used_bytes(&world).await, 2);
    world.advance(1);
    world.app.sweep().await.unwrap();

    assert_eq!(world.act(Method::POST, &id, "/restore", "").await.status, 404);
    assert_eq!(used_bytes(&world).await, 0);
    for number in [1, 2] {
        let splat = BlobKey(library::splat_blob(id.parse().unwrap(), &miner(number).hotkey()));
        assert!(world.app.ports().blobs.get(&splat).await.is_err());
    }
    for kind in ["entry", "trash"] {
        assert!(world.store.list_records(UnixMs(0), kind).await.unwrap().is_empty(), "{kind}");
    }
}

#[tokio::test]
async fn od_6_trashing_cancels_a_waiting_task_but_keeps_the_result_of_a_running_one() {
    let world = studio(2).await;
    let running = ask(&world, 2).await;
    pull(&world, 1).await.unwrap();
    let waiting = ask(&world, 1).await;
    assert_eq!(act(&world, &waiting, "/trash").await["status"], "cancelled");
    assert_eq!(act(&world, &running, "/trash").await["status"], "running");

    assert_eq!(pull(&world, 2).await, None);
    deliver(&world, 1, &running, 0.9).await;
    world.app.sweep().await.unwrap();
    world.fire_timers().await;
    assert!(found(&world, "").await.is_empty());
    assert_eq!(act(&world, &running, "/restore").await["status"], "succeeded");
}

#[tokio::test]
async fn a_list_fills_its_pages_around_the_trash() {
    let world = studio(1).await;
    let mut kept = Vec::new();
    for number in 0..12 {
        world.advance(1);
        let id = ask(&world, 1).await;
        if number % 3 == 0 {
            kept.insert(0, id);
        } else {
            act(&world, &id, "/trash").await;
        }
    }
    let first = world.read_v1("/v1/tasks?limit=2").await.json();
    let second =
        world.read_v1(&format!("/v1/tasks?limit=2&cursor={}", text(&first["next_cursor"]))).await.json();
    let ids = [&first, &second].map(|page| [0, 1].map(|place| text(&page["tasks"][place]["id"])));
    assert_eq!(ids.concat(), kept);
    assert_eq!(world.get("/v1/tasks?trash=yes").await.status, 422);
}

#[tokio::test]
async fn only_a_task_that_is_still_in_its_teams_trash_is_purged() {
    let mut world = studio(1).await;
    let id = archived(&world, &[0.9]).await;
    let kept = world.act(Method::POST, &id, "/purge", "").await;
    assert_eq!(kept.status, 409);
    assert!(kept.text().contains("move it to the trash first"), "{}", kept.text());
    act(&world, &id, "/trash").await;

    let stranger = add_key(&world, "Ann", Some("sets")).await;
    let own_key = std::mem::replace(&mut world.key, stranger);
    assert!(found(&world, "trash=only").await.is_empty());
    for action in ["/trash", "/restore", "/purge"] {
        assert_eq!(world.act(Method::POST, &id, action, "").await.status, 404, "{action}");
    }
    world.key = own_key;
    assert_eq!(world.act(Method::POST, &id, "/purge", "").await.status, 204);
    assert_eq!(used_bytes(&world).await, 0);
}

#[tokio::test]
async fn the_operator_takes_down_a_public_link_even_while_its_task_is_in_the_trash() {
    let world = studio(1).await;
    let id = archived(&world, &[0.9]).await;
    let link = text(&act(&world, &id, "/share").await["url"]);
    act(&world, &id, "/trash").await;
    let path = format!("tasks/{}", link.rsplit('/').next().unwrap());
    assert_eq!(operate(&world, Method::DELETE, &path, &Value::Null).await.json()["task"], id);
}

#[tokio::test]
async fn a_task_outside_the_library_is_not_trashed_or_cancelled() {
    let world = studio(1).await;
    world.set_library(&json!({ "keeps": false })).await;
    let id = ask(&world, 1).await;
    let response = world.act(Method::POST, &id, "/trash", "").await;
    assert!(response.status == 409 && response.text().contains("expires by itself"), "{}", response.text());
    assert_eq!(task(&world, &id).await["status"], "queued");
}

#[tokio::test]
async fn added_and_removed_tags_leave_the_other_tags_alone() {
    let world = studio(1).await;
    let id = ask(&world, 1).await;
    patch(&world, &id, &json!({ "tags": ["draft", "approved"] })).await;
    let change = json!({ "add_tags": ["level2", "APPROVED"], "remove_tags": ["Draft", "absent"] });
    assert_eq!(patch(&world, &id, &change).await.json()["tags"], json!(["approved", "level2"]));
    assert_eq!(found(&world, "tag=level2").await, [id.as_str()]);
    assert_eq!(patch(&world, &id, &json!({ "tags": [], "add_tags": ["a"] })).await.status, 422);

    let numbers: Vec<String> = (2..TAGS_MAX).map(|number| number.to_string()).collect();
    assert_eq!(patch(&world, &id, &json!({ "add_tags": numbers })).await.status, 200);
    let one_too_many = patch(&world, &id, &json!({ "name": "chair", "add_tags": ["last"] })).await;
    assert!(one_too_many.status == 422 && one_too_many.text().contains("more than 32 tags"));
    assert!(task(&world, &id).await["name"].is_null());
    assert_eq!(patch(&world, &id, &json!({ "add_tags": ["last"], "remove_tags": ["2"] })).await.status, 200);
}
