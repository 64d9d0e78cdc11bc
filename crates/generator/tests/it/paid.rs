//! Resuming, cancelling and counting paid jobs.

use std::sync::atomic::{AtomicUsize, Ordering};

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use serde_json::{Value, json};
use sn17_generator::{Diagnosis, Order};
use sn17_teams::decisions::failure::Failure;
use sn17_teams::model::paid_job::Demand;
use sn17_test_support::mock_server::answer;
use sn17_wire::synapse::PromptKind;

use crate::service::{CANCEL, POLL, START, Service, reply, running, task};

#[tokio::test]
async fn a_job_outlasts_lost_polls() {
    let service = Service::start().await;
    for lost in [Vec::new(), answer(502, "", b""), answer(429, "", b""), answer(200, "", b"<html>")] {
        service.answers(POLL, lost);
    }
    assert!(service.generator().make(&task("a")).await.unwrap().is_some());
    let starts = service.api.asked().into_iter().filter(|asked| asked.line == START);
    let bodies: Vec<Value> = starts.map(|asked| serde_json::from_slice(&asked.body).unwrap()).collect();
    assert_eq!(bodies, [json!({ "text": task("a").prompt })]);
}

#[tokio::test]
async fn the_last_job_of_the_day_is_resumed_after_a_restart_and_no_other_is_started() {
    let mut service = Service::start().await;
    service.args.calls_per_day = 1;
    service.interrupt("mine/1").await;
    assert!(service.generator().check_for("others/").await.is_err());
    for _restart in 0..2 {
        service.generator().check_for("mine/").await.unwrap();
        assert!(service.generator().make(&task("mine/1")).await.unwrap().is_some());
    }
    service.generator().release("mine/", None).await;
    assert!(service.failure("mine/2").await.contains("--calls-per-day"));
    assert!(service.generator().check_for("mine/").await.is_err());
    assert_eq!((service.count(START), service.downloads.asked().len()), (1, 1));
}

#[tokio::test]
async fn a_job_is_cancelled_when_its_own_task_is_gone_until_that_succeeds() {
    let service = Service::start().await;
    service.interrupt("mine/1").await;
    for status in [503, 401, 403, 408, 200] {
        service.answers(POLL, running());
        service.answers(CANCEL, answer(status, "", b""));
    }
    for (prefix, current, cancels) in [
        ("others/", None, 0),
        ("mine/", Some("mine/1"), 0),
        ("mine/", Some("mine/2"), 1),
        ("mine/", None, 1),
        ("mine/", None, 1),
        ("mine/", None, 1),
        ("mine/", None, 1),
        ("mine/", None, 0),
    ] {
        service.generator().release(prefix, current).await;
        assert_eq!(service.count(CANCEL), cancels, "{prefix} {current:?}");
    }
}

#[tokio::test]
async fn a_request_that_may_have_started_a_job_is_not_sent_again() {
    for doubtful in [
        Vec::new(),
        answer(500, "", b""),
        answer(503, "retry-after: 1\r\n", b""),
        answer(408, "", b""),
        answer(200, "", b"{"),
    ] {
        let service = Service::start().await;
        service.answers(START, doubtful);
        service.failure("a").await;
        assert!(service.failure("a").await.contains("not sent again"));
        assert_eq!((service.count(START), service.generator().calls_left()), (1, Some(19)));
        assert_eq!(service.generator().sent_calls("a"), sn17_generator::SentCalls { answered: 0, all: 1 });
    }
}

#[tokio::test]
async fn a_refused_request_is_not_counted_and_an_empty_account_takes_no_more_tasks() {
    let service = Service::start().await;
    let generator = service.generator();
    service.answers(START, answer(429, "", b""));
    assert!(generator.make(&task("a")).await.unwrap().is_some());
    service.answers(START, reply(402, &json!({ "detail": "no funds" })));
    generator.make(&task("b")).await.unwrap_err();
    assert!(generator.check_for("b").await.unwrap_err().to_string().contains("no funds; add credit"));
    assert_eq!((service.count(START), generator.calls_left()), (3, Some(19)));
    assert_eq!(["a", "b"].map(|id| generator.sent_calls(id).all), [1, 0]);
}

#[tokio::test]
async fn a_paid_picture_is_made_once_however_often_the_generator_fails() {
    let mut service = Service::start().await;
    let mut png = Vec::new();
    image::RgbImage::new(8, 8)
        .write_to(&mut std::io::Cursor::new(&mut png), image::ImageFormat::Png)
        .unwrap();
    let encoded = base64::Engine::encode(&base64::prelude::BASE64_STANDARD, png);
    let route = "POST /v1/images/generations";
    service.answers(route, reply(200, &json!({ "data": [{ "b64_json": encoded }] })));
    service.args.picture_server = Some(service.api.url());
    for _restart in 0..2 {
        let error = service.named("false {image}").unwrap().make(&task("a")).await.unwrap_err();
        assert!(error.to_string().contains("`false` has failed"), "{error:#}");
    }
    assert_eq!(service.count(route), 1);
}

/// How a job of a shape and a texture ends if the network gives these answers before the paid steps; and the calls that were sent.
async fn meshy_when(answers: [Option<Demand>; 2]) -> (Failure, usize, Option<u32>) {
    let service = Service::start().await;
    let route = "POST /openapi/v2/text-to-3d";
    service.answers(route, reply(200, &json!({ "result": "1" })));
    service.answers("GET /openapi/v2/text-to-3d/1", reply(200, &json!({ "status": "SUCCEEDED" })));
    let generator = service.meshy_v1();
    let asked = AtomicUsize::new(0);
    let ask = || -> BoxFuture<'_, Option<Demand>> {
        std::future::ready(answers[asked.fetch_add(1, Ordering::Relaxed)]).boxed()
    };
    let error =
        generator.make_for(&task("a"), &Order { ask: Some(&ask), ..Order::default() }).await.unwrap_err();
    generator.release("a", None).await;
    (Diagnosis::of(&error).failure, service.count(route), generator.calls_left())
}

#[tokio::test]
async fn the_task_is_asked_for_before_each_paid_step() {
    use Demand::{Gone, Late, Wanted};

    assert_eq!(meshy_when([Some(Gone), None]).await, (Failure::Withdrawn, 0, Some(20)));
    assert_eq!(meshy_when([Some(Wanted), Some(Gone)]).await, (Failure::Withdrawn, 1, Some(19)));
    assert_eq!(meshy_when([Some(Wanted), Some(Late)]).await, (Failure::Withdrawn, 1, Some(19)));
    assert_eq!(meshy_when([Some(Wanted), None]).await, (Failure::NotStarted, 1, Some(19)));
}

#[tokio::test]
async fn a_paid_request_that_is_under_way_is_finished_and_then_cancelled_or_handed_in() {
    for (demand, is_made, cancels) in [(Demand::Gone, false, 1), (Demand::Late, true, 0)] {
        let service = Service::start().await;
        service.answers(POLL, running());
        let (latest, receiver) = tokio::sync::watch::channel(Demand::Wanted);
        // The task ends just after the network has allowed the request.
        let ask = || -> BoxFuture<'_, Option<Demand>> {
            std::future::ready(Some(latest.send_replace(demand))).boxed()
        };
        let generator = service.generator();
        let made = generator
            .make_for(&task("a"), &Order { latest: Some(receiver), ask: Some(&ask), ..Order::default() })
            .await;
        generator.release("a", None).await;
        let lines: Vec<String> = service.api.asked().into_iter().map(|asked| asked.line).collect();
        let count = |line| lines.iter().filter(|asked| *asked == line).count();
        assert_eq!((made.is_ok(), count(START), count(CANCEL)), (is_made, 1, cancels), "{demand:?}");
    }
}

#[tokio::test]
async fn a_last_call_goes_to_a_picture() {
    let mut service = Service::start().await;
    service.args.calls_per_day = 1;
    let generator = service.meshy_v1();
    assert_eq!(generator.shortage(PromptKind::Image), None);
    let cause = generator.shortage(PromptKind::Text).unwrap().cause;
    assert_eq!(cause, "an object takes 2 paid calls, and --calls-per-day allows 1");
}

#[tokio::test]
async fn a_service_that_says_that_it_is_busy_has_not_been_paid() {
    let service = Service::start().await;
    service.answers(START, reply(503, &json!({ "message": "maintenance" })));
    let error = service.generator().make(&task("a")).await.unwrap_err();
    assert_eq!(
        (Diagnosis::of(&error).failure, service.generator().calls_left()),
        (Failure::Unavailable, Some(20))
    );
    assert!(service.generator().make(&task("a")).await.unwrap().is_some());
}

#[tokio::test]
async fn a_retired_model_pauses_the_generator_and_costs_neither_a_call_nor_a_try() {
    let service = Service::start().await;
    let generator = service.generator();
    service.answers(START, reply(400, &json!({ "message": "model 2.0 has been retired" })));
    let error = generator.make(&task("a")).await.unwrap_err();
    assert_eq!((Diagnosis::of(&error).failure, generator.calls_left()), (Failure::Unavailable, Some(20)));
    assert!(generator.check().await.unwrap_err().to_string().contains("2.0 has been retired"));

    service.answers("GET /openapi/v1/balance", reply(404, &json!({ "code": "route_not_found" })));
    assert!(service.meshy_v1().check_running().await.unwrap_err().to_string().contains("retired"));
}

#[tokio::test]
async fn a_prompt_that_moderation_blocks_stops_no_other_task() {
    let service = Service::start().await;
    let generator = service.named(&format!("meshy@{}", service.api.url())).unwrap();
    let blocked = json!({ "code": "moderation_blocked", "message": "not allowed" });
    service.answers("POST /openapi/v2/text-to-3d", reply(403, &blocked));
    let error = generator.make(&task("a")).await.unwrap_err();
    assert_eq!(
        (Diagnosis::of(&error).failure, format!("{error:#}").contains("key")),
        (Failure::InvalidTask, false)
    );
    generator.check().await.unwrap();
}
