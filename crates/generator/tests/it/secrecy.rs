//! Where a key goes, and where it does not.

use serde_json::json;
use sn17_generator::Generator;
use sn17_test_support::mock_server::{Mock, answer};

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
    let error = json!({ "error": format!("{KEY} is unknown") }).to_string();
    let as_file = base64::Engine::encode(&base64::prelude::BASE64_STANDARD, error);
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

#[tokio::test]
async fn no_message_quotes_a_generators_output() {
    let service = Service::start().await;
    let as_file = base64::Engine::encode(&base64::prelude::BASE64_STANDARD, "tulip");
    for (id, line, answer) in [
        ("start", START, reply(200, &json!({ "other": "tulip" }))),
        ("file", POLL, reply(200, &json!({ "state": "done", "file": as_file }))),
        ("no file", POLL, reply(200, &json!({ "state": "done", "other": "tulip" }))),
        ("no URL", POLL, reply(200, &json!({ "state": "done", "file": "a tulip!" }))),
    ] {
        service.answers(line, answer);
        let said = service.failure(id).await;
        assert!(!said.contains("tulip"), "{said}");
    }
    let server = Mock::start(|_| answer(200, "", b"tulip")).await;
    for name in [&server.url(), "sh -c 'echo tulip' {prompt}", "sh -c 'echo tulip; exit 1' {prompt}"] {
        let error = service.named(name).unwrap().make(&task("a")).await.unwrap_err();
        assert!(!format!("{error:#}").contains("tulip"), "{error:#}");
    }
}

#[tokio::test]
async fn commands_and_servers_share_the_redaction() {
    let service = Service::start().await;
    let seed = "0123456789abcdef".repeat(4);
    let error = format!("no access with made-up-password and 0x{seed}");
    let command = format!("sh -c 'echo {error} >&2; exit 1' {{prompt}} --password made-up-password");
    let server = Mock::start(move |_| answer(400, "", error.as_bytes())).await;
    let url = format!("http://me:made-up-password@{}", server.address);
    for name in [command, format!("cog:{url}"), format!("trellis-text:{url}"), url] {
        let generator = service.named(&name).unwrap();
        let said = format!("{:#} {generator:?}", generator.make(&task("a")).await.unwrap_err());
        assert!(said.contains("no access with [key] and [key]") && !said.contains("made-up"), "{said}");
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
