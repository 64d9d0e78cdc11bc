//! A result's pictures on every way out, as this release stores them and as earlier ones did.

use std::sync::{Arc, Mutex};

use axum::body::Body;
use axum::http::{Method, Request};
use serde_json::json;
use sn17_app::ports::{BlobKey, Queue as _};
use sn17_app::{Previews, Scored, Scorer, ScoringJob, Upload, WebhookMessage, WebhookOutcome, Webhooks};
use sn17_core::ledger::QueueName;
use sn17_core::ss58;
use sn17_store::conformance::work;

use crate::results::spz;
use crate::world::{World, measured, miner, world_with_webhooks};

/// Each picture's content is its name.
const FILES: [&str; 4] = ["front.png", "grid.png", "neutral.png", "turntable.webp"];

struct Painter;

#[async_trait::async_trait]
impl Scorer for Painter {
    async fn score(&self, _: ScoringJob) -> Scored {
        let [front, grid, neutral, turntable] = FILES.map(Into::into);
        Scored {
            previews: Some(Previews { front, grid, neutral, turntable }),
            ..measured(0.9, false).0.into()
        }
    }
}

/// A client's storage.
#[derive(Default)]
struct Storage(Mutex<Vec<Vec<u8>>>);

#[async_trait::async_trait]
impl Webhooks for Storage {
    fn check(&self, _: &str) -> Result<(), String> {
        Ok(())
    }

    async fn send(&self, _: &WebhookMessage) -> WebhookOutcome {
        panic!("no webhook was asked for")
    }

    async fn upload(&self, _: &str, file: Upload) -> WebhookOutcome {
        self.0.lock().unwrap().push(file().unwrap());
        Ok(200).into()
    }
}

fn blob(id: &str, ending: &str) -> BlobKey {
    BlobKey(format!("previews/{id}/{}.{ending}", ss58::encode(&miner(1).hotkey())))
}

async fn score_now(world: &World, _: &str) {
    let (task, prompt) = world.pull(&miner(1)).await;
    let submit = world.send_synapse(world.submit_request(&miner(1), &task, &prompt, &spz(1.0)));
    let score = async {
        let deliveries = world.store.receive(QueueName::Scoring, 1, 60, 10).await.unwrap();
        work::score(&world.app, &deliveries[0], &Painter).await.unwrap();
    };
    tokio::join!(submit, score);
}

async fn score_as_before(world: &World, id: &str) {
    let blobs = &world.app.ports().blobs;
    for file in FILES {
        let upload = blobs.begin(&blob(id, file)).await.unwrap();
        blobs.part(&upload, file.into()).await.unwrap();
        blobs.finish(&upload).await.unwrap();
    }
    world.deliver(&miner(1), &spz(1.0), measured(0.9, false).0).await;
}

/// The endings of the blobs that hold the result's pictures.
async fn stored(world: &World, id: &str) -> Vec<&'static str> {
    let mut found = Vec::new();
    for ending in FILES.into_iter().chain(["pictures"]) {
        found.extend(world.app.ports().blobs.get(&blob(id, ending)).await.is_ok().then_some(ending));
    }
    found
}

async fn every_route_shows_them(world: &World, id: &str, public: &str) {
    for file in ["front.png", "grid.png", "turntable.webp"] {
        let (path, name) = (format!("/v1/tasks/{id}/results/1/{file}"), file.split('.').next().unwrap());
        for answer in [
            world.get(&format!("/get_preview?id={id}&picture={name}")).await,
            world.read_v1(&path).await,
            world.send(Request::get(format!("{public}/{file}")).body(Body::empty()).unwrap()).await,
        ] {
            assert_eq!((answer.text(), answer.header("content-length")), (file, &*file.len().to_string()));
        }
        let part = world.v1(Method::GET, &path, &[("range", "bytes=1-3")], "").await;
        assert_eq!((part.status, part.text()), (206, &file[1..4]));
    }
}

async fn from_scoring_to_deleting(score: impl AsyncFn(&World, &str), blobs: &[&str]) {
    let storage = Arc::new(Storage::default());
    let world = world_with_webhooks(Arc::clone(&storage) as _).await;
    let wish = json!({"prompt": "a robot", "deliver": {"grid.png": "https://client.example/"}});
    let id = &world.create(&wish, &[]).await.json()["id"].as_str().unwrap().to_owned();
    score(&world, id).await;
    assert_eq!(stored(&world, id).await, blobs);
    world.fire_timers().await;
    assert_eq!(*storage.0.lock().unwrap(), [b"grid.png"]);

    let public = world.act(Method::POST, id, "/share", "").await.json()["url"].as_str().unwrap().to_owned();
    every_route_shows_them(&world, id, &public).await;
    assert_eq!(world.act(Method::POST, id, "/keep", "").await.status, 200);
    every_route_shows_them(&world, id, &public).await;
    let used_bytes = spz(1.0).len() + "front.pnggrid.pngturntable.webp".len();
    assert_eq!(world.read_v1("/v1/usage").await.json()["storage"]["used_bytes"], used_bytes);
    let kept = BlobKey(format!("kept/{id}/1.grid.png"));
    assert!(world.app.ports().blobs.get(&kept).await.is_ok());

    assert_eq!(world.act(Method::DELETE, id, "", "").await.status, 204);
    assert!(stored(&world, id).await.is_empty() && world.app.ports().blobs.get(&kept).await.is_err());
}

#[tokio::test]
async fn the_pictures_of_a_result_are_one_blob() {
    from_scoring_to_deleting(score_now, &["pictures"]).await;
}

#[tokio::test]
async fn the_four_blobs_of_an_earlier_release_serve_as_well() {
    from_scoring_to_deleting(score_as_before, &FILES).await;
}
