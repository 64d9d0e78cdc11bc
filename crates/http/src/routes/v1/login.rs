//! `POST /v1/login`.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::http::header::CACHE_CONTROL;
use axum::http::request::Parts;
use axum::response::Response;
use serde::{Deserialize, Serialize};
use sn17_app::{LoggedIn, LoginError};

use crate::endpoint::SECRET;
use crate::refusal::Refusal;
use crate::reply::json;
use crate::{Server, body};

/// A login link to use.
#[derive(Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct LoginRequest {
    /// What follows `#/login/` in the link.
    token: String,
}

/// The key that a login link has made.
#[derive(Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
struct LoginReply {
    /// The API key. It is never shown again.
    key: String,
    /// The name of its owner.
    owner: String,
    /// The team whose tasks it shares.
    team: String,
}

/// Use a login link
///
/// Creates the API key for a login link that the operator has issued. A link works once.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = super::paths::LOGIN, tag = "account", operation_id = "login", security(()),
    request_body(content = LoginRequest, example = json!({"token": "5f1c0e7a9b3d4c68a2e0f7d1b6c49a83"})),
    responses((status = 200, description = "The new key", body = LoginReply))
))]
pub(super) async fn login(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let (parts, body) = request.into_parts();
    let body = body::read_unverified(&parts, body).await?;
    let LoginRequest { token } = body::parse(&body)?;
    // Chat programs take the end of a sentence for a part of the link.
    let token = token.trim_matches(|letter: char| !letter.is_ascii_alphanumeric());
    let LoggedIn { key, owner, team } =
        server.app.log_in(token).await?.map_err(|error| refusal(&server, &parts, error))?;
    let mut response = json(&LoginReply { key, owner, team });
    response.headers_mut().insert(CACHE_CONTROL, SECRET);
    Ok(response)
}

/// A wrong token counts against its address like a wrong key.
fn refusal(server: &Server, parts: &Parts, error: LoginError) -> Refusal {
    match server.wrong_key(parts) {
        Some(secs) => {
            Refusal::too_many("address_rate", "too many requests with an invalid key or login link", secs)
        }
        None => Refusal::new(StatusCode::FORBIDDEN, "login_link", error.to_string()).upholding("AU-1"),
    }
}
