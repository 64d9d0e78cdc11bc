//! Cancels and deletes tasks, and shows what a key has used.

use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Path, State};
use axum::http::header::CACHE_CONTROL;
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use axum::response::Response;
use sn17_app::Caller;
use sn17_core::policy::TaskRules;
use sn17_teams::model::library::room::Library;
#[cfg(feature = "openapi")]
use sn17_wire::v1::TaskReply;
use sn17_wire::v1::Usage;

use super::task_response::body_of;
use super::{answer, read_id, unknown_task};
use crate::Server;
use crate::access::Known;
use crate::endpoint::SECRET;
use crate::refusal::Refusal;
use crate::reply::json;

/// Cancel a task
///
/// Ends the task without a result. A task that has already ended is not changed.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = super::paths::CANCEL, tag = "tasks", operation_id = "cancel",
    responses((status = 200, description = "The task", body = TaskReply))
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
/// Deletes the task with its prompt, images and splats. An open task is cancelled first.
#[cfg_attr(feature = "openapi", utoipa::path(
    delete, path = super::paths::TASK, tag = "tasks", operation_id = "delete",
    responses((status = 204, description = "The task is deleted"))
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

/// Get the API key's usage and limits
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = super::paths::USAGE, tag = "account", operation_id = "usage",
    responses((status = 200, description = "The key's limits, and how much of them is used", body = Usage))
))]
pub(super) async fn usage(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
) -> Result<Response, Refusal> {
    let storage = Some(server.app.storage(&caller).await?);
    let quotas = server.app.usage(&caller).await?;
    let library = server.app.active_library().await?.as_ref().map(Library::state);
    let cost = server.app.cost_of_account(caller.account).await?;
    let rules = &server.app.policy().tasks;
    let defaults = TaskRules::default();
    let mut response = json(&Usage {
        storage,
        team: caller.team.as_deref().map(str::to_owned),
        library,
        cost,
        image_pixels_max: Some(rules.image_pixels_max).filter(|pixels| *pixels != defaults.image_pixels_max),
        image_bytes_max: Some(rules.image_bytes_max).filter(|bytes| *bytes != defaults.image_bytes_max),
        ..quotas
    });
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
