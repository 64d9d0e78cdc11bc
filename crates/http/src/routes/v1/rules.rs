//! `GET /v1/rules`.

use std::sync::Arc;

use axum::extract::State;
use axum::response::Response;
use sn17_wire::rules::RulesReply;

use crate::Server;
use crate::reply::json;

/// Look at the rules for miners
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = super::paths::RULES, tag = "miners", operation_id = "rules", security(()),
    responses((status = 200, description = "The rules in force", body = RulesReply))
))]
pub(super) async fn rules(State(server): State<Arc<Server>>) -> Response {
    json(&RulesReply::of(server.app.policy()))
}
