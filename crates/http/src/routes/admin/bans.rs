//! Admin routes for bans. Each route responds with the bans in force.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde::Deserialize;
use sn17_app::BanError;
use sn17_core::bans::BanRejection;
use sn17_core::{Hotkey, ss58};

use super::BODY_BYTES_MAX;
use crate::refusal::Refusal;
use crate::reply::json;
use crate::routes::Route;
use crate::routes::methods::{delete, get};
use crate::{Server, body, holder};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct BanRequest {
    reason: String,
}

pub(in crate::routes) fn routes() -> Vec<Route> {
    vec![
        Route::operator("/admin/bans", get(list)),
        Route::operator("/admin/bans/{address}", delete(lift).put(ban)).with_body(BODY_BYTES_MAX),
    ]
}

/// `GET /admin/bans`.
async fn list(State(server): State<Arc<Server>>) -> Result<Response, Refusal> {
    Ok(json(&server.app.ban_list().await?))
}

/// `PUT /admin/bans/{address}`.
async fn ban(
    State(server): State<Arc<Server>>,
    Path(address): Path<String>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, body) = request.into_parts();
    let body = body::read(&parts, body, &server.bodies, holder(&parts.extensions)).await?;
    let BanRequest { reason } = body::parse(&body.bytes)?;
    let key = read_address(&address)?;
    let bans = server.app.ban(key, &reason).await?;
    tracing::info!(address, reason, "an address is banned");
    Ok(json(&bans))
}

/// `DELETE /admin/bans/{address}`.
async fn lift(State(server): State<Arc<Server>>, Path(address): Path<String>) -> Result<Response, Refusal> {
    let key = read_address(&address)?;
    let bans = server.app.lift_ban(key).await?;
    tracing::info!(address, "a ban is lifted");
    Ok(json(&bans))
}

fn read_address(address: &str) -> Result<Hotkey, Refusal> {
    ss58::decode(address)
        .map_err(|error| Refusal::bad_request("hotkey", format!("not a valid hotkey or coldkey: {error}")))
}

impl From<BanError> for Refusal {
    fn from(error: BanError) -> Self {
        let message = error.to_string();
        let (status, reason) = match error {
            BanError::Port(error) => return error.into(),
            BanError::Rejected(BanRejection::BadReason) => (StatusCode::BAD_REQUEST, "malformed_body"),
            BanError::Rejected(BanRejection::Full) => (StatusCode::CONFLICT, "bans_full"),
            BanError::Rejected(BanRejection::NotBanned) => (StatusCode::NOT_FOUND, "unknown_ban"),
            BanError::Keyless(_) => (StatusCode::CONFLICT, "keyless_miner"),
            BanError::SigningKey(_) => (StatusCode::CONFLICT, "signing_key"),
        };
        Self::new(status, reason, message)
    }
}
