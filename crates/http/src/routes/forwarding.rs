//! Decides which requests an edge serves itself, and which it forwards to the stack.

use std::sync::Arc;

use axum::body::{Body, HttpBody as _};
use axum::extract::{Request, State};
use axum::http::header::CONTENT_TYPE;
use axum::http::request::Parts;
use axum::http::{HeaderName, HeaderValue};
use axum::response::{IntoResponse as _, Response};
use axum::routing::MethodFilter;
use bytes::Bytes;
use futures_util::{StreamExt as _, stream};
use serde_json::Value;
use sn17_app::Caller;
use sn17_wire::client::read_json;

use super::methods::{Handle, handle};
use crate::body::{BodyError, announced_bytes};
use crate::endpoint::Access;
use crate::refusal::{JSON, Refusal};
use crate::{Holder, Reserved, Server};

/// Routes that need rights which an edge lacks: they write API keys or the list of miners, change the library's files, or
/// use a queue. The storage counter of a kept task shares its partition with the API key, so IAM cannot allow it alone.
/// The batch routes here make more calls to the table than an edge platform allows for one request.
/// An edge does not contain the list reader.
const AT_THE_STACK: &[(MethodFilter, &str)] = &[
    (MethodFilter::POST, "/v1/login"),
    (MethodFilter::POST, "/join"),
    (MethodFilter::POST, "/originals/{task}"),
    (MethodFilter::POST, "/v1/tasks/{id}/keep"),
    (MethodFilter::DELETE, "/v1/tasks/{id}"),
    (MethodFilter::POST, "/v1/tasks/{id}/trash"),
    (MethodFilter::POST, "/v1/tasks/{id}/restore"),
    (MethodFilter::POST, "/v1/tasks/{id}/purge"),
    (MethodFilter::POST, "/v1/lists"),
    (MethodFilter::GET, "/v1/batches"),
    (MethodFilter::POST, "/v1/batches"),
    (MethodFilter::DELETE, "/v1/batches/{batch}"),
    (MethodFilter::POST, "/v1/batches/{batch}/rows"),
    (MethodFilter::POST, "/v1/batches/{batch}/cancel"),
    (MethodFilter::POST, "/v1/batches/{batch}/retry"),
];
/// The one route that an edge forwards when its memory is short.
pub(super) const SUBMIT_RESULTS_PATH: &str = "/SubmitResults";
/// The reasons for which an edge refuses a download that the stack can serve.
const BEYOND_AN_EDGE: [&str; 2] = ["conversion_size", "no_meshes"];
/// The largest JSON body that is searched for an image. A larger body is forwarded unread.
const INSPECTED_BYTES_MAX: usize = 64 << 10;
/// The largest JSON body that `CloudFront` passes on to Lambda (`BodyLimit` in `template.yaml`). A form may have three quarters
/// of that.
const STACK_BODY_BYTES_MAX: u64 = (6 << 20) - (64 << 10);
/// The end of the access key id with which an edge has just read the table. A key rotation waits for it to change.
const ACCESS_KEY: HeaderName = HeaderName::from_static("x-sn17-access-key");

/// The access check and the handler of a route on this host.
pub(super) fn arrange(
    server: &Server,
    (method, path): (MethodFilter, &str),
    access: Access,
    local: Handle,
) -> (Access, Handle) {
    if server.options.upstream.is_none() {
        return (access, local);
    }
    if matches!(access, Access::Operator) || AT_THE_STACK.contains(&(method, path)) {
        return (Access::Forwarded, handle(forward_request));
    }
    if path == "/readyz" {
        return (access, wrap(local, readiness));
    }
    match access {
        Access::ClientWithTask if method == MethodFilter::POST => (access, wrap(local, create_task)),
        Access::Client | Access::File | Access::Public if method == MethodFilter::GET => {
            (access, wrap(local, download))
        }
        Access::Anyone
        | Access::Public
        | Access::Client
        | Access::File
        | Access::ClientWithTask
        | Access::Generator
        | Access::Hotkey
        | Access::Operator
        | Access::Forwarded => (access, local),
    }
}

fn wrap<F>(local: Handle, wrapper: fn(Handle, Request, Arc<Server>) -> F) -> Handle
where
    F: Future<Output = Result<Response, Refusal>> + Send + 'static,
{
    Arc::new(move |request, server| {
        let response = wrapper(Arc::clone(&local), request, server);
        Box::pin(async move { response.await.into_response() })
    })
}

async fn forward_request(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let (parts, body) = request.into_parts();
    forward(&server, parts, body).await
}

async fn forward(server: &Server, parts: Parts, body: Body) -> Result<Response, Refusal> {
    let upstream = server.options.upstream.as_ref().ok_or_else(|| Refusal::internal("upstream"))?;
    // CloudFront refuses such a request during the upload, which an edge may see only as a lost connection.
    if length_as_json(&parts).is_some_and(|length| length > STACK_BODY_BYTES_MAX) {
        let bytes_max = if is_form(&parts) { STACK_BODY_BYTES_MAX / 4 * 3 } else { STACK_BODY_BYTES_MAX };
        return Err(Refusal::too_large(format!(
            "body is larger than {bytes_max} bytes; if it has an image, scale the image down, or send its URL to /v1/tasks"
        )));
    }
    upstream.forward(parts, body).await
}

/// Whether an edge that is short of memory can leave this request to the stack.
pub(super) fn is_forwardable_submission(server: &Server, parts: &Parts) -> bool {
    server.options.upstream.is_some()
        && parts.uri.path() == SUBMIT_RESULTS_PATH
        && announced_bytes(&parts.headers).is_some_and(|bytes| bytes <= STACK_BODY_BYTES_MAX)
}

/// The nonce must be unused, because the stack records it.
pub(super) async fn forward_submission(
    server: &Server,
    mut parts: Parts,
    body: Body,
) -> Result<Response, Refusal> {
    tracing::info!("memory is short, so a submission goes to the stack");
    // Lambda would encode a body of another type in base64, which may not fit.
    parts.headers.insert(CONTENT_TYPE, JSON);
    forward(server, parts, body).await
}

async fn readiness(local: Handle, request: Request, server: Arc<Server>) -> Result<Response, Refusal> {
    let hint = server.options.access_key_hint.as_deref().and_then(|hint| HeaderValue::from_str(hint).ok());
    let mut response = local(request, server).await;
    response.headers_mut().extend(hint.map(|hint| (ACCESS_KEY, hint)));
    Ok(response)
}

/// Tries the edge first, which serves every stored file and every small conversion.
async fn download(local: Handle, request: Request, server: Arc<Server>) -> Result<Response, Refusal> {
    let (parts, body) = request.into_parts();
    let response = local(Request::from_parts(parts.clone(), body), Arc::clone(&server)).await;
    let refusal = response.extensions().get::<Refusal>();
    if refusal.is_some_and(|refusal| BEYOND_AN_EDGE.contains(&refusal.reason)) {
        return forward(&server, parts, Body::empty()).await;
    }
    Ok(response)
}

/// Forwards a task that needs moderation or may have an image. The stack can scale photos and fetch URLs.
async fn create_task(local: Handle, request: Request, server: Arc<Server>) -> Result<Response, Refusal> {
    let (parts, body) = request.into_parts();
    // An edge may not write settings, which the first task of an on-demand network does.
    if server.app.switches().await?.moderated || server.app.lacks_library_settings().await? {
        return forward(&server, parts, body).await;
    }
    if only_fits_an_edge(&parts, server.app.policy().tasks.image_bytes_max as u64) {
        return Ok(local(Request::from_parts(parts, body), server).await);
    }
    if is_form(&parts) {
        return forward(&server, parts, body).await;
    }
    let (may_have_image, body, memory) = inspect(&server, &parts, body).await?;
    if may_have_image {
        return forward(&server, parts, body).await;
    }
    // The handler reserves its own.
    drop(memory);
    Ok(local(Request::from_parts(parts, body), server).await)
}

pub(super) fn is_form(parts: &Parts) -> bool {
    let content_type = parts.headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok());
    content_type.is_some_and(|value| value.trim_start().to_ascii_lowercase().starts_with("multipart/"))
}

/// The announced length as Lambda counts it: a form is encoded in base64.
fn length_as_json(parts: &Parts) -> Option<u64> {
    let length = announced_bytes(&parts.headers)?;
    Some(if is_form(parts) { length.saturating_mul(4).div_ceil(3) } else { length })
}

/// Whether a body is too large for Lambda, but may hold images that need no scaling.
fn only_fits_an_edge(parts: &Parts, image_bytes_max: u64) -> bool {
    let one_image = image_bytes_max.saturating_add(INSPECTED_BYTES_MAX as u64).saturating_mul(4).div_ceil(3);
    length_as_json(parts).is_some_and(|length| {
        length > STACK_BODY_BYTES_MAX && (length <= one_image || parts.uri.path().ends_with("/batch"))
    })
}

/// Reads the start of a JSON body. Returns whether the body may have an image, the whole body, and the memory of its start.
async fn inspect(server: &Server, parts: &Parts, body: Body) -> Result<(bool, Body, Reserved), Refusal> {
    let holder = parts.extensions.get::<Caller>().map_or(Holder::Unknown, |caller| Holder::Key(caller.hash));
    let memory = server.prompts.take(holder, INSPECTED_BYTES_MAX).map_err(BodyError::NoMemory)?;
    if body.is_end_stream() {
        return Ok((false, body, memory));
    }
    let (mut chunks, mut start) = (body.into_data_stream(), Vec::new());
    while let Some(chunk) = chunks.next().await {
        let chunk = chunk.map_err(|_| BodyError::Broken)?;
        if start.len() + chunk.len() > INSPECTED_BYTES_MAX {
            let read = stream::iter([Ok(Bytes::from(start)), Ok(chunk)]);
            return Ok((true, Body::from_stream(read.chain(chunks)), memory));
        }
        start.extend_from_slice(&chunk);
    }
    let has_image = read_json::<Value>(&start).is_ok_and(|json| names_image(&json));
    Ok((has_image, Body::from(start), memory))
}

fn names_image(request: &Value) -> bool {
    let batch = request["tasks"].as_array().into_iter().flatten();
    batch.chain([request]).any(|task| !task["image"].is_null() || !task["views"].is_null())
}
