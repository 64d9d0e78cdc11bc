//! Reads query parameters and writes JSON.

use std::borrow::Cow;

use axum::body::Body;
use axum::http::header::CONTENT_TYPE;
use axum::http::request::Parts;
use axum::response::Response;
use serde::Serialize;

use crate::refusal::JSON;

/// The first query parameter of this name.
pub(crate) fn parameter<'a>(parts: &'a Parts, name: &str) -> Option<Cow<'a, str>> {
    let query = parts.uri.query()?;
    let only = query.strip_prefix(name).and_then(|rest| rest.strip_prefix('='));
    if let Some(value) = only
        && !value.bytes().any(|byte| matches!(byte, b'%' | b'+' | b'&'))
    {
        // Nothing to search or to decode, as in nearly every query.
        return Some(Cow::Borrowed(value));
    }
    form_urlencoded::parse(query.as_bytes()).find(|(key, _)| key == name).map(|(_, value)| value)
}

/// The names of all query parameters.
pub(crate) fn parameter_names(parts: &Parts) -> Vec<Cow<'_, str>> {
    let query = parts.uri.query().unwrap_or_default();
    form_urlencoded::parse(query.as_bytes()).map(|(name, _)| name).collect()
}

pub(crate) fn json(body: &impl Serialize) -> Response {
    let body = serde_json::to_vec(body).expect("string keys and infallible fields always serialise");
    let mut response = Response::new(Body::from(body));
    response.headers_mut().insert(CONTENT_TYPE, JSON);
    response
}
