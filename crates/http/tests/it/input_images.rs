//! On-demand tasks whose uploaded input image no longer exists.

use axum::http::Method;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::json;
use sn17_app::ports::{BlobKey, Queue as _};
use sn17_app::{Examined, Scored, Scorer, ScoringJob};
use sn17_core::ledger::QueueName;

use crate::client::png;
use crate::on_demand::{present, pull, task};
use crate::world::{World, measured, miner};

struct AcceptAll;

#[async_trait::async_trait]
impl Scorer for AcceptAll {
    async fn score(&self, _: ScoringJob) -> Scored {
        measured(0.9, false).0.into()
    }
}

async fn create_task(world: &World) -> String {
    let created = world.create(&json!({ "image": BASE64_STANDARD.encode(png(8, 8)) }), &[]).await;
    created.json()["id"].as_str().unwrap().to_owned()
}

async fn delete_upload(world: &World, id: &str) {
    world.app.ports().blobs.delete(&BlobKey(format!("prompts/{id}"))).await.unwrap();
}

#[tokio::test]
async fn a_task_whose_image_is_lost_fails_with_that_reason() {
    let world = present(2).await;
    let id = create_task(&world).await;
    delete_upload(&world, &id).await;
    assert_eq!(pull(&world, 1).await, None);
    let failed = task(&world, &id).await;
    assert!(failed["failure"].as_str().unwrap().contains("lost the task's input image"), "{failed}");
}

#[tokio::test]
async fn a_late_result_is_scored_with_the_image_in_the_library() {
    let world = present(1).await;
    create_task(&world).await;
    let (id, image) = world.pull(&miner(1)).await;
    world.act(Method::POST, &id, "/cancel", "").await;
    world.fire_timers().await;
    delete_upload(&world, &id).await;

    world.send_synapse(world.submit_request(&miner(1), &id, &image, &[1])).await;
    let delivery = world.store.receive(QueueName::Scoring, 1, 60, 0).await.unwrap().remove(0);
    let Examined::Concluded(conclusion) = world.app.examine(&delivery, &AcceptAll).await.unwrap() else {
        panic!("the result was not scored")
    };
    world.app.conclude(&conclusion).await.unwrap();
    assert_eq!(task(&world, &id).await["results"].as_array().unwrap().len(), 1);
}
