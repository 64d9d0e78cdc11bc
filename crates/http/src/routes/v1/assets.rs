//! `/v1/assets/{asset}`.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::response::Response;
use sn17_app::Caller;
use sn17_teams::decisions::asset::changes::{AssetChange, ChangeRejection};
#[cfg(feature = "openapi")]
use sn17_teams::model::batch::responses::AssetBody;
use sn17_teams::model::batch::row::check_mesh;
use sn17_teams::model::id::AssetId;
use sn17_wire::v1::WrongField;

use crate::access::Known;
use crate::refusal::Refusal;
use crate::reply::json;
use crate::{Holder, Server, body};

/// Get an asset
///
/// An asset's versions are ordinary tasks. To add a version, send `POST /v1/tasks/{id}/again` for one of those tasks.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = super::paths::ASSET, tag = "batches", operation_id = "asset",
    responses((status = 200, description = "The asset", body = AssetBody))
))]
pub(super) async fn asset(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path(id): Path<String>,
) -> Result<Response, Refusal> {
    Ok(json(&server.app.asset_details(&caller, read_asset_id(&id)?).await?.ok_or_else(unknown_asset)?))
}

/// Change an asset
///
/// Selects the current version, changes the mesh settings, or takes the asset out of its batch. Nothing is generated.
#[cfg_attr(feature = "openapi", utoipa::path(
    patch, path = super::paths::ASSET, tag = "batches", operation_id = "change_asset",
    request_body(content = AssetChange, example = json!({"current": 1})),
    responses((status = 200, description = "The asset", body = AssetBody))
))]
pub(super) async fn change(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, Refusal> {
    let id = read_asset_id(&id)?;
    let (parts, body) = request.into_parts();
    let body = body::read(&parts, body, &server.prompts, Holder::Key(caller.hash)).await?;
    let change: AssetChange = body::parse_with_whole_floats(&body.bytes)?;
    check_mesh(change.mesh.unwrap_or_default())
        .map_err(|fault| Refusal::field(WrongField::new("mesh", fault)))?;
    match server.app.change_asset(&caller, id, change).await? {
        Ok(asset) => Ok(json(&asset)),
        Err(ChangeRejection::UnknownAsset) => Err(unknown_asset()),
        Err(ChangeRejection::NoObject(number)) => {
            let detail = format!(
                "the asset has no version {number} with an object: select a version whose status is `done`"
            );
            Err(Refusal::field(WrongField::new("current", detail)))
        }
    }
}

fn read_asset_id(text: &str) -> Result<AssetId, Refusal> {
    let message = "there is no such asset: the path does not contain a valid asset id; use an `id` from `GET /v1/batches/{batch}/assets`";
    text.parse().map_err(|_| Refusal::not_found("unknown_asset", message))
}

fn unknown_asset() -> Refusal {
    Refusal::not_found(
        "unknown_asset",
        "there is no such asset: it has been deleted, or belongs to another key or team; `sn17 batches` or `GET \
         /v1/batches` lists the batches that contain your assets",
    )
}
