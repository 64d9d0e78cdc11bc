//! What comes of a call, whatever the endpoint does.

use sn17_llm::{ChatError, Completion, Endpoint, Message, Parameter, Request};
use sn17_test_support::judge_server::{AskedContent, Fault};
use sn17_test_support::steady_clock;

use crate::{ask, chat, endpoint, hasty, hello, parrot, serve};

#[tokio::test]
async fn a_question_is_put_and_answered() {
    let server = serve(|asked| Ok(format!("to {}", asked.model))).await;
    let chat = chat(endpoint(&server));
    let messages = vec![Message::system("be brief"), Message::user("hello")];
    let request = Request { model: Some("another".to_owned()), seed: Some(7), ..Request::new(messages) };

    // Two messages and the answer, at 50 tokens each.
    let expected =
        Completion { text: "to another".to_owned(), tokens: 150, is_cut: false, alternatives: Vec::new() };
    assert_eq!(chat.complete(&request).await, Ok(expected));
    assert_eq!(chat.tokens_total(), 150);
    let [asked] = &server.received()[..] else { panic!("one request") };
    assert_eq!((asked.seed, asked.max_tokens), (Some(7), Some(1_024)));
    assert_eq!(asked.temperature, Some(0.1));
    let said: Vec<_> =
        asked.messages.iter().map(|message| (message.role.as_str(), &message.content)).collect();
    let [("system", AskedContent::Text(system)), ("user", AskedContent::Text(user))] = &said[..] else {
        panic!("{said:?}")
    };
    assert_eq!((system.as_str(), user.as_str()), ("be brief", "hello"));
}

#[tokio::test]
async fn what_passes_is_tried_again() {
    let server = parrot().await;
    let chat = chat(endpoint(&server));
    for (done, fault) in [
        Fault::Status(408, None),
        Fault::Status(429, None),
        Fault::Status(429, Some("0")),
        Fault::Status(429, Some("Wed, 01 Jan 2025 00:00:00 GMT")),
        Fault::Status(500, None),
        Fault::Status(502, None),
        Fault::Status(503, Some("0")),
        Fault::Status(529, None),
        Fault::Cut,
    ]
    .into_iter()
    .enumerate()
    {
        let name = format!("{fault:?}");
        server.then([fault]);
        assert!(ask(&chat).await.is_ok(), "{name}");
        assert_eq!(server.attempts().total, 2 * (done + 1), "{name}");
    }
}

#[tokio::test]
async fn what_does_not_pass_is_final() {
    let server = parrot().await;
    let chat = chat(endpoint(&server));
    for (done, status) in [400, 403, 404, 413, 422, 451].into_iter().enumerate() {
        server.then([Fault::Status(status, None)]);
        let expected =
            format!("the endpoint responded with {status} (made_up): a fault that the test asked for");
        assert_eq!(ask(&chat).await, Err(ChatError::Refused(expected)));
        assert_eq!(server.attempts().total, done + 1);
    }
}

#[tokio::test]
async fn a_call_is_tried_so_often_and_no_more() {
    let server = parrot().await;
    let chat = chat(endpoint(&server));
    server.then([500, 502, 503].map(|status| Fault::Status(status, None)));
    let expected = "the endpoint responded with 503 (made_up): a fault that the test asked for".to_owned();
    assert_eq!(ask(&chat).await, Err(ChatError::Away(expected)));
    assert_eq!(server.attempts().total, 3);
    assert!(ask(&chat).await.is_ok());
}

#[tokio::test]
async fn nothing_or_a_drip_ends_with_its_time_and_is_not_asked_again() {
    steady_clock::start();
    let server = parrot().await;
    let chat = chat(hasty(&server));
    for (done, fault) in [Fault::Silence, Fault::Drip].into_iter().enumerate() {
        server.then([fault]);
        let expected = "the model did not respond within 2s".to_owned();
        assert_eq!(ask(&chat).await, Err(ChatError::Unavailable(expected)));
        assert_eq!(server.attempts().total, done + 1);
    }
}

#[tokio::test]
async fn whole_replies_that_are_no_answer_are_final() {
    let server = parrot().await;
    let chat = chat(endpoint(&server));
    let deep = "[".repeat(100_000);
    for (done, (fault, expected)) in [
        (Fault::Body("hello".to_owned()), "not a chat completion"),
        (Fault::Body(String::new()), "not a chat completion"),
        (Fault::Body(deep), "not a chat completion"),
        (Fault::Body("{\"choices\": []}".to_owned()), "0 choices"),
        (Fault::Ends("length"), "cut off"),
        (Fault::Ends("content_filter"), "content filter"),
        (Fault::Says("  ".to_owned()), "empty"),
        (Fault::Spaces(1 << 20), "not a chat completion"),
        (Fault::Spaces((1 << 20) + 1), "larger than 1048576 bytes"),
        (Fault::Spaces(1 << 30), "larger than 1048576 bytes"),
    ]
    .into_iter()
    .enumerate()
    {
        let name = format!("{fault:.60?}");
        server.then([fault]);
        let Err(ChatError::Invalid(reason)) = ask(&chat).await else { panic!("{name} was taken") };
        assert!(reason.contains(expected), "{name}: {reason}");
        assert_eq!(server.attempts().total, done + 1, "{name}");
    }
}

#[tokio::test]
async fn a_redirect_is_not_followed() {
    let (server, elsewhere) = (parrot().await, parrot().await);
    server.then([Fault::Redirect(format!("{}/chat/completions", elsewhere.url()))]);
    let outcome = ask(&chat(endpoint(&server))).await;
    assert_eq!(outcome, Err(ChatError::Refused("the endpoint responded with 307".to_owned())));
    assert_eq!(elsewhere.attempts().total, 0);
}

#[tokio::test]
async fn a_wrong_key_is_refused_and_not_repeated() {
    let server = parrot().await;
    let chat = chat(Endpoint { api_key: Some("sk-mistaken".into()), ..endpoint(&server) });
    let error = ask(&chat).await.unwrap_err();
    let expected =
        "the endpoint responded with 401 (invalid_api_key): Incorrect API key provided: Bearer [redacted]";
    assert_eq!(error, ChatError::Refused(expected.to_owned()));
    assert!(!format!("{chat:?}").contains("sk-"));
}

#[tokio::test]
async fn an_endpoint_that_is_not_there_is_away() {
    let server = parrot().await;
    let gone = endpoint(&server);
    let encrypted = Endpoint { base_url: gone.base_url.replace("http", "https"), ..gone.clone() };
    // It speaks no TLS, which the client finds out without a crypto provider from anybody.
    let error = ask(&chat(encrypted)).await.unwrap_err();
    assert!(matches!(error, ChatError::Away(_)), "{error}");

    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    drop(listener);
    let error = ask(&chat(Endpoint { base_url: format!("http://{address}/v1"), ..gone })).await.unwrap_err();
    let ChatError::Away(reason) = error else { panic!("{error}") };
    assert!(reason.contains("refused"), "{reason}");
    assert!(!reason.contains(&address.to_string()) || !reason.contains("/v1"), "{reason}");
}

#[tokio::test]
async fn servers_that_number_their_errors_are_understood() {
    // llama.cpp's server gives the status once more as the code.
    let server = parrot().await;
    let body = r#"{"error":{"code":500,"message":"no","type":"server_error"}}"#.to_owned();
    server.then([Fault::Error(404, body.clone()), Fault::Error(404, "nothing".to_owned())]);
    let chat = chat(endpoint(&server));
    let typed = ChatError::Refused("the endpoint responded with 404 (server_error): no".to_owned());
    assert_eq!(chat.complete(&hello()).await, Err(typed));
    let untyped = ChatError::Refused("the endpoint responded with 404".to_owned());
    assert_eq!(chat.complete(&hello()).await, Err(untyped));
}

#[tokio::test]
async fn what_a_server_does_not_take_is_left_out_from_its_first_refusal_on() {
    let server = parrot().await;
    let chat = chat(Endpoint { tries: 1, ..endpoint(&server) });
    let unsupported = |parameter: &str| {
        let error = serde_json::json!({
            "message": format!("Unsupported parameter: '{parameter}' cannot be used with this model."),
            "type": "invalid_request_error",
            "param": parameter,
            "code": "unsupported_parameter",
        });
        Fault::Error(400, serde_json::json!({ "error": error }).to_string())
    };
    server.then([unsupported("max_tokens"), unsupported("temperature")]);
    let request = Request { seed: Some(7), ..hello() };
    assert!(chat.complete(&request).await.is_ok(), "a refusal is no try");
    assert!(chat.complete(&request).await.is_ok());
    let received = server.received();
    let sent: Vec<_> = received
        .iter()
        .map(|asked| (asked.max_tokens, asked.max_completion_tokens, asked.temperature.is_some(), asked.seed))
        .collect();
    let expected = [
        (Some(1_024), None, true, Some(7)),
        (None, Some(1_024), true, Some(7)),
        (None, Some(1_024), false, Some(7)),
        (None, Some(1_024), false, Some(7)),
    ];
    assert_eq!(sent, expected);
    assert_eq!(chat.tokens_total(), 200, "refusals cost nothing");
}

#[tokio::test]
async fn what_an_operator_leaves_out_is_never_sent() {
    let server = parrot().await;
    let chat = chat(Endpoint { omitted: vec![Parameter::Seed], ..endpoint(&server) });
    assert!(chat.complete(&Request { seed: Some(7), ..hello() }).await.is_ok());
    assert_eq!(server.received()[0].seed, None);
}

#[tokio::test]
async fn an_error_in_a_good_reply_is_one() {
    // OpenRouter's, whose model fails after it has answered 200.
    let server = parrot().await;
    let chat = chat(endpoint(&server));
    for body in [
        r#"{"error": {"code": 502, "message": "no"}}"#,
        r#"{"error": {"message": "no"}}"#,
        r#"{"choices": [{"error": {"code": 503, "message": "no"}, "finish_reason": "error", "message": {"content": ""}}]}"#,
    ] {
        server.then([Fault::Body(body.to_owned())]);
        assert!(ask(&chat).await.is_ok(), "it is tried again: {body}");
    }
    assert_eq!(server.attempts().total, 6);
    server.then([Fault::Body(r#"{"error": {"code": 402, "message": "no"}}"#.to_owned())]);
    let refused = ChatError::Refused("the endpoint responded with 402: no".to_owned());
    assert_eq!(ask(&chat).await, Err(refused));
}

#[tokio::test]
async fn a_streamed_answer_is_joined() {
    let server = parrot().await;
    let chat = chat(Endpoint { tries: 1, ..endpoint(&server) });
    let streamed = async |end: &[&str]| {
        let begin = [
            r#"{"choices": [{"delta": {"role": "assistant", "content": null}}]}"#,
            r#"{"choices": [{"delta": {"content": "a red"}, "finish_reason": null}]}"#,
            r#"{"choices": [{"delta": {"content": " fox"}}]}"#,
        ];
        let events = begin.iter().chain(end).map(|event| format!(": alive\r\n\r\ndata: {event}\r\n\r\n"));
        server.then([Fault::Body(events.collect())]);
        ask(&chat).await
    };
    let stop = r#"{"choices": [{"delta": {}, "finish_reason": "stop"}]}"#;
    for end in [stop, "[DONE]"] {
        assert_eq!(streamed(&[end]).await.unwrap().text, "a red fox");
    }
    let usage = r#"{"choices": [], "usage": {"total_tokens": 9, "cost": 0.25}}"#;
    assert_eq!(streamed(&[stop, usage, "[DONE]"]).await.unwrap().tokens, 9);
    assert_eq!(chat.cost(), Some(0.25));
    for (end, expected) in [
        (&[][..], "did not finish normally"),
        (&[&stop.replace("stop", "length"), "[DONE]"], "cut off"),
        (&[r#"{"choi"#], "not a chat completion"),
        (&[r#"{"error": "out of memory"}"#, "[DONE]"], "responded with 500: out of memory"),
    ] {
        let error = streamed(end).await.unwrap_err().to_string();
        assert!(error.contains(expected), "{end:?}: {error}");
    }
}
