//! `GET /v1/rules`.

use std::sync::Arc;

use axum::extract::State;
use axum::response::Response;
use sn17_wire::rules::RulesReply;
#[cfg(feature = "openapi")]
use sn17_wire::v1::Problem;

use crate::Server;
use crate::reply::json;

/// Look at the rules for miners
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/v1/rules", tag = "miners", operation_id = "rules", security(()),
    responses(
        (status = 200, description = "The rules in force", body = RulesReply),
        (status = 429, description = "Too many requests, or the quota is used up", body = Problem, content_type = "application/problem+json"),
    )
))]
pub(super) async fn rules(State(server): State<Arc<Server>>) -> Response {
    json(&RulesReply::of(server.app.policy()))
}
