//! The token allowance of reasoning models.

use serde_json::json;
use sn17_llm::{Chat, ChatError, Endpoint, Request};
use sn17_test_support::judge_server::{Fault, ModelServer};

use crate::{Clock, NEW_YEAR, ask, chat, endpoint, hello, parrot};

fn still_reasoning() -> Fault {
    let choice = json!({ "message": { "content": "", "reasoning": "hm" }, "finish_reason": "length" });
    Fault::Body(json!({ "choices": [choice], "usage": { "total_tokens": 1_000 } }).to_string())
}

fn limit_refused() -> Fault {
    Fault::Error(400, json!({ "message": "max_tokens is too large" }).to_string())
}

/// The tokens that each request had beyond the default limit.
fn allowances(server: &ModelServer) -> Vec<u32> {
    server.received().iter().map(|asked| asked.max_tokens.unwrap() - 1_024).collect()
}

#[tokio::test]
async fn an_allowance_is_remembered_despite_errors() {
    let server = parrot().await;
    let chat = chat(Endpoint { tries: 1, ..endpoint(&server) });
    server.then([still_reasoning(), Fault::Says("<think>hm</think>yes".to_owned())]);
    chat.complete(&Request { alternatives: Some(5), ..hello() }).await.unwrap();
    assert_eq!(chat.tokens_total(), 1_100, "the truncated response counts too");
    assert!(server.received()[0].logprobs && !server.received()[1].logprobs);
    server.then([Fault::Status(400, None), limit_refused()]);
    ask(&chat).await.unwrap_err();
    ask(&chat).await.unwrap();
    ask(&chat).await.unwrap();
    assert_eq!(allowances(&server), [0, 2_048, 2_048, 2_048, 0, 2_048]);
}

#[tokio::test]
async fn an_allowance_is_bounded_and_not_remembered_without_an_answer() {
    let server = parrot().await;
    let clock = Clock::at(NEW_YEAR);
    let chat = Chat::new(endpoint(&server), clock.host()).unwrap();
    for (secs, faults) in [
        (0, vec![still_reasoning(); 4]),
        (599, vec![still_reasoning(); 2]),
        (600, vec![still_reasoning(), still_reasoning(), limit_refused()]),
    ] {
        clock.set(NEW_YEAR.plus_secs(secs));
        server.then(faults);
        assert!(matches!(ask(&chat).await, Err(ChatError::Invalid(reason)) if reason.contains("reasoning")));
    }
    assert_eq!(allowances(&server), [0, 2_048, 4_096, 16_384, 0, 2_048, 0, 2_048, 4_096]);
}

#[tokio::test]
async fn one_hard_question_does_not_fail_ordinary_questions() {
    let server = parrot().await;
    let chat = chat(endpoint(&server));
    server.then(vec![still_reasoning(); 5]);
    ask(&chat).await.unwrap_err();
    ask(&chat).await.unwrap();
}

#[tokio::test]
async fn an_extra_body_adds_removes_and_fixes_fields() {
    let server = parrot().await;
    let extra_body = Some(r#"{"seed": 7, "temperature": null, "max_tokens": 9}"#.parse().unwrap());
    server.then([still_reasoning()]);
    ask(&chat(Endpoint { extra_body, ..endpoint(&server) })).await.unwrap_err();
    let [asked] = &server.received()[..] else { panic!("a fixed limit is not tried twice") };
    assert_eq!((asked.seed, asked.temperature, asked.max_tokens), (Some(7), None, Some(9)));
}

#[tokio::test]
async fn an_allowance_is_remembered_unless_the_answer_did_not_need_it() {
    let used = |tokens| json!({ "completion_tokens": tokens });
    for (usage, remembered) in
        [(used(1_024), 0), (used(1_025), 2_048), (json!(null), 2_048), (json!({}), 2_048)]
    {
        let server = parrot().await;
        let chat = chat(endpoint(&server));
        server.then([("", "length"), ("yes", "stop")].map(|(content, reason)| {
            let choice = json!({ "message": { "content": content }, "finish_reason": reason });
            Fault::Body(json!({ "choices": [choice], "usage": usage }).to_string())
        }));
        ask(&chat).await.unwrap();
        ask(&chat).await.unwrap();
        assert_eq!(allowances(&server), [0, 2_048, remembered]);
    }
}

#[tokio::test]
async fn a_wordy_answer_to_a_request_for_probabilities_is_no_sign_of_reasoning() {
    let request = Request { max_tokens: Some(4), may_be_cut: true, alternatives: Some(5), ..hello() };
    for (completion_tokens, next_limit) in [(json!(null), 4), (json!(9), 4), (json!(500), 2_052)] {
        let server = parrot().await;
        let chat = chat(endpoint(&server));
        server.then([("", "length"), ("Yes, this is a good picture.", "stop")].map(|(content, reason)| {
            let choice = json!({ "message": { "content": content }, "finish_reason": reason });
            let usage = json!({ "completion_tokens": completion_tokens });
            Fault::Body(json!({ "choices": [choice], "usage": usage }).to_string())
        }));
        for _ in 0..2 {
            chat.complete(&request).await.unwrap();
        }
        assert_eq!(server.received()[2].max_tokens, Some(next_limit));
    }
}
