//! Tasks with several views or generator options, and the images that miners generate from a text. In virtual time.

use std::convert::identity;
use std::future::ready;

use axum::body::Body;
use axum::http::{Method, Request};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};
use sn17_app::ports::BlobKey;
use sn17_app::{LoadedPrompt, PromptCheck, PromptRefusal};
use sn17_core::ss58;
use sn17_teams::decisions::generated_image::SUBMIT_IMAGE_PATH;
use sn17_teams::model::miner::capabilities::CAPABILITIES_HEADER;
use sn17_wire::inputs::{INPUTS_HEADER, PULL_VIEW_PATH, TASK_ID_HEADER, VIEW_HEADER};
use sn17_wire::synapse::DendriteRequest;

use crate::client::png;
use crate::library::DAY_SECS;
use crate::on_demand::{ask, deliver, pull, task};
use crate::teams::add_key;
use crate::world::{Answer, FORM, World, form, measured, miner, world, world_on_demand};

/// This miner reports views and options. The other miner reports neither.
const ABLE: u8 = 1;
const PLAIN: u8 = 2;

async fn pull_as_able(world: &World, number: u8) -> Answer {
    let options =
        json!({ "pbr": { "type": "boolean" }, "polycount": { "type": "integer", "maximum": 1000 } });
    let capabilities = json!({ "views": ["front", "left", "back"], "options": options });
    let mut request = world.pull_request(&miner(number));
    request.headers.push((CAPABILITIES_HEADER, capabilities.to_string()));
    world.send_synapse(request).await
}

async fn with_miners(world: World) -> World {
    pull_as_able(&world, ABLE).await;
    pull(&world, PLAIN).await;
    world
}

async fn studio() -> World {
    with_miners(world_on_demand(2, identity).await).await
}

fn encoded(width: u32) -> String {
    BASE64_STANDARD.encode(png(width, 8))
}

fn two_views() -> Value {
    json!({ "views": { "front": encoded(8), "back": encoded(9) }, "options": { "pbr": true } })
}

fn id_of(created: &Answer) -> String {
    assert_eq!(created.status, 202, "{}", created.text());
    created.json()["id"].as_str().unwrap().to_owned()
}

fn about_task(world: &World, number: u8, path: &'static str, id: &str) -> DendriteRequest {
    let mut request = DendriteRequest { path, ..world.pull_request(&miner(number)) };
    request.headers.push((TASK_ID_HEADER, id.to_owned()));
    request
}

async fn pull_view(world: &World, number: u8, id: &str, view: &str) -> Answer {
    let mut request = about_task(world, number, PULL_VIEW_PATH, id);
    request.headers.push((VIEW_HEADER, view.to_owned()));
    world.send_synapse(request).await
}

async fn submit_image(world: &World, number: u8, id: &str, image: Vec<u8>) -> u16 {
    world
        .send_synapse(DendriteRequest { body: image, ..about_task(world, number, SUBMIT_IMAGE_PATH, id) })
        .await
        .status
}

async fn exists(world: &World, blob: &str) -> bool {
    world.app.ports().blobs.get(&BlobKey(blob.to_owned())).await.is_ok()
}

async fn used_bytes(world: &World) -> Value {
    world.get("/v1/usage").await.json()["library"]["used_bytes"].clone()
}

async fn status_for_a_stranger(world: &World, path: &str) -> u16 {
    let request = Request::get(path).header("x-api-key", add_key(world, "stranger", None).await);
    world.send(request.body(Body::empty()).unwrap()).await.status
}

#[tokio::test]
async fn only_a_miner_that_supports_a_task_gets_the_task_and_its_views() {
    let world = studio().await;
    let id = id_of(&world.create(&two_views(), &[]).await);
    assert_eq!(pull(&world, PLAIN).await, None);
    assert_eq!(pull_view(&world, ABLE, &id, "back").await.status, 404, "not assigned yet");

    let pulled = pull_as_able(&world, ABLE).await;
    assert_eq!(pulled.json()["task"]["prompt"], encoded(8));
    let inputs: Value = serde_json::from_str(pulled.header(INPUTS_HEADER)).unwrap();
    assert!(inputs["views"]["back"].is_string() && inputs["options"] == json!({ "pbr": true }), "{inputs}");
    assert_eq!(pull_view(&world, ABLE, &id, "back").await.body, png(9, 8));
    assert_eq!(pull_view(&world, ABLE, &id, "left").await.status, 404);
    assert_eq!(pull_view(&world, PLAIN, &id, "back").await.status, 404);
    assert_eq!(pull(&world, PLAIN).await, None);
    assert!(task(&world, &id).await["miners"].is_null(), "the client has named no miner");
}

#[tokio::test]
async fn a_task_follows_the_miners_when_their_generators_change() {
    let world = studio().await;
    let id = id_of(&world.create(&two_views(), &[]).await);
    assert_eq!(pull(&world, PLAIN).await, None);
    assert_eq!(pull(&world, ABLE).await, None, "restarted with a plain generator");
    assert_eq!(task(&world, &id).await["status"], "queued");
    assert_eq!(pull_as_able(&world, PLAIN).await.json()["task"]["id"], id);
    assert_eq!(pull(&world, PLAIN).await, None, "restarted with a plain generator while it held the task");
}

#[tokio::test]
async fn a_wrong_request_names_its_field_and_creates_nothing() {
    let world = studio().await;
    let with_options = |options: Value| json!({ "prompt": "a red robot", "options": options });
    let image = encoded(8);
    for (request, pointer, words) in [
        (json!({ "views": { "back": image } }), "#/views", "add a front view"),
        (json!({ "prompt": "a red robot", "views": { "back": image } }), "#/views", "add a front view"),
        (json!({ "image": image, "views": { "front": image } }), "#/views/front", "only one of the two"),
        (json!({ "image": image, "views": { "rear": image } }), "#/views/rear", "did you mean `back`?"),
        (json!({ "image": image, "views": [image] }), "#/views", "must name each image"),
        (json!({ "image": image, "views": { "left": "aGk=" } }), "#/views/left", ""),
        (json!({ "image": image, "views": { "left": "left.png" } }), "#/views/left", "is a file name"),
        (json!({ "image": image, "views": { "right": image } }), "#/views", "takes the view `right`"),
        (
            with_options(json!({ "polycont": 5 })),
            "#/options",
            "did you mean `polycount`? the options are `pbr`",
        ),
        (with_options(json!({ "polycount": 1001 })), "#/options", "at most 1000 for m1"),
        (with_options(json!({ "pbr": "true" })), "#/options", "true or false"),
        (
            json!({ "image": image, "views": { "back": image }, "miners": ["m2"] }),
            "#/views",
            "m2 does not take the view `back`; omit that view, or use a generator that accepts it; the request is \
             supported by m1",
        ),
        (with_options(json!("pbr")), "#/options", "JSON object"),
        (
            json!({ "prompt": "a robot", "options": { "pbr": true }, "miners": ["m1", "m2"] }),
            "#/options",
            "m2 does not",
        ),
    ] {
        let answer = world.create(&request, &[]).await;
        let fault = &answer.json()["errors"][0];
        let is_named = fault["pointer"] == pointer && fault["detail"].as_str().unwrap().contains(words);
        assert!(answer.status == 422 && is_named, "{request}: {}", answer.text());
    }
    assert_eq!(world.app.ports().ledger.open_tasks().await.unwrap(), 0);
}

#[tokio::test]
async fn a_competition_takes_only_the_front() {
    let world = world().await;
    let refused = world.create(&two_views(), &[]).await;
    assert!(refused.status == 422 && refused.text().contains("on-demand"), "{}", refused.text());
    id_of(&world.create(&json!({ "views": { "front": encoded(8) }, "options": {} }), &[]).await);
}

#[tokio::test]
async fn every_view_is_moderated() {
    let refuse_back = |prompt| {
        let is_back = prompt == LoadedPrompt::Image(png(9, 8).into());
        ready(if is_back { Err(PromptRefusal::Refused("a weapon".to_owned())) } else { Ok(()) })
    };
    let check = PromptCheck::default().asking(refuse_back);
    let world = with_miners(world_on_demand(2, |app| app.with_prompt_check(check)).await).await;
    let refused = world.create(&two_views(), &[]).await;
    assert!(refused.text().contains("the back view: a weapon"), "{}", refused.text());
}

#[tokio::test]
async fn a_form_and_json_with_the_same_views_and_options_are_the_same_request() {
    let world = studio().await;
    let key = ("idempotency-key", "one");
    let id = id_of(&world.create(&two_views(), &[key]).await);
    let body = form(&[("back", &png(9, 8)), ("options", br#"{"pbr": true}"#), ("image", &png(8, 8))]);
    assert_eq!(id_of(&world.v1(Method::POST, "/v1/tasks", &[key, ("content-type", FORM)], body).await), id);
    for (pointer, other) in [("/views/back", json!(encoded(10))), ("/options/pbr", json!(false))] {
        let mut request = two_views();
        *request.pointer_mut(pointer).unwrap() = other;
        assert_eq!(world.create(&request, &[key]).await.status, 422, "{pointer}");
    }
}

#[tokio::test]
async fn lb_1_views_are_archived_counted_repeated_and_deleted_with_their_task() {
    let world = studio().await;
    let id = id_of(&world.create(&two_views(), &[]).await);
    world.act(Method::POST, &id, "/cancel", "").await;
    world.fire_timers().await;
    assert_eq!(used_bytes(&world).await, png(8, 8).len() + png(9, 8).len());
    let uploaded = format!("prompts/{id}.back");
    assert!(exists(&world, &uploaded).await);
    world.app.ports().blobs.delete(&BlobKey(uploaded)).await.unwrap();
    world.advance(30 * DAY_SECS);

    let views = task(&world, &id).await["views"].clone();
    assert_eq!(world.get(views["front"].as_str().unwrap()).await.body, png(8, 8));
    assert_eq!(world.get(views["back"].as_str().unwrap()).await.body, png(9, 8));
    assert_eq!(status_for_a_stranger(&world, views["back"].as_str().unwrap()).await, 404);

    let again = world.act(Method::POST, &id, "/again", "").await;
    assert_eq!(world.get(again.json()["views"]["back"].as_str().unwrap()).await.body, png(9, 8));
    let corrected = world.act(Method::POST, &id, "/again", r#"{"prompt": "a red robot"}"#).await.json();
    assert!(corrected["views"].is_null() && corrected["options"] == json!({ "pbr": true }), "{corrected}");

    let repeated = id_of(&again);
    for id in [&id, &repeated] {
        assert_eq!(world.act(Method::DELETE, id, "", "").await.status, 204);
        for blob in [format!("prompts/{id}.back"), format!("objects/{id}/prompt.back")] {
            assert!(!exists(&world, &blob).await, "{blob}");
        }
    }
    assert_eq!(used_bytes(&world).await, 0);
}

#[tokio::test]
async fn a_generated_image_is_stored_with_its_result_and_deleted_with_the_task() {
    for quality in [0.9, 0.1] {
        let world = world_on_demand(1, identity).await;
        pull(&world, 1).await;
        let id = ask(&world, 1).await;
        assert_eq!(submit_image(&world, 1, &id, png(9, 8)).await, 403, "not assigned yet");
        pull(&world, 1).await.unwrap();
        assert_eq!(submit_image(&world, 1, &id, b"<script>".to_vec()).await / 100, 4);
        assert_eq!(submit_image(&world, 1, &id, png(9, 8)).await, 200);
        deliver(&world, 1, &id, quality).await;
        assert_eq!(submit_image(&world, 1, &id, png(10, 8)).await, 403, "the result is in");
        world.fire_timers().await;
        assert_eq!(used_bytes(&world).await, 1 + png(9, 8).len());

        let hotkey = ss58::encode(&miner(1).hotkey());
        let uploaded = format!("submissions/{id}.{hotkey}.image");
        let url = task(&world, &id).await["generated_images"][&hotkey].as_str().unwrap().to_owned();
        // One image must be served from the library, and the other one's upload must be deleted.
        if quality > 0.5 {
            world.app.ports().blobs.delete(&BlobKey(uploaded.clone())).await.unwrap();
        }
        assert_eq!(world.get(&url).await.body, png(9, 8));
        assert_eq!(status_for_a_stranger(&world, &url).await, 404);

        world.act(Method::DELETE, &id, "", "").await;
        let splat = sn17_core::library::splat_blob(id.parse().unwrap(), &miner(1).hotkey());
        assert!(!exists(&world, &uploaded).await && !exists(&world, &format!("{splat}.image")).await);
        assert_eq!(used_bytes(&world).await, 0);
    }
}

#[tokio::test]
async fn without_a_library_views_are_kept_and_deleted_with_their_task() {
    let world = studio().await;
    world.set_library(&json!({ "keeps": false })).await;
    let id = id_of(&world.create(&two_views(), &[]).await);
    pull_as_able(&world, ABLE).await;
    world.send_synapse(world.submit_request(&miner(ABLE), &id, &encoded(8), &[1])).await;
    world.settle_next(measured(0.9, false).0).await;
    assert_eq!(world.act(Method::POST, &id, "/keep", "").await.status, 200);
    world.app.ports().blobs.delete(&BlobKey(format!("prompts/{id}.back"))).await.unwrap();
    assert_eq!(world.get(&format!("/v1/tasks/{id}/views/back")).await.body, png(9, 8));

    world.act(Method::DELETE, &id, "", "").await;
    assert!(!exists(&world, &format!("kept/{id}/prompt.back")).await);
}
