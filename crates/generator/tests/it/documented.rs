//! What the hosted services document: their errors, their models' inputs and their limits.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::json;
use sn17_generator::{Diagnosis, Generator, GeneratorArgs, Inputs, Order, preset_text};
use sn17_teams::decisions::failure::Failure;
use sn17_test_support::services::common::{Cause, INPUT_ERROR};
use sn17_test_support::services::{Fault, KEY, Role, Status, fal, image, meshy, replicate};
use sn17_wire::inputs::View;
use sn17_wire::synapse::PromptKind;

use crate::hosted::{Hosted, image_task, stepwise};
use crate::service::{Service, reply, task};

fn read_preset(text: &str) -> anyhow::Result<Generator> {
    let home = tempfile::tempdir().unwrap();
    let file = home.path().join("mine.json");
    std::fs::write(&file, text).unwrap();
    let args = GeneratorArgs { paid_jobs: Some(home.path().into()), ..GeneratorArgs::default() };
    Generator::named_in(&format!("preset:{}", file.display()), &args, &|_| Some(KEY.to_owned()))
}

fn copy_of(name: &str) -> Generator {
    read_preset(&preset_text(name).unwrap()).unwrap()
}

#[tokio::test]
async fn a_crashed_fal_job_has_failed_after_five_minutes_and_is_replaced() {
    for (name, task, paid_calls) in [
        ("fal", image_task(), 2),
        ("fal", task("a"), 3),
        ("fal-hunyuan3d", image_task(), 2),
        ("fal-hunyuan3d", task("a"), 3),
        ("fal:fal-ai/hunyuan3d-v3/text-to-3d", task("a"), 2),
    ] {
        let fal = Hosted::start(name, fal::API);
        fal.fail_first_job(Cause::Crash);
        for _ in 0..5 {
            fal.backdate_rejections(200);
            assert_eq!(fal.failure(&task).await, Failure::Uncertain, "{name}");
        }
        fal.backdate_rejections(300);
        assert_eq!(fal.failure(&task).await, Failure::JobFailed { count: 1 }, "{name}");
        fal.attempt(&task, Inputs::default()).await.unwrap();
        assert_eq!(fal.server.paid_requests().len(), paid_calls, "{name}");
    }
}

#[tokio::test]
async fn a_crashed_fal_job_also_ends_an_attempt_that_waits() {
    let fal = Hosted::start("fal", fal::API);
    fal.fail_first_job(Cause::Crash);
    let (task, order) = (image_task(), Order { is_stepwise: false, ..stepwise() });
    // On a busy machine, the time for immediate retries may end before the fourth response.
    for _ in 0..4 {
        let error = fal.generator().make_for(&task, &order).await.unwrap_err();
        if Diagnosis::of(&error).failure == (Failure::JobFailed { count: 1 }) {
            return;
        }
        fal.backdate_rejections(300);
    }
    panic!("the job is still polled");
}

#[tokio::test]
async fn an_outage_of_fal_does_not_buy_a_finished_job_again() {
    let fal = Hosted::start("fal", fal::API);
    fal.server.set_faults(|route, _| (route.role == Role::Result).then_some(Fault::Status(500)));
    for _ in 0..6 {
        assert_eq!(fal.failure(&image_task()).await, Failure::Uncertain);
    }
    fal.server.set_faults(|_, _| None);
    fal.attempt(&image_task(), Inputs::default()).await.unwrap();
    assert_eq!(fal.server.paid_requests().len(), 1);
}

#[tokio::test]
async fn a_result_from_fal_restarts_the_count_of_errors() {
    let service = Service::start().await;
    let job = json!({ "status_url": "/status", "response_url": "/response", "cancel_url": "/cancel" });
    service.answers("POST /a/b", reply(200, &job));
    service.answers("GET /status", reply(200, &json!({ "status": "COMPLETED" })));
    let fal = service.named(&format!("fal:a/b@{}", service.api.url())).unwrap();
    let error = reply(500, &json!({ "detail": "Internal Server Error" }));
    let bad_file = reply(200, &json!({ "model_mesh": { "url": BASE64_STANDARD.encode("<html>") } }));
    for response in [&error, &error, &error, &bad_file, &error] {
        service.answers("GET /response", response.clone());
        let error = fal.make_for(&image_task(), &stepwise()).await.unwrap_err();
        assert_eq!(Diagnosis::of(&error).failure, Failure::Uncertain, "{error:#}");
    }
}

#[tokio::test]
async fn invalid_input_fails_its_task_at_once_with_the_services_message() {
    for (name, routes) in [("fal", fal::API), ("fal-hunyuan3d", fal::API), ("meshy", meshy::API)] {
        let hosted = Hosted::start(name, routes);
        hosted.fail_first_job(Cause::InvalidInput);
        let generator = hosted.generator();
        let error = generator.make_for(&image_task(), &stepwise()).await.unwrap_err();
        assert_eq!(Diagnosis::of(&error).failure, Failure::InvalidTask, "{error:#}");
        assert!(format!("{error:#}").contains(INPUT_ERROR), "{error:#}");
        assert_eq!(hosted.server.paid_requests().len(), 1);
        generator.check().await.unwrap();
    }
}

#[tokio::test]
async fn a_server_error_of_meshy_is_not_blamed_on_the_task() {
    let meshy = Hosted::start("meshy", meshy::API);
    meshy.fail_first_job(Cause::Crash);
    assert_eq!(meshy.failure(&image_task()).await, Failure::JobFailed { count: 1 });
}

#[tokio::test]
async fn tripos_content_policy_fails_the_task_and_costs_no_call() {
    let service = Service::start().await;
    let refusal = json!({ "code": 2008, "message": "content policy" });
    service.answers("POST /v3/generation/text-to-model", reply(400, &refusal));
    let tripo = service.named(&format!("tripo@{}", service.api.url())).unwrap();
    let error = tripo.make_for(&task("a"), &stepwise()).await.unwrap_err();
    assert_eq!((Diagnosis::of(&error).failure, tripo.sent_calls("a").all), (Failure::InvalidTask, 0));
}

#[tokio::test]
async fn replicate_is_asked_for_a_mesh_and_no_video() {
    let replicate = Hosted::start("replicate:owner/model", replicate::API);
    replicate.attempt(&image_task(), Inputs::default()).await.unwrap();
    let input = &replicate.purchase().1["input"];
    assert_eq!([&input["generate_model"], &input["generate_color"]], [&json!(true), &json!(false)]);
}

#[tokio::test]
async fn trellis_on_fal_takes_options_and_views() {
    let mut inputs = Inputs::default();
    inputs.options.insert("texture_size".to_owned(), 2048.into());
    inputs.options.insert("mesh_simplify".to_owned(), json!(0.9));
    let fal = Hosted::start("fal", fal::API);
    fal.attempt(&image_task(), inputs.clone()).await.unwrap();
    let (line, body) = fal.purchase();
    assert_eq!((line.as_str(), &body["texture_size"]), ("POST /fal-ai/trellis", &json!(2048)));

    inputs.views.insert(View::Back, image(71));
    let fal = Hosted::start("fal", fal::API);
    fal.attempt(&image_task(), inputs).await.unwrap();
    let images = ["image-70", "image-71"];
    let body = json!({ "image_urls": images, "seed": 7, "texture_size": 2048, "mesh_simplify": 0.9 });
    assert_eq!(fal.purchase(), ("POST /fal-ai/trellis/multi".to_owned(), body));
}

#[tokio::test]
async fn another_model_on_fal_has_neither_the_options_nor_the_views_of_trellis() {
    let fal = Hosted::start("fal:owner/model", fal::API);
    fal.attempt(&image_task(), Inputs::default()).await.unwrap();
    let capabilities = fal.generator().capabilities();
    assert!(capabilities.options.is_empty() && capabilities.views.is_empty());
    assert_eq!(copy_of("fal").capabilities().options.len(), 2);
}

#[tokio::test]
async fn a_text_model_on_fal_gets_the_prompt_and_no_image_is_bought() {
    let fal = Hosted::start("fal:fal-ai/hunyuan3d-v3/text-to-3d", fal::API);
    fal.attempt(&task("a"), Inputs::default()).await.unwrap();
    assert_eq!(fal.purchase().1, json!({ "prompt": task("a").prompt }));
    assert!(!fal.generator().may_take(PromptKind::Image));
}

#[tokio::test]
async fn an_open_job_of_trellis_is_found_whatever_the_models_settings() {
    let fal = Hosted::start("fal", fal::API);
    // Release 0.7.0 had the same steps, and no settings for any model.
    let copy = fal.jobs.path().join("released.json");
    let released = preset_text("fal").unwrap().replace("\"fal-ai/trellis\": {", "\"other\": {");
    std::fs::write(&copy, released).unwrap();
    fal.server.set_status(|_| Status::Running);
    let earlier = fal.named(&format!("preset:{}", copy.display()));
    earlier.make_for(&image_task(), &stepwise()).await.unwrap_err();

    fal.server.set_status(|_| Status::Succeeded);
    fal.attempt(&image_task(), Inputs::default()).await.unwrap();
    assert_eq!(fal.server.paid_requests().len(), 1);
}

#[test]
fn the_concurrency_suits_the_smallest_plan() {
    let names = ["fal", "fal-hunyuan3d", "meshy", "tripo", "tripo:P1-20260311", "replicate:a/b"];
    let concurrency = |name| Hosted::start(name, &[]).generator().concurrency();
    assert_eq!(names.map(concurrency), [2, 2, 10, 10, 5, 6]);
}

#[test]
fn a_mistake_in_the_declared_errors_is_named() {
    for (name, right, wrong, words) in [
        ("meshy", r#"{ "/task_error/type": ["invalid_input"] }"#, "{}", "an empty condition"),
        ("meshy", "/task_error/type", "task_error.type", "write `/task_error/type`"),
        ("fal", "[400, ", "[399, ", "from 400 to 599"),
        ("fal", "504]", "600]", "from 400 to 599"),
        ("fal", r#""/detail" }"#, r#""detail" }"#, "write `/detail`"),
        ("fal", "GET {response_url}", "POST {response_url}", "needs a `GET` request"),
    ] {
        let error = read_preset(&preset_text(name).unwrap().replace(right, wrong)).map(drop).unwrap_err();
        assert!(format!("{error:#}").contains(words), "{error:#}");
    }
}
