//! The views of a task, and the images that miners have generated from its text prompt.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::response::Response;
use sn17_app::Caller;
use sn17_core::ss58;
use sn17_wire::names::parse_view;

use super::results::send_image;
use super::{read_id, unknown_task};
use crate::Server;
use crate::access::Known;
use crate::etag::entity_tag;
use crate::file::unchanged;
use crate::refusal::Refusal;

/// Download a view of a task
///
/// One of the task's input images, as miners get it. The URLs are in the task's `views`.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = super::paths::VIEW, tag = "files", operation_id = "view",
    params(("view" = String, Path, description = "`front`, `left`, `back` or `right`", example = "front")),
    responses(
        (status = 200, description = "PNG, JPEG or WebP", content(("image/png"), ("image/jpeg"), ("image/webp"))),
        (status = 206, description = "The requested part", content(("image/png"), ("image/jpeg"), ("image/webp"))),
        (status = 304, description = "The client already has the image"),
    )
))]
pub(super) async fn view(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path((id, name)): Path<(String, String)>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, _) = request.into_parts();
    let task = server.app.task_of(&caller, read_id(&id)?).await?.ok_or_else(unknown_task)?;
    let view = parse_view(&name).map_err(|message| Refusal::not_found("no_image", message))?;
    let tag = entity_tag(format!("{id} {view} {}", task.created.0).as_bytes());
    if let Some(response) = unchanged(&parts, &tag) {
        return Ok(response);
    }
    let image = server.app.view_image(&task, view).await?;
    let image = image.ok_or_else(|| Refusal::not_found("no_image", "the task has no such view"))?;
    send_image(&server, &parts, &caller, image, tag).await
}

/// Download a generated image
///
/// The image that a miner generated from the task's text prompt, and passed to its 3D generator. The URLs are in the task's
/// `generated_images`.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = super::paths::GENERATED_IMAGE, tag = "files", operation_id = "generated_image",
    responses(
        (status = 200, description = "PNG, JPEG or WebP", content(("image/png"), ("image/jpeg"), ("image/webp"))),
        (status = 206, description = "The requested part", content(("image/png"), ("image/jpeg"), ("image/webp"))),
        (status = 304, description = "The client already has the image"),
    )
))]
pub(super) async fn generated_image(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path((id, hotkey)): Path<(String, String)>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, _) = request.into_parts();
    let id = read_id(&id)?;
    let task = server.app.task_of(&caller, id).await?.ok_or_else(unknown_task)?;
    let no_image = || Refusal::not_found("no_image", "the task has no generated image from this miner");
    let miner = ss58::decode(&hotkey).map_err(|_| no_image())?;
    // A miner can replace its image until its result is in.
    if !task.holders.iter().any(|holder| holder.hotkey == miner && holder.finished) {
        return Err(no_image());
    }
    let tag = entity_tag(format!("{id} image of {hotkey}").as_bytes());
    if let Some(response) = unchanged(&parts, &tag) {
        return Ok(response);
    }
    let image = server.app.generated_image(id, &task, miner).await?.ok_or_else(no_image)?;
    send_image(&server, &parts, &caller, image, tag).await
}
