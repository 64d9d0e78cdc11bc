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
use sn17_app::{App, NetworkInfo};
use sn17_page::Kind;

use super::Route;
use super::methods::get;
use crate::etag::{entity_tag, is_known};
use crate::gzip;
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
    // Each encoding is a representation with its own tag.
    let encoding = if gzip::is_accepted(&parts.headers) { "gzip" } else { "" };
    let tag = entity_tag([&page, encoding].concat().as_bytes());
    let mut response = gzip::text_response(&parts.headers, gzip::HTML, &page);
    if is_known(&parts.headers, &tag) {
        *response.status_mut() = StatusCode::NOT_MODIFIED;
        *response.body_mut() = Body::empty();
        response.headers_mut().remove(CONTENT_ENCODING);
    }
    let headers = response.headers_mut();
    headers.insert(CONTENT_SECURITY_POLICY, HeaderValue::from_static(sn17_page::CONTENT_SECURITY_POLICY));
    headers.insert(REFERRER_POLICY, HeaderValue::from_static("no-referrer"));
    headers.insert(CACHE_CONTROL, ASKED_EACH_TIME);
    if let Ok(tag) = HeaderValue::try_from(tag) {
        headers.insert(ETAG, tag);
    }
    safe(response)
}

/// `GET /assets/{hash}/{name}`: a file of the page.
async fn asset(Path((hash, name)): Path<(String, String)>, request: Request) -> Result<Response, Refusal> {
    let asset = sn17_page::asset(&hash, &name)
        .ok_or_else(|| Refusal::not_found("unknown_path", "the page has been updated: load it again"))?;
    let mut response = gzip::text_response(request.headers(), asset.media_type(), asset.content);
    let headers = response.headers_mut();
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
