//! Middleware for every request and every response.

use std::sync::Arc;

use axum::body::Body;
use axum::extract::Request;
use axum::http::header::{
    ACCESS_CONTROL_ALLOW_HEADERS, ACCESS_CONTROL_ALLOW_METHODS, ACCESS_CONTROL_ALLOW_ORIGIN,
    ACCESS_CONTROL_EXPOSE_HEADERS, ACCESS_CONTROL_MAX_AGE, ACCESS_CONTROL_REQUEST_HEADERS,
    ACCESS_CONTROL_REQUEST_METHOD, CACHE_CONTROL, VARY,
};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode};
use axum::response::{IntoResponse as _, Response};
use sn17_teams::model::miner::IDENTITY_HEADER;
use tracing::Instrument as _;

use crate::body::check_announced;
use crate::endpoint::Endpoint;
use crate::metrics::RouteMetrics;
use crate::observer::{Refused, RequestId, Served, TaskLabel, VerdictLabel, named_task};
use crate::refusal::Refusal;
use crate::routes::methods::Handle;
use crate::{PlatformLimit, Server, access, linger};

/// Largest header block, names and values, in bytes.
pub(crate) const HEADER_BYTES_MAX: usize = 16 << 10;
/// Every origin, or every header.
const ANY: HeaderValue = HeaderValue::from_static("*");
/// The response header with the request's id, which is also in the logs.
const REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");

/// Serves one request: limits its size and its headers, answers preflights, words a refusal for its surface, and adds
/// an id, metrics and a trace.
///
/// It is no `async fn`, whose future would have room for its arguments twice. This one stays below the kilobyte above which
/// an allocation is expensive.
pub(crate) fn attend(
    server: Arc<Server>,
    route: Endpoint,
    metrics: Arc<RouteMetrics>,
    mut request: Request,
    handle: Handle,
) -> impl Future<Output = Response> + Send {
    let arrived = server.app.now();
    let request_id = RequestId::new(server.app.random());
    if route.body_bytes_max > 0 {
        request.extensions_mut().insert(route);
    }
    let method = method_label(request.method());
    // Spans take a fifth of the time of a small request, so they exist only at the debug level. Failures are logged
    // with the id anyway.
    let span = tracing::debug_span!(
        "request",
        request.id = request_id.as_str(),
        http.route = route.label,
        http.method = method,
    );
    let (request, rest) = linger::watch(request);
    let (mut parts, body) = request.into_parts();
    // In a box, which adds less to the future.
    let named = server.options.observer.as_ref().and_then(|_| named_task(&parts)).map(Box::new);
    async move {
        let mut response = match admit(&server, &route, &mut parts).await {
            Ok(()) => {
                let answer = handle(Request::from_parts(parts, body), Arc::clone(&server));
                let answer = answer.instrument(span.clone());
                answer.await
            }
            Err(refused) => refused,
        };
        let verdict = response.extensions_mut().remove::<VerdictLabel>().map(|VerdictLabel(label)| label);
        if let Some(verdict) = verdict {
            server.metrics.submitted(verdict);
        }
        let mut refused = None;
        if let Some(refusal) = response.extensions_mut().remove::<Refusal>() {
            let invariant = Some(refusal.invariant).filter(|invariant| !invariant.is_empty());
            refused = Some(Refused { reason: refusal.reason, invariant });
            server.metrics.refused(route.label, &refusal, arrived);
            if refusal.status.is_server_error() {
                tracing::warn!(
                    request.id = request_id.as_str(),
                    http.route = route.label,
                    reason = refusal.reason,
                    "failed"
                );
            } else {
                tracing::debug!(parent: &span, reason = refusal.reason, "refused");
            }
            let identity = response.headers_mut().remove(IDENTITY_HEADER);
            response = refusal.render(route.surface);
            if let Some(identity) = identity {
                response.headers_mut().insert(IDENTITY_HEADER, identity);
            }
        }
        let headers = response.headers_mut();
        if let Ok(id) = HeaderValue::from_str(request_id.as_str()) {
            headers.insert(REQUEST_ID, id);
        }
        if route.surface.is_for_pages() {
            // Pages of any origin may read all of it. Browsers allow that where no cookies are sent.
            headers.insert(ACCESS_CONTROL_ALLOW_ORIGIN, ANY);
            headers.insert(ACCESS_CONTROL_EXPOSE_HEADERS, ANY);
        }
        if let Some(cache) = route.access.cache_control() {
            headers.entry(CACHE_CONTROL).or_insert(cache);
        }
        let status = response.status().as_u16();
        let duration_ms = server.app.now().ms_since(arrived);
        server.metrics.answered(&metrics, route.label, method, status, duration_ms);
        if let Some(observer) = &server.options.observer {
            let labelled = response.extensions_mut().remove::<TaskLabel>().map(|TaskLabel(task)| task);
            let (request, task, route) = (request_id, labelled.or(named.map(|task| *task)), route.label);
            observer.tell(&Served {
                request,
                task,
                route,
                method,
                status,
                duration_ms,
                refusal: refused,
                verdict,
            });
        }
        tracing::debug!(parent: &span, http.status = status, duration_ms, "answered");
        if status >= 400
            && let Some(rest) = rest
        {
            rest.discard(|| server.app.now()).await;
        }
        response
    }
}

/// Lets a request through to its handler, or answers it without.
async fn admit(server: &Server, route: &Endpoint, parts: &mut Parts) -> Result<(), Response> {
    if let Some(response) = answer_at_once(server, route, parts) {
        return Err(response);
    }
    access::check(server, route.access, parts).await.map_err(Refusal::into_response)?;
    if !server.is_switched(&parts.method) {
        return Ok(());
    }
    Box::pin(server.check_switches(route.access)).await.map_err(Refusal::into_response)
}

/// The answer to a preflight, and to a request that is too large, whoever has sent it.
fn answer_at_once(server: &Server, route: &Endpoint, parts: &Parts) -> Option<Response> {
    if let Some(limit) = &server.options.body_limit
        && check_announced(&parts.headers, limit.bytes_max).is_err()
    {
        return Some(above_platform(limit).into_response());
    }
    if header_bytes(&parts.headers) > HEADER_BYTES_MAX {
        let message = format!("headers have more than {HEADER_BYTES_MAX} bytes");
        let status = StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE;
        return Some(Refusal::new(status, "headers_too_large", message).upholding("IN-1").into_response());
    }
    (route.surface.is_for_pages() && is_preflight(parts)).then(|| preflight(&parts.headers))
}

/// Refuses a request that the platform would reject with a message of its own, and says where to send it instead.
fn above_platform(limit: &PlatformLimit) -> Refusal {
    let bytes_max = limit.bytes_max;
    let way_out = match &limit.edge {
        Some(edge) => format!("send larger requests to {edge}"),
        None => "this network has no other host for larger requests".to_owned(),
    };
    let message =
        format!("AWS Lambda takes at most 6 MiB a request, and a body of {bytes_max} bytes; {way_out}");
    Refusal::new(StatusCode::PAYLOAD_TOO_LARGE, "platform_limit", message).upholding("IN-1")
}

fn header_bytes(headers: &HeaderMap) -> usize {
    headers.iter().map(|(name, value)| name.as_str().len() + value.len()).sum()
}

fn is_preflight(parts: &Parts) -> bool {
    parts.method == Method::OPTIONS && parts.headers.contains_key(ACCESS_CONTROL_REQUEST_METHOD)
}

/// Answers a preflight: pages of any origin may use these routes, with whatever headers they or their libraries send.
fn preflight(asked: &HeaderMap) -> Response {
    let mut response = Response::new(Body::empty());
    *response.status_mut() = StatusCode::NO_CONTENT;
    let headers = response.headers_mut();
    headers.insert(ACCESS_CONTROL_ALLOW_METHODS, HeaderValue::from_static("GET, POST, PATCH, DELETE"));
    // A `*` would not allow `authorization`.
    if let Some(names) = asked.get(ACCESS_CONTROL_REQUEST_HEADERS) {
        headers.insert(ACCESS_CONTROL_ALLOW_HEADERS, names.clone());
    }
    headers.insert(VARY, HeaderValue::from_static("access-control-request-headers"));
    headers.insert(ACCESS_CONTROL_MAX_AGE, HeaderValue::from_static("86400"));
    response
}

/// The method's label in metrics. Clients can invent methods, so all unusual ones share a label.
fn method_label(method: &Method) -> &'static str {
    match *method {
        Method::GET => "GET",
        Method::POST => "POST",
        Method::PUT => "PUT",
        Method::DELETE => "DELETE",
        Method::HEAD => "HEAD",
        Method::OPTIONS => "OPTIONS",
        _ => "other",
    }
}
