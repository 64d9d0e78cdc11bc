//! The web page and its files.

use axum::body::Body;
use axum::extract::{Path, Request};
use axum::http::header::{
    ACCEPT, CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE, ETAG, REFERRER_POLICY,
    X_CONTENT_TYPE_OPTIONS,
};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use axum::response::Response;
use sn17_app::{App, NetworkInfo};
use sn17_page::Kind;

use super::Route;
use super::methods::get;
use crate::etag::{entity_tag, is_known};
use crate::refusal::Refusal;

/// Browsers ask each time whether the page is still the same.
const ASKED_EACH_TIME: HeaderValue = HeaderValue::from_static("no-cache");
/// The files' addresses have the hash of their contents.
const FOR_EVER: HeaderValue = HeaderValue::from_static("public, max-age=31536000, immutable");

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
pub(super) fn answer(parts: &Parts, network: &NetworkInfo, app: &App) -> Response {
    let kind = if app.on_demand().is_some() { Kind::OnDemand } else { Kind::Competition };
    let contact = network.contact.as_deref().unwrap_or_default();
    let page = sn17_page::index(network.shown_name(), contact, app.policy().tasks.copies, kind);
    let tag = entity_tag(page.as_bytes());
    let is_known = is_known(&parts.headers, &tag);
    let mut response = Response::new(if is_known { Body::empty() } else { Body::from(page) });
    if is_known {
        *response.status_mut() = StatusCode::NOT_MODIFIED;
    }
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/html; charset=utf-8"));
    headers.insert(CONTENT_SECURITY_POLICY, HeaderValue::from_static(sn17_page::CONTENT_SECURITY_POLICY));
    headers.insert(REFERRER_POLICY, HeaderValue::from_static("no-referrer"));
    headers.insert(CACHE_CONTROL, ASKED_EACH_TIME);
    if let Ok(tag) = HeaderValue::try_from(tag) {
        headers.insert(ETAG, tag);
    }
    safe(response)
}

/// `GET /assets/{hash}/{name}`: a file of the page.
async fn asset(Path((hash, name)): Path<(String, String)>, _: Request) -> Result<Response, Refusal> {
    let asset = sn17_page::asset(&hash, &name)
        .ok_or_else(|| Refusal::not_found("unknown_path", "the page has been updated: load it again"))?;
    let mut response = Response::new(Body::from(asset.content));
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(asset.media_type()));
    headers.insert(CACHE_CONTROL, FOR_EVER);
    // The sorting worker is one of the files, and has a policy of its own.
    headers.insert(CONTENT_SECURITY_POLICY, HeaderValue::from_static(sn17_page::CONTENT_SECURITY_POLICY));
    Ok(safe(response))
}

/// Browsers take the file for what it says it is, and for nothing else.
pub(super) fn safe(mut response: Response) -> Response {
    response.headers_mut().insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    response
}
