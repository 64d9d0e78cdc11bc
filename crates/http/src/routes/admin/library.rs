//! The admin routes of the library.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;
use serde::de::DeserializeOwned;

use crate::refusal::Refusal;
use crate::reply::json;
use crate::routes::Route;
use crate::routes::methods::{get, post};
use crate::{Server, body, holder};

const BODY_BYTES_MAX: u64 = 1 << 10;

pub(in crate::routes) fn routes() -> Vec<Route> {
    vec![
        Route::operator("/admin/library", get(show).put(change)).with_body(BODY_BYTES_MAX),
        Route::operator("/admin/library/adopt", post(adopt)).with_body(BODY_BYTES_MAX),
    ]
}

/// `GET /admin/library`: its settings and its size.
async fn show(State(server): State<Arc<Server>>) -> Result<Response, Refusal> {
    Ok(json(&server.app.library().await?.state()))
}

/// `PUT /admin/library`: sets its room, or whether it keeps new tasks.
async fn change(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let change = read(&server, request).await?;
    Ok(json(&server.app.change_library(change).await?.state()))
}

/// `POST /admin/library/adopt`: admits a page of earlier tasks. The body is `null`, and then the `next` of the last answer.
async fn adopt(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let cursor = read(&server, request).await?;
    Ok(json(&server.app.adopt_tasks(cursor).await?))
}

pub(super) async fn read<T: DeserializeOwned>(server: &Server, request: Request) -> Result<T, Refusal> {
    let (parts, body) = request.into_parts();
    let body = body::read(&parts, body, &server.bodies, holder(&parts.extensions)).await?;
    body::parse(&body.bytes)
}
