//! The admin routes of teams, and of keys that are moved or replaced. A key is named in the body, since paths end up in logs.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde::Deserialize;
use sn17_app::KeyError;

use super::library::read;
use crate::Server;
use crate::refusal::Refusal;
use crate::reply::json;
use crate::routes::Route;
use crate::routes::methods::{get, post};

const BODY_BYTES_MAX: u64 = 4 << 10;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ReplaceRequest {
    /// Whole, or its prefix.
    key: String,
}

pub(in crate::routes) fn routes() -> Vec<Route> {
    vec![
        Route::operator("/admin/teams", get(list)),
        Route::operator("/admin/keys/invite", post(invite)).with_body(BODY_BYTES_MAX),
        Route::operator("/admin/keys/move", post(move_key)).with_body(BODY_BYTES_MAX),
        Route::operator("/admin/keys/move-tasks", post(move_tasks)).with_body(BODY_BYTES_MAX),
        Route::operator("/admin/keys/remove", post(remove_person)).with_body(BODY_BYTES_MAX),
        Route::operator("/admin/keys/remove-tasks", post(remove_tasks)).with_body(BODY_BYTES_MAX),
    ]
}

/// A collector has no teams, but keys to replace.
pub(super) fn replace_route() -> Route {
    Route::operator("/admin/keys/replace", post(replace)).with_body(BODY_BYTES_MAX)
}

/// `GET /admin/teams`: the teams, the open login links, and the tasks that no key reaches.
async fn list(State(server): State<Arc<Server>>) -> Result<Response, Refusal> {
    Ok(json(&server.app.team_list().await?))
}

/// `POST /admin/keys/invite`: makes a login link. Its token is in this answer and nowhere else.
async fn invite(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let request = read(&server, request).await?;
    let mut link = server.app.add_login_link(&request).await?;
    link.url = server.options.public_url.as_ref().map(ToString::to_string);
    link.listen = server.options.listener.get().map(|(address, _)| *address);
    Ok(json(&link))
}

/// `POST /admin/keys/move`: changes a key's team.
async fn move_key(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let request = read(&server, request).await?;
    Ok(json(&server.app.move_key(&request).await?))
}

/// `POST /admin/keys/move-tasks`: gives a page of a key's private tasks to its team.
async fn move_tasks(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let request = read(&server, request).await?;
    Ok(json(&server.app.move_tasks(&request).await?))
}

/// `POST /admin/keys/remove`: revokes all keys and login links of a person.
async fn remove_person(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let request = read(&server, request).await?;
    Ok(json(&server.app.remove_person(&request).await?))
}

/// `POST /admin/keys/remove-tasks`: stops a person's tasks and public links in one page of tasks.
async fn remove_tasks(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let request = read(&server, request).await?;
    Ok(json(&Box::pin(server.app.remove_tasks(&request)).await?))
}

/// `POST /admin/keys/replace`: the new key's text is in this answer and nowhere else.
async fn replace(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let ReplaceRequest { key } = read(&server, request).await?;
    Ok(json(&server.app.replace_key(&key).await?))
}

impl From<KeyError> for Refusal {
    fn from(error: KeyError) -> Self {
        let (status, reason) = match error {
            KeyError::Port(error) => return error.into(),
            KeyError::Invalid(_) => (StatusCode::BAD_REQUEST, "malformed_body"),
            KeyError::Unknown | KeyError::UnknownPerson(_) => (StatusCode::NOT_FOUND, "unknown_key"),
            KeyError::UnknownTeam(_) => (StatusCode::NOT_FOUND, "unknown_team"),
            KeyError::Ambiguous(_)
            | KeyError::Revoked(_)
            | KeyError::Replaced(_)
            | KeyError::SeveralTeams { .. } => (StatusCode::CONFLICT, "unknown_key"),
        };
        Self::new(status, reason, error.to_string())
    }
}
