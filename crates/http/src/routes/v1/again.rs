//! `POST /v1/tasks/{id}/again`.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::response::Response;
use serde::Deserialize;
use sn17_app::{AddTask, AgainSeed, Caller};
use sn17_teams::model::id::AssetId;
use sn17_wire::client::read_prompt;
#[cfg(feature = "openapi")]
use sn17_wire::v1::TaskReply;

use super::create::{accepted, idempotency_key};
use super::read_id;
use crate::access::Known;
use crate::body::BodyError;
use crate::refusal::Refusal;
use crate::{Holder, Server, body};

/// The longest prompt fits, even if each character is written as an escape.
pub(super) const BODY_BYTES_MAX: u64 = 64 << 10;

/// How a task is repeated.
#[derive(Default, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct AgainRequest {
    /// Whether the miners get the seed of the task's best result. Otherwise they get new seeds.
    #[serde(default)]
    same_seed: bool,
    /// A corrected text prompt, which replaces the task's prompt or images.
    prompt: Option<String>,
    /// The asset that gets the new version, if several batches share the task.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>, pattern = "^[0-9a-f]{16}-[0-9a-f]{16}$"))]
    asset: Option<AssetId>,
}

/// Repeat a task
///
/// Creates a task with the same prompt or images, options, number of results, name, tags and miners, but without the webhook
/// and deliveries. In a library, the new task becomes the next version of this task's asset.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = super::paths::AGAIN, tag = "tasks", operation_id = "again",
    params(("idempotency-key" = Option<String>, Header, description = "Makes the request safe to repeat, as when creating a task", min_length = 1, max_length = 255)),
    request_body(description = "The seed to use, and optionally a corrected prompt", content = Option<AgainRequest>, example = json!({"same_seed": false})),
    responses((status = 202, description = "The new task", body = TaskReply))
))]
pub(super) async fn again(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, Refusal> {
    let first = read_id(&id)?;
    let (parts, body) = request.into_parts();
    let idempotency_key = idempotency_key(&parts.headers)?;
    let mut body = body::read(&parts, body, &server.prompts, Holder::Key(caller.hash)).await?;
    let wanted: Option<AgainRequest> = if body.bytes.is_empty() { None } else { body::parse(&body.bytes)? };
    let wanted = wanted.unwrap_or_default();
    let seed = if wanted.same_seed { AgainSeed::Same } else { AgainSeed::New };

    // The task's images are in memory until the new task is stored.
    body.share.grow(server.app.image_bytes_like(&caller, first).await?).map_err(BodyError::NoMemory)?;
    let mut task = server.app.request_like(&caller, first, seed).await?;
    if let Some(prompt) = &wanted.prompt {
        let rules = &server.app.policy().tasks;
        task.correct_prompt(read_prompt(prompt, rules.prompt_chars_min, rules.prompt_chars_max)?);
    }
    server.app.repeat_for_asset(&caller, &mut task, wanted.asset).await?;
    let id = server.app.add_task(&caller, AddTask { idempotency_key, ..task }).await?;
    drop(body);
    accepted(&server, &caller, &parts, id).await
}
