//! Moves tasks into and out of the trash.

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use sn17_app::Caller;
use sn17_teams::decisions::library::trash::TrashRejection;
#[cfg(feature = "openapi")]
use sn17_wire::v1::TaskReply;

use super::ended::task;
use super::{read_id, unknown_task};
use crate::Server;
use crate::access::Known;
use crate::refusal::Refusal;
use crate::reply::json;

/// Move a task to the trash
///
/// The task leaves all lists, and its public link stops working. After 30 days the task is deleted. A task that only waits is
/// cancelled, but a running job finishes. Only tasks in the library can go to the trash.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = super::paths::TRASH, tag = "tasks", operation_id = "trash",
    responses((status = 200, description = "The task", body = TaskReply))
))]
pub(super) async fn trash(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path(id): Path<String>,
) -> Result<Response, Refusal> {
    let id = read_id(&id)?;
    server.app.trash_task(&caller, id).await?.map_err(refusal_of)?;
    Ok(json(&task(&server, &caller, id).await?))
}

/// Restore a task from the trash
///
/// The task returns with its files, name, tags, votes and public link. A task that is not in the trash stays as it is.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = super::paths::RESTORE, tag = "tasks", operation_id = "restore",
    responses((status = 200, description = "The task", body = TaskReply))
))]
pub(super) async fn restore(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path(id): Path<String>,
) -> Result<Response, Refusal> {
    let id = read_id(&id)?;
    server.app.restore_task(&caller, id).await?.map_err(refusal_of)?;
    Ok(json(&task(&server, &caller, id).await?))
}

/// Delete a task from the trash
///
/// Deletes the task permanently, but only if the task is still in the trash.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = super::paths::PURGE, tag = "tasks", operation_id = "purge",
    responses((status = 204, description = "The task is deleted"))
))]
pub(super) async fn purge(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path(id): Path<String>,
) -> Result<Response, Refusal> {
    server.app.purge_task(&caller, read_id(&id)?).await?.map_err(refusal_of)?;
    Ok(StatusCode::NO_CONTENT.into_response())
}

fn refusal_of(rejection: TrashRejection) -> Refusal {
    if rejection == TrashRejection::UnknownTask {
        return unknown_task();
    }
    Refusal::new(StatusCode::CONFLICT, "trash", rejection.to_string())
}
