//! `GET /v1/tasks/{id}/events`: the task at each change, as server-sent events.

use std::convert::Infallible;
use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Path, Request, State};
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE};
use axum::http::{HeaderValue, StatusCode};
use axum::response::Response;
use futures_util::stream;
use sn17_app::{Caller, TaskDetails};
use sn17_core::state::TaskState;
use sn17_core::{TaskId, UnixMs};
#[cfg(feature = "openapi")]
use sn17_wire::v1::TaskEvent;

use super::task_response::body_of;
use super::{read_id, unknown_task};
use crate::access::Known;
use crate::etag::entity_tag;
use crate::refusal::Refusal;
use crate::{Reserved, Server};

/// How often something is sent at least, in seconds, so that nobody on the way takes the connection for dead.
const SILENCE_SECS_MAX: u64 = 15;
/// How often the place in line and the miners' states are looked up, in seconds: they change without the task.
const LINE_SECS: u64 = 2;
/// The first line: how long clients wait before they connect again, in milliseconds.
const RETRY: &str = "retry: 1000\n\n";

/// Stream a task's events
///
/// Sends the task's current state, and then every change. The stream closes when the task ends or the host's time limit is
/// reached. Reconnect with `Last-Event-ID` to miss no change. The response is 204 if the task has ended and the client has its
/// last event.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = super::paths::EVENTS, tag = "tasks", operation_id = "events",
    params(
        ("last-event-id" = Option<String>, Header, description = "The `id` of the last event that was received"),
    ),
    responses(
        (status = 200, description = "Events `task`, each with an `id`, and the whole task as JSON in `data`", body = TaskEvent, content_type = "text/event-stream"),
        (status = 204, description = "The task has ended and the client has its last event: do not reconnect"),
    )
))]
pub(super) async fn events(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, _) = request.into_parts();
    let id = read_id(&id)?;
    let details = server.app.task_details(&caller, id).await?.ok_or_else(unknown_task)?;
    let last = parts.headers.get("last-event-id").and_then(|value| value.to_str().ok()).unwrap_or_default();
    let is_over = details.task.state != TaskState::Open;
    if is_over && Event::of(&details).id == last {
        let mut response = Response::new(Body::empty());
        *response.status_mut() = StatusCode::NO_CONTENT;
        return Ok(response);
    }
    let now = server.app.now();
    let follower = Follower {
        until: now.plus_secs(server.options.following.stream_secs_max),
        _share: server.follow(&caller)?,
        server,
        caller,
        id,
        rev: 0,
        sent: last.to_owned(),
        spoke: now,
        next: Some(details),
        has_begun: false,
    };
    let pieces = stream::unfold(Some(follower), |follower| async {
        let (piece, follower) = follower?.next().await?;
        Some((Ok::<_, Infallible>(piece), follower))
    });
    let mut response = Response::new(Body::from_stream(pieces));
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/event-stream"));
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    // nginx would keep the events until its buffer is full.
    headers.insert("x-accel-buffering", HeaderValue::from_static("no"));
    Ok(response)
}

/// An event with the whole task.
struct Event {
    /// Tells this state of the task from any other.
    id: String,
    data: String,
}

impl Event {
    fn of(details: &TaskDetails) -> Self {
        let data = serde_json::to_string(&body_of(details)).unwrap_or_default();
        Self { id: entity_tag(data.as_bytes()).trim_matches('"').to_owned(), data }
    }
}

/// A client that follows a task.
struct Follower {
    server: Arc<Server>,
    caller: Caller,
    id: TaskId,
    /// The task's revision in the last event.
    rev: u64,
    /// The id of the last event.
    sent: String,
    /// When something was last sent.
    spoke: UnixMs,
    until: UnixMs,
    /// The task, if it is known already.
    next: Option<TaskDetails>,
    has_begun: bool,
    _share: Reserved,
}

impl Follower {
    /// The next piece of the stream; with none after it if there is no follower.
    async fn next(mut self) -> Option<(String, Option<Self>)> {
        if !std::mem::replace(&mut self.has_begun, true) {
            return Some((RETRY.to_owned(), Some(self)));
        }
        loop {
            // The stream ends with the caller's key, and when that leaves the task's team.
            let checked = self.server.app.check_again(&self.caller).await.ok()??;
            self.caller = checked.caller;
            let details = match self.next.take().filter(|details| self.caller.sees(&details.task)) {
                Some(details) => details,
                // The client sees the end of the stream, asks again, and gets the error as an answer.
                None => self.server.app.task_details(&self.caller, self.id).await.ok()??,
            };
            let is_over = details.task.state != TaskState::Open;
            self.rev = details.rev;
            let Event { id, data } = Event::of(&details);
            let now = self.server.app.now();
            if id != self.sent {
                let piece = format!("id: {id}\nevent: task\ndata: {data}\n\n");
                (self.sent, self.spoke) = (id, now);
                return Some((piece, (!is_over).then_some(self)));
            }
            if is_over || now >= self.until || self.server.app.is_leaving() {
                return None;
            }
            let speaks = self.spoke.plus_secs(SILENCE_SECS_MAX);
            if now >= speaks {
                self.spoke = now;
                return Some((": nothing new\n\n".to_owned(), Some(self)));
            }
            let changes_by_itself = details.ahead.is_some() || details.waiting.is_some();
            let looks = if changes_by_itself { now.plus_secs(LINE_SECS) } else { speaks };
            let until = details.task.due_or(looks.min(speaks).min(self.until)).min(checked.until);
            self.next = self.server.app.task_after(&self.caller, self.id, self.rev, until).await.ok()?;
        }
    }
}
