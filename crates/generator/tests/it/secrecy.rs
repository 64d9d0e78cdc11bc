//! Where a key goes, and where it does not.

use serde_json::json;
use sn17_generator::Generator;
use sn17_test_support::mock_server::answer;

use crate::service::{KEY, POLL, START, Service, reply, task};

#[tokio::test]
async fn no_other_host_gets_the_key() {
    let service = Service::start().await;
    let other = service.downloads.url();
    service.generator().make(&task("download")).await.unwrap();
    service.answers(START, answer(307, &format!("location: {other}/jobs\r\n"), b""));
    assert!(service.failure("redirect").await.contains("307"));
    service.answers(START, reply(200, &json!({ "link": format!("{other}/jobs/1") })));
    assert!(service.failure("link").await.contains(&other));
    service.generator().release("", None).await;

    assert!(service.api.asked().iter().all(|asked| asked.headers.contains(&format!("x-key: {KEY}\r\n"))));
    assert!(matches!(&service.downloads.asked()[..], [only] if !only.headers.contains("made-up")));
}

#[tokio::test]
async fn no_message_has_the_key_even_if_the_service_quotes_it() {
    let service = Service::start().await;
    let as_file = base64::Engine::encode(&base64::prelude::BASE64_STANDARD, format!("{:x<50}{KEY}", ""));
    for (id, line, answer) in [
        ("whole", START, reply(401, &json!({ "detail": format!("{KEY} is unknown") }))),
        ("cut off", START, answer(400, "", format!("{:x<190}{KEY}", "").as_bytes())),
        ("part", POLL, reply(200, &json!({ "state": "failed", "error": "made-up-secret has expired" }))),
        ("file", POLL, reply(200, &json!({ "state": "done", "file": as_file }))),
    ] {
        service.answers(line, answer);
        let said = service.failure(id).await + &format!("{:?}", service.generator());
        assert!(said.contains("[key]") && !said.contains("made-up"), "{said}");
    }
}

/// Nothing is sent: both fail when the generator is named.
#[tokio::test]
async fn a_key_must_be_set_and_cannot_travel_unencrypted() {
    let service = Service::start().await;
    let unset = Generator::named_in(&format!("meshy@{}", service.api.url()), &service.args, &|_| None);
    assert!(format!("{:#}", unset.unwrap_err()).contains("set the environment variable MESHY_API_KEY"));
    assert!(service.named("meshy@http://proxy.invalid").unwrap_err().to_string().contains("use https"));
}

/// Nothing is sent here either.
#[tokio::test]
async fn openai_needs_the_name_of_a_model() {
    let mut service = Service::start().await;
    service.args.picture_server = Some("https://api.openai.com".to_owned());
    assert!(service.named("false {image}").unwrap_err().to_string().contains("--image-model"));
}
