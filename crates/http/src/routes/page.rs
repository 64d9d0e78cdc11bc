//! The web page and its files.

use axum::body::Body;
use axum::extract::{Path, Request};
use axum::http::header::{
    ACCEPT, CACHE_CONTROL, CONTENT_ENCODING, CONTENT_SECURITY_POLICY, ETAG, REFERRER_POLICY,
    X_CONTENT_TYPE_OPTIONS,
};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use axum::response::Response;

use super::Route;
use super::client::prompt;
use super::methods::get;
use crate::etag::{entity_tag, is_known};
use crate::page::{self, ImageLimits, Kind};
use crate::refusal::Refusal;
use crate::{Routes, Server, gzip};

/// Browsers ask each time whether the page is still the same.
const ASKED_EACH_TIME: HeaderValue = HeaderValue::from_static("no-cache");
/// The files' addresses have the hash of their contents.
const FOR_EVER: HeaderValue = HeaderValue::from_static("public, max-age=31536000, immutable");

/// The largest body that the stack's functions accept. An edge forwards photos to them.
const STACK_BODY_BYTES_MAX: u64 = (6 << 20) - (64 << 10);
/// What a form may need besides its image.
const FORM_FIELDS_BYTES: u64 = 64 << 10;

/// The routes of the page's files; the page itself is at `/`.
pub(super) fn routes() -> Vec<Route> {
    vec![Route::anyone("/assets/{hash}/{name}", get(asset))]
}

/// Whether a request is of a browser, which asks for HTML.
pub(super) fn is_wanted(headers: &HeaderMap) -> bool {
    headers
        .get(ACCEPT)
        .and_then(|accept| accept.to_str().ok())
        .is_some_and(|accept| accept.contains("text/html"))
}

/// The page, or 304 if the browser has it.
pub(super) async fn answer(parts: &Parts, server: &Server) -> Response {
    let Server { app, options, .. } = server;
    let kind = if app.on_demand().is_some() { Kind::OnDemand } else { Kind::Competition };
    let contact = options.network.contact.as_deref().unwrap_or_default();
    let rules = &app.policy().tasks;
    let page = page::index(options.network.shown_name(), contact, rules.copies, kind, image_limits(server));
    let store_url = server.store_url().await;
    // Each encoding is a representation with its own tag.
    let encoding = if gzip::is_accepted(&parts.headers) { "gzip" } else { "" };
    let tag = entity_tag([&page, encoding].concat().as_bytes());
    let mut response = gzip::text_response(&parts.headers, gzip::HTML, &page);
    if is_known(&parts.headers, &tag) {
        *response.status_mut() = StatusCode::NOT_MODIFIED;
        *response.body_mut() = Body::empty();
        response.headers_mut().remove(CONTENT_ENCODING);
    }
    set_policy(&mut response, page::CONTENT_SECURITY_POLICY, store_url.as_deref());
    let headers = response.headers_mut();
    headers.insert(REFERRER_POLICY, HeaderValue::from_static("no-referrer"));
    headers.insert(CACHE_CONTROL, ASKED_EACH_TIME);
    if let Ok(tag) = HeaderValue::try_from(tag) {
        headers.insert(ETAG, tag);
    }
    safe(response)
}

/// Sets a content security policy that allows downloads from the blob store.
pub(super) fn set_policy(response: &mut Response, policy: &'static str, store_url: Option<&str>) {
    let value = HeaderValue::try_from(page::with_store(policy, store_url));
    let value = value.unwrap_or_else(|_| HeaderValue::from_static(policy));
    response.headers_mut().insert(CONTENT_SECURITY_POLICY, value);
}

fn image_limits(server: &Server) -> ImageLimits {
    let rules = &server.app.policy().tasks;
    let platform_bytes_max = match &server.options.body_limit {
        Some(limit) => Some(limit.bytes_max),
        None => (server.options.routes == Routes::Edge).then_some(STACK_BODY_BYTES_MAX),
    };
    // Lambda counts a form in base64.
    let form_bytes_max = platform_bytes_max.map_or(u64::MAX, |bytes| bytes / 4 * 3);
    let form_bytes_max = form_bytes_max.min(prompt::body_bytes_max(rules));
    ImageLimits {
        upload_bytes_max: form_bytes_max.saturating_sub(FORM_FIELDS_BYTES),
        side_max: rules.image_pixels_max,
    }
}

/// `GET /assets/{hash}/{name}`: a file of the page.
async fn asset(Path((hash, name)): Path<(String, String)>, request: Request) -> Result<Response, Refusal> {
    let asset = page::asset(&hash, &name)
        .ok_or_else(|| Refusal::not_found("unknown_path", "the web UI has been updated: reload the page"))?;
    let mut response = gzip::text_response(request.headers(), asset.media_type(), asset.content);
    let headers = response.headers_mut();
    headers.insert(CACHE_CONTROL, FOR_EVER);
    // The sorting worker is one of the files, and has a policy of its own.
    headers.insert(CONTENT_SECURITY_POLICY, HeaderValue::from_static(page::CONTENT_SECURITY_POLICY));
    Ok(safe(response))
}

/// Browsers take the file for what it says it is, and for nothing else.
pub(super) fn safe(mut response: Response) -> Response {
    response.headers_mut().insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    response
}
