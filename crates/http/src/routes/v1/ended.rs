//! What a client can do with a task that has ended: share it, keep it, have its webhook sent again.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use sn17_app::Caller;
use sn17_core::TaskId;
use sn17_core::keeping::NotKept;
use sn17_core::webhook::NotResent;
use sn17_wire::v1::{ShareBody, ShareRequest, TaskReply};

use super::task_response::body_of;
use super::{answer, read_id, unknown_task};
use crate::access::Known;
use crate::refusal::Refusal;
use crate::reply::json;
use crate::{Holder, Server, body};

/// Share a result
///
/// Anybody with the URL can see the result and the task's prompt, and download the result. A task has one public URL, which
/// shows the most recently shared result.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = super::paths::SHARE, tag = "results", operation_id = "share",
    request_body(description = "The result to share", content = Option<ShareRequest>, example = json!({"result": 1})),
    responses((status = 200, description = "The public links", body = ShareBody))
))]
pub(super) async fn share(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, Refusal> {
    let id = owned(&server, &caller, &id).await?;
    let (parts, body) = request.into_parts();
    let origin = server.required_public_url(&parts)?;
    let body = body::read(&parts, body, &server.prompts, Holder::Key(caller.hash)).await?.bytes;
    let wanted: Option<ShareRequest> = if body.is_empty() { None } else { body::parse(&body)? };
    let index = wanted.and_then(|wanted| wanted.result).map(|number| number.wrapping_sub(1));
    if task(&server, &caller, id).await?.trashed_at.is_some() {
        return Err(conflict(&"the task is in the trash: restore the task before you share it"));
    }
    let is_shared = server.app.share(id, index).await?;
    let task = task(&server, &caller, id).await?;
    let Some(shared) = task.share.clone().filter(|_| is_shared) else {
        return Err(conflict(&"only a result of a finished task can be shared"));
    };
    let url = format!("{origin}{}", shared.url);
    Ok(json(&ShareBody {
        embed: crate::page::shared::snippet(&url, task.prompt.as_deref()),
        picture: format!("{url}/front.png"),
        download: format!("{url}/object.html"),
        expires_at: task.expires_at,
        url,
    }))
}

/// Stop sharing
///
/// The public URL stops working immediately. Caches may serve it for up to a minute.
#[cfg_attr(feature = "openapi", utoipa::path(
    delete, path = super::paths::SHARE, tag = "results", operation_id = "unshare",
    responses((status = 204, description = "The task is no longer shared"))
))]
pub(super) async fn unshare(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path(id): Path<String>,
) -> Result<Response, Refusal> {
    let id = owned(&server, &caller, &id).await?;
    server.app.unshare(id).await?;
    Ok(StatusCode::NO_CONTENT.into_response())
}

/// Keep a task
///
/// Keeps the task and all its files, by default for one year from today, if the key's storage quota allows. Deleting the task
/// frees the storage.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = super::paths::KEEP, tag = "results", operation_id = "keep",
    responses((status = 200, description = "The task", body = TaskReply))
))]
pub(super) async fn keep(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path(id): Path<String>,
) -> Result<Response, Refusal> {
    let id = owned(&server, &caller, &id).await?;
    server.app.keep_task(&caller, id).await?.map_err(|refusal| match refusal {
        NotKept::NoResult => conflict(&refusal),
        NotKept::Full { .. } => Refusal::new(StatusCode::FORBIDDEN, "storage", refusal.to_string()),
    })?;
    Ok(json(&task(&server, &caller, id).await?))
}

/// Resend a task's webhook
///
/// Retries the files that were not delivered, and then the webhook. The task shows the outcome.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = super::paths::WEBHOOK, tag = "results", operation_id = "resend",
    responses((status = 202, description = "The task", body = TaskReply))
))]
pub(super) async fn resend(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path(id): Path<String>,
) -> Result<Response, Refusal> {
    let id = owned(&server, &caller, &id).await?;
    server.app.notify_again(id).await?.map_err(|refusal| match refusal {
        NotResent::Open | NotResent::Nothing => conflict(&refusal),
        NotResent::TooOften => Refusal::new(StatusCode::FORBIDDEN, "resends", refusal.to_string()),
    })?;
    Ok(answer(StatusCode::ACCEPTED, &task(&server, &caller, id).await?))
}

pub(super) async fn owned(server: &Server, caller: &Caller, id: &str) -> Result<TaskId, Refusal> {
    let id = read_id(id)?;
    if server.app.owns(caller, id).await? { Ok(id) } else { Err(unknown_task()) }
}

pub(super) async fn task(server: &Server, caller: &Caller, id: TaskId) -> Result<TaskReply, Refusal> {
    Ok(body_of(&server.app.task_details(caller, id).await?.ok_or_else(unknown_task)?))
}

fn conflict(reason: &dyn ToString) -> Refusal {
    Refusal::new(StatusCode::CONFLICT, "not_ended", reason.to_string())
}
