//! Proxies a request from an edge to the stack. Both bodies are streamed.

use std::future::ready;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use axum::body::Body;
use axum::extract::Request;
use axum::http::header::{ACCEPT_ENCODING, CONNECTION, CONTENT_LENGTH, LOCATION};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode};
use axum::response::Response;
use futures_util::future::BoxFuture;
use futures_util::stream::{self, abortable};
use futures_util::{StreamExt as _, TryStreamExt as _};
use sn17_app::PublicUrl;

use crate::body::BodyError;
use crate::refusal::Refusal;

/// Marks a forwarded request, so that an edge never forwards it again.
const FORWARDED_BY_EDGE: HeaderName = HeaderName::from_static("x-sn17-edge");
/// When a miner's request reached the edge, in Unix milliseconds. Lambda gets a request only after the whole upload.
pub(crate) const ARRIVED_AT_EDGE: HeaderName = HeaderName::from_static("x-sn17-edge-arrival");
/// The id under which the stack has logged a request. `x-request-id` is the edge's.
const STACK_REQUEST_ID: HeaderName = HeaderName::from_static("x-sn17-stack-request-id");
const RETRY_SECS: u64 = 5;
/// Headers that describe one connection (RFC 9110, 7.6.1).
const HOP_BY_HOP: [&str; 8] = [
    "alt-svc",
    "connection",
    "keep-alive",
    "proxy-connection",
    "te",
    "trailer",
    "transfer-encoding",
    "upgrade",
];
/// Prefixes of the request headers that are meant for the edge or its platform.
const FOR_THE_EDGE: [&str; 9] =
    ["cdn-loop", "cf-", "cookie", "expect", "forwarded", "host", "proxy-", "spin-", "x-forwarded-"];

type SendFn = dyn Fn(Request) -> BoxFuture<'static, Result<Response, String>> + Send + Sync;

/// The stack behind an edge.
#[derive(Clone)]
pub struct Upstream {
    url: PublicUrl,
    send: Arc<SendFn>,
}

impl Upstream {
    /// `send` is the platform's HTTP client. It gets an absolute URL, and MUST NOT follow redirects, which would take the
    /// caller's key to another host.
    pub fn new(
        url: PublicUrl,
        send: impl Fn(Request) -> BoxFuture<'static, Result<Response, String>> + Send + Sync + 'static,
    ) -> Self {
        Self { url, send: Arc::new(send) }
    }

    /// Returns the stack's response, whatever its status.
    pub(crate) async fn forward(&self, parts: Parts, body: Body) -> Result<Response, Refusal> {
        let mut request = self.outgoing(parts)?;
        // Platforms hand over an empty stream for a request without a body, which must not become a chunked one.
        let mut chunks = body.into_data_stream().try_skip_while(|chunk| ready(Ok(chunk.is_empty())));
        let first = chunks.try_next().await.map_err(|_| BodyError::Broken)?;
        let has_body = first.is_some() && !request.method().is_safe();
        if !has_body {
            // CloudFront and `fetch` reject a GET with a body, which no route reads anyway.
            request.headers_mut().remove(CONTENT_LENGTH);
        }
        let is_broken = Arc::new(AtomicBool::new(false));
        let breaks = Arc::clone(&is_broken);
        let chunks = chunks.inspect_err(move |_| breaks.store(true, Ordering::Relaxed));
        let (chunks, upload) = abortable(stream::iter(first.map(Ok)).chain(chunks));
        let body = if has_body { Body::from_stream(chunks) } else { Body::empty() };
        let sent = (self.send)(request.map(|()| body)).await;
        // After an early error response, the router drains the body. The platform's client must stop reading it first.
        upload.abort();
        if is_broken.load(Ordering::Relaxed) {
            return Err(BodyError::Broken.into());
        }
        let mut response = sent.map_err(|error| {
            tracing::error!(stack = %self.url, error, "cannot reach the stack");
            let message = "this edge cannot reach the stack that serves this request; try again later";
            Refusal::busy("stack_unreachable", message, RETRY_SECS)
        })?;
        self.adapt_response(response.headers_mut());
        Ok(response)
    }

    fn outgoing(&self, parts: Parts) -> Result<Request<()>, Refusal> {
        if parts.headers.contains_key(FORWARDED_BY_EDGE) {
            let message = "an edge forwarded this request to an edge; the operator must set SN17_STACK_URL to the stack's output Url";
            return Err(Refusal::new(StatusCode::LOOP_DETECTED, "forwarding_loop", message));
        }
        let path = parts.uri.path_and_query().map_or("/", |path| path.as_str());
        let mut request = Request::new(());
        *request.uri_mut() = format!("{}{path}", self.url).parse().map_err(|_| Refusal::internal("link"))?;
        *request.method_mut() = parts.method;
        *request.headers_mut() = parts.headers;
        let headers = request.headers_mut();
        remove_hop_by_hop(headers);
        let is_for_edge =
            |name: &&HeaderName| FOR_THE_EDGE.iter().any(|start| name.as_str().starts_with(start));
        for name in headers.keys().filter(is_for_edge).cloned().collect::<Vec<_>>() {
            headers.remove(name);
        }
        // workerd decompresses a response but keeps its `Content-Encoding` and `Content-Length`.
        headers.insert(ACCEPT_ENCODING, HeaderValue::from_static("identity"));
        headers.insert(FORWARDED_BY_EDGE, HeaderValue::from_static("1"));
        Ok(request)
    }

    fn adapt_response(&self, headers: &mut HeaderMap) {
        remove_hop_by_hop(headers);
        if let Some(id) = headers.remove("x-request-id") {
            headers.insert(STACK_REQUEST_ID, id);
        }
        // A link to the stack becomes a link to the edge. A link to the bucket stays.
        let location = headers.get(LOCATION).and_then(|location| location.to_str().ok());
        let path = location.and_then(|location| location.strip_prefix(self.url.as_str()));
        let path = path.filter(|path| path.starts_with('/') && !path.starts_with("//"));
        if let Some(path) = path.and_then(|path| HeaderValue::from_str(path).ok()) {
            headers.insert(LOCATION, path);
        }
    }
}

impl std::fmt::Debug for Upstream {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "Upstream({})", self.url)
    }
}

fn remove_hop_by_hop(headers: &mut HeaderMap) {
    let lists = headers.get_all(CONNECTION).iter().filter_map(|list| list.to_str().ok());
    let named: Vec<HeaderName> =
        lists.flat_map(|list| list.split(',')).filter_map(|name| name.trim().parse().ok()).collect();
    for name in named.into_iter().chain(HOP_BY_HOP.map(HeaderName::from_static)) {
        headers.remove(name);
    }
}
