//! `PullView` and `SubmitImage`, with which a miner of an on-demand network gets a task's further views, and sends the image
//! that it has generated from a text prompt. Each image takes its own request, so that no body exceeds Lambda's limit.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::header::{CONTENT_LENGTH, CONTENT_TYPE};
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use axum::response::Response;
use sn17_core::{Hotkey, TaskId};
use sn17_wire::dendrite::VerifiedDendrite;
use sn17_wire::inputs::{TASK_ID_HEADER, VIEW_HEADER, View};

use super::PICTURE_RETRY_SECS;
use crate::access::Known;
use crate::refusal::Refusal;
use crate::reply::json;
use crate::{Holder, Server, body};

/// `POST /PullView`. The response's body is the image.
pub(super) async fn pull_view(
    State(server): State<Arc<Server>>,
    Known(caller): Known<VerifiedDendrite>,
    request: Request,
) -> Result<Response, Refusal> {
    let id = task_id(request.headers())?;
    let view = header(request.headers(), VIEW_HEADER).and_then(View::named);
    let view = view.ok_or_else(|| Refusal::bad_request("view", format!("{VIEW_HEADER} must name a view")))?;
    let miner = registered(server.admit(&caller, request).await?)?;
    let mut room = None;
    let has_room = |bytes: u64| {
        room.insert(server.prompts.take(Holder::Miner(miner), usize::try_from(bytes).unwrap_or(usize::MAX)))
            .is_ok()
    };
    let image = server.app.view_for_miner(miner, id, view, has_room).await;
    let share = room.transpose().map_err(|shortage| {
        Refusal::short_of(shortage, "prompt_memory", "too many images are being sent", PICTURE_RETRY_SECS)
    })?;
    let (image, share) = image?
        .zip(share)
        .ok_or_else(|| Refusal::not_found("no_view", "the miner has no task with this id and this view"))?;
    let bytes = image.len();
    let mut response = Response::new(body::held(image, share));
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/octet-stream"));
    response.headers_mut().insert(CONTENT_LENGTH, HeaderValue::from(bytes));
    Ok(server.about(Some(id), response))
}

/// `POST /SubmitImage`. The request's body is the image.
pub(super) async fn submit_image(
    State(server): State<Arc<Server>>,
    Known(caller): Known<VerifiedDendrite>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, body) = request.into_parts();
    let id = task_id(&parts.headers)?;
    let miner = registered(server.identify(&caller).await?)?;
    let body = body::read(&parts, body, &server.prompts, Holder::Miner(miner)).await?;
    if !server.app.expects_generated_image(miner, id).await? {
        let message = "the miner is not working on a text task with this id";
        return Err(Refusal::new(StatusCode::FORBIDDEN, "no_task", message));
    }
    let image = server.fit_image(body.bytes.clone(), Holder::Miner(miner)).await?;
    server.app.store_generated_image(miner, id, image).await?;
    Ok(server.about(Some(id), json(&serde_json::json!({}))))
}

fn header<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name)?.to_str().ok()
}

fn task_id(headers: &HeaderMap) -> Result<TaskId, Refusal> {
    let id = header(headers, TASK_ID_HEADER).and_then(|id| id.parse().ok());
    id.ok_or_else(|| Refusal::bad_request("task_id", format!("{TASK_ID_HEADER} must be the id of a task")))
}

pub(super) fn registered(identity: Option<Hotkey>) -> Result<Hotkey, Refusal> {
    identity
        .ok_or_else(|| Refusal::new(StatusCode::FORBIDDEN, "unregistered", "the hotkey is not registered"))
}
