//! Questions to a moderation API.

use sn17_app::{LoadedPrompt, PromptRefusal};
use sn17_llm::{Moderation, ModerationArgs};
use sn17_test_support::judge_server::ModerationServer;
use sn17_test_support::mock_server::{Mock, answer};
use tokio::net::{TcpListener, TcpStream};

use crate::KEY;

const UNCHECKED: Result<(), PromptRefusal> = Err(PromptRefusal::Unchecked { retry_after_secs: 10 });

async fn server() -> ModerationServer {
    ModerationServer::start(KEY).await.unwrap()
}

fn moderation(server: &ModerationServer, change: impl FnOnce(&mut ModerationArgs)) -> Moderation {
    let mut args = ModerationArgs {
        moderation_url: Some(server.url()),
        moderation_api_key: Some(KEY.into()),
        moderation_timeout_secs: 60,
        ..ModerationArgs::default()
    };
    change(&mut args);
    args.moderation().unwrap().unwrap()
}

fn text(text: &str) -> LoadedPrompt {
    LoadedPrompt::Text(text.to_owned())
}

fn picture() -> LoadedPrompt {
    LoadedPrompt::Image(b"\xff\xd8\xff a picture".to_vec().into())
}

#[tokio::test]
async fn texts_and_pictures_are_asked_about_over_one_connection() {
    let server = server().await;
    let moderation = moderation(&server, |args| args.moderation_model = Some("strict".to_owned()));
    assert_eq!(moderation.check(text("a spoon")).await, Ok(()));
    let flagged = Err(PromptRefusal::Refused("it is flagged as violence".to_owned()));
    assert_eq!(moderation.check(text("a knife")).await, flagged);
    assert_eq!(moderation.check(picture()).await, Ok(()));
    let seen = server.seen();
    assert_eq!(seen.connections.len(), 1);
    let url = "data:image/jpeg;base64,/9j/IGEgcGljdHVyZQ==";
    let input = serde_json::json!([{ "type": "image_url", "image_url": { "url": url } }]);
    assert_eq!(seen.questions[2], serde_json::json!({ "model": "strict", "input": input }));
}

#[tokio::test]
async fn a_service_that_fails_lets_nothing_through_unless_it_is_optional() {
    let server = server().await;
    let strict = moderation(&server, |_| {});
    let lenient = moderation(&server, |args| args.moderation_optional = true);
    for prompt in ["fail", "nonsense", "flood"] {
        assert_eq!(strict.check(text(prompt)).await, UNCHECKED, "{prompt}");
        assert_eq!(lenient.check(text(prompt)).await, Ok(()), "{prompt}");
    }
    let stranger = moderation(&server, |args| args.moderation_api_key = None);
    assert_eq!(stranger.check(text("a spoon")).await, UNCHECKED);
}

/// The next connection, once a question has come over it.
async fn asked(listener: &TcpListener) -> TcpStream {
    let (stream, _) = listener.accept().await.unwrap();
    while stream.try_read(&mut [0; 4096]).is_err() {
        stream.readable().await.unwrap();
    }
    stream
}

#[tokio::test]
async fn a_connection_that_was_just_closed_is_no_failure() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/v1", listener.local_addr().unwrap());
    let args = ModerationArgs {
        moderation_url: Some(url),
        moderation_timeout_secs: 60,
        ..ModerationArgs::default()
    };
    let moderation = args.moderation().unwrap().unwrap();
    let serve = async {
        drop(asked(&listener).await);
        let stream = asked(&listener).await;
        let reply = b"HTTP/1.1 200 OK\r\ncontent-length: 33\r\n\r\n{\"results\": [{\"flagged\": false}]}";
        assert_eq!(stream.try_write(reply).unwrap(), reply.len());
        stream
    };
    let (checked, _stream) = tokio::join!(moderation.check(text("a spoon")), serve);
    assert_eq!(checked, Ok(()));
}

/// The clock runs ahead whenever everybody waits.
#[tokio::test(start_paused = true)]
async fn a_service_that_never_answers_is_given_up() {
    let server = server().await;
    assert_eq!(moderation(&server, |_| {}).check(text("silence")).await, UNCHECKED);
}

#[tokio::test]
async fn pictures_pass_where_only_texts_are_read() {
    let server = server().await;
    let moderation = moderation(&server, |args| args.moderation_text_only = true);
    assert_eq!(moderation.check(picture()).await, Ok(()));
    assert!(server.seen().questions.is_empty());
}

#[tokio::test]
async fn an_extra_body_reaches_the_moderation_api() {
    let server = ModerationServer::start(KEY).await.unwrap();
    let extra_body = Some(r#"{"model": "strict"}"#.parse().unwrap());
    moderation(&server, |args| args.moderation_extra_body = extra_body).check(text("a hat")).await.unwrap();
    assert_eq!(server.seen().questions[0]["model"], "strict");
}

#[tokio::test]
async fn a_category_that_repeats_the_key_does_not_reach_the_client() {
    let body = format!(r#"{{"results": [{{"flagged": true, "categories": {{"bad key {KEY}": true}}}}]}}"#);
    let echo = Mock::start(move |_| answer(200, "", body.as_bytes())).await;
    let moderation = moderation(&server().await, |args| args.moderation_url = Some(echo.url()));
    assert_eq!(
        moderation.check(text("a hat")).await,
        Err(PromptRefusal::Refused("it is flagged".to_owned()))
    );
}
