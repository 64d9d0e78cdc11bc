//! Exports of source meshes: parameters, caching, warnings, limits and deletion. `sn17-export` tests the files themselves.

use std::cell::Cell;
use std::sync::{Arc, Mutex};

use axum::body::Body;
use axum::http::{Method, Request};
use futures_util::future::join;
use serde_json::{Value, json};
use sn17_app::ports::BlobKey;
use sn17_app::{
    App, ExportResult, Exporter, Scored, Scorer, ScoringJob, Upload, WebhookMessage, WebhookOutcome, Webhooks,
};
use sn17_core::ledger::QueueName;
use sn17_core::ss58;
use sn17_splat::{Limits, MeshFormat};
use sn17_teams::model::mesh_export::ExportOptions;
use sn17_wire::originals::{BYTES_HEADER, TICKET_HEADER};
use sn17_wire::v1::Warning;

use crate::results::spz;
use crate::world::{Answer, World, measured, miner, world_of_app};

const SOURCE: &str = "robot";

thread_local! {
    /// Each test runs on one thread, and so does its pipeline.
    static EXPORTS: Cell<usize> = const { Cell::new(0) };
}

/// Describes the request instead of making a mesh.
fn export(glb: &[u8], splat: &[u8], _: &Limits, format: MeshFormat, options: ExportOptions) -> ExportResult {
    assert!(glb == SOURCE.as_bytes() && splat == spz(1.0));
    EXPORTS.set(EXPORTS.get() + 1);
    match format {
        MeshFormat::Glb if options == ExportOptions::default() => Ok(None),
        MeshFormat::Usdz => Err("its image 3 is damaged".to_owned()),
        MeshFormat::Stl => Ok(Some(("solid".into(), vec![Warning::new("mesh_rebuilt", "it is open")]))),
        MeshFormat::Glb | MeshFormat::Obj | MeshFormat::ObjZip | MeshFormat::ThreeMf | _ => {
            Ok(Some((format!("{} {options:?}", format.ending()).into(), Vec::new())))
        }
    }
}

pub(crate) fn with_pipeline(app: App) -> App {
    let app = app.with_exporter(Exporter { export, preview: |_| Ok(Some(("light".into(), Vec::new()))) });
    app.with_meshes(
        |_, _, _| Ok::<_, String>("surface".into()),
        |_, _, _| Ok("from splats".into()),
        |work| drop(tokio::spawn(work)),
    )
}

struct Lenient;

#[async_trait::async_trait]
impl Scorer for Lenient {
    async fn score(&self, _: ScoringJob) -> Scored {
        panic!("nothing is scored twice")
    }

    async fn check_source_mesh(&self, _: &[u8], _: &[u8]) -> Result<(), String> {
        Ok(())
    }
}

/// An ended task whose result has a source mesh.
pub(crate) async fn task_with_source(world: &World, request: Value, source: &'static str) -> String {
    world.create(&request, &[]).await;
    let (id, prompt) = world.pull(&miner(1)).await;
    let mut submission = world.submit_request(&miner(1), &id, &prompt, &spz(1.0));
    submission.headers.push((BYTES_HEADER, source.len().to_string()));
    let (answer, ()) = join(world.send_synapse(submission), world.settle_next(measured(0.9, false).0)).await;
    for (method, body) in [(Method::PUT, source), (Method::POST, "")] {
        let upload = Request::builder().method(method).uri(format!("/originals/{id}"));
        world
            .send(upload.header(TICKET_HEADER, answer.header(TICKET_HEADER)).body(Body::from(body)).unwrap())
            .await;
    }
    for delivery in world.app.ports().queue.receive(QueueName::Scoring, 10, 60, 0).await.unwrap() {
        world.app.examine(&delivery, &Lenient).await.unwrap();
    }
    world.fire_timers().await;
    id
}

async fn with_a_source() -> (World, String) {
    let world = world_of_app(with_pipeline).await;
    let id = task_with_source(&world, json!({ "prompt": "a robot", "results": 1 }), SOURCE).await;
    (world, id)
}

async fn file(world: &World, id: &str, name: &str) -> Answer {
    world.act(Method::GET, id, &format!("/results/1/{name}"), "").await
}

#[tokio::test]
async fn every_option_reaches_the_pipeline_and_has_a_file_of_its_own() {
    let (world, id) = with_a_source().await;
    for (query, expected) in [
        ("triangles=1000000", "triangles: Some(1000000)"),
        ("size=60mm", "LongestSide(60.0)"),
        ("height=60", "Height(60.0)"),
        ("origin=center", "Center"),
        ("texture_size=16", "texture_size: Some(16)"),
        ("texture_format=jpeg", "Jpeg"),
        ("texture_format=keep", "Keep"),
        ("rebuild=1", "rebuild: true"),
    ] {
        for _ in 0..2 {
            assert!(
                file(&world, &id, &format!("original.glb?{query}")).await.text().contains(expected),
                "{query}"
            );
        }
    }
    assert_eq!(EXPORTS.get(), 8);
    for (name, expected) in
        [("original.glb", SOURCE), ("mesh.glb?size=60", "from splats"), ("preview.glb", "light")]
    {
        assert_eq!(file(&world, &id, name).await.text(), expected);
    }
    assert_eq!(EXPORTS.get(), 8);
}

#[tokio::test]
async fn a_wrong_option_is_named() {
    let (world, id) = with_a_source().await;
    for query in [
        "triangles=99",
        "triangles=10000001",
        "size=-1",
        "height=NaN",
        "height=5&size=5",
        "origin=top",
        "texture_size=15",
        "texture_size=8193",
        "texture_format=webp",
        "rebuild=maybe",
        "faces=500",
    ] {
        let refused = file(&world, &id, &format!("original.glb?{query}")).await;
        assert!(refused.status == 422 && refused.text().contains(&query[..4]), "{query}: {}", refused.text());
    }
}

#[tokio::test]
async fn warnings_failures_and_unchanged_files_are_cached_too() {
    let (world, id) = with_a_source().await;
    for method in [Method::HEAD, Method::GET] {
        let rebuilt = world.act(method, &id, "/results/1/original.stl", "").await;
        assert_eq!(rebuilt.header("x-sn17-warning"), "mesh_rebuilt: it is open");
        assert!(rebuilt.header("content-disposition").contains("-rebuilt.stl"));
        let failed = file(&world, &id, "original.usdz").await;
        assert!(failed.status == 422 && failed.text().contains("its image 3 is damaged"));
        assert_eq!(file(&world, &id, "original.glb?texture_format=auto").await.text(), SOURCE);
    }
    assert_eq!(EXPORTS.get(), 3);
}

#[tokio::test]
async fn a_host_without_the_pipeline_serves_a_file_that_needs_no_conversion() {
    for (source, status) in [("glTF........\x04\0\0\0JSON png", 200), ("glTF........\x04\0\0\0JSONwebp", 400)]
    {
        let world = world_of_app(|app| app).await;
        let id = task_with_source(&world, json!({ "prompt": "a robot", "results": 1 }), source).await;
        assert_eq!(file(&world, &id, "original.glb?texture_format=auto").await.status, status);
    }
}

#[tokio::test]
async fn the_tag_of_the_stored_file_does_not_match_an_export() {
    let (world, id) = with_a_source().await;
    let stored = file(&world, &id, "original.glb").await;
    for (query, status) in [("", 304), ("?size=5", 200)] {
        let path = format!("/v1/tasks/{id}/results/1/original.glb{query}");
        assert_eq!(
            world.v1(Method::GET, &path, &[("if-none-match", stored.header("etag"))], "").await.status,
            status
        );
    }
}

#[tokio::test]
async fn an_expired_export_is_made_again_and_all_exports_go_with_their_task() {
    let (world, id) = with_a_source().await;
    let blobs = &world.app.ports().blobs;
    let key =
        |name: &str| BlobKey(format!("previews/meshes/{id}.{}.{name}", ss58::encode(&miner(1).hotkey())));
    for name in ["original.stl", "original.obj?size=5", "preview.glb"] {
        file(&world, &id, name).await;
    }
    blobs.delete(&key("original-auto.stl")).await.unwrap();
    assert_eq!(file(&world, &id, "original.stl").await.text(), "solid");

    for is_stored in [true, false] {
        for name in ["original-auto.stl", "original-auto.stl.json", "original-5mm-auto.obj", "preview.glb"] {
            assert_eq!(blobs.get(&key(name)).await.is_ok(), is_stored, "{name}");
        }
        world.act(Method::DELETE, &id, "", "").await;
    }
}

#[tokio::test]
async fn visitors_get_twelve_custom_files_and_always_the_plain_ones() {
    let (world, id) = with_a_source().await;
    let share = world.act(Method::POST, &id, "/share", "").await.json();
    let page = format!("/s/{}", share["url"].as_str().unwrap().rsplit('/').next().unwrap());
    for size in 1..=13 {
        let expected = if size <= 12 { 200 } else { 429 };
        assert_eq!(world.get(&format!("{page}/original.glb?size={size}")).await.status, expected);
    }
    for name in ["preview.glb", "original.zip", "original.glb?texture_format=auto"] {
        assert_eq!(world.get(&format!("{page}/{name}")).await.status, 200);
    }
    assert_eq!(file(&world, &id, "original.glb?size=13").await.status, 200);
}

#[tokio::test]
async fn a_result_without_a_source_mesh_has_no_exports() {
    let world = world_of_app(with_pipeline).await;
    let task = world.create(&json!({ "prompt": "a robot", "results": 1 }), &[]).await.json();
    world.deliver(&miner(1), &spz(1.0), measured(0.9, false).0).await;
    world.fire_timers().await;
    for name in ["original.stl", "preview.glb"] {
        let missing = file(&world, task["id"].as_str().unwrap(), name).await;
        assert!(missing.status == 404 && missing.text().contains("mesh.glb"), "{}", missing.text());
    }
}

#[derive(Default)]
struct Bucket(Mutex<Vec<Vec<u8>>>);

#[async_trait::async_trait]
impl Webhooks for Bucket {
    fn check(&self, _: &str) -> Result<(), String> {
        Ok(())
    }

    async fn send(&self, _: &WebhookMessage) -> WebhookOutcome {
        Ok(200).into()
    }

    async fn upload(&self, _: &str, file: Upload) -> WebhookOutcome {
        self.0.lock().unwrap().push(file().unwrap());
        Ok(200).into()
    }
}

#[tokio::test]
async fn an_export_can_be_delivered() {
    let bucket = Arc::new(Bucket::default());
    let world = world_of_app(|app| with_pipeline(app).with_webhooks(Arc::clone(&bucket) as _)).await;
    let deliver = json!({ "original.stl": "https://bucket.example/robot.stl" });
    task_with_source(&world, json!({ "prompt": "a robot", "results": 1, "deliver": deliver }), SOURCE).await;
    for _ in 0..20 {
        world.advance(30);
        world.fire_timers().await;
    }
    assert_eq!(*bucket.0.lock().unwrap(), [b"solid"]);
}
