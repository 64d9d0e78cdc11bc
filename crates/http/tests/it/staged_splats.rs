//! Splats that a miner uploads to the bucket.

use std::sync::Arc;

use bytes::Bytes;
use futures_util::TryStreamExt as _;
use sn17_app::ports::{BlobKey, BlobRead, Blobs, PortResult, UploadId};
use sn17_app::sha256;
use sn17_core::ledger::LoadSpec;
use sn17_core::state::{Key, Submission};
use sn17_core::submit::staged_splat::{NO_UPLOAD, STAGED_SPLAT_HEADER, UPLOAD_HEADER};
use sn17_store::MemoryBlobs;

use crate::world::{Answer, World, measured, miner, options, world, world_over};

const SPLAT: &[u8] = b"a splat";

/// A blob store whose upload URLs are `BYTES KEY`.
#[derive(Default)]
struct Bucket(MemoryBlobs);

#[async_trait::async_trait]
impl Blobs for Bucket {
    async fn begin(&self, key: &BlobKey) -> PortResult<UploadId> {
        self.0.begin(key).await
    }
    async fn part(&self, upload: &UploadId, bytes: Bytes) -> PortResult<()> {
        self.0.part(upload, bytes).await
    }
    async fn finish(&self, upload: &UploadId) -> PortResult<()> {
        self.0.finish(upload).await
    }
    async fn abort(&self, upload: &UploadId) -> PortResult<()> {
        self.0.abort(upload).await
    }
    fn forget(&self, upload: &UploadId) {
        self.0.forget(upload);
    }
    async fn get(&self, key: &BlobKey) -> PortResult<BlobRead> {
        self.0.get(key).await
    }
    async fn delete(&self, key: &BlobKey) -> PortResult<()> {
        self.0.delete(key).await
    }
    async fn presign_upload(&self, key: &BlobKey, _: u32, bytes: u64) -> PortResult<Option<String>> {
        Ok(Some(format!("{bytes} {}", key.0)))
    }
}

/// Miner 1 with its task.
struct Scene {
    world: World,
    task: String,
    prompt: String,
}

impl Scene {
    async fn new() -> Self {
        Self::of(world_over(Arc::new(Bucket::default()), options()).await).await
    }

    async fn of(world: World) -> Self {
        let (task, prompt) = world.pull(&miner(1)).await;
        Self { world, task, prompt }
    }

    fn header(&self, bytes: usize, splat: &[u8]) -> String {
        format!("{} {bytes} {}", self.task, hex::encode(sha256(splat)))
    }

    async fn send(&self, number: u8, header: String, results: &[u8]) -> Answer {
        let mut request = self.world.submit_request(&miner(number), "", &self.prompt, results);
        request.headers.push((STAGED_SPLAT_HEADER, header));
        self.world.send_synapse(request).await
    }

    async fn declare(&self, splat: &[u8]) -> Answer {
        self.send(1, self.header(splat.len(), splat), &[]).await
    }

    async fn upload(&self, offer: &Answer, content: &'static [u8]) -> BlobKey {
        let (bytes, key) = offer.header(UPLOAD_HEADER).split_once(' ').unwrap();
        assert_eq!(bytes, content.len().to_string());
        let (blobs, key) = (&self.world.app.ports().blobs, BlobKey(key.to_owned()));
        assert!(blobs.get(&key).await.is_err(), "a presigned upload does not overwrite");
        let upload = blobs.begin(&key).await.unwrap();
        blobs.part(&upload, content.into()).await.unwrap();
        blobs.finish(&upload).await.unwrap();
        key
    }

    async fn submission(&self) -> Option<Submission> {
        let (app, task, hotkey) = (&self.world.app, self.task.parse().unwrap(), miner(1).hotkey());
        let load = LoadSpec::keys([Key::Submission(task, hotkey)]);
        let view = app.ports().ledger.read(app.now(), load).await.unwrap();
        view.submission(task, &hotkey).map(|(_, submission)| submission.clone())
    }
}

fn message(response: &Answer) -> &str {
    response.header("bt_header_axon_status_message")
}

#[tokio::test]
async fn sb_1_a_staged_splat_counts_once_and_cannot_be_swapped() {
    let scene = Scene::new().await;
    let offer = scene.declare(SPLAT).await;
    assert_eq!(scene.submission().await, None);
    scene.upload(&offer, SPLAT).await;
    let swap_and_score = async {
        while scene.submission().await.is_none() {
            tokio::task::yield_now().await;
        }
        let stored = scene.submission().await.unwrap();
        let blob = scene.world.app.ports().blobs.get(&BlobKey(stored.blob.clone().unwrap())).await.unwrap();
        assert_eq!(blob.stream.try_collect::<Vec<_>>().await.unwrap().concat(), SPLAT);
        assert!(!offer.header(UPLOAD_HEADER).ends_with(&stored.blob.unwrap()));
        assert_eq!(stored.sha256, sha256(SPLAT));
        scene.world.settle_next(measured(0.9, false).0).await;
    };
    let (first, ()) = tokio::join!(scene.declare(SPLAT), swap_and_score);
    scene.upload(&offer, b"swapped").await;
    for response in [first, scene.declare(SPLAT).await] {
        assert_eq!((message(&response), response.header(UPLOAD_HEADER)), ("Success", NO_UPLOAD));
        assert_eq!(response.json()["feedback"]["generations_within_the_window"], 1);
    }
    assert!(message(&scene.declare(b"swapped").await).contains("closed by an earlier submission"));
}

#[tokio::test]
async fn an_upload_with_another_hash_or_size_is_deleted_and_requested_again() {
    let scene = Scene::new().await;
    scene.upload(&scene.declare(SPLAT).await, b"damaged").await;
    scene.upload(&scene.declare(SPLAT).await, SPLAT).await;
    scene.upload(&scene.declare(b"a longer splat").await, b"a longer splat").await;
    assert_eq!(scene.submission().await, None);
}

#[tokio::test]
async fn only_the_tasks_miner_gets_a_url_and_only_within_the_limit() {
    let scene = Scene::new().await;
    scene.world.pull(&miner(2)).await;
    for (number, bytes, status, has_url) in [
        (1, 32 << 20, 200, true),
        (1, (32 << 20) + 1, 413, false),
        (1, 0, 400, false),
        (2, 7, 200, false),
        (3, 7, 403, false),
        (9, 7, 403, false),
    ] {
        let response = scene.send(number, scene.header(bytes, SPLAT), &[]).await;
        assert_eq!(
            (response.status, response.header(UPLOAD_HEADER).contains('/')),
            (status, has_url),
            "{number} {bytes}"
        );
    }
    assert_eq!(scene.send(1, scene.header(7, SPLAT), SPLAT).await.status, 400);
    assert_eq!(scene.send(1, format!("{} 7 +{}", scene.task, "0".repeat(63)), &[]).await.status, 400);
    assert_eq!(scene.submission().await, None);
}

#[tokio::test]
async fn a_host_without_a_bucket_says_so() {
    let response = Scene::of(world().await).await.declare(SPLAT).await;
    assert!(response.status == 400 && response.text().contains("no bucket"), "{}", response.text());
}
