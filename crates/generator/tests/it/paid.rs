//! Resuming, cancelling and counting paid jobs.

use serde_json::{Value, json};
use sn17_test_support::mock_server::answer;

use crate::service::{CANCEL, POLL, START, Service, reply, task};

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
    service.answers(CANCEL, answer(503, "", b""));
    for (prefix, current, cancels) in [
        ("others/", None, 0),
        ("mine/", Some("mine/1"), 0),
        ("mine/", Some("mine/2"), 1),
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
