//! The miners that a task can name.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::header::CACHE_CONTROL;
use axum::response::Response;
use sn17_app::Caller;

use crate::access::Known;
use crate::endpoint::SECRET;
use crate::refusal::Refusal;
use crate::reply::json;
use crate::{Server, listing_query};

/// List generators
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = super::paths::GENERATORS, tag = "tasks", operation_id = "generators",
    responses((status = 200, description = "The generators with their states, ratings and prices", body = sn17_wire::v1::GeneratorList))
))]
pub(super) async fn generators(
    State(server): State<Arc<Server>>,
    Known(_): Known<Caller>,
    request: Request,
) -> Result<Response, Refusal> {
    listing_query::check(&request.into_parts().0, &[])?;
    let mut response = json(&server.app.generators().await?);
    response.headers_mut().insert(CACHE_CONTROL, SECRET);
    Ok(response)
}
