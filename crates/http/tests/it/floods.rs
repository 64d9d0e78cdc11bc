//! Requests that come too often, or never end.

use axum::body::Body;
use axum::http::{HeaderValue, Request};
use serde_json::json;
use sn17_app::KeyLimits;
use sn17_core::policy::{Policy, TaskRules};
use sn17_http::{HttpOptions, RateLimit, RateLimits, RemoteIp};

use crate::world::{FORM, form, miner, options, post, world_with};

const ONCE: Option<RateLimit> = Some(RateLimit { requests: 1, window_secs: 5, ban_secs: 0 });

#[tokio::test]
async fn in_1_bodies_that_never_end_take_up_no_more_than_their_memory() {
    let memory = HttpOptions { body_memory_bytes: 64 << 10, prompt_memory_bytes: 2 << 20, ..options() };
    let world = world_with(Policy::default(), memory).await;
    let announcing = |mut request: Request<Body>, bytes: u64| {
        request.headers_mut().insert("content-length", HeaderValue::from(bytes));
        request
    };
    let neighbour = world.app.add_key("a neighbour", KeyLimits::default()).await.unwrap().text;
    let add = |key: &str| {
        let request = Request::post("/add_task").header("x-api-key", key);
        request
            .header("content-type", "application/json")
            .body(Body::from("{\"prompt\":\"a robot\"}"))
            .unwrap()
    };
    let pull = |number| post(world.pull_request(&miner(number)));
    let small = pull(1).into_body();
    let bytes = axum::body::HttpBody::size_hint(&small).exact().unwrap();
    let (of_pull, of_add) = (64 << 10, 2 << 20);
    for (is_full, pull_bytes, add_bytes) in [(true, of_pull, of_add), (false, of_pull - bytes, of_add - 20)] {
        let slow = vec![announcing(pull(2), pull_bytes), announcing(add(&world.key), add_bytes)];
        let _parked = world.park(slow).await;
        let pulled = world.send(announcing(pull(1), bytes)).await;
        let added = world.send(announcing(add(&neighbour), 20)).await;
        if is_full {
            assert_eq!((pulled.status, pulled.header("retry-after")), (503, "5"));
            assert_eq!(pulled.json(), json!({ "message": "too many requests are being received" }));
            assert_eq!((added.status, added.header("retry-after")), (503, "5"));
            assert_eq!(added.text(), "Service unavailable: too many requests are being received");
        } else {
            assert_eq!((pulled.status, added.status), (200, 200), "{} {}", pulled.text(), added.text());
        }
    }
    assert_eq!(world.send(pull(1)).await.status, 200, "what was parked has given its memory back");
    assert_eq!(world.send(add(&world.key)).await.status, 200);
}

#[tokio::test]
async fn in_1_a_form_that_never_ends_is_counted_with_its_copy() {
    let picture = form(&[("image", &[0; 1000])]);
    let bytes = picture.len();
    for (memory, status) in [(4 * bytes, 400), (4 * bytes - 1, 503)] {
        let options = HttpOptions { prompt_memory_bytes: memory, ..options() };
        let world = world_with(Policy::default(), options).await;
        let neighbour = world.app.add_key("a neighbour", KeyLimits::default()).await.unwrap().text;
        let request = |key: &str| {
            let request = Request::post("/add_task").header("x-api-key", key).header("content-type", FORM);
            request.header("content-length", bytes).body(Body::from(picture.clone())).unwrap()
        };
        let _parked = world.park(vec![request(&world.key)]).await;
        assert_eq!(world.send(request(&neighbour)).await.status, status);
    }
}

#[tokio::test]
async fn in_1_a_key_that_sends_slowly_leaves_memory_to_others() {
    let memory = HttpOptions { prompt_memory_bytes: 16 << 20, ..options() };
    let world = world_with(Policy::default(), memory).await;
    let neighbour = world.app.add_key("a neighbour", KeyLimits::default()).await.unwrap().text;
    let add = |key: &str| {
        let request = Request::post("/add_task").header("x-api-key", key);
        let body = Body::from("{\"prompt\":\"a robot\"}");
        request.header("content-type", "application/json").body(body).unwrap()
    };
    // Each may become 2 MiB; eight of them would be all that there is.
    let mut slow = world.park((0..4).map(|_| add(&world.key)).collect()).await;
    let refused = world.send(add(&world.key)).await;
    let text = "Too many requests: too many of your requests are in progress: retry when some have finished";
    assert_eq!((refused.status, refused.text(), refused.header("retry-after")), (429, text, "5"));
    assert_eq!(world.send(add(&neighbour)).await.status, 200);
    slow.pop();
    assert_eq!(world.send(add(&world.key)).await.status, 200);
}

#[tokio::test]
async fn tk_2_a_key_that_asks_for_many_tasks_does_not_hold_up_the_others() {
    let tasks = TaskRules { copies: 1, turn_tasks: 2, ..TaskRules::default() };
    let mut world = world_with(Policy { tasks, ..Policy::default() }, options()).await;
    for words in ["the first of many", "the second of many", "the third of many"] {
        world.task(words).await;
        world.advance(1);
    }
    world.key = world.app.add_key("a neighbour", KeyLimits::default()).await.unwrap().text;
    world.task("the neighbour's").await;
    let mut prompts = Vec::new();
    for number in 1..=3 {
        prompts.push(world.pull(&miner(number)).await.1);
    }
    assert_eq!(prompts, ["the first of many", "the second of many", "the neighbour's"]);
}

#[tokio::test]
async fn a_hotkey_is_limited_before_anything_is_stored() {
    let limits = RateLimits { synapses: ONCE, ..RateLimits::NONE };
    let world = world_with(Policy::default(), HttpOptions { limits, ..options() }).await;
    let (first, second) = (world.pull_request(&miner(1)), world.pull_request(&miner(1)));
    assert_eq!(world.send_synapse(first).await.status, 200);
    for path in ["/PullTask", "/GetVersion", "/SubmitResults"] {
        let mut request = second.clone();
        request.path = path;
        let refused = world.send_synapse(request).await;
        assert_eq!((refused.status, refused.header("retry-after")), (429, "5"), "{path}");
        assert_eq!(refused.json(), json!({ "message": "too many requests from this hotkey" }));
        assert_eq!(refused.header("bt_header_axon_status_code"), "429");
    }
    assert_eq!(world.send_synapse(world.pull_request(&miner(2))).await.status, 200, "others are not held up");
    world.advance(5);
    assert_eq!(world.send_synapse(second).await.status, 200, "the nonce was not used up");
}

#[tokio::test]
async fn wrong_signatures_are_limited_by_address() {
    let limits = RateLimits { wrong_signatures: ONCE, ..RateLimits::NONE };
    let world = world_with(Policy::default(), HttpOptions { limits, ..options() }).await;
    let forged = || {
        let mut request = post(world.pull_request(&miner(1)));
        request.headers_mut().insert("bt_header_dendrite_uuid", HeaderValue::from_static("another"));
        request
    };
    let old = world.pull_request(&miner(1));
    world.advance(17);
    for _ in 0..3 {
        assert_eq!(world.send_synapse(old.clone()).await.status, 401, "a slow clock is no forgery");
    }
    assert_eq!(world.send(forged()).await.status, 401);
    let refused = world.send(forged()).await;
    assert_eq!((refused.status, refused.header("retry-after")), (429, "5"));
    assert_eq!(refused.json(), json!({ "message": "too many requests with an invalid signature" }));
    let good = post(world.pull_request(&miner(1)));
    assert_eq!(world.send(good).await.status, 200, "a good signature is not held up");
    let mut elsewhere = forged();
    elsewhere.extensions_mut().insert(RemoteIp(None));
    let answer =
        crate::world::read(tower::ServiceExt::oneshot(world.router.clone(), elsewhere).await.unwrap());
    assert_eq!(answer.await.status, 401, "an address that is not known is not limited");
    world.advance(5);
    assert_eq!(world.send(forged()).await.status, 401);
}

#[tokio::test]
async fn whoever_sends_a_recorded_request_again_holds_up_nobody() {
    let synapses = Some(RateLimit { requests: 2, window_secs: 60, ban_secs: 0 });
    let limits = RateLimits { synapses, ..RateLimits::NONE };
    let world = world_with(Policy::default(), HttpOptions { limits, ..options() }).await;
    let recorded = world.pull_request(&miner(1));
    assert_eq!(world.send_synapse(recorded.clone()).await.status, 200);
    for _ in 0..5 {
        assert_eq!(world.send_synapse(recorded.clone()).await.status, 401, "AU-2");
    }
    assert_eq!(world.send_synapse(world.pull_request(&miner(1))).await.status, 200);
    assert_eq!(world.send_synapse(world.pull_request(&miner(1))).await.status, 429, "the third of its own");
}

#[tokio::test]
async fn strangers_take_no_memory_from_miners() {
    let memory = HttpOptions { body_memory_bytes: 64 << 10, ..options() };
    let world = world_with(Policy::default(), memory).await;
    // Anybody can make hotkeys, and send slowly in the name of each.
    let slow = (9..14).map(|number| post(world.pull_request(&miner(number))));
    let _parked = world.park(slow.collect()).await;
    assert_eq!(world.send(post(world.pull_request(&miner(1)))).await.status, 200);
}

#[tokio::test]
async fn in_1_bodies_without_a_key_take_no_memory_from_miners() {
    let world = world_with(Policy::default(), HttpOptions { body_memory_bytes: 1, ..options() }).await;
    let slow = ["/get_tasks", "/get", "/v1/login", "/join"]
        .map(|path| Request::post(path).body(Body::empty()).unwrap());
    let _parked = world.park(slow.into()).await;
    assert_eq!(world.send(post(world.pull_request(&miner(1)))).await.status, 200);
}

#[tokio::test]
async fn in_1_a_validators_form_is_not_buffered_before_its_signature() {
    let world = world_with(Policy::default(), options()).await;
    for (preamble_bytes, status) in [((64 << 10) - 1, 400), (64 << 10, 413)] {
        let request = Request::post("/add_result").header("content-type", FORM);
        assert_eq!(world.send(request.body(vec![b'x'; preamble_bytes].into()).unwrap()).await.status, status);
    }
}
