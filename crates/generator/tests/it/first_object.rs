//! The generators that a newcomer starts with: fal from a text, trellis.cpp, a slow command, and a Space.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::json;
use sn17_generator::{Diagnosis, Generator, GeneratorArgs, Order};
use sn17_splat::procedural::{Quality, object};
use sn17_teams::decisions::failure::Failure;
use sn17_test_support::services::{KEY, MockService, Received, Status, fal, gradio, image, trellis_cpp};
use sn17_wire::synapse::{PromptKind, ProtocolTask};
use tokio::time::Instant;

use crate::service::{Service, reply, task};

pub(crate) fn lamp() -> Vec<u8> {
    sn17_import::encode_for_network(&object("a lamp", Quality::Intact, 1)).unwrap()
}

fn image_task() -> ProtocolTask {
    ProtocolTask {
        kind: PromptKind::Image,
        prompt: BASE64_STANDARD.encode(image(70)),
        seed: Some(7),
        ..task("a")
    }
}

fn on_demand() -> Order<'static> {
    Order { parks_at: Some(Instant::now()), ..Order::default() }
}

#[tokio::test]
async fn fal_pays_once_for_the_image_and_once_for_the_object_within_one_daily_limit() {
    let server = MockService::start(fal::API, lamp());
    server.set_images(|_| image(70));
    let jobs = tempfile::tempdir().unwrap();
    let args =
        GeneratorArgs { paid_jobs: Some(jobs.path().into()), calls_per_day: 3, ..GeneratorArgs::default() };
    let restarted = || {
        let key = |_: &str| Some(KEY.to_owned());
        Generator::named_in(&format!("fal@{}", server.url()), &args, &key).unwrap()
    };
    for _ in 0..2 {
        let order = on_demand();
        restarted().make_for(&task("a"), &order).await.unwrap().unwrap();
        assert_eq!(order.take_generated_image().await, Some(image(70)));
    }
    let [first, second] = &server.paid_requests()[..] else { panic!("a text takes two paid calls") };
    assert_eq!([&first.line, &second.line], ["POST /fal-ai/flux/schnell", "POST /fal-ai/trellis"]);
    assert_eq!(second.body["image_url"], "image-70");

    let fal = restarted();
    assert_eq!(
        (fal.paid_calls(PromptKind::Text), fal.sent_calls("a").all, fal.calls_left()),
        (2, 2, Some(1))
    );
    assert!(fal.shortage(PromptKind::Text).is_some() && fal.shortage(PromptKind::Image).is_none());
}

#[tokio::test]
async fn an_image_that_fal_has_blacked_out_buys_no_object() {
    let service = Service::start().await;
    let job = json!({ "status_url": "/status", "response_url": "/response", "cancel_url": "/cancel" });
    service.answers("POST /fal-ai/flux/schnell", reply(200, &job));
    service.answers("GET /status", reply(200, &json!({ "status": "COMPLETED" })));
    let flagged = json!({ "images": [{ "url": service.downloads.url() }], "has_nsfw_concepts": [true] });
    service.answers("GET /response", reply(200, &flagged));
    let fal = service.named(&format!("fal@{}", service.api.url())).unwrap();
    let error = fal.make_for(&task("a"), &on_demand()).await.unwrap_err();
    assert_eq!(Diagnosis::of(&error).failure, Failure::InvalidTask, "{error:#}");
    assert_eq!(service.count("POST /fal-ai/trellis"), 0);
}

#[tokio::test]
async fn trellis_cpp_gets_a_form_with_the_seed_and_the_requested_resolution() {
    let server = MockService::start(trellis_cpp::API, lamp());
    let generator =
        Generator::named(&format!("trellis-cpp@{}", server.url()), &GeneratorArgs::default()).unwrap();
    generator.check().await.unwrap();
    let mut order = Order::default();
    generator.make_for(&image_task(), &order).await.unwrap().unwrap();
    order.inputs.options.insert("resolution".to_owned(), 1024.into());
    generator.make_for(&image_task(), &order).await.unwrap().unwrap();

    let forms = Vec::from_iter(server.requests().into_iter().filter(Received::is_post).map(|post| post.body));
    let with_resolution = json!({ "image": "image-70", "seed": "7", "resolution": "1024" });
    assert_eq!(forms, [json!({ "image": "image-70", "seed": "7" }), with_resolution]);
    assert!(order.warnings.lock().is_empty() && generator.timeout().as_secs() > 759);
}

#[tokio::test(start_paused = true)]
async fn a_command_that_is_too_slow_is_started_twice_and_then_pauses_its_miner() {
    let generator = Generator::named("sh -c 'sleep 9999' {prompt}", &GeneratorArgs::default()).unwrap();
    for is_paused in [false, true] {
        let error = generator.make_for(&task("a"), &on_demand()).await.unwrap_err().to_string();
        assert!(error.contains("within 1800 s; increase --timeout"), "{error}");
        assert_eq!(generator.shortage(PromptKind::Text).is_some(), is_paused);
    }
    let error = generator.make_for(&task("a"), &on_demand()).await.unwrap_err();
    assert_eq!(Diagnosis::of(&error).failure, Failure::NotStarted);
    assert!(error.to_string().contains("a longer --timeout"), "{error}");
}

#[tokio::test]
async fn a_space_without_gpu_time_pauses_instead_of_failing_the_task() {
    let message = "You have exceeded your free GPU quota (60s requested vs. 12s left). Try again in 1:30:00";
    let server = MockService::start(gradio::HUNYUAN3D_2MV, lamp());
    server.set_status(|_| Status::Failed);
    server.show_error(message);
    let space =
        Generator::named(&format!("hunyuan3d-2mv:{}", server.url()), &GeneratorArgs::default()).unwrap();
    for _ in 0..2 {
        let error = space.make_for(&image_task(), &on_demand()).await.unwrap_err();
        assert_eq!(Diagnosis::of(&error).failure, Failure::NotStarted, "{error:#}");
    }
    assert_eq!(server.requests().iter().filter(|request| request.line.ends_with("/join")).count(), 1);
    let pause = space.shortage(PromptKind::Image).unwrap();
    assert!(pause.cause.contains("GPU quota") && pause.until.is_some(), "{pause:?}");
    assert!(space.check().await.is_err());
}

#[tokio::test]
async fn a_requested_option_that_the_service_refuses_is_reported() {
    let start = "POST /openapi/v2/text-to-3d";
    let service = Service::start().await;
    service.answers(start, reply(400, &json!({ "message": "this model does not support enable_pbr" })));
    service.answers(start, reply(202, &json!({ "id": "1" })));
    let output = json!({ "model_urls": { "glb": service.downloads.url() } });
    service
        .answers("GET /openapi/v2/tasks/1", reply(200, &json!({ "status": "SUCCEEDED", "output": output })));
    let mut order = Order::default();
    order.inputs.options.insert("pbr".to_owned(), true.into());
    let meshy = service.named(&format!("meshy@{}", service.api.url())).unwrap();
    meshy.make_for(&task("a"), &order).await.unwrap();
    assert_eq!(order.warnings.lock()[0].code, "option_ignored");
}
