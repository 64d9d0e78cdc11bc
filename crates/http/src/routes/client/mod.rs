//! The clients' routes: to add a task, see its status and download its results.

mod archive;
mod image;
mod preview;
pub(super) mod prompt;
pub(super) mod result;

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderName, HeaderValue};
use axum::response::Response;
use serde::Serialize;
use sn17_app::{Caller, TaskStatus};
use sn17_core::policy::Policy;
use sn17_core::{TaskId, ss58};
use sn17_wire::client::{
    AddTaskReply, ClientError, LegacyStatus, StatusBody, meant_path, misnamed_parameter, read_task_id,
};

use super::Route;
use super::methods::{get, post};
use crate::access::Known;
use crate::limiter::Rule;
use crate::refusal::Refusal;
use crate::reply::{json, parameter, parameter_names};
use crate::{Holder, Server};
use prompt::Fields;

const CLIENT_ORIGIN: HeaderName = HeaderName::from_static("x-client-origin");
/// Says that the score behind an answer was made with synthetic model weights.
pub(super) const SYNTHETIC: HeaderName = HeaderName::from_static("x-sn17-synthetic");
/// Names the models that made the score in an answer whose body has no place for it.
pub(super) const MODELS: HeaderName = HeaderName::from_static("x-sn17-models");
/// The only value of [`SYNTHETIC`]; otherwise the header is absent.
pub(super) const YES: HeaderValue = HeaderValue::from_static("true");

pub(super) fn routes(policy: &Policy) -> Vec<Route> {
    vec![
        Route::client_with_task("/add_task", post(add_task)).with_body(prompt::body_bytes_max(&policy.tasks)),
        Route::client("/get_status", get(get_status)),
        Route::client("/get_result", get(result::get_result)),
        Route::client("/get_preview", get(preview::get_preview)),
    ]
}

/// What a client is told that calls one of its routes by the wrong method.
pub(super) fn right_method(path: &str) -> Option<&'static str> {
    match path {
        "/add_task" => Some("Method not allowed: `/add_task` takes POST"),
        "/get_status" => Some("Method not allowed: `/get_status` takes GET"),
        "/get_result" => Some("Method not allowed: `/get_result` takes GET"),
        "/get_preview" => Some("Method not allowed: `/get_preview` takes GET"),
        _ => None,
    }
}

/// What a client is told in addition if its path does not exist, but is like one that does.
pub(super) fn right_path(path: &str) -> Option<String> {
    meant_path(path).map(|right| format!("Did you mean `{right}`?"))
}

/// The task that a query names.
fn task_id(parts: &Parts) -> Result<TaskId, ClientError> {
    let id = parameter(parts, "id");
    if id.is_none() {
        check_names(parts, &["id"])?;
    }
    read_task_id(id.as_deref())
}

/// Refuses a query with a wrong name for a parameter that the route takes.
fn check_names(parts: &Parts, wanted: &[&'static str]) -> Result<(), ClientError> {
    let names = parameter_names(parts);
    misnamed_parameter(names.iter().map(AsRef::as_ref), wanted).map_or(Ok(()), Err)
}

/// `POST /add_task`: answers the new task's id once it is durable (TK-1).
async fn add_task(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, body) = request.into_parts();
    let mut model = None;
    // The memory of the prompt is held until the task is stored.
    let (task, _share) =
        prompt::read(&server, &parts, body, Holder::Key(caller.hash), Fields::Original, &mut model).await?;
    let has_mesh_mode = model.is_some_and(|model| sn17_wire::client::MESH_MODELS.contains(&model.as_str()));
    let id = server.app.add_task(&caller, sn17_app::AddTask { has_mesh_mode, ..task }).await?;
    if let Ok(name) = server.own_name(&parts) {
        server.app.enter_cluster(&name).await;
    }
    Ok(server.about(Some(id), json(&AddTaskReply { id })))
}

/// `GET /get_status?id=`: another key's task looks nonexistent. Limited by key, not by address, so that clients with
/// the same address do not block each other.
async fn get_status(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, _) = request.into_parts();
    let limit = server.options.limits.get_status;
    if let Some(secs) = server.keys.count(Rule::GetStatus, limit, Some(caller.hash), server.app.now()) {
        return Err(Refusal::from(ClientError::KeyRate).retry_after(secs));
    }
    let id = task_id(&parts)?;
    Ok(match server.app.status(&caller, id).await? {
        TaskStatus::NoResult => json(&StatusBody::bare(LegacyStatus::NoResult)),
        TaskStatus::Partial { results } => json(&StatusBody::bare(LegacyStatus::PartialResult(results))),
        TaskStatus::Failure { reason } => {
            json(&StatusBody { reason: Some(reason), ..StatusBody::bare(LegacyStatus::Failure) })
        }
        TaskStatus::Success { hotkey, registration, synthetic, models } => {
            let (miner_uid, miner_rating) = registration.unzip();
            let body = StatusBody {
                miner_hotkey: Some(ss58::encode(&hotkey)),
                miner_uid,
                miner_rating,
                models: Some(models),
                ..StatusBody::bare(LegacyStatus::Success)
            };
            if synthetic { labelled(&body) } else { json(&body) }
        }
    })
}

/// A status that depends on synthetic model weights. It says so in an additional member, which client programs ignore
/// and people notice.
fn labelled(body: &StatusBody) -> Response {
    #[derive(Serialize)]
    struct Labelled<'a> {
        #[serde(flatten)]
        body: &'a StatusBody,
        synthetic: bool,
    }
    let mut response = json(&Labelled { body, synthetic: true });
    response.headers_mut().insert(SYNTHETIC, YES);
    response
}
