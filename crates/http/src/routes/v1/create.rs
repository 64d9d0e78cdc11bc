//! `POST /v1/tasks`.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::header::LOCATION;
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use axum::response::Response;
use serde_json::Value;
use sn17_app::{AddTask, Caller, FileKind};
use sn17_core::TaskId;
use sn17_wire::v1::{CreateTask, WrongField};
#[cfg(feature = "openapi")]
use sn17_wire::v1::{CreateTaskBody, CreateTaskForm, TaskReply};

use super::task_response::body_of;
use super::{answer, applied, follow, manage, preferred_wait, unknown_task};
use crate::access::Known;
use crate::refusal::Refusal;
use crate::routes::client::prompt::{self, Fields};
use crate::{Holder, Reserved, Server};

/// Maximum length of an `Idempotency-Key` in bytes.
const KEY_BYTES_MAX: usize = 255;
/// Maximum length of a webhook's URL in bytes.
const WEBHOOK_BYTES_MAX: usize = 2000;
/// The same for a presigned URL, which may have a session token of some kilobytes.
const PRESIGNED_BYTES_MAX: usize = 6000;

/// Create a task
///
/// Creates a task and returns it. With `Prefer: wait=N`, the request first waits up to N seconds for the task to end.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = super::paths::TASKS, tag = "tasks", operation_id = "create",
    params(
        ("idempotency-key" = Option<String>, Header, description = "Makes the request safe to repeat: a request with the same key returns the same task. A key expires with \
         its task", min_length = 1, max_length = 255),
        ("prefer" = Option<String>, Header, description = "`wait=N` waits up to N seconds for the task to end", example = "wait=1"),
    ),
    request_body(description = "A text or image prompt", content(
        (CreateTaskBody = "application/json", example = json!({"prompt": "a red wooden robot", "results": 4})),
        (CreateTaskForm = "multipart/form-data"),
    )),
    responses(
        (status = 202, description = "The new task", body = TaskReply,
            headers(("location" = String, description = "The task's URL"), ("ratelimit" = String, description = "The API key's remaining quota")),
            links(("task" = (operation_id = "task", parameters(("id" = "$response.body#/id")))),
                  ("cancel" = (operation_id = "cancel", parameters(("id" = "$response.body#/id")))))),
    )
))]
pub(super) async fn create(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, body) = request.into_parts();
    let idempotency_key = idempotency_key(&parts.headers)?;
    let id = {
        // The memory of the prompt is held until the task is stored.
        let (task, _share) =
            prompt::read(&server, &parts, body, Holder::Key(caller.hash), Fields::V1, &mut None).await?;
        accept(&server, &caller, AddTask { idempotency_key, ..task }).await?
    };
    accepted(&server, &caller, &parts, id).await
}

/// The answer to a request whose task has been stored.
pub(super) async fn accepted(
    server: &Arc<Server>,
    caller: &Caller,
    parts: &Parts,
    id: TaskId,
) -> Result<Response, Refusal> {
    if let Ok(name) = server.own_name(parts) {
        server.app.enter_cluster(&name).await;
    }
    let wait = preferred_wait(&parts.headers).map(|secs| secs.min(server.options.following.wait_secs_max));
    // The task is accepted: if it cannot be waited for, the client still learns of it.
    let details = match follow::ended_within(server, caller, id, wait.unwrap_or(0)).await {
        Ok(details) => details,
        Err(_) => follow::ended_within(server, caller, id, 0).await?,
    };
    let body = body_of(&details.ok_or_else(unknown_task)?);
    let mut response = answer(StatusCode::ACCEPTED, &body);
    if let Ok(url) = HeaderValue::try_from(&body.url) {
        response.headers_mut().insert(LOCATION, url);
    }
    applied(&mut response, wait);
    manage::say_limits(server, caller, response.headers_mut()).await;
    Ok(server.about(Some(id), response))
}

/// Reads and checks one of the tasks in a larger JSON body. `memory` grows if the task's image must be fetched.
pub(super) async fn read_task(
    server: &Server,
    headers: &HeaderMap,
    task: Value,
    memory: &mut Reserved,
    sender: Holder,
) -> Result<AddTask, Refusal> {
    server.check_request(headers, CreateTask::of(task)?, memory, sender).await
}

/// Adds the task that a client wishes for, if its addresses may be called.
pub(super) async fn accept(server: &Server, caller: &Caller, task: AddTask) -> Result<TaskId, Refusal> {
    let wrong = |field| move |detail: String| Refusal::field(WrongField::new(field, detail));
    if let Some(url) = &task.webhook {
        check_url(server, url, WEBHOOK_BYTES_MAX).map_err(wrong("webhook"))?;
    }
    for delivery in &task.deliveries {
        FileKind::named(&delivery.file)
            .and_then(|_| check_url(server, &delivery.url, PRESIGNED_BYTES_MAX))
            .map_err(wrong("deliver"))?;
    }
    Ok(server.app.add_task(caller, task).await?)
}

/// Whether a client may name this URL.
fn check_url(server: &Server, url: &str, bytes_max: usize) -> Result<(), String> {
    let is_absolute = url.starts_with("https://") || url.starts_with("http://");
    if !is_absolute || url.len() > bytes_max {
        return Err(format!("must be a URL that begins with `https://`, of at most {bytes_max} bytes"));
    }
    server.app.check_webhook(url)
}

/// The name that makes a request one that can be repeated. It is a quoted string by the draft; most clients send it bare.
pub(super) fn idempotency_key(headers: &HeaderMap) -> Result<Option<String>, Refusal> {
    let Some(value) = headers.get("idempotency-key") else { return Ok(None) };
    let text = value.to_str().unwrap_or_default().trim();
    let text = text.strip_prefix('"').and_then(|text| text.strip_suffix('"')).unwrap_or(text);
    if text.is_empty() || text.len() > KEY_BYTES_MAX {
        let message =
            format!("`Idempotency-Key` must be 1 to {KEY_BYTES_MAX} visible characters, such as a UUID");
        return Err(Refusal::bad_request("repeat_key", message));
    }
    Ok(Some(text.to_owned()))
}
