//! Single-use login links. Using a link creates an API key in a team.

use std::net::SocketAddr;

use serde::{Deserialize, Serialize};
use sn17_teams::decisions::teams::{self, LoginError};
use sn17_teams::model::access::LoginLink;
use sn17_teams::model::keys;

use super::error::KeyError;
use crate::ports::PortResult;
use crate::teams::api_keys::{check_owner, random_key};
use crate::teams::names::find_or_make_team;
use crate::transaction::transact;
use crate::{App, OWNER_CHARS_MAX, records, sha256};

/// Maximum lifetime of a link: 30 days.
pub const LINK_SECS_MAX: u64 = 30 * 24 * 3600;
/// No API key has this prefix, because API keys are hexadecimal.
pub const LINK_ID_START: &str = "link-";

/// The id by which the operator lists and revokes a link. The id does not reveal the token.
pub fn link_id(token: &str) -> String {
    let [a, b, c, d, ..] = sha256(token.as_bytes());
    format!("{LINK_ID_START}{:08x}", u32::from_be_bytes([a, b, c, d]))
}

/// The body of `POST /admin/keys/invite`.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LinkRequest {
    pub owner: String,
    pub team: String,
    pub valid_secs: u64,
    /// See [`KeyLimits`](crate::KeyLimits).
    pub hourly: Option<u32>,
    pub daily: Option<u32>,
}

/// The response of `POST /admin/keys/invite`.
#[derive(Serialize, Deserialize)]
#[expect(missing_debug_implementations, reason = "it holds a secret")]
pub struct NewLink {
    pub id: String,
    /// 32 hexadecimal digits. Only the token's hash is stored.
    pub token: String,
    pub team: String,
    /// The host's public URL, if known.
    pub url: Option<String>,
    /// The host's socket address, if the host has its own listener.
    pub listen: Option<SocketAddr>,
}

/// A link that can still be used.
#[derive(Debug, Serialize, Deserialize)]
pub struct OpenLink {
    pub id: String,
    pub owner: String,
    pub team: String,
    pub expires_in_secs: u64,
}

/// The API key that a login link created.
#[expect(missing_debug_implementations, reason = "it holds an API key")]
pub struct LoggedIn {
    pub key: String,
    pub owner: String,
    pub team: String,
}

impl App {
    pub async fn add_login_link(&self, request: &LinkRequest) -> Result<NewLink, KeyError> {
        let owner = request.owner.trim();
        if !(1..=OWNER_CHARS_MAX).contains(&owner.chars().count()) {
            return Err(KeyError::Invalid(format!("owner must have 1 to {OWNER_CHARS_MAX} characters")));
        }
        check_owner(owner)?;
        if !(1..=LINK_SECS_MAX).contains(&request.valid_secs) {
            return Err(KeyError::Invalid(
                "a login link's lifetime must be from 1 second to 30 days".to_owned(),
            ));
        }
        let token = format!("{:032x}", self.random());
        let link = LoginLink {
            proof: sha256(token.as_bytes()),
            owner: owner.to_owned(),
            team: find_or_make_team(self, &request.team).await?,
            hourly: request.hourly,
            daily: request.daily,
            until: self.now().plus_secs(request.valid_secs),
            is_used: false,
        };
        let id = link_id(&token);
        let key = keys::login_link(&id);
        let team = link.team.name.clone();
        transact(self, move |tx| {
            tx.create(&key, &link);
            Ok(())
        })
        .await?;
        Ok(NewLink { id, token, team, url: None, listen: None })
    }

    /// Marks a link as used and creates its API key, in one commit.
    pub async fn log_in(&self, token: &str) -> PortResult<Result<LoggedIn, LoginError>> {
        let key = random_key(self);
        let identity = key.identity();
        let id = link_id(token);
        let proof = sha256(token.as_bytes());
        let link = match transact(self, move |tx| teams::log_in(tx, &id, proof, &identity)).await? {
            Ok(link) => link,
            Err(error) => return Ok(Err(error)),
        };
        tracing::info!(key = key.prefix(), link = link_id(token), "a login link has been used");
        Ok(Ok(LoggedIn { key: key.text, owner: link.owner, team: link.team.name }))
    }
}

/// Returns false if the link is unknown, expired or used.
pub(super) async fn revoke_link(app: &App, id: String) -> PortResult<bool> {
    if id.len() > records::ID_BYTES_MAX {
        return Ok(false);
    }
    transact(app, move |tx| teams::revoke_link(tx, &id)).await
}

pub(super) async fn open_links(app: &App) -> PortResult<Vec<OpenLink>> {
    let now = app.now();
    let mut links = records::list::<LoginLink>(&*app.ports.ledger, now).await?;
    links.retain(|_, link| !link.is_used);
    let listed = |(id, link): (String, LoginLink)| OpenLink {
        id,
        owner: link.owner,
        team: link.team.name,
        expires_in_secs: link.until.ms_since(now) / 1000,
    };
    Ok(links.into_iter().map(listed).collect())
}
