//! Admin routes for API keys and dead letters.

pub(super) mod bans;
pub(super) mod dump;
pub(super) mod library;
pub(super) mod metagraph;
pub(super) mod standings;
pub(super) mod status;
pub(super) mod tasks;
pub(super) mod teams;

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::response::Response;
use serde::{Deserialize, Serialize};
use sn17_app::{KeyLimits, OWNER_CHARS_MAX};
use sn17_core::ss58;

use super::Route;
use super::methods::{delete, get, post};
use crate::refusal::Refusal;
use crate::reply::json;
use crate::{Server, body, holder};

/// Maximum size of an admin request's body.
const BODY_BYTES_MAX: u64 = 4 << 10;
/// Length of a key's prefix, in characters.
const PREFIX_CHARS: usize = 8;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewKeyRequest {
    owner: String,
    hourly: Option<u32>,
    daily: Option<u32>,
    team: Option<String>,
}

#[derive(Serialize)]
struct NewKeyReply<'a> {
    key: &'a str,
    prefix: &'a str,
}

#[derive(Serialize)]
struct DeadLetterReply {
    task: String,
    hotkey: String,
}

#[derive(Serialize)]
struct RedrivenReply {
    redriven: usize,
}

/// The routes of API keys.
pub(super) fn key_routes() -> Vec<Route> {
    vec![
        Route::operator("/admin/keys", get(list).post(add)).with_body(BODY_BYTES_MAX),
        Route::operator("/admin/keys/{prefix}", delete(revoke)),
        teams::replace_route(),
    ]
}

/// The routes of dead letters.
pub(super) fn dead_letter_routes() -> Vec<Route> {
    vec![
        Route::operator("/admin/dead-letters", get(dead_letters)),
        Route::operator("/admin/dead-letters/redrive", post(redrive)),
    ]
}

/// `POST /admin/keys`: makes a key; its text is in this answer and nowhere else.
async fn add(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let (parts, body) = request.into_parts();
    let body = body::read(&parts, body, &server.bodies, holder(&parts.extensions)).await?;
    let request: NewKeyRequest = body::parse(&body.bytes)?;
    let owner = request.owner.trim();
    if owner.is_empty() || owner.chars().count() > OWNER_CHARS_MAX {
        let message = format!("owner must have 1 to {OWNER_CHARS_MAX} characters");
        return Err(Refusal::bad_request("malformed_body", message));
    }
    let limits = KeyLimits { hourly: request.hourly, daily: request.daily };
    let key = match &request.team {
        Some(team) => server.app.add_team_key(owner, limits, team).await?,
        None => server.app.add_key(owner, limits).await?,
    };
    let prefix = key.text.get(..PREFIX_CHARS).unwrap_or_default();
    Ok(json(&NewKeyReply { key: &key.text, prefix }))
}

/// `GET /admin/keys`: every valid key, without its text.
async fn list(State(server): State<Arc<Server>>) -> Result<Response, Refusal> {
    Ok(json(&server.app.key_list().await?))
}

/// `DELETE /admin/keys/{prefix}`: revokes the keys with this prefix, or the login link with this id.
async fn revoke(State(server): State<Arc<Server>>, Path(prefix): Path<String>) -> Result<Response, Refusal> {
    let answer = server.app.revoke_keys(&prefix).await?;
    if answer.revoked == 0 {
        return Err(Refusal::not_found(
            "unknown_key",
            "no key starts with this prefix: `sn17 keys list` shows the prefixes",
        ));
    }
    Ok(json(&answer))
}

/// `GET /admin/dead-letters`: submissions whose scoring was given up, oldest first.
async fn dead_letters(State(server): State<Arc<Server>>) -> Result<Response, Refusal> {
    let letters = server.app.dead_letters().await?;
    let letters: Vec<DeadLetterReply> = letters
        .into_iter()
        .map(|(task, hotkey)| DeadLetterReply { task: task.to_string(), hotkey: ss58::encode(&hotkey) })
        .collect();
    Ok(json(&letters))
}

/// `POST /admin/dead-letters/redrive`: sends dead letters to scoring again, as many as the queue moves in one call.
async fn redrive(State(server): State<Arc<Server>>) -> Result<Response, Refusal> {
    Ok(json(&RedrivenReply { redriven: server.app.redrive().await? }))
}
