//! `PATCH /v1/tasks/{id}`.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::response::Response;
use serde::Deserialize;
use sn17_app::{AddTaskError, Caller, LabelChange};
use sn17_wire::labels::{self, LabelError};
#[cfg(feature = "openapi")]
use sn17_wire::v1::TaskReply;
use sn17_wire::v1::WrongField;

use super::task_response::body_of;
use super::{read_id, unknown_task};
use crate::access::Known;
use crate::refusal::{Refusal, Words};
use crate::reply::json;
use crate::{Holder, Server, body};

/// The longest name and tags fit, even if each character is written as an escape.
pub(super) const BODY_BYTES_MAX: u64 = 64 << 10;

/// A task's new name or tags. What is left out stays as it is.
#[derive(Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct LabelRequest {
    /// An empty string removes the name.
    #[cfg_attr(feature = "openapi", schema(max_length = 200))]
    name: Option<String>,
    /// Replaces all of the task's tags.
    #[cfg_attr(feature = "openapi", schema(max_items = 32))]
    tags: Option<Vec<String>>,
    /// The tags to add, instead of `tags`. The task's other tags stay, even if a colleague has just added them.
    #[cfg_attr(feature = "openapi", schema(max_items = 32))]
    add_tags: Option<Vec<String>>,
    /// The tags to remove, instead of `tags`. They are removed before `add_tags` are added.
    #[cfg_attr(feature = "openapi", schema(max_items = 32))]
    remove_tags: Option<Vec<String>>,
}

/// Name and tag a task
///
/// Only on-demand networks support names and tags.
#[cfg_attr(feature = "openapi", utoipa::path(
    patch, path = super::paths::TASK, tag = "tasks", operation_id = "label",
    request_body(content = LabelRequest, example = json!({"name": "green chair", "tags": ["kitchen"]})),
    responses((status = 200, description = "The task", body = TaskReply))
))]
pub(super) async fn label(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, Refusal> {
    let id = read_id(&id)?;
    let (parts, body) = request.into_parts();
    let body = body::read(&parts, body, &server.prompts, Holder::Key(caller.hash)).await?;
    let change = read_change(body::parse(&body.bytes).map_err(with_other_routes)?)?;
    let task = server.app.task_of(&caller, id).await?.ok_or_else(unknown_task)?;
    if !server.app.takes_labels(&task) {
        return Err(AddTaskError::OnlyOnDemand(first_field(&change)).into());
    }
    server.app.relabel(&caller, id, &change).await?.map_err(|_| too_many_tags())?;
    let details = server.app.task_details(&caller, id).await?.ok_or_else(unknown_task)?;
    Ok(json(&body_of(&details)))
}

/// An unknown field is usually an attempt to change the task's status or prompt.
fn with_other_routes(mut refusal: Refusal) -> Refusal {
    if let Words::Plain(message) = &mut refusal.words
        && message.contains("unknown field `")
    {
        message.to_mut().push_str(
            ". PATCH changes only the name and tags: `POST /v1/tasks/{id}/cancel` cancels a task, and `POST \
             /v1/tasks/{id}/again` repeats it, optionally with a new `prompt`",
        );
    }
    refusal
}

fn read_change(request: LabelRequest) -> Result<LabelChange, Refusal> {
    let wrong = |field| move |error: LabelError| Refusal::field(WrongField::new(field, error.to_string()));
    let mut change = LabelChange::default();
    if let Some(name) = request.name {
        change.name = Some(labels::read_name(&name).map_err(wrong("name"))?.unwrap_or_default());
    }
    if let Some(tags) = request.add_tags {
        change.added_tags = labels::read_tags(tags.iter().map(String::as_str)).map_err(wrong("add_tags"))?;
    }
    if let Some(tags) = request.remove_tags {
        change.removed_tags =
            labels::read_tags(tags.iter().map(String::as_str)).map_err(wrong("remove_tags"))?;
    }
    if let Some(tags) = request.tags {
        if !change.added_tags.is_empty() || !change.removed_tags.is_empty() {
            let detail = "replaces all tags: send either `tags`, or `add_tags` and `remove_tags`";
            return Err(Refusal::field(WrongField::new("tags", detail)));
        }
        change.tags = Some(labels::read_tags(tags.iter().map(String::as_str)).map_err(wrong("tags"))?);
    }
    Ok(change)
}

const fn first_field(change: &LabelChange) -> &'static str {
    if change.tags.is_some() {
        "tags"
    } else if !change.added_tags.is_empty() {
        "add_tags"
    } else if !change.removed_tags.is_empty() {
        "remove_tags"
    } else {
        "name"
    }
}

fn too_many_tags() -> Refusal {
    let detail = format!("would give the task more than {} tags: remove some first", labels::TAGS_MAX);
    Refusal::field(WrongField::new("add_tags", detail))
}
