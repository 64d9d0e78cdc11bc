//! The rules that everybody may read.

use axum::body::Body;
use axum::http::Request;
use sn17_core::policy::Policy;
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
