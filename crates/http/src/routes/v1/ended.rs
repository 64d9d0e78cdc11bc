//! What a client can do with a task that has ended: share it, keep it, have its webhook sent again.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use sn17_app::Caller;
use sn17_core::TaskId;
use sn17_core::keeping::NotKept;
use sn17_core::webhook::NotResent;
#[cfg(feature = "openapi")]
use sn17_wire::v1::TaskBody;
use sn17_wire::v1::{ShareBody, ShareRequest, TaskReply};

use super::task_response::body_of;
use super::{answer, read_id, unknown_task};
use crate::access::Known;
use crate::refusal::Refusal;
use crate::reply::json;
use crate::{Holder, Server, body};

/// Share a result
///
/// Anybody who has the address can then see the result and the task's words, and download it. A task has one address, which
/// shows the result that was named last.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = super::paths::SHARE, tag = "results", operation_id = "share",
    request_body(description = "Which result", content = Option<ShareRequest>, example = json!({"result": 1})),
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
    let origin = server.public_url(&parts).ok_or_else(|| {
        let message = "this host is not told its name: send the header `host`, or have the operator set SN17_PUBLIC_URL";
        Refusal::bad_request("host", message)
    })?;
    let body = body::read(&parts, body, &server.prompts, Holder::Key(caller.hash)).await?.bytes;
    let wanted: Option<ShareRequest> = if body.is_empty() { None } else { body::parse(&body)? };
    let index = wanted.and_then(|wanted| wanted.result).map(|number| number.wrapping_sub(1));
    if task(&server, &caller, id).await?.trashed_at.is_some() {
        return Err(conflict(&"the task is in the trash: restore the task before you share it"));
    }
    let is_shared = server.app.share(id, index).await?;
    let task = task(&server, &caller, id).await?;
    let Some(shared) = task.share.clone().filter(|_| is_shared) else {
        return Err(conflict(&"only a result that an ended task has can be shared"));
    };
    let url = format!("{origin}{}", shared.url);
    Ok(json(&ShareBody {
        embed: sn17_page::shared::snippet(&url, task.prompt.as_deref()),
        picture: format!("{url}/front.png"),
        download: format!("{url}/object.html"),
        expires_at: task.body.expires_at,
        url,
    }))
}

/// Stop sharing
///
/// The address leads nowhere from now on, and in caches within a minute.
#[cfg_attr(feature = "openapi", utoipa::path(
    delete, path = super::paths::SHARE, tag = "results", operation_id = "unshare",
    responses((status = 204, description = "Nothing of the task is public"))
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
/// Keeps it with all its files, by default for a year from today, if the key's storage has room. Deleting it frees the room.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = super::paths::KEEP, tag = "results", operation_id = "keep",
    responses((status = 200, description = "The task", body = TaskBody))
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

/// Send the webhook again
///
/// One more try of the files that have not arrived, and then of the webhook. The task shows what comes of it.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = super::paths::WEBHOOK, tag = "results", operation_id = "resend",
    responses((status = 202, description = "The task", body = TaskBody))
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
