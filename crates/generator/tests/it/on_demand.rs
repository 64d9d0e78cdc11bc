//! Paid jobs on demand, where a later attempt resumes what an earlier attempt could not finish.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};
use sn17_generator::{Diagnosis, Generator, GeneratorArgs, Order};
use sn17_teams::decisions::failure::{BAD_DOWNLOADS_MAX, Failure};
use sn17_test_support::mock_server::answer;
use sn17_wire::v1::Warning;
use tokio::time::Instant;

use crate::self_hosted::TRIANGLE;
use crate::service::{CANCEL, POLL, START, Service, reply, running, task};

const EMPTY_GLB: &[u8] = b"glTF\x02\0\0\0\x0c\0\0\0";

/// One attempt without retries.
async fn attempt(generator: &Generator) -> Result<Vec<Warning>, Diagnosis> {
    let order = Order { parks_at: Some(Instant::now()), ..Order::default() };
    generator.make_for(&task("a"), &order).await.map_err(|error| Diagnosis::of(&error))?.unwrap();
    Ok(order.warnings.into_inner())
}

fn finished_with(file: &[u8]) -> Vec<u8> {
    reply(200, &json!({ "state": "done", "file": BASE64_STANDARD.encode(file) }))
}

fn kept_file(message: &str) -> std::io::Result<Vec<u8>> {
    std::fs::read(message.rsplit_once(" machine as ").unwrap().1)
}

fn comfyui(service: &Service) -> Generator {
    let workflow = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&workflow, r#"{"1": {"class_type": "Text", "inputs": {"text": "{prompt}"}}}"#).unwrap();
    service.named(&format!("comfyui:{}@{}", workflow.path().display(), service.api.url())).unwrap()
}

fn with_steps(service: &Service, steps: &Value) -> Generator {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, json!({ "url": service.api.url(), "job": { "text": steps } }).to_string()).unwrap();
    service.named(&format!("preset:{}", file.path().display())).unwrap()
}

#[tokio::test]
async fn no_unknown_response_ends_a_paid_job() {
    let service = Service::start().await;
    for response in [
        running(),
        answer(404, "", b""),
        reply(500, &json!({ "state": "failed" })),
        reply(200, &json!({ "state": "migrating" })),
        reply(200, &json!({ "error": "failed" })),
        reply(200, &json!({ "state": "done" })),
        reply(200, &json!({ "state": "done", "error": "none" })),
        reply(200, &json!({ "state": "paused", "detail": "ok", "error": { "message": "" } })),
        finished_with(b"<html>"),
    ] {
        service.answers(POLL, response);
        assert_eq!(attempt(&service.generator()).await.unwrap_err().failure, Failure::Uncertain);
        service.generator().release_unpaid("", None).await;
    }
    attempt(&service.generator()).await.unwrap();
    assert_eq!(service.count(START), 1);
}

#[tokio::test]
async fn a_job_that_has_finished_unseen_is_not_deleted() {
    let service = Service::start().await;
    service.interrupt("a").await;
    service.generator().release("a", None).await;
    assert_eq!(service.count(CANCEL), 0);
}

#[tokio::test]
async fn failed_jobs_end_a_task_only_after_another_task_has_succeeded() {
    let service = Service::start().await;
    let failed = reply(200, &json!({ "state": "failed" }));
    for count in 1..=3 {
        service.answers(POLL, failed.clone());
        assert_eq!(attempt(&service.generator()).await.unwrap_err().failure, Failure::JobFailed { count });
        service.generator().release_unpaid("", None).await;
    }
    let generator = service.generator();
    assert_eq!(attempt(&generator).await.unwrap_err().failure, Failure::NotStarted);
    assert!(generator.paid_tasks("").contains("a"), "the task is parked");
    assert_eq!(
        (service.count(START), generator.sent_calls("a").all, generator.calls_left()),
        (3, 3, Some(17))
    );

    generator.make(&task("b")).await.unwrap();
    service.answers(POLL, failed);
    assert_eq!(attempt(&generator).await.unwrap_err().failure, Failure::InvalidTask);
}

#[tokio::test]
async fn a_paid_response_without_a_recognised_file_is_kept() {
    let service = Service::start().await;
    let response = json!({ "detail": "ok", "mesh": "AAAA" });
    service.answers(START, reply(200, &response));
    let generator = with_steps(&service, &json!([{ "request": START, "paid": true, "file": ["/file"] }]));
    let message = attempt(&generator).await.unwrap_err().to_string();
    assert_eq!(kept_file(&message).unwrap(), response.to_string().as_bytes());
}

#[tokio::test]
async fn a_parked_comfyui_job_is_cancelled_with_its_task_and_not_before() {
    let service = Service::start().await;
    let generator = comfyui(&service);
    service.answers("POST /prompt", reply(200, &json!({ "prompt_id": "1" })));
    attempt(&generator).await.unwrap_err();
    generator.release_unpaid("a", None).await;
    assert_eq!(service.count("POST /queue"), 0);
    generator.release("a", None).await;
    assert_eq!(service.count("POST /queue"), 1);
}

#[tokio::test]
async fn a_preset_can_name_the_status_of_a_failed_job() {
    let service = Service::start().await;
    let poll = json!({ "request": POLL, "repeat_while": { "/state": [1] }, "failed_when": { "/state": [3] }, "file": ["/file"] });
    let generator = with_steps(&service, &json!([{ "request": START, "paid": true }, poll]));
    for (state, failure) in [(4, Failure::Uncertain), (3, Failure::JobFailed { count: 1 })] {
        service.answers(POLL, reply(200, &json!({ "state": state })));
        assert_eq!(attempt(&generator).await.unwrap_err().failure, failure);
    }
}

#[tokio::test]
async fn the_url_in_a_paid_response_outlasts_a_failed_download() {
    let service = Service::start().await;
    let steps = json!([{ "request": START, "paid": true, "file": ["/file"] }]);
    service.answers(START, reply(200, &json!({ "file": "/a.obj" })));
    service.answers("GET /a.obj", answer(500, "", b""));
    service.answers("GET /a.obj", answer(200, "", TRIANGLE));
    attempt(&with_steps(&service, &steps)).await.unwrap_err();
    let warnings = attempt(&with_steps(&service, &steps)).await.unwrap();
    assert_eq!(service.count(START), 1);
    assert!(warnings.is_empty(), "{warnings:?}");
}

#[tokio::test]
async fn a_paid_mesh_with_an_unknown_required_extension_is_kept() {
    let service = Service::start().await;
    let mesh = json!({
        "asset": { "version": "2.0" }, "extensionsRequired": ["OWN_graph"],
        "meshes": [{ "primitives": [{ "attributes": { "POSITION": 0 } }] }],
        "accessors": [{ "bufferView": 0, "componentType": 5121, "count": 3, "type": "VEC3" }],
        "bufferViews": [{ "buffer": 0, "byteLength": 9 }],
        "buffers": [{ "byteLength": 9, "uri": "data:;base64,AAAAAQAAAAEA" }],
    });
    let mesh = mesh.to_string().into_bytes();
    service.answers(START, reply(200, &json!({ "file": "/a.gltf" })));
    service.answers("GET /a.gltf", answer(200, "", &mesh));
    let steps = json!([{ "request": START, "paid": true, "file": ["/file"] }]);
    let warnings = attempt(&with_steps(&service, &steps)).await.unwrap();
    assert_eq!(warnings[0].code, "source_mesh_missing");
    assert!(warnings[0].message.contains("`OWN_graph`"), "{warnings:?}");
    assert_eq!(kept_file(&warnings[0].message).unwrap(), mesh);
}

#[tokio::test]
async fn an_unusable_file_outlives_its_job() {
    let service = Service::start().await;
    let mut message = String::new();
    for failure in [Failure::Uncertain, Failure::Uncertain, Failure::UnusableFile] {
        service.answers(POLL, finished_with(EMPTY_GLB));
        let diagnosis = attempt(&service.generator()).await.unwrap_err();
        assert_eq!(diagnosis.failure, failure);
        message = diagnosis.to_string();
    }
    service.generator().release("a", None).await;
    assert_eq!(kept_file(&message).unwrap(), EMPTY_GLB);
    assert_eq!(service.count(CANCEL), 0);
}

#[tokio::test]
async fn an_update_finishes_the_jobs_of_the_earlier_preset() {
    let service = Service::start().await;
    let file = service.downloads.url();
    let start = "POST /openapi/v2/text-to-3d";
    let finished = reply(200, &json!({ "status": "SUCCEEDED", "model_urls": { "glb": file } }));
    service.answers(start, reply(200, &json!({ "result": "1" })));
    attempt(&service.meshy_v1()).await.unwrap_err();
    service.answers("GET /openapi/v2/text-to-3d/1", finished.clone());
    service.answers(start, reply(200, &json!({ "result": "2" })));
    service.answers("GET /openapi/v2/text-to-3d/2", finished);
    attempt(&service.named(&format!("meshy@{}", service.api.url())).unwrap()).await.unwrap();
    assert_eq!(service.count(start), 2);

    let start = "POST /v3/generation/text-to-model";
    service.answers(start, reply(200, &json!({ "code": 0, "data": { "task_id": "1" } })));
    attempt(&service.named(&format!("tripo:v2.5-20250123@{}", service.api.url())).unwrap())
        .await
        .unwrap_err();
    let finished = json!({ "code": 0, "data": { "status": "success", "output": { "model_url": file } } });
    service.answers("GET /v3/tasks/1", reply(200, &finished));
    attempt(&service.named(&format!("tripo@{}", service.api.url())).unwrap()).await.unwrap();
    assert_eq!(service.count(start), 1);
}

/// If this fails, an update would abandon open jobs: add the old preset to `migrate::superseded_preset`. No request is sent.
#[test]
fn the_built_in_presets_keep_their_journal_folders() {
    for (name, folder) in [
        ("meshy", "api.meshy.ai-47ff15239f5ea856371690d4"),
        ("tripo", "openapi.tripo3d.ai-1841c058d6b1a56c723a3f86"),
        ("fal:a/b", "queue.fal.run-4a4232a9c0409a46f14a25f7"),
        ("replicate:a/b", "api.replicate.com-b2c0af5cb8832442a78d6e8c"),
    ] {
        let jobs = tempfile::tempdir().unwrap();
        let args = GeneratorArgs { paid_jobs: Some(jobs.path().into()), ..GeneratorArgs::default() };
        Generator::named_in(name, &args, &|_| Some("made-up".to_owned())).unwrap();
        assert!(jobs.path().join(folder).is_dir(), "{name}");
    }
}

#[tokio::test]
async fn a_preset_without_a_place_for_the_seed_says_so() {
    let service = Service::start().await;
    let mut task = task("a");
    task.seed = Some(7);
    for (body, codes) in [(json!({}), &["seed_unsupported"][..]), (json!({ "s": "{seed}" }), &[])] {
        let generator = with_steps(&service, &json!([{ "request": START, "json": body, "file": ["/file"] }]));
        let order = Order::default();
        generator.make_for(&task, &order).await.unwrap();
        assert_eq!(
            Vec::from_iter(order.warnings.into_inner().into_iter().map(|warning| warning.code)),
            codes
        );
    }
}

#[tokio::test]
async fn a_malformed_comfyui_queue_is_not_quoted() {
    let service = Service::start().await;
    service.answers("POST /prompt", reply(200, &json!({ "prompt_id": "1" })));
    service.answers("GET /queue", answer(200, "", br#"{"queue_running": ["FALCON", NaN]}"#));
    let message = attempt(&comfyui(&service)).await.unwrap_err().to_string();
    assert!(message.contains("did not return JSON") && !message.contains("FALCON"), "{message}");
}

#[tokio::test]
async fn an_older_job_or_an_error_page_is_no_evidence_against_a_task() {
    let service = Service::start().await;
    let generator = service.generator();
    let failed = reply(200, &json!({ "state": "failed" }));
    service.interrupt("older").await;
    service.answers(POLL, failed.clone());
    attempt(&generator).await.unwrap_err();

    generator.make(&task("older")).await.unwrap();
    service.answers(POLL, finished_with(b"<html>"));
    generator.make(&task("newer")).await.unwrap_err();
    service.answers(POLL, failed);
    assert_eq!(attempt(&generator).await.unwrap_err().failure, Failure::JobFailed { count: 2 });
}

#[tokio::test]
async fn a_finished_job_with_its_url_in_another_field_is_kept() {
    let service = Service::start().await;
    let generator = service.generator();
    let response = json!({ "state": "done", "mesh": "/a.glb" });
    for _ in 1..BAD_DOWNLOADS_MAX {
        service.answers(POLL, reply(200, &response));
        assert_eq!(attempt(&generator).await.unwrap_err().failure, Failure::Uncertain);
    }
    service.answers(POLL, reply(200, &response));
    let diagnosis = attempt(&generator).await.unwrap_err();
    assert_eq!(diagnosis.failure, Failure::UnusableFile);
    assert_eq!(kept_file(&diagnosis.to_string()).unwrap(), response.to_string().as_bytes());
    generator.release("a", None).await;
    assert_eq!((service.count(START), service.count(CANCEL)), (1, 0));
}

#[tokio::test]
async fn a_prompt_that_tripo_bans_is_not_retried() {
    let service = Service::start().await;
    service.answers(
        "POST /v3/generation/text-to-model",
        reply(200, &json!({ "code": 0, "data": { "task_id": "1" } })),
    );
    service.answers("GET /v3/tasks/1", reply(200, &json!({ "code": 0, "data": { "status": "banned" } })));
    let generator = service.named(&format!("tripo@{}", service.api.url())).unwrap();
    assert_eq!(attempt(&generator).await.unwrap_err().failure, Failure::InvalidTask);
}

#[tokio::test]
async fn only_an_error_about_its_arguments_shows_that_cog_needs_an_image() {
    let service = Service::start().await;
    let generator = service.named(&format!("cog:{}", service.api.url())).unwrap();
    for (error, failure) in [
        ("out of memory in 'image_encoder'", Failure::Uncertain),
        ("missing 1 required positional argument: 'image'", Failure::InvalidTask),
    ] {
        service.answers("POST /predictions", reply(200, &json!({ "status": "failed", "error": error })));
        assert_eq!(attempt(&generator).await.unwrap_err().failure, failure);
    }
}

#[tokio::test]
async fn a_free_generators_damaged_file_is_a_bad_output() {
    let service = Service::start().await;
    let generator = with_steps(&service, &json!([{ "request": START, "file": ["/file"] }]));
    service.answers(START, finished_with(b"\x1f\x8b\x08\0"));
    assert_eq!(attempt(&generator).await.unwrap_err().failure, Failure::BadOutput);
}
