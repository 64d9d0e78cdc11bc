//! `POST /v1/signed-urls`.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::header::CACHE_CONTROL;
use axum::response::Response;
use serde::{Deserialize, Serialize};
use sn17_app::Caller;
use sn17_wire::v1::{WrongField, timestamp};

use super::mesh_query::check_query;
use crate::access::Known;
use crate::endpoint::SECRET;
use crate::refusal::Refusal;
use crate::reply::json;
use crate::signed_url::{SIGNATURE, signed_file};
use crate::{Holder, Server, body};

const DEFAULT_SECS: u64 = 3600;
const LIFETIME_SECS_MAX: u64 = 7 * 24 * 3600;

/// A file to sign for.
#[derive(Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct SignedUrlRequest {
    /// The file's path as the task lists it, with any query parameters.
    file: String,
    /// The URL's lifetime in seconds. Defaults to one hour.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 604_800))]
    expires_in: Option<u64>,
}

/// A URL that needs no API key.
#[derive(Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
struct SignedUrl {
    /// The absolute URL. Changing or adding a query parameter invalidates the URL.
    url: String,
    /// When the URL stops working.
    expires_at: String,
}

/// Create an expiring URL for a file
///
/// The URL opens one file without an API key, also in a web page of another origin. The URL stops working when it expires, when
/// the task expires or is deleted, and within five seconds after the API key is revoked.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = super::paths::SIGNED_URLS, tag = "files", operation_id = "signed_url",
    request_body(content = SignedUrlRequest, example = json!({"file": "/v1/tasks/0197c0de-5000-70af-9ce6-0302e76e41a8/results/1/mesh.glb", "expires_in": 3600})),
    responses((status = 200, description = "The URL", body = SignedUrl))
))]
pub(super) async fn create(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    request: Request,
) -> Result<Response, Refusal> {
    let (mut parts, body) = request.into_parts();
    let origin = server.required_public_url(&parts)?;
    let body = body::read(&parts, body, &server.prompts, Holder::Key(caller.hash)).await?.bytes;
    let SignedUrlRequest { file, expires_in } = body::parse_with_whole_floats(&body)?;
    let secs = expires_in.unwrap_or(DEFAULT_SECS);
    if !(1..=LIFETIME_SECS_MAX).contains(&secs) {
        let rule = format!("must be from 1 to {LIFETIME_SECS_MAX} seconds (seven days)");
        return Err(Refusal::field(WrongField::new("expires_in", rule)));
    }
    let (path, query) = file.split_once('?').unwrap_or((&file, ""));
    let file = signed_file(path, query, server.app.now().0.div_ceil(1000) + secs)
        .map_err(|rule| Refusal::field(WrongField::new("file", rule)))?;
    parts.uri = file.resource.parse().map_err(|_invalid| no_such_file())?;
    check_query(&parts)?;
    let signature = server.app.sign_file(&caller, &file).await?.ok_or_else(no_such_file)?;
    let url = format!("{origin}{}&{SIGNATURE}={signature}", file.resource);
    let mut response = json(&SignedUrl { url, expires_at: timestamp(file.expires) });
    response.headers_mut().insert(CACHE_CONTROL, SECRET);
    Ok(response)
}

fn no_such_file() -> Refusal {
    let message = "there is no such task or result, or the task is in the trash: `GET /v1/tasks/{id}` lists a task's files";
    Refusal::not_found("no_result", message)
}
