//! `GET /v1/rules`.

use std::sync::Arc;

use axum::extract::State;
use axum::http::{HeaderName, HeaderValue};
use axum::response::Response;
use sn17_core::submit::staged_splat::{STAGED_BYTES_MAX_HEADER, splat_bytes_max};
use sn17_wire::report::ABSENT_AFTER_HEADER;
use sn17_wire::rules::RulesReply;

use crate::Server;
use crate::reply::json;

const MODELS_VERSION: HeaderName = HeaderName::from_static("x-sn17-models-version");

/// Get the rules for miners
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = super::paths::RULES, tag = "miners", operation_id = "rules", security(()),
    responses((status = 200, description = "The current rules", body = RulesReply,
        headers(("x-sn17-models-version" = String, description = "The version of the scoring models, such as `open-2`, if this host knows it"))))
))]
pub(super) async fn rules(State(server): State<Arc<Server>>) -> Response {
    let mut rules = RulesReply::of(server.app.policy());
    let mut limits = server.app.policy().submissions;
    let staged_bytes_max = splat_bytes_max(&limits);
    if let Some(platform) = &server.options.body_limit {
        limits.body_bytes_max = limits.body_bytes_max.min(platform.bytes_max);
    }
    rules.submissions.body_bytes_max = limits.body_bytes_max;
    rules.submissions.splat_bytes_max = splat_bytes_max(&limits);
    let mut response = json(&rules);
    // Only a platform's limit makes the two differ, and such a platform has a bucket.
    if staged_bytes_max > rules.submissions.splat_bytes_max {
        response.headers_mut().insert(STAGED_BYTES_MAX_HEADER, staged_bytes_max.into());
    }
    let version = server.options.models_version.get();
    if let Some(version) = version.and_then(|version| HeaderValue::from_str(version).ok()) {
        response.headers_mut().insert(MODELS_VERSION, version);
    }
    // So that a miner can say that it is paused before its first pull, which a competition would answer with a task.
    if let Some(rules) = server.app.on_demand() {
        response.headers_mut().insert(ABSENT_AFTER_HEADER, rules.absent_secs.into());
    }
    response
}
