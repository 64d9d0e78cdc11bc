//! Submissions that find no memory: they wait, or an edge forwards them.

use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::body::{Body, HttpBody as _, to_bytes};
use axum::http::{HeaderValue, Request, Response};
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use sn17_core::policy::Policy;
use sn17_http::{HttpOptions, PlatformLimit, Upstream};
use tokio::time::Instant;
use tower::ServiceExt as _;

use crate::btauth::{check, in_pieces, signed};
use crate::results::succeeded_in;
use crate::world::{World, miner, options, post, world_with};

const POOL_BYTES: usize = 512 << 10;
/// Its body is larger than the 7/8 of the pool that bodies may keep, when half of the pool is taken.
const RESULT: &[u8] = &[7; 180_000];
const STACK_BODY_BYTES_MAX: u64 = 6_225_920;
/// Longer than the timeout of every request here.
const UPLOAD_MS: u64 = 60_000;

fn sleep(duration: Duration) -> BoxFuture<'static, ()> {
    Box::pin(tokio::time::sleep(duration))
}

/// Memory for one verified submission.
fn little_memory() -> HttpOptions {
    HttpOptions {
        submission_memory_bytes: 4 << 20,
        btauth_memory_bytes: POOL_BYTES,
        sleep: Some(sleep),
        ..options()
    }
}

async fn world_of(options: HttpOptions) -> World {
    let mut policy = Policy::default();
    policy.submissions.wait_secs = 0;
    world_with(policy, options).await
}

/// An edge in front of a stack that, like Lambda, is invoked only after a whole body has arrived. Also returns the invocations.
async fn edge() -> (World, Arc<Mutex<usize>>) {
    let body_limit = Some(PlatformLimit { bytes_max: STACK_BODY_BYTES_MAX, edge: None });
    let mut world = world_of(HttpOptions { body_limit, ..options() }).await;
    let invocations = Arc::new(Mutex::new(0));
    let (stack, now, counter) = (world.router.clone(), Arc::clone(&world.now), Arc::clone(&invocations));
    let upstream = Upstream::new("https://stack.example".parse().unwrap(), move |request| {
        now.fetch_add(UPLOAD_MS, Ordering::SeqCst);
        invoke(stack.clone(), request, Arc::clone(&counter)).boxed()
    });
    world.router = sn17_http::router(
        Arc::clone(&world.app),
        HttpOptions { upstream: Some(upstream), ..little_memory() },
    );
    (world, invocations)
}

async fn invoke(
    stack: axum::Router,
    request: Request<Body>,
    invocations: Arc<Mutex<usize>>,
) -> Result<Response<Body>, String> {
    let (parts, body) = request.into_parts();
    let length =
        parts.headers.get("content-length").map_or(0, |length| length.to_str().unwrap().parse().unwrap());
    let body = to_bytes(Body::new(http_body_util::Limited::new(body, length)), usize::MAX).await;
    let body = body.map_err(|error| error.to_string())?;
    *invocations.lock().unwrap() += 1;
    Ok(stack.oneshot(Request::from_parts(parts, Body::from(body))).await.unwrap())
}

fn announced(mut request: Request<Body>) -> Request<Body> {
    let bytes = request.body().size_hint().exact().unwrap();
    request.headers_mut().insert("content-length", HeaderValue::from(bytes));
    request
}

async fn dendrite_submission(world: &World, number: u8) -> Request<Body> {
    let (task, prompt) = world.pull(&miner(number)).await;
    announced(post(world.submit_request(&miner(number), &task, &prompt, RESULT)))
}

async fn btauth_submission(world: &World) -> (Request<Body>, Vec<u8>) {
    let (task, prompt) = world.pull(&miner(1)).await;
    let body = world.submit_request(&miner(1), &task, &prompt, RESULT).body;
    (announced(signed(world, "/SubmitResults", &body)), body)
}

#[tokio::test(start_paused = true)]
async fn a_submission_waits_for_memory_for_four_minutes() {
    let world = world_of(little_memory()).await;
    let parked = world.park(vec![dendrite_submission(&world, 2).await]).await;
    let begun = Instant::now();
    check(&world.send(dendrite_submission(&world, 1).await).await, 503, "too many submissions");
    assert_eq!(begun.elapsed().as_secs(), 240);

    let leave = async {
        sleep(Duration::from_secs(239)).await;
        drop(parked);
    };
    let (answer, ()) = tokio::join!(world.send(dendrite_submission(&world, 1).await), leave);
    check(&answer, 200, "verdict pending");
}

#[tokio::test(start_paused = true)]
async fn an_edge_forwards_a_verified_submission_only_when_memory_is_short() {
    let (world, invocations) = edge().await;
    check(&world.send(dendrite_submission(&world, 3).await).await, 200, "verdict pending");
    assert_eq!(*invocations.lock().unwrap(), 0);

    let _parked = world.park(vec![dendrite_submission(&world, 2).await]).await;
    let (request, begun) = (dendrite_submission(&world, 1).await, Instant::now());
    check(&world.send(request).await, 200, "verdict pending");
    assert_eq!((*invocations.lock().unwrap(), begun.elapsed().as_secs()), (1, 7), "a quarter of the timeout");
}

#[tokio::test(start_paused = true)]
async fn an_edge_forwards_no_submission_above_the_stacks_limit() {
    let (world, invocations) = edge().await;
    let _parked = world.park(vec![dendrite_submission(&world, 2).await]).await;
    for (bytes, status, forwarded) in [(STACK_BODY_BYTES_MAX + 1, 503, 0), (STACK_BODY_BYTES_MAX, 200, 1)] {
        let mut request = dendrite_submission(&world, 1).await;
        request.headers_mut().insert("content-length", HeaderValue::from(bytes));
        assert_eq!((world.send(request).await.status, *invocations.lock().unwrap()), (status, forwarded));
    }
}

#[tokio::test(start_paused = true)]
async fn au_1_an_edge_forwards_an_unverified_body_but_completes_no_forgery() {
    let (world, invocations) = edge().await;
    let forgery = || announced(signed(&world, "/SubmitResults", &[0; POOL_BYTES / 2]));
    let arriving = world.stall(forgery(), POOL_BYTES / 2 - 1).await;
    let (request, mut body) = btauth_submission(&world).await;
    *body.last_mut().unwrap() = b' ';
    check(&world.send(request.map(|_| in_pieces(&body))).await, 401, "Signature mismatch");
    assert_eq!(*invocations.lock().unwrap(), 0);

    // Forwarding has taken a minute, after which the first forgery would be evicted.
    drop(arriving);
    let _arriving = world.stall(forgery(), POOL_BYTES / 2 - 1).await;
    let (request, body) = btauth_submission(&world).await;
    let (parts, _) = request.into_parts();
    let request = || Request::from_parts(parts.clone(), in_pieces(&body));
    check(&world.send(request()).await, 200, "verdict pending");
    assert_eq!(*invocations.lock().unwrap(), 1);
    assert_eq!(world.send(request()).await.status, 401, "AU-2");
}

#[tokio::test(start_paused = true)]
async fn in_1_stalled_forgeries_neither_delay_a_result_nor_move_it_to_the_stack() {
    let (world, invocations) = edge().await;
    let forgery = || announced(signed(&world, "/SubmitResults", &[0; POOL_BYTES / 2]));
    let _first = world.stall(forgery(), POOL_BYTES / 2 - 1).await;
    let _second = world.stall(forgery(), POOL_BYTES / 4).await;
    world.advance(5);
    let ((request, body), begun) = (btauth_submission(&world).await, Instant::now());
    check(&world.send(request.map(|_| in_pieces(&body))).await, 200, "verdict pending");
    assert_eq!((*invocations.lock().unwrap(), begun.elapsed().as_secs()), (0, 0));
}

#[tokio::test(start_paused = true)]
async fn in_1_a_body_waits_for_arriving_bodies_and_never_evicts_them() {
    let world = world_of(little_memory()).await;
    let forgery = || announced(signed(&world, "/SubmitResults", &[0; POOL_BYTES / 2]));
    // The world's clock stands still, so these bodies keep their speed.
    let _first = world.stall(forgery(), POOL_BYTES / 2 - 1).await;
    let _second = world.stall(forgery(), POOL_BYTES / 2 - 1).await;
    let begun = Instant::now();
    check(&world.send(forgery()).await, 503, "too many btauth/1 requests");
    assert_eq!(begun.elapsed().as_secs(), 240);
    check(&world.send(signed(&world, "/PullTask", b"{}")).await, 200, "a synthetic prompt");
    assert_eq!(begun.elapsed().as_secs(), 240, "a pull does not wait");
}

#[tokio::test(start_paused = true)]
async fn an_edge_forwards_a_verified_body_at_once_if_another_body_needs_its_memory() {
    let (world, invocations) = edge().await;
    let _parked = world.park(vec![dendrite_submission(&world, 2).await]).await;
    let unannounced = || signed(&world, "/SubmitResults", &[0; POOL_BYTES / 2]);
    let _arriving = world.stall(announced(unannounced()), POOL_BYTES / 8).await;
    let ((request, _), begun) = (btauth_submission(&world).await, Instant::now());
    let other = async {
        sleep(Duration::from_secs(1)).await;
        world.send(unannounced()).await
    };
    let verified = async { (world.send(request).await, begun.elapsed().as_secs()) };
    let ((answer, secs), _) = tokio::join!(verified, other);
    check(&answer, 200, "verdict pending");
    assert_eq!((*invocations.lock().unwrap(), secs), (1, 1));
}

#[tokio::test]
async fn au_2_an_edges_arrival_time_allows_no_replay() {
    let body_limit = Some(PlatformLimit { bytes_max: STACK_BODY_BYTES_MAX, edge: None });
    let world = world_of(HttpOptions { body_limit, ..options() }).await;
    let (recorded, arrival) = (world.pull_request(&miner(1)), HeaderValue::from(world.app.now().0));
    for (secs, status) in [(300, 200), (0, 401), (20, 401), (44, 401), (300, 401)] {
        world.advance(secs);
        let mut request = post(recorded.clone());
        request.headers_mut().insert("x-sn17-edge-arrival", arrival.clone());
        assert_eq!(world.send(request).await.status, status);
    }
}

#[tokio::test(start_paused = true)]
async fn an_edge_forwards_a_conversion_or_an_unverified_body_that_does_not_fit_beside_the_other() {
    let (world, invocations) = edge().await;
    let (world, id) = succeeded_in(world).await;
    let download = || {
        let path = format!("/get_result?id={id}&format=ply");
        Request::get(path).header("x-api-key", &world.key).body(Body::empty()).unwrap()
    };
    let forgery = || announced(signed(&world, "/SubmitResults", &[0; POOL_BYTES / 2]));
    let arriving = [world.stall(forgery(), 20_000).await, world.stall(forgery(), 20_000).await];
    assert_eq!((world.send(download()).await.status, *invocations.lock().unwrap()), (200, 1));
    drop(arriving);

    world.advance(300);
    let unread = world.router.clone().oneshot(download()).await.unwrap();
    assert_eq!((unread.status().as_u16(), *invocations.lock().unwrap()), (200, 1));
    let _arriving = world.stall(forgery(), 20_000).await;
    let (request, body) = btauth_submission(&world).await;
    check(&world.send(request.map(|_| in_pieces(&body))).await, 200, "verdict pending");
    assert_eq!(*invocations.lock().unwrap(), 2);
}
