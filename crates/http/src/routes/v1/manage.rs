//! Lists, cancels and deletes tasks, and shows what a key has used.

use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Path, Request, State};
use axum::http::header::CACHE_CONTROL;
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use axum::response::Response;
use sn17_app::Caller;
use sn17_core::index::OpenPosition;
#[cfg(feature = "openapi")]
use sn17_wire::v1::{Status, TaskBody, TaskPage};
use sn17_wire::v1::{TaskReply, Usage, WrongField, read_status};

use super::{answer, body_of, number, read_id, unknown_task};
use crate::Server;
use crate::access::Known;
use crate::endpoint::SECRET;
use crate::refusal::Refusal;
use crate::reply::{json, parameter};

/// Number of tasks on a page if the request does not say how many, and the largest.
const PAGE_TASKS: u64 = 20;
const PAGE_TASKS_MAX: u64 = 100;

/// The frozen `TaskPage`, whose tasks also say what they wait for.
#[derive(serde::Serialize)]
struct Page {
    tasks: Vec<TaskReply>,
    next_cursor: Option<String>,
}

/// List tasks
///
/// The key's tasks, the latest first. With `status` a page may have fewer than `limit`; `next_cursor` leads on.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = super::paths::TASKS, tag = "tasks", operation_id = "list",
    params(
        ("limit" = Option<u64>, Query, description = "The number of tasks on a page", minimum = 1, maximum = 100, example = 20),
        ("cursor" = Option<String>, Query, description = "`next_cursor` of the page before"),
        ("status" = Option<Status>, Query, description = "Only tasks of this status", example = "succeeded"),
    ),
    responses(
        (status = 200, description = "A page of tasks", body = TaskPage,
            headers(("link" = String, description = "The next page, with `rel=\"next\"`"))),
    )
))]
pub(super) async fn list(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, _) = request.into_parts();
    let limit = match parameter(&parts, "limit") {
        Some(text) => number("limit", &text, PAGE_TASKS_MAX)?,
        None => PAGE_TASKS,
    };
    let before = match parameter(&parts, "cursor") {
        Some(text) => {
            Some(read_cursor(&text).ok_or_else(|| wrong("cursor", "is none that a list has given"))?)
        }
        None => None,
    };
    let status = match parameter(&parts, "status") {
        Some(text) => {
            let names = "must be `queued`, `running`, `succeeded`, `failed` or `cancelled`";
            Some(read_status(&text).ok_or_else(|| wrong("status", names))?)
        }
        None => None,
    };
    let limit = usize::try_from(limit).unwrap_or(usize::MAX);
    let (found, next) = server.app.tasks(&caller, before, limit).await?;
    let tasks = found.iter().map(body_of).filter(|task| status.is_none_or(|status| task.status == status));
    let next_cursor = next.map(cursor);
    let mut response = json(&Page { tasks: tasks.collect(), next_cursor: next_cursor.clone() });
    if let Some(cursor) = next_cursor {
        let status =
            parameter(&parts, "status").map_or_else(String::new, |status| format!("&status={status}"));
        let link = format!("</v1/tasks?limit={limit}&cursor={cursor}{status}>; rel=\"next\"");
        if let Ok(link) = HeaderValue::try_from(link) {
            response.headers_mut().insert("link", link);
        }
    }
    Ok(response)
}

/// Cancel a task
///
/// Ends it without a result. A task that has ended stays as it is.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = super::paths::CANCEL, tag = "tasks", operation_id = "cancel",
    responses((status = 200, description = "The task", body = TaskBody))
))]
pub(super) async fn cancel(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path(id): Path<String>,
) -> Result<Response, Refusal> {
    let id = read_id(&id)?;
    server.app.cancel_task(&caller, id).await?;
    let details = server.app.task_details(&caller, id).await?.ok_or_else(unknown_task)?;
    Ok(answer(StatusCode::OK, &body_of(&details)))
}

/// Delete a task
///
/// Removes it with its prompt, its pictures and its splats. An open one is cancelled first.
#[cfg_attr(feature = "openapi", utoipa::path(
    delete, path = super::paths::TASK, tag = "tasks", operation_id = "delete",
    responses((status = 204, description = "It is gone"))
))]
pub(super) async fn delete(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path(id): Path<String>,
) -> Result<Response, Refusal> {
    if !server.app.delete_task(&caller, read_id(&id)?).await? {
        return Err(unknown_task());
    }
    let mut response = Response::new(Body::empty());
    *response.status_mut() = StatusCode::NO_CONTENT;
    Ok(response)
}

/// Look at the limits of the key
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = super::paths::USAGE, tag = "account", operation_id = "usage",
    responses((status = 200, description = "The key's limits, and how much of them is used", body = Usage))
))]
pub(super) async fn usage(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
) -> Result<Response, Refusal> {
    let storage = Some(server.app.storage(&caller).await?);
    let mut response = json(&Usage { storage, ..server.app.usage(&caller).await? });
    response.headers_mut().insert(CACHE_CONTROL, SECRET);
    Ok(response)
}

/// Adds what is left of the key's limits to an answer (draft-ietf-httpapi-ratelimit-headers).
pub(super) async fn say_limits(server: &Server, caller: &Caller, headers: &mut HeaderMap) {
    // The task is accepted by now, so an error here is none of the client's.
    let Ok(usage) = server.app.usage(caller).await else { return };
    let (mut policies, mut left) = (Vec::new(), Vec::new());
    for limit in usage.limits {
        let (Some(most), Some(used)) = (limit.limit, limit.used) else { continue };
        let window = if limit.name == "hour" { 3600 } else { 86_400 };
        policies.push(format!("\"{}\";q={most};w={window}", limit.name));
        let remaining = most.saturating_sub(used);
        left.push(format!("\"{}\";r={remaining};t={}", limit.name, limit.resets_in_secs));
    }
    for (name, items) in [("ratelimit-policy", policies), ("ratelimit", left)] {
        if !items.is_empty()
            && let Ok(value) = HeaderValue::try_from(items.join(", "))
        {
            headers.insert(name, value);
        }
    }
}

/// A place in the list as text.
fn cursor(position: OpenPosition) -> String {
    format!("{}.{}", position.created.0, position.task)
}

fn read_cursor(text: &str) -> Option<OpenPosition> {
    let (created, task) = text.split_once('.')?;
    Some(OpenPosition { created: sn17_core::UnixMs(created.parse().ok()?), task: task.parse().ok()? })
}

fn wrong(parameter: &str, detail: &str) -> Refusal {
    Refusal::field(WrongField { pointer: format!("?{parameter}"), detail: detail.to_owned() })
}
