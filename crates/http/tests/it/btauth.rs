//! Requests with the `btauth/1` signatures of bittensor 11.

use std::convert::Infallible;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use axum::body::Body;
use axum::http::{HeaderValue, Request};
use futures_channel::oneshot;
use futures_util::{FutureExt as _, StreamExt as _, stream};
use sha2::{Digest as _, Sha256};
use sn17_core::policy::Policy;
use sn17_core::ss58;
use sn17_http::{HttpOptions, RateLimit, RateLimits};
use sn17_test_support::fixtures;

use crate::world::{Answer, Parked, World, measured, miner, options, validator, world, world_with};

const REPLAYED: &str = "a newer one was last processed";
const MISMATCH: &str = "exact bytes of the body";
const MEMORY_BYTES: usize = 256 << 10;

/// A request that the SDK has signed at the moment when a world begins.
fn from_sdk(name: &str) -> Request<Body> {
    let vectors = fixtures::bittensor("btauth-bt11.3.0.json");
    let vector = &vectors[name];
    let mut request = Request::post(vector["path"].as_str().unwrap());
    for (name, value) in vector["headers"].as_object().unwrap() {
        request = request.header(name.as_str(), value.as_str().unwrap());
    }
    request.body(Body::from(vector["body"].as_str().unwrap().to_owned())).unwrap()
}

/// A request of miner 1, whose nonce is the world's time.
pub(crate) fn signed(world: &World, path: &str, body: &[u8]) -> Request<Body> {
    let (sender, receiver) = (ss58::encode(&miner(1).hotkey()), ss58::encode(&validator()));
    let (hash, nonce) = (hex::encode(Sha256::digest(body)), world.app.now().0 * 1_000_000);
    let message = format!("btauth/1\nsr25519\nPOST\n{path}\n{hash}\n{nonce}\n{sender}\n{receiver}");
    let signature = hex::encode(miner(1).sign(message.as_bytes(), [0; 32]));
    Request::post(path)
        .header("x-bittensor-version", "1")
        .header("x-bittensor-hotkey", sender)
        .header("x-bittensor-receiver", receiver)
        .header("x-bittensor-nonce", nonce)
        .header("x-bittensor-signature", format!("0x{signature}"))
        .body(Body::from(body.to_vec()))
        .unwrap()
}

fn with_header(mut request: Request<Body>, name: &'static str, value: &str) -> Request<Body> {
    request.headers_mut().insert(name, HeaderValue::from_str(value).unwrap());
    request
}

/// Replaces the body with one that causes a 400 if it is read.
fn unreadable(request: Request<Body>) -> Request<Body> {
    request.map(|_| Body::from_stream(stream::iter([Err::<Vec<u8>, _>(std::io::Error::other("broken"))])))
}

pub(crate) fn in_pieces(body: &[u8]) -> Body {
    Body::from_stream(stream::iter(Vec::from_iter(
        body.chunks(70_001).map(|piece| Ok::<_, Infallible>(piece.to_vec())),
    )))
}

/// A request that waits for the end of its body.
pub(crate) struct Stalled<'a> {
    response: Parked<'a>,
    end: oneshot::Sender<Vec<u8>>,
}

impl World {
    /// Returns when `bytes` zeros of the body have been read.
    pub(crate) async fn stall(&self, request: Request<Body>, bytes: usize) -> Stalled<'_> {
        let ((end, ended), (notify, is_read)) = (oneshot::channel(), oneshot::channel());
        let rest = stream::once(async move {
            notify.send(()).unwrap();
            ended.await
        });
        let body = Body::from_stream(stream::iter([Ok(vec![0; bytes])]).chain(rest));
        let mut response = self.send(request.map(|_| body)).boxed_local();
        tokio::select! {
            answer = &mut response => panic!("{}", answer.text()),
            _ = is_read => Stalled { response, end },
        }
    }
}

async fn world_with_little_memory() -> World {
    let options =
        HttpOptions { btauth_memory_bytes: MEMORY_BYTES, submission_memory_bytes: 4 << 20, ..options() };
    world_with(Policy::default(), options).await
}

#[track_caller]
pub(crate) fn check(answer: &Answer, status: u16, part: &str) {
    assert_eq!(answer.status, status, "{}", answer.text());
    assert!(answer.text().contains(part), "{}", answer.text());
}

#[tokio::test]
async fn au_2_every_route_accepts_the_sdks_signature_once() {
    let world = world().await;
    for (name, status, part) in [
        ("submit", 403, "no task assigned"),
        ("view", 404, "no task with this id"),
        ("image", 403, "not working on a text task"),
        ("version_with_query", 200, "validation_version"),
        ("pull", 200, "a synthetic prompt"),
    ] {
        check(&world.send(from_sdk(name).map(|_| Body::from("{ }"))).await, 401, MISMATCH);
        check(&world.send(from_sdk(name)).await, status, part);
        check(&world.send(from_sdk(name)).await, 401, REPLAYED);
    }
    world.advance(304);
    check(&world.send(with_header(from_sdk("pull"), "timeout", "300")).await, 401, REPLAYED);
}

#[tokio::test]
async fn au_1_the_signature_covers_the_path_the_nonce_and_both_hotkeys() {
    let world = world().await;
    for path in ["/GetVersion", "/PullTask?a=b"] {
        let mut request = from_sdk("pull");
        *request.uri_mut() = path.parse().unwrap();
        check(&world.send(request).await, 401, MISMATCH);
    }
    for request in [
        with_header(from_sdk("pull"), "x-bittensor-nonce", "1800000000000000999"),
        with_header(from_sdk("pull"), "x-bittensor-hotkey", &ss58::encode(&miner(2).hotkey())),
        with_header(from_sdk("other_receiver"), "x-bittensor-receiver", &ss58::encode(&validator())),
    ] {
        check(&world.send(request).await, 401, MISMATCH);
    }
}

#[tokio::test]
async fn unacceptable_headers_are_refused_before_the_body_is_read() {
    let world = world().await;
    let nonce = |value: &str| with_header(from_sdk("pull"), "x-bittensor-nonce", value);
    for (request, status, part) in [
        (from_sdk("unbound"), 401, "receiver_ss58"),
        (from_sdk("other_receiver"), 401, "receiver_ss58"),
        (from_sdk("unregistered"), 403, "not registered"),
        (from_sdk("ed25519"), 401, "ed25519"),
        (from_sdk("ed25519_dendrite"), 401, "ed25519"),
        (with_header(from_sdk("pull"), "x-bittensor-version", "2"), 401, "only btauth/1"),
        (nonce("1800000000"), 400, "nanoseconds"),
        (nonce("1799999983999000000"), 401, "too old"),
        (nonce("1799999984000000000"), 400, "ended early"),
        (nonce("1800000060001000000"), 401, "too far ahead"),
    ] {
        check(&world.send(unreadable(request)).await, status, part);
    }
}

#[tokio::test]
async fn au_1_a_changed_result_leaves_the_task_and_the_nonce_to_the_miner() {
    let world = world().await;
    let (task, prompt) = world.pull(&miner(1)).await;
    let body = world.submit_request(&miner(1), &task, &prompt, &vec![7; 150_000]).body;
    let changed = world.submit_request(&miner(1), &task, &prompt, b"another splat").body;
    let request = || signed(&world, "/SubmitResults", &body);
    check(&world.send(request().map(|_| Body::from(changed))).await, 401, MISMATCH);
    assert_eq!(world.pull(&miner(1)).await.0, task);

    let submit = world.send(request().map(|_| in_pieces(&body)));
    let (answer, ()) = tokio::join!(submit, world.settle_next(measured(0.9, false).0));
    assert_eq!(answer.json()["feedback"]["generations_within_the_window"], 1, "{}", answer.text());
    check(&world.send(request()).await, 401, REPLAYED);
}

#[tokio::test]
async fn au_2_a_nonce_can_expire_during_the_upload() {
    let world = world().await;
    let now = Arc::clone(&world.now);
    let slow = stream::once(async move {
        now.fetch_add(365_000, Ordering::SeqCst);
        Ok::<_, Infallible>("{}")
    });
    check(&world.send(from_sdk("pull").map(|_| Body::from_stream(slow))).await, 401, "during the upload");
}

#[tokio::test]
async fn forgeries_count_against_their_address_and_not_against_the_miner() {
    let once = Some(RateLimit { requests: 1, window_secs: 60, ban_secs: 0 });
    let limits = RateLimits { wrong_signatures: once, synapses: once, ..RateLimits::NONE };
    let world = world_with(Policy::default(), HttpOptions { limits, ..options() }).await;
    let forged = || from_sdk("submit").map(|_| Body::from("{}"));
    check(&world.send(forged()).await, 401, MISMATCH);
    check(&world.send(forged()).await, 429, "invalid signature");
    check(&world.send(from_sdk("pull")).await, 200, "a synthetic prompt");
    check(&world.send(from_sdk("version_with_query")).await, 429, "from this hotkey");
}

#[tokio::test]
async fn silent_uploads_take_neither_memory_nor_the_miners_upload_slot() {
    let world = world_with_little_memory().await;
    let (task, prompt) = world.pull(&miner(1)).await;
    let silent = (0..20).map(|_| with_header(from_sdk("submit"), "content-length", "100000"));
    let _parked = world.park(silent.collect()).await;
    let body = world.submit_request(&miner(1), &task, &prompt, b"").body;
    check(&world.send(signed(&world, "/SubmitResults", &body)).await, 200, "empty result");
}

#[tokio::test]
async fn in_1_one_body_may_have_half_of_the_memory() {
    let world = world_with_little_memory().await;
    let forged = |bytes| from_sdk("submit").map(|_| Body::from(vec![0_u8; bytes]));
    check(&world.send(forged(MEMORY_BYTES / 2)).await, 401, MISMATCH);
    check(&world.send(forged(MEMORY_BYTES / 2 + 1)).await, 413, "limit for btauth/1");
}

#[tokio::test]
async fn in_1_stalled_forgeries_make_room_for_a_signed_submission() {
    let world = world_with_little_memory().await;
    let _oldest = world.stall(from_sdk("submit"), MEMORY_BYTES / 2).await;
    let _newest = world.stall(from_sdk("submit"), MEMORY_BYTES / 2).await;
    check(&world.send(from_sdk("pull")).await, 200, "a synthetic prompt");
    let (task, prompt) = world.pull(&miner(1)).await;
    let body = world.submit_request(&miner(1), &task, &prompt, &[7; 90_000]).body;
    let submit = world.send(signed(&world, "/SubmitResults", &body));
    let (answer, ()) = tokio::join!(submit, world.settle_next(measured(0.9, false).0));
    assert_eq!(answer.json()["feedback"]["generations_within_the_window"], 1, "{}", answer.text());
}

#[tokio::test]
async fn in_1_only_a_body_beyond_16_kib_evicts_another() {
    for (bytes, status) in [(16 << 10, 401), ((16 << 10) + 1, 503)] {
        let world = world_with_little_memory().await;
        let oldest = world.stall(from_sdk("submit"), MEMORY_BYTES / 2 - 1).await;
        let _newest = world.stall(from_sdk("submit"), MEMORY_BYTES / 2).await;
        check(
            &world
                .send(signed(&world, "/PullTask", format!("{{}}{}", " ".repeat(bytes - 2)).as_bytes()))
                .await,
            200,
            "a synthetic prompt",
        );
        oldest.end.send(vec![0]).unwrap();
        assert_eq!(oldest.response.await.status, status);
    }
}
