use std::sync::Arc;
use std::sync::atomic::Ordering;

use sn17_test_support::mock_server::{Asked, Mock, answer, nowhere};
use sn17_wire::sr25519::Keypair;
use sn17_wire::synapse::Axon;

use super::Link;
use super::error::{EXCERPT_CHARS_MAX, excerpt};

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
    assert_eq!(words, "no validator answers, but status 413 with \"413 Too Large nginx\"");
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
