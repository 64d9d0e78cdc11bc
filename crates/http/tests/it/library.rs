//! The library keeps a task with all its files until it is deleted. In virtual time.

use axum::body::Body;
use axum::http::{Method, Request};
use serde_json::{Value, json};
use sn17_app::ExpiryClock;
use sn17_app::ports::{BlobKey, Queue as _};
use sn17_app::records::{ONLY, Records as _};
use sn17_core::ledger::{LoadSpec, QueueName};
use sn17_core::policy::Policy;
use sn17_core::state::Key;
use sn17_core::{UnixMs, library, ss58};
use sn17_teams::model::library::room::Library;
use sn17_wire::originals::{BYTES_HEADER, TICKET_HEADER};

use crate::on_demand::{PROMPT, ask, deliver, present, pull, task};
use crate::waiting::AnyMesh;
use crate::world::{ADMIN_KEY, Answer, World, measured, miner};

pub(crate) const DAY_SECS: u64 = 24 * 3600;

/// A task whose one object has its verdict. Its splat has one byte, and its original four.
struct Made {
    id: String,
    ticket: String,
    /// The blobs that a store would delete after two days.
    short_lived: Vec<BlobKey>,
}

impl World {
    async fn at_library(&self, method: Method, rest: &str, body: &Value) -> Value {
        let request = Request::builder().method(method).uri(format!("/admin/library{rest}"));
        let request = request.header("x-admin-key", ADMIN_KEY).body(Body::from(body.to_string()));
        let answer = self.send(request.unwrap()).await;
        assert_eq!(answer.status, 200, "{}", answer.text());
        answer.json()
    }

    pub(crate) async fn set_library(&self, change: &Value) {
        self.at_library(Method::PUT, "", change).await;
    }

    async fn library_state(&self) -> Value {
        self.get("/v1/usage").await.json()["library"].clone()
    }

    async fn make_mesh_of_quality(&self, quality: f64) -> Made {
        let id = ask(self, 1).await;
        pull(self, 1).await.unwrap();
        let mut request = self.submit_request(&miner(1), &id, PROMPT, &[1]);
        request.headers.push((BYTES_HEADER, "4".to_owned()));
        let ticket = self.send_synapse(request).await.header(TICKET_HEADER).to_owned();
        self.settle_next(measured(quality, false).0).await;

        let hotkey = miner(1).hotkey();
        let load = LoadSpec::keys([Key::Submission(id.parse().unwrap(), hotkey)]);
        let view = self.app.ports().ledger.read(self.app.now(), load).await.unwrap();
        let splat = view.submission(id.parse().unwrap(), &hotkey).unwrap().1.blob.clone().unwrap();
        let original = format!("previews/{id}/{}.original.glb", ss58::encode(&hotkey));
        Made { id, ticket, short_lived: vec![BlobKey(splat), BlobKey(original)] }
    }

    /// The miner uploads its original, and is gone before that has been checked.
    async fn hand_in_original(&self, made: &Made) {
        for (method, body) in [(Method::PUT, "mesh"), (Method::POST, "")] {
            let request = Request::builder().method(method).uri(format!("/originals/{}", made.id));
            let request = request.header(TICKET_HEADER, &made.ticket).body(Body::from(body));
            assert_eq!(self.send(request.unwrap()).await.status, 200);
        }
        for delivery in self.store.receive(QueueName::Scoring, 100, 60, 0).await.unwrap() {
            self.app.examine(&delivery, &AnyMesh).await.unwrap();
            self.store.ack(&delivery.receipt).await.unwrap();
        }
    }

    async fn poll_original(&self, made: &Made) -> Answer {
        let request = Request::post(format!("/originals/{}", made.id)).header(TICKET_HEADER, &made.ticket);
        self.send(request.body(Body::empty()).unwrap()).await
    }

    async fn two_years_after(&self, made: &Made) {
        self.advance(730 * DAY_SECS);
        self.store.sweep(self.app.now()).await.unwrap();
        for blob in &made.short_lived {
            self.app.ports().blobs.delete(blob).await.unwrap();
        }
    }

    async fn assert_whole(&self, made: &Made, folder: &str) {
        let folder = format!("/v1/tasks/{}/{folder}/1", made.id);
        assert_eq!(self.get(&format!("{folder}/splat.spz")).await.body, [1]);
        assert_eq!(self.get(&format!("{folder}/original.glb")).await.text(), "mesh");
    }
}

#[tokio::test]
async fn lb_1_accepted_and_refused_objects_stay_until_they_are_deleted() {
    for (quality, folder) in [(0.9, "results"), (0.1, "refused")] {
        let world = present(1).await;
        let made = world.make_mesh_of_quality(quality).await;
        world.fire_timers().await;
        world.hand_in_original(&made).await;
        let before = task(&world, &made.id).await;
        world.app.remove_member("m1").await.unwrap();

        world.two_years_after(&made).await;
        assert_eq!(task(&world, &made.id).await, before);
        assert!(before["expires_at"].is_null());
        world.assert_whole(&made, folder).await;
        assert_eq!(world.library_state().await["used_bytes"], 5);

        assert_eq!(world.act(Method::DELETE, &made.id, "", "").await.status, 204);
        assert_eq!(world.library_state().await["used_bytes"], 0);
        let id = made.id.parse().unwrap();
        let splat = library::splat_blob(id, &miner(1).hotkey());
        for blob in [format!("{splat}.original.glb"), splat] {
            assert!(world.app.ports().blobs.get(&BlobKey(blob)).await.is_err());
        }
        world.two_years_after(&made).await;
        for kind in ["entry", "originals"] {
            assert!(world.store.list_records(UnixMs(0), kind).await.unwrap().is_empty(), "{kind}");
        }
        let key = Key::Submission(id, miner(1).hotkey());
        assert!(
            world
                .app
                .ports()
                .ledger
                .read(UnixMs(0), LoadSpec::keys([key]))
                .await
                .unwrap()
                .get(&key)
                .is_none()
        );
    }
}

#[tokio::test]
async fn lb_1_a_stop_of_a_week_right_after_the_end_loses_nothing() {
    let world = present(1).await;
    let mut all = Vec::new();
    for quality in [0.9, 0.1, 0.9, 0.9, 0.1, 0.9] {
        let made = world.make_mesh_of_quality(quality).await;
        world.hand_in_original(&made).await;
        all.push((made, if quality > 0.5 { "results" } else { "refused" }));
    }
    world.advance(7 * DAY_SECS);
    world.app.resume().await.unwrap();
    for (made, folder) in &all {
        world.two_years_after(made).await;
        world.assert_whole(made, folder).await;
    }
    world.fire_timers().await;
    assert_eq!(world.library_state().await["used_bytes"], 30, "a repeated filing counts nothing twice");
}

#[tokio::test]
async fn lb_2_a_full_library_warns_then_refuses_new_tasks_and_finishes_the_accepted_ones() {
    let world = present(1).await;
    world.set_library(&json!({ "room_bytes": 5 })).await;
    for _ in 0..6 {
        ask(&world, 1).await;
    }
    let mut ids = Vec::new();
    for expected in [None, None, None, Some("is nearly full"), Some("is full"), Some("(6 bytes of 5 bytes)")]
    {
        let id = pull(&world, 1).await.unwrap();
        deliver(&world, 1, &id, 0.9).await;
        world.fire_timers().await;
        let warning = world.library_state().await["warning"].clone();
        assert!(
            expected.map_or(warning.is_null(), |words| warning.as_str().unwrap().contains(words)),
            "{warning}"
        );
        ids.push(id);
    }
    let refused = world.create(&json!({ "prompt": PROMPT }), &[]).await;
    assert_eq!(refused.status, 403);
    assert!(refused.text().contains("sn17 storage --quota"), "{}", refused.text());
    assert_eq!(world.get("/v1/usage").await.json()["limits"][0]["used"], 6);

    for id in &ids[..2] {
        world.act(Method::DELETE, id, "", "").await;
    }
    assert_eq!(world.create(&json!({ "prompt": PROMPT }), &[]).await.status, 202);
}

#[tokio::test]
async fn a_network_of_an_earlier_release_keeps_its_lifetimes_until_it_is_told() {
    let world = present(1).await;
    world.set_library(&json!({ "keeps": false })).await;
    let kept = world.make_mesh_of_quality(0.9).await;
    world.hand_in_original(&kept).await;
    world.act(Method::POST, &kept.id, "/keep", "").await;
    // Such a network has results, and no such record.
    assert!(
        sn17_app::records::write::<Library>(&world.store, world.app.now(), ONLY, Some(1), None)
            .await
            .unwrap()
    );
    let plain = world.make_mesh_of_quality(0.9).await;
    world.hand_in_original(&plain).await;
    assert!(task(&world, &plain.id).await["expires_at"].is_string());
    world.app.share(plain.id.parse().unwrap(), None).await.unwrap();
    for _ in 0..25 {
        ask(&world, 1).await;
    }

    world.set_library(&json!({ "keeps": true })).await;
    let first = world.at_library(Method::POST, "/adopt", &Value::Null).await;
    let second = world.at_library(Method::POST, "/adopt", &first["next"]).await;
    assert_eq!((&first["tasks"], second), (&json!(20), json!({ "tasks": 7, "next": null })));
    world.fire_timers().await;
    let pulled = world.send_synapse(world.pull_request(&miner(1))).await.json();
    assert!(
        pulled["task"].is_object() && pulled["task"]["seed"].is_null(),
        "a new seed would start a paid job anew"
    );
    assert_eq!(world.get("/v1/usage").await.json()["storage"]["used_bytes"], 0);
    assert!(world.app.ports().blobs.get(&BlobKey(format!("kept/{}/1", kept.id))).await.is_err());

    for made in [&kept, &plain] {
        world.two_years_after(made).await;
        world.assert_whole(made, "results").await;
    }
    let page = world.get(task(&world, &plain.id).await["share"]["url"].as_str().unwrap()).await;
    assert!(page.status == 200 && !page.text().contains("expires"));
    assert_eq!(
        world.get("/v1/tasks?q=chair&status=succeeded").await.json()["tasks"].as_array().unwrap().len(),
        2
    );
}

#[tokio::test]
async fn a_change_to_a_competition_evicts_nothing() {
    let world = present(1).await;
    let made = world.make_mesh_of_quality(0.9).await;
    world.act(Method::PATCH, &made.id, "", r#"{"name": "throne"}"#).await;
    world.fire_timers().await;
    let world = world.restarted(&Policy::default()).await;
    world.two_years_after(&made).await;
    assert_eq!(world.get("/v1/tasks?q=throne").await.json()["tasks"][0]["id"], made.id);
}

#[tokio::test]
async fn again_repeats_the_settings_with_the_same_or_a_new_seed() {
    let world = present(1).await;
    let request = json!({ "prompt": PROMPT, "results": 1, "name": "chair", "tags": ["hall"] });
    let first = world.create(&request, &[]).await.json()["id"].as_str().unwrap().to_owned();
    let seed_of_next = async || {
        let pulled = world.send_synapse(world.pull_request(&miner(1))).await.json()["task"].clone();
        deliver(&world, 1, pulled["id"].as_str().unwrap(), 0.9).await;
        pulled["seed"].as_u64().unwrap()
    };
    let seed = seed_of_next().await;
    assert_eq!(task(&world, &first).await["seeds"][ss58::encode(&miner(1).hotkey())], seed);
    for (body, is_same) in [(r#"{"same_seed": true}"#, true), ("", false)] {
        let again = world.act(Method::POST, &first, "/again", body).await.json();
        let settings = ["prompt", "wanted_results", "name", "tags"].map(|field| &again[field]);
        assert_eq!(json!(settings), json!([PROMPT, 1, "chair", ["hall"]]));
        assert_eq!(seed_of_next().await == seed, is_same);
    }
}

#[tokio::test]
async fn two_miners_of_one_task_get_different_seeds() {
    let world = present(2).await;
    let id = ask(&world, 2).await;
    for number in [1, 2] {
        pull(&world, number).await.unwrap();
    }
    let seeds: Vec<Value> = task(&world, &id).await["seeds"].as_object().unwrap().values().cloned().collect();
    assert_ne!(seeds[0], seeds[1]);
}

#[tokio::test]
async fn lb_1_a_source_mesh_is_accepted_years_after_its_result() {
    for (quality, folder) in [(0.9, "results"), (0.1, "refused")] {
        let world = present(1).await;
        let made = world.make_mesh_of_quality(quality).await;
        world.fire_timers().await;
        world.advance(3599);
        assert!(world.warnings(&made.id).await.is_null());
        world.advance(1);
        assert_eq!(world.warnings(&made.id).await[0]["code"], "source_mesh_delayed");

        world.two_years_after(&made).await;
        assert!(task(&world, &made.id).await["originals"].is_null(), "clients would wait forever");
        assert_eq!(world.poll_original(&made).await.json()["next"], "upload");
        world.hand_in_original(&made).await;
        assert_eq!(world.poll_original(&made).await.json()["next"], "done");
        world.two_years_after(&made).await;
        world.assert_whole(&made, folder).await;
        assert!(world.warnings(&made.id).await.is_null());
    }
}

#[tokio::test]
async fn a_ticket_is_valid_right_after_a_long_sleep() {
    let world = present(1).await;
    let made = world.make_mesh_of_quality(0.9).await;
    world.advance(3 * DAY_SECS);
    world.hand_in_original(&made).await;
    assert_eq!(world.poll_original(&made).await.json()["next"], "done");
    world.assert_whole(&made, "results").await;
}

#[tokio::test]
async fn a_source_mesh_that_expires_before_its_check_or_filing_is_requested_again() {
    let world = present(1).await;
    let made = world.make_mesh_of_quality(0.9).await;
    world.fire_timers().await;
    let upload = Request::put(format!("/originals/{}", made.id)).header(TICKET_HEADER, &made.ticket);
    world.send(upload.body(Body::from("mesh")).unwrap()).await;
    assert_eq!(world.poll_original(&made).await.json()["next"], "wait");
    world.advance(3 * DAY_SECS);
    let uploaded = BlobKey(format!("submissions/{}.{}.glb", made.id, ss58::encode(&miner(1).hotkey())));
    world.app.ports().blobs.delete(&uploaded).await.unwrap();
    assert_eq!(world.poll_original(&made).await.json()["next"], "upload");

    world.hand_in_original(&made).await;
    world.two_years_after(&made).await;
    for next in ["wait", "upload"] {
        assert_eq!(world.poll_original(&made).await.json()["next"], next);
    }
    world.hand_in_original(&made).await;
    assert_eq!(world.poll_original(&made).await.json()["next"], "done");
    world.assert_whole(&made, "results").await;
}

#[tokio::test]
async fn a_miner_can_tell_a_deleted_task_from_an_expired_task() {
    let world = present(1).await;
    world.set_library(&json!({ "keeps": false })).await;
    let deleted = world.make_mesh_of_quality(0.9).await;
    let expired = world.make_mesh_of_quality(0.9).await;
    world.act(Method::DELETE, &deleted.id, "", "").await;
    world.advance(DAY_SECS + 1);
    assert_eq!(world.poll_original(&deleted).await.status, 410);
    assert_eq!(world.poll_original(&expired).await.status, 422);
}

#[tokio::test]
async fn deleting_a_filed_task_deletes_the_uploaded_files() {
    for (quality, is_adopted) in [(0.9, false), (0.1, false), (0.9, true)] {
        let world = present(1).await;
        world.set_library(&json!({ "keeps": !is_adopted })).await;
        let made = world.make_mesh_of_quality(quality).await;
        world.hand_in_original(&made).await;
        if is_adopted {
            world.act(Method::POST, &made.id, "/keep", "").await;
            world.set_library(&json!({ "keeps": true })).await;
            world.at_library(Method::POST, "/adopt", &Value::Null).await;
        }
        world.fire_timers().await;
        assert_eq!(world.library_state().await["used_bytes"], 5);
        world.act(Method::DELETE, &made.id, "", "").await;
        for blob in &made.short_lived {
            assert!(world.app.ports().blobs.get(blob).await.is_err(), "{blob:?}");
        }
    }
}

#[tokio::test]
async fn bl_1_nothing_expires_after_a_sleep_until_every_task_is_renewed_or_filed() {
    let world = present(1).await;
    world.app.sweep().await.unwrap();
    // One sweep files only four tasks.
    for _ in 0..6 {
        world.make_mesh_of_quality(0.9).await;
    }
    let mut clock = ExpiryClock::default();
    let bedtime = clock.read(&world.app).await.unwrap();
    assert_eq!(bedtime, world.app.now());

    world.advance(63 * 3600);
    for _ in 0..2 {
        assert_eq!(clock.read(&world.app).await.unwrap(), bedtime.plus_secs(30 * 3600));
        world.app.sweep().await.unwrap();
    }
    assert_eq!(world.library_state().await["used_bytes"], 6);
    assert_eq!(clock.read(&world.app).await.unwrap(), world.app.now());
}
