//! A login link makes one key.

use axum::body::Body;
use axum::http::{Method, Request};
use futures_util::future::join_all;
use serde_json::{Value, json};
use sn17_app::records::Records as _;
use sn17_app::{LINK_SECS_MAX, OWNER_CHARS_MAX};
use sn17_core::policy::Policy;
use sn17_http::{HttpOptions, RateLimits};

use crate::teams::{operate, post, revoke, teams, text};
use crate::world::{Answer, World, options, world, world_with};

async fn invite(world: &World) -> Value {
    post(world, "keys/invite", &json!({ "owner": "Zoë <b>", "team": "props", "valid_secs": 60, "hourly": 7 }))
        .await
}

async fn log_in(world: &World, token: &Value) -> Answer {
    let body = Body::from(json!({ "token": token }).to_string());
    world.send(Request::post("/v1/login").body(body).unwrap()).await
}

#[tokio::test]
async fn au_4_of_many_uses_at_once_one_gets_a_key() {
    let mut world = world().await;
    let link = invite(&world).await;
    let listed = json!([{ "id": link["id"], "owner": "Zoë <b>", "team": "props", "expires_in_secs": 60 }]);
    assert_eq!(teams(&world).await["links"], listed);
    let stored = world.store.list_records(world.app.now(), "login-link").await.unwrap();
    assert!(stored.len() == 1 && !format!("{stored:?}").contains(&text(&link["token"])[..8]));

    let mut answers = join_all((0..8).map(|_| log_in(&world, &link["token"]))).await;
    answers.sort_by_key(|answer| answer.status);
    for late in &answers[1..] {
        assert!(late.status == 403 && late.text().contains("has been used"), "{}", late.text());
    }
    assert_eq!(answers[0].header("cache-control"), "private, no-store");
    world.key = text(&answers[0].json()["key"]);
    assert_eq!(answers[0].json(), json!({ "key": world.key, "owner": "Zoë <b>", "team": "props" }));
    let after = json!({ "teams": [{ "name": "props", "keys": 1 }], "links": [], "unreachable": [] });
    assert_eq!(teams(&world).await, after);
    assert!(revoke(&world, &text(&link["id"])).await["revoked"].is_null(), "it is too late for that");

    world.advance(LINK_SECS_MAX);
    let usage = world.get("/v1/usage").await.json();
    assert_eq!(usage["team"], "props");
    assert_eq!(usage["limits"][0]["limit"], 7);
}

#[tokio::test]
async fn au_4_a_link_ends_when_it_expires_or_is_revoked() {
    let world = world().await;
    let is_unknown = async |token: &Value| {
        let answer = log_in(&world, token).await;
        answer.status == 403 && text(&answer.json()["detail"]).contains("has expired, was revoked")
    };
    let [revoked, in_time, expired] = [invite(&world).await, invite(&world).await, invite(&world).await];
    assert_eq!(revoke(&world, &text(&revoked["id"])).await, json!({ "revoked": 1 }));
    for wrong in [&revoked["token"], &in_time["id"], &json!(text(&in_time["token"])[..31]), &json!("")] {
        assert!(is_unknown(wrong).await, "{wrong}");
    }
    world.advance(59);
    assert_eq!(log_in(&world, &json!(format!("{}).", text(&in_time["token"])))).await.status, 200);
    world.advance(1);
    assert!(is_unknown(&expired["token"]).await);
    assert_eq!(teams(&world).await["links"], json!([]));
}

#[tokio::test]
async fn wrong_tokens_are_limited_like_wrong_keys() {
    let wrong_keys = RateLimits::default().wrong_keys;
    let limits = RateLimits { wrong_keys, ..RateLimits::NONE };
    let world = world_with(Policy::default(), HttpOptions { limits, ..options() }).await;
    for _ in 0..wrong_keys.unwrap().requests {
        assert_eq!(log_in(&world, &json!("wrong")).await.status, 403);
    }
    assert_eq!(log_in(&world, &json!("wrong")).await.status, 429);
    // A whole office has one address.
    assert_eq!(log_in(&world, &invite(&world).await["token"]).await.status, 200);
}

#[tokio::test]
async fn an_invitation_has_limits() {
    let world = world().await;
    for (owner, valid_secs, status) in [
        ("é".repeat(OWNER_CHARS_MAX), LINK_SECS_MAX, 200),
        ("é".repeat(OWNER_CHARS_MAX + 1), 1, 400),
        (" ".to_owned(), 1, 400),
        ("a\nb".to_owned(), 1, 400),
        ("ann".to_owned(), 0, 400),
        ("ann".to_owned(), LINK_SECS_MAX + 1, 400),
    ] {
        let request = json!({ "owner": owner, "team": "props", "valid_secs": valid_secs });
        assert_eq!(operate(&world, Method::POST, "keys/invite", &request).await.status, status, "{request}");
    }
}
