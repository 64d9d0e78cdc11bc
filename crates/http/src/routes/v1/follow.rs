//! `GET /v1/tasks/{id}`.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use sn17_app::{Caller, CheckedCaller, TaskDetails};
use sn17_core::TaskId;
use sn17_core::state::TaskState;
use sn17_wire::client::ClientError;
#[cfg(feature = "openapi")]
use sn17_wire::v1::TaskReply;

use super::task_response::body_of;
use super::{answer, applied, number, preferred_wait, read_id, unknown_task};
use crate::access::Known;
use crate::limiter::Rule;
use crate::refusal::Refusal;
use crate::reply::parameter;
use crate::{Holder, Reserved, Server};

/// Seconds after which to retry a request that may not wait, because too many do.
const FOLLOW_RETRY_SECS: u64 = 5;
/// The most seconds that a client may ask for; a host may wait for less.
const WAIT_SECS_MAX: u64 = 3600;

/// Get a task
///
/// With `?wait=N` or `Prefer: wait=N`, the request first waits up to N seconds for the task to end.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = super::paths::TASK, tag = "tasks", operation_id = "task",
    params(
        ("wait" = Option<u64>, Query, description = "Waits up to this many seconds for the task to end. A host may have a lower limit", minimum = 0, maximum = 3600, example = 1),
        ("prefer" = Option<String>, Header, description = "`wait=N` waits up to N seconds for the task to end", example = "wait=1"),
    ),
    responses((status = 200, description = "The task", body = TaskReply))
))]
pub(super) async fn task(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, _) = request.into_parts();
    let limit = server.options.limits.get_status;
    if let Some(secs) = server.keys.count(Rule::GetStatus, limit, Some(caller.hash), server.app.now()) {
        return Err(Refusal::from(ClientError::KeyRate).retry_after(secs));
    }
    let id = read_id(&id)?;
    let longest = server.options.following.wait_secs_max;
    let asked = match parameter(&parts, "wait") {
        Some(text) if text != "0" => number("wait", &text, WAIT_SECS_MAX)?.min(longest),
        Some(_) | None => 0,
    };
    let preferred = preferred_wait(&parts.headers).map(|secs| secs.min(longest));
    let details = ended_within(&server, &caller, id, preferred.unwrap_or(asked)).await?;
    let mut response = answer(StatusCode::OK, &body_of(&details.ok_or_else(unknown_task)?));
    applied(&mut response, preferred);
    Ok(response)
}

/// The task once it has ended, or as it is after so many seconds or when the host stops. None if this caller has no such task.
/// The wait ends with the caller's key, and when that leaves the task's team.
pub(super) async fn ended_within(
    server: &Server,
    caller: &Caller,
    id: TaskId,
    secs: u64,
) -> Result<Option<TaskDetails>, Refusal> {
    let until = server.app.now().plus_secs(secs);
    let Some(mut details) = server.app.task_details(caller, id).await? else { return Ok(None) };
    if secs == 0 || details.task.state != TaskState::Open {
        return Ok(Some(details));
    }
    let _share = server.follow(caller)?;
    let mut checked = check_again(server, caller, &details).await?;
    while details.task.state == TaskState::Open && server.app.now() < until && !server.app.is_leaving() {
        // A task may end by the clock alone.
        let until = details.task.due_or(until).min(checked.until);
        let changed = server.app.task_after(&checked.caller, id, details.rev, until).await?;
        checked = check_again(server, caller, &details).await?;
        details = match changed {
            Some(details) => details,
            None => match server.app.task_details(&checked.caller, id).await? {
                Some(details) => details,
                None => return Ok(None),
            },
        };
    }
    Ok(Some(details))
}

/// The caller as it is by now, if it may still follow the task.
async fn check_again(
    server: &Server,
    caller: &Caller,
    details: &TaskDetails,
) -> Result<CheckedCaller, Refusal> {
    let checked = server.app.check_again(caller).await?.ok_or(ClientError::UnknownApiKey)?;
    if checked.caller.sees(&details.task) { Ok(checked) } else { Err(unknown_task()) }
}

impl Server {
    /// Reserves a place among the requests that follow a task.
    pub(super) fn follow(&self, caller: &Caller) -> Result<Reserved, Refusal> {
        self.followers.take(Holder::Key(caller.hash), 1).map_err(|shortage| {
            let message = "too many requests are waiting for tasks: poll without `wait`";
            Refusal::short_of(shortage, "followers", message, FOLLOW_RETRY_SECS)
        })
    }
}
