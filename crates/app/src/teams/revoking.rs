//! Revokes and replaces API keys. Neither operation changes a task, so a new key can always access the old key's tasks.

use serde::{Deserialize, Serialize};
use sn17_teams::decisions::teams::{self, FoundKey};
use sn17_teams::model::access::{OPERATOR_OWNER, SMOKE_OWNER};
use sn17_teams::model::team::{Membership, Team};

use super::error::KeyError;
use super::links::LINK_ID_START;
use crate::App;
use crate::ports::PortResult;
use crate::teams::api_keys::{random_key, recoverable_key};
use crate::teams::finding::{all_memberships, find_hash, has_tasks, hashes_named, unreplaced};
use crate::teams::links::revoke_link;
use crate::transaction::transact;

/// Tasks that no valid key can access.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "of", rename_all = "snake_case")]
pub enum Unreachable {
    /// Any new key in this team restores access.
    Team { name: String },
    /// Replacing this revoked key restores access.
    Key { prefix: String, owner: String },
}

/// The response of `DELETE /admin/keys/{prefix}`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Revoked {
    /// Number of keys or login links.
    pub revoked: usize,
    /// The tasks that only the revoked keys could access.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unreachable: Vec<Unreachable>,
}

/// The response of `POST /admin/keys/replace`.
#[derive(Serialize, Deserialize)]
#[expect(missing_debug_implementations, reason = "it holds an API key")]
pub struct Replacement {
    pub key: String,
    pub owner: String,
    /// The prefix of the old key.
    pub replaces: String,
}

impl App {
    /// Revokes an API key by its full text, all keys with a prefix, or a login link by its id.
    pub async fn revoke_keys(&self, named: &str) -> PortResult<Revoked> {
        let named = named.to_ascii_lowercase();
        let mut answer = Revoked::default();
        if named.starts_with(LINK_ID_START) {
            answer.revoked = usize::from(revoke_link(self, named).await?);
            return Ok(answer);
        }
        for hash in hashes_named(self, &named).await? {
            let revoked = transact(self, move |tx| teams::revoke_key(tx, hash)).await?;
            self.keys.forget(&hash);
            let Some(FoundKey { key, membership, .. }) = revoked else {
                continue;
            };
            answer.revoked += 1;
            if key.owner != SMOKE_OWNER && has_tasks(self, membership.account).await? {
                answer.unreachable.push(Unreachable::Key { prefix: key.prefix, owner: key.owner });
            }
            if let Some(team) = &membership.team {
                answer.unreachable.extend(if_deserted(self, team).await?);
            }
        }
        Ok(answer)
    }

    /// Creates a key with the owner, limits, team and tasks of an old key. The same commit revokes the old key if it is
    /// still valid.
    pub async fn replace_key(&self, named: &str) -> Result<Replacement, KeyError> {
        let hash = find_hash(self, named).await?;
        let recoverable = recoverable_key(self);
        let random = random_key(self);
        let replacement = transact(self, move |tx| {
            let old = match unreplaced(teams::find_key(tx, hash)?) {
                Ok(old) => old,
                Err(error) => return Ok(Err(error)),
            };
            // `serve` must be able to recover the operator's key at the next start.
            let new = if old.key.owner == OPERATOR_OWNER { &recoverable } else { &random };
            teams::replace_key(tx, &old, &new.identity())?;
            Ok(Ok(Replacement { key: new.text.clone(), owner: old.key.owner, replaces: old.key.prefix }))
        })
        .await?;
        self.keys.forget(&hash);
        replacement
    }
}

/// Reports a team that has tasks but no valid key.
pub(super) async fn if_deserted(app: &App, team: &Team) -> PortResult<Option<Unreachable>> {
    let is_member = |key: &Membership| key.revoked.is_none() && key.library() == team.library;
    if all_memberships(app).await?.values().any(is_member) {
        return Ok(None);
    }
    Ok(has_tasks(app, team.library).await?.then(|| Unreachable::Team { name: team.name.clone() }))
}
