//! The operator's routes for named miners, and the one by which a guest joins.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use sn17_app::{Invitation, MemberError, MemberRejection};
use sn17_core::ss58;
use sn17_teams::model::spending::MicroUsd;
use sn17_wire::members::JoinRequest;

use super::Route;
use super::methods::{delete, get, post};
use crate::refusal::Refusal;
use crate::reply::json;
use crate::{RosterSource, Server, body, holder};

const BODY_BYTES_MAX: u64 = 4 << 10;
/// The longest life of an invitation: 30 days.
const VALID_SECS_MAX: u64 = 30 * 24 * 3600;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct InviteRequest {
    name: String,
    valid_secs: u64,
    /// Whether the invitation is for the existing miner of this name.
    #[serde(default)]
    again: bool,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct AddRequest {
    name: String,
    hotkey: String,
    /// Whether the hotkey replaces the key of the existing miner of this name.
    #[serde(default)]
    again: bool,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct PriceRequest {
    usd_per_call: f64,
}

pub(super) fn operator_routes() -> Vec<Route> {
    vec![
        Route::operator("/admin/invitations", post(invite)).with_body(BODY_BYTES_MAX),
        Route::operator("/admin/miners", get(list).post(add)).with_body(BODY_BYTES_MAX),
        Route::operator("/admin/miners/{name}", delete(remove)),
        Route::operator("/admin/miners/{name}/price", delete(remove_price).put(set_price))
            .with_body(BODY_BYTES_MAX),
    ]
}

pub(super) fn guest_routes() -> Vec<Route> {
    vec![Route::public("/join", post(join)).with_body(BODY_BYTES_MAX)]
}

/// `POST /admin/invitations`: its secret is in this answer and nowhere else.
async fn invite(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let InviteRequest { name, valid_secs, again } = server.read_admission(request).await?;
    if !(1..=VALID_SECS_MAX).contains(&valid_secs) {
        return Err(Refusal::bad_request(
            "malformed_body",
            "an invitation's lifetime must be from 1 second to 30 days",
        ));
    }
    let url = server.options.public_url.as_ref().map(|url| url.as_str().to_owned());
    let (listen, certificate_sha256) = server.options.listener.get().cloned().unzip();
    let invitation = if again {
        server.app.invite_again(&name, valid_secs).await?
    } else {
        server.app.invite(&name, valid_secs).await?
    };
    Ok(json(&Invitation { url, listen, certificate_sha256, ..invitation }))
}

/// `POST /join`.
async fn join(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let request: JoinRequest = server.read_admission(request).await?;
    server.app.join(&request).await?;
    tracing::info!(name = request.name, "a guest has joined");
    Ok(named(&request.name))
}

/// `POST /admin/miners`: registers a hotkey under a name.
async fn add(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let AddRequest { name, hotkey, again } = server.read_admission(request).await?;
    let hotkey = ss58::decode(&hotkey)
        .map_err(|error| Refusal::bad_request("hotkey", format!("not a valid hotkey: {error}")))?;
    if again {
        let paid_jobs = server.app.replace_member_key(&name, hotkey).await?;
        return Ok(json(&serde_json::json!({ "name": name, "paid_jobs": paid_jobs })));
    }
    server.app.add_member(&name, hotkey).await?;
    Ok(named(&name))
}

/// `GET /admin/miners`.
async fn list(State(server): State<Arc<Server>>) -> Result<Response, Refusal> {
    Ok(json(&server.app.miner_list().await?))
}

/// `DELETE /admin/miners/{name}`.
async fn remove(State(server): State<Arc<Server>>, Path(name): Path<String>) -> Result<Response, Refusal> {
    Ok(match server.app.remove_member(&name).await? {
        Some(paid_jobs) => json(&serde_json::json!({ "name": name, "paid_jobs": paid_jobs })),
        None => named(&name),
    })
}

/// `PUT /admin/miners/{name}/price`.
async fn set_price(
    State(server): State<Arc<Server>>,
    Path(name): Path<String>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, body) = request.into_parts();
    let body = body::read(&parts, body, &server.bodies, holder(&parts.extensions)).await?;
    let PriceRequest { usd_per_call } = body::parse(&body.bytes)?;
    let price = MicroUsd::price(usd_per_call)
        .map_err(|error| Refusal::bad_request("malformed_body", error.to_string()))?;
    server.app.set_price(&name, Some(price)).await?;
    Ok(named(&name))
}

/// `DELETE /admin/miners/{name}/price`.
async fn remove_price(
    State(server): State<Arc<Server>>,
    Path(name): Path<String>,
) -> Result<Response, Refusal> {
    server.app.set_price(&name, None).await?;
    Ok(named(&name))
}

fn named(name: &str) -> Response {
    json(&serde_json::json!({ "name": name }))
}

impl Server {
    /// Reads a request that would let a miner in, unless the chain decides that.
    async fn read_admission<T: DeserializeOwned>(&self, request: Request) -> Result<T, Refusal> {
        if self.options.roster_from == RosterSource::Chain {
            return Err(MemberError::from(MemberRejection::Chain).into());
        }
        let (parts, body) = request.into_parts();
        let body = body::read_unverified(&parts, body).await?;
        body::parse(&body)
    }
}

impl From<MemberError> for Refusal {
    fn from(error: MemberError) -> Self {
        let error = match error {
            MemberError::Port(error) => return error.into(),
            MemberError::Rejected(rejection) => rejection,
        };
        let (status, reason) = match error {
            MemberRejection::BadName(_) => (StatusCode::BAD_REQUEST, "miner_name"),
            MemberRejection::Unknown(_) => (StatusCode::NOT_FOUND, "miner_name"),
            MemberRejection::NameTaken(_) | MemberRejection::HotkeyTaken(_) => {
                (StatusCode::CONFLICT, "miner_name")
            }
            MemberRejection::Chain => (StatusCode::CONFLICT, "roster_source"),
            MemberRejection::Full => (StatusCode::CONFLICT, "roster_full"),
            MemberRejection::OtherNetwork
            | MemberRejection::NotInvited
            | MemberRejection::Used
            | MemberRejection::KeyReused
            | MemberRejection::Unsigned => (StatusCode::FORBIDDEN, "invitation"),
        };
        Self::new(status, reason, error.to_string())
    }
}
