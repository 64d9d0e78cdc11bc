//! The rules that everybody may read.

use axum::body::Body;
use axum::http::Request;
use sn17_core::policy::Policy;
use sn17_http::{HttpOptions, PlatformLimit};
use sn17_wire::rules::RulesReply;

use crate::world::{options, world_with};

#[tokio::test]
async fn the_rules_in_force_need_no_key() {
    let world = world_with(Policy::small(), options()).await;
    let answer = world.send(Request::get("/v1/rules").body(Body::empty()).unwrap()).await;
    let rules: RulesReply = serde_json::from_slice(&answer.body).unwrap();
    assert_eq!((rules.miners.cooldown_secs, rules.version.len()), (60, 16));
    assert_eq!(rules, RulesReply::of(world.app.policy()));
}

#[tokio::test]
async fn the_limits_are_those_that_the_host_takes() {
    for (bytes_max, expected) in [(6_225_920, (6_225_920, 4_657_152)), (100 << 20, (48 << 20, 32 << 20))] {
        let options = HttpOptions { body_limit: Some(PlatformLimit { bytes_max, edge: None }), ..options() };
        let world = world_with(Policy::default(), options).await;
        let response = world.get("/v1/rules").await;
        let staged_bytes_max = if expected.1 < 32 << 20 { "33554432" } else { "" };
        assert_eq!(response.header("x-sn17-staged-bytes-max"), staged_bytes_max);
        let rules: RulesReply = serde_json::from_slice(&response.body).unwrap();
        assert_eq!((rules.submissions.body_bytes_max, rules.submissions.splat_bytes_max), expected);
    }
}

#[tokio::test]
async fn the_version_of_the_models_is_told_once_it_is_known() {
    let options = options();
    let version = std::sync::Arc::clone(&options.models_version);
    let world = world_with(Policy::default(), options).await;
    let told = async || {
        let answer = world.send(Request::get("/v1/rules").body(Body::empty()).unwrap()).await;
        answer.headers.get("x-sn17-models-version").cloned()
    };
    assert_eq!(told().await, None);
    version.set("open-2".to_owned()).unwrap();
    assert_eq!(told().await.unwrap(), "open-2");
}
