//! Links to the blob store for large files, and the policies of the pages that fetch them.

use std::sync::Arc;

use axum::body::Body;
use axum::http::{Method, Request};
use futures_util::TryStreamExt as _;
use serde_json::json;
use sn17_app::ports::{BlobKey, BlobRead, Blobs, PortError, PortErrorKind, PortResult, UploadId};
use sn17_app::{App, Host, KeySecret, Ports, PromptBook};
use sn17_core::policy::Policy;
use sn17_http::{HttpOptions, PlatformLimit, Routes};
use sn17_store::MemoryBlobs;

use crate::exports::{task_with_source, with_pipeline};
use crate::signed_urls::{open, sign};
use crate::world::{Answer, World, options, validator, world_of_app, world_with};

const STORE: &str = "https://store.example/bucket/";
const LINK: &str = "application/vnd.sn17.link+json";

/// A store with URLs. It signs no uploads, so miners send their files to the router.
#[derive(Default)]
struct Bucket {
    blobs: MemoryBlobs,
    refuses_ply: bool,
}

#[async_trait::async_trait]
impl Blobs for Bucket {
    async fn begin(&self, key: &BlobKey) -> PortResult<UploadId> {
        if self.refuses_ply && key.0.ends_with("splat.ply") {
            return Err(PortError::new(PortErrorKind::Unavailable, "access denied"));
        }
        self.blobs.begin(key).await
    }
    async fn part(&self, upload: &UploadId, bytes: bytes::Bytes) -> PortResult<()> {
        self.blobs.part(upload, bytes).await
    }
    async fn finish(&self, upload: &UploadId) -> PortResult<()> {
        self.blobs.finish(upload).await
    }
    async fn abort(&self, upload: &UploadId) -> PortResult<()> {
        self.blobs.abort(upload).await
    }
    fn forget(&self, upload: &UploadId) {
        self.blobs.forget(upload);
    }
    async fn get(&self, key: &BlobKey) -> PortResult<BlobRead> {
        self.blobs.get(key).await
    }
    async fn delete(&self, key: &BlobKey) -> PortResult<()> {
        self.blobs.delete(key).await
    }
    async fn crc32(&self, _: &BlobKey) -> PortResult<Option<u32>> {
        Ok(Some(17))
    }
    async fn presign(&self, key: &BlobKey, secs: u32, _: &str) -> PortResult<Option<String>> {
        Ok(Some(format!("{STORE}{}?valid={secs}", key.0)))
    }
}

/// A task with a source mesh of five bytes, on a host with these options.
async fn task_in(bucket: Bucket, options: HttpOptions) -> (World, String) {
    let plain = world_of_app(|app| app).await;
    let now = Arc::clone(&plain.now);
    let store = Arc::new(plain.store.clone());
    let ports = Ports { ledger: store.clone(), blobs: Arc::new(bucket), queue: store };
    // The random sequence continues. The store would take a repeated decision id for a commit that it already has.
    let [clock, random] = [&plain.app; 2].map(Arc::clone);
    let host = Host { now: Arc::new(move || clock.now()), random: Arc::new(move || random.random()) };
    let prompts = PromptBook::new(vec!["a synthetic prompt".into()], Vec::new());
    let app = App::new(ports, host, Policy::default(), validator(), KeySecret::new([7; 32]), prompts);
    let world = World::of(with_pipeline(app), options, plain.key, plain.store, now);
    let id = task_with_source(&world, json!({ "prompt": "a robot", "results": 1 }), "robot").await;
    (world, id)
}

fn linking_above(bytes: u64) -> HttpOptions {
    HttpOptions { redirect_above: Some(bytes), sends_zstd: false, ..options() }
}

async fn file(world: &World, id: &str, name: &str) -> Answer {
    world.act(Method::GET, id, &format!("/results/1/{name}"), "").await
}

async fn follow(world: &World, link: &Answer) -> PortResult<Vec<u8>> {
    let url = link.json()["url"].as_str().unwrap().to_owned();
    let key = url.strip_prefix(STORE).unwrap().split('?').next().unwrap();
    let blob = world.app.ports().blobs.get(&BlobKey(key.to_owned())).await?;
    blob.stream.map_ok(Vec::from).try_concat().await
}

async fn page(world: &World, path: &str) -> Answer {
    world.send(Request::get(path).header("accept", "text/html").body(Body::empty()).unwrap()).await
}

#[tokio::test]
async fn every_large_mesh_and_splat_has_a_link_that_goes_with_its_task() {
    let (world, id) = task_in(Bucket::default(), linking_above(4)).await;
    let mut links = Vec::new();
    for name in
        ["original.glb", "original.stl", "preview.glb", "mesh.stl", "splat.spz", "splat.ply", "unpacked.spz"]
    {
        let direct = file(&world, &id, &format!("{name}?direct=1")).await;
        let link = file(&world, &id, &format!("{name}?direct=1&link=1")).await;
        assert_eq!((link.header("content-type"), link.header("cache-control")), (LINK, "no-store"), "{name}");
        assert_eq!(link.header("x-sn17-warning"), direct.header("x-sn17-warning"), "{name}");
        assert_eq!(follow(&world, &link).await.unwrap(), direct.body, "{name}");
        let fields = link.json();
        assert_eq!(
            json!([fields["bytes"], fields["crc32"], fields["valid_secs"]]),
            json!([direct.body.len(), 17, 300])
        );
        let filename = fields["filename"].as_str().unwrap();
        assert!(name == "unpacked.spz" || direct.header("content-disposition").contains(filename), "{name}");
        links.push(link);
    }
    world.act(Method::DELETE, &id, "", "").await;
    for link in links {
        assert!(follow(&world, &link).await.is_err(), "{}", link.text());
    }
}

#[tokio::test]
async fn clients_that_ask_for_no_link_get_a_redirect_only_to_a_stored_splat_or_source_mesh() {
    let (world, id) = task_in(Bucket::default(), linking_above(4)).await;
    file(&world, &id, "splat.ply?link=1").await;
    for (name, status) in [("original.glb", 302), ("splat.spz", 302), ("splat.ply", 200), ("mesh.stl", 200)] {
        let response = file(&world, &id, name).await;
        assert!(response.status == status && response.header("content-type") != LINK, "{name}");
    }
    let head = world.act(Method::HEAD, &id, "/results/1/original.glb?link=1", "").await;
    assert_eq!(head.header("content-length"), "5");
}

#[tokio::test]
async fn a_file_is_sent_directly_if_it_is_small_or_cannot_be_stored() {
    let (world, id) = task_in(Bucket { refuses_ply: true, ..Bucket::default() }, linking_above(5)).await;
    assert_eq!(file(&world, &id, "original.glb?link=1").await.text(), "robot");
    assert!(file(&world, &id, "splat.ply?link=1").await.body.starts_with(b"ply\n"));
}

#[tokio::test]
async fn a_file_above_the_platforms_limit_comes_from_the_store() {
    let (world, id) =
        task_in(Bucket::default(), HttpOptions { answer_bytes_max: Some(4), ..linking_above(3) }).await;
    assert_eq!(file(&world, &id, "original.glb?direct=1").await.status, 302);
    assert_eq!(file(&world, &id, "splat.ply").await.status, 400);
    let link = file(&world, &id, "splat.ply?link=1").await;
    assert!(follow(&world, &link).await.unwrap().starts_with(b"ply\n"));
}

#[tokio::test]
async fn the_links_of_a_shared_page_last_a_minute_and_are_not_cached() {
    let (world, id) = task_in(Bucket::default(), linking_above(4)).await;
    let share = world.act(Method::POST, &id, "/share", "").await.json();
    let path = format!("/s/{}", share["url"].as_str().unwrap().rsplit('/').next().unwrap());
    let link = world.get(&format!("{path}/original.glb?link=1")).await;
    assert!(link.text().contains("?valid=60\""));
    assert_eq!(link.header("cache-control"), "no-store");
    let direct = world.get(&format!("{path}/original.glb")).await;
    assert!(direct.text() == "robot" && direct.header("cache-control").starts_with("public, "));

    for path in ["/", &path, &format!("{path}/embed")] {
        let response = page(&world, path).await;
        let policy = response.header("content-security-policy");
        assert!(policy.contains(&format!("connect-src 'self' {STORE};")), "{path}: {policy}");
    }
    world.act(Method::DELETE, &id, "/share", "").await;
    assert_eq!(world.get(&format!("{path}/original.glb?link=1")).await.status, 404);
}

#[tokio::test]
async fn the_web_ui_is_told_the_largest_image_that_its_host_accepts() {
    let body_limit = Some(PlatformLimit { bytes_max: 6_225_920, edge: None });
    for (options, bytes) in [
        (options(), 20 << 20),
        (HttpOptions { body_limit, ..options() }, 4_603_904),
        (HttpOptions { routes: Routes::Edge, ..options() }, 4_603_904),
    ] {
        let response = page(&world_with(Policy::default(), options).await, "/").await;
        assert!(response.text().contains(&format!(r#"name="image-bytes" content="{bytes}""#)), "{bytes}");
        assert!(response.text().contains(r#"name="image-side" content="1024""#));
        assert!(response.header("content-security-policy").contains("connect-src 'self';"));
    }
}

#[tokio::test]
async fn a_signed_url_redirects_to_a_link_that_lasts_a_minute() {
    let (world, id) = task_in(Bucket::default(), linking_above(4)).await;
    let url = sign(&world, &format!("/v1/tasks/{id}/results/1/original.glb")).await;
    let response = open(&world, &url).await;
    assert!(response.status == 302 && response.header("location").ends_with("?valid=60"), "{response:?}");
}
