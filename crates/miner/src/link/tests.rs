use std::sync::Arc;
use std::sync::atomic::Ordering;

use sn17_core::policy::SubmissionRules;
use sn17_splat::procedural::{Quality, object};
use sn17_test_support::mock_server::{Asked, Mock, answer, nowhere};
use sn17_wire::sr25519::Keypair;
use sn17_wire::synapse::{Axon, PromptKind, ProtocolTask};

use super::error::{EXCERPT_CHARS_MAX, excerpt};
use super::{Link, SubmitNotes};
use crate::ending::Ending;
use crate::requests::submit;

const JSON: &str = "content-type: application/json\r\n";

async fn link(answer: impl Fn(&Asked) -> Vec<u8> + Send + Sync + 'static) -> (Mock, Link) {
    let server = Mock::start(answer).await;
    let keypair = Keypair::from_mini_secret(&[1; 32]);
    let axon = Axon { ip: "127.0.0.1".to_owned(), port: server.address.port(), hotkey: keypair.hotkey() };
    (server, Link::new(axon, Arc::new(keypair)).unwrap())
}

#[tokio::test]
async fn a_pull_waits_until_the_retry_after_date() {
    let (_server, link) = link(sn17_test_support::mock_server::busy_for_a_moment(answer(
        200,
        &format!("{JSON}bt_header_axon_status_code: 200\r\n"),
        b"{}",
    )))
    .await;
    link.pull().await.unwrap_err();
    link.pull().await.unwrap();
}

#[tokio::test]
async fn a_verdict_names_the_models_of_its_score() {
    for (header, models) in [("x-sn17-models: open", "open"), ("x-sn17-synthetic: true", "synthetic")] {
        let headers = format!("{JSON}bt_header_axon_status_code: 200\r\n{header}\r\n");
        let body = br#"{"results": "", "signature": "", "submit_time": 1}"#;
        let (_server, link) = link(move |_| answer(200, &headers, body)).await;
        assert_eq!(link.submit("1", "a lamp", b"").await.unwrap().models.as_deref(), Some(models));
    }
}

/// As behind nginx, which drops the headers with the signature.
#[tokio::test]
async fn a_signature_that_does_not_arrive_goes_into_the_url() {
    let (server, link) = link(|asked| {
        if !asked.line.contains("?bt_header_dendrite_hotkey=5") {
            return answer(401, JSON, br#"{"message": "no signature"}"#);
        }
        answer(200, &format!("{JSON}bt_header_axon_status_code: 200\r\n"), b"{}")
    })
    .await;
    link.pull().await.unwrap();
    assert_eq!(server.asked().len(), 2);
    link.pull().await.unwrap();
    assert_eq!(server.asked().len(), 1, "it is remembered");
}

#[tokio::test]
async fn a_signature_that_is_always_rejected_stays_out_of_the_url() {
    let (server, link) = link(|_| answer(401, JSON, br#"{"message": "wrong signature"}"#)).await;
    for _ in 0..2 {
        assert!(link.pull().await.unwrap_err().to_string().contains("401: wrong signature"));
        assert_eq!(server.asked()[0].line, "POST /PullTask");
    }
}

#[tokio::test]
async fn an_error_quotes_an_excerpt_of_a_foreign_response() {
    let page = b"<html>\r\n<head><title>413 Too Large</title></head>\r\n<body>\r\n<hr>nginx</body></html>";
    let (_server, link) = link(|_| answer(413, "content-type: text/html\r\n", page)).await;
    let words = link.pull().await.unwrap_err().to_string();
    assert_eq!(words, "the response is not from a validator: status 413 with \"413 Too Large nginx\"");
    for (body, words) in [("", "no words"), ("upstream <b", "\"upstream\""), ("a < b", "\"a\"")] {
        assert_eq!(excerpt(body.as_bytes()), words);
    }
    assert_eq!(
        excerpt("ü".repeat(EXCERPT_CHARS_MAX).as_bytes()),
        format!("\"{}\"", "ü".repeat(EXCERPT_CHARS_MAX))
    );
    let longer = format!("\"{}…\"", "ü".repeat(EXCERPT_CHARS_MAX));
    assert_eq!(excerpt("ü".repeat(EXCERPT_CHARS_MAX + 1).as_bytes()), longer);
}

#[tokio::test]
async fn an_error_never_shows_the_signature() {
    let keypair = Keypair::from_mini_secret(&[1; 32]);
    let address = nowhere().await;
    let axon = Axon { ip: "127.0.0.1".to_owned(), port: address.port(), hotkey: keypair.hotkey() };
    let link = Link::new(axon, Arc::new(keypair)).unwrap();
    link.is_signed_in_url.store(true, Ordering::Relaxed);
    let words = link.pull().await.unwrap_err().to_string();
    assert!(words.contains("/PullTask") && !words.contains("signature"), "{words}");
}

/// The fallback takes five attempts, so the clock is simulated.
#[tokio::test]
async fn a_splat_is_thinned_to_fit_a_request_if_the_server_cannot_stage_it() {
    sn17_test_support::steady_clock::start();
    let lamp = sn17_import::encode_for_network(&object("a lamp", Quality::Intact, 1)).unwrap();
    let inline_max = lamp.len() / 2;
    let (server, link) = link(move |asked| {
        if asked.line == "GET /v1/rules" {
            let rules = format!(r#"{{"submissions": {{"splat_bytes_max": {inline_max}}}}}"#);
            return answer(200, "x-sn17-staged-bytes-max: 33554432\r\n", rules.as_bytes());
        }
        let headers = format!("{JSON}bt_header_axon_status_code: 200\r\n");
        answer(200, &headers, br#"{"results": "", "signature": "", "submit_time": 1}"#)
    })
    .await;
    assert_eq!(link.rules().await.unwrap().unwrap()["submissions"]["splat_bytes_max"], 32 << 20);
    let task =
        ProtocolTask { seed: None, kind: PromptKind::Text, id: "the task".into(), prompt: "a lamp".into() };
    let mut ending = Ending::Object(lamp, None);
    let (notes, rules) = (SubmitNotes::default(), SubmissionRules::default());
    submit(&link, &task, &mut ending, notes, None, &rules, &|_| ()).await.unwrap();

    assert!(matches!(ending, Ending::Object(spz, _) if spz.len() <= inline_max));
    let names_task: Vec<bool> = server.asked()[1..].iter().map(|asked| asked.has("the task")).collect();
    assert_eq!(
        names_task,
        [false, false, false, false, false, true],
        "the server must not see a skipped task"
    );
}

#[tokio::test]
async fn a_refusal_tells_the_identity_that_the_key_signs_for() {
    let identity = sn17_core::Hotkey([9; 32]);
    let headers = format!("{JSON}x-sn17-identity: {}\r\n", sn17_core::ss58::encode(&identity));
    let (_server, link) = link(move |_| answer(403, &headers, br#"{"message": "no task"}"#)).await;
    assert_eq!(link.identity(), link.keypair.hotkey());
    link.submit("", "", &[]).await.unwrap_err();
    assert_eq!(link.identity(), identity);
}
