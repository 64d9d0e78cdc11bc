//! Revokes and replaces keys. Neither touches a task, so a new key can always reach what the old one had.

use serde::{Deserialize, Serialize};
use sn17_core::state::{ApiKey, KeyHash};
use sn17_core::teams::{KeyChange, Membership, Revocation, Team};

use super::error::KeyError;
use super::finding::FoundKey;
use super::links::LINK_ID_START;
use crate::App;
use crate::clients::keys::{OPERATOR_OWNER, SMOKE_OWNER, membership_id};
use crate::ports::PortResult;
use crate::records::{Slot, retrying};

/// Tasks that no valid key sees.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "of", rename_all = "snake_case")]
pub enum Unreachable {
    /// Any new key of this team reaches them.
    Team { name: String },
    /// The replacement of this revoked key reaches them.
    Key { prefix: String, owner: String },
}

/// The answer of `DELETE /admin/keys/{prefix}`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Revoked {
    /// Number of keys or login links.
    pub revoked: usize,
    /// What these were the last keys to.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unreachable: Vec<Unreachable>,
}

/// The answer of `POST /admin/keys/replace`.
#[derive(Serialize, Deserialize)]
#[expect(missing_debug_implementations, reason = "it holds an API key")]
pub struct Replacement {
    pub key: String,
    pub owner: String,
    /// The prefix of the old key.
    pub replaces: String,
}

impl App {
    /// Revokes a whole key, the keys with a prefix, or the login link with an id.
    pub async fn revoke_keys(&self, named: &str) -> PortResult<Revoked> {
        let named = named.to_ascii_lowercase();
        let mut answer = Revoked::default();
        if named.starts_with(LINK_ID_START) {
            answer.revoked = usize::from(retrying(|| self.try_to_revoke_link(&named)).await?);
            return Ok(answer);
        }
        for hash in self.hashes_named(&named).await? {
            let Some(FoundKey { key, membership, .. }) = retrying(|| self.try_to_revoke(hash)).await? else {
                continue;
            };
            answer.revoked += 1;
            if key.owner != SMOKE_OWNER && self.has_tasks(membership.account).await? {
                answer.unreachable.push(Unreachable::Key { prefix: key.prefix, owner: key.owner });
            }
            if let Some(team) = &membership.team {
                answer.unreachable.extend(self.if_deserted(team).await?);
            }
        }
        Ok(answer)
    }

    /// Returns the key as it was. None unless it was valid.
    async fn try_to_revoke(&self, hash: KeyHash) -> PortResult<Option<FoundKey>> {
        let Some(found) = self.read_key(hash).await?.filter(|found| found.membership.revoked.is_none())
        else {
            return Ok(None);
        };
        let mut records = Vec::new();
        // A smoke test may run every few minutes, so its keys leave no record behind.
        if found.slot.value.is_some() || found.key.owner != SMOKE_OWNER {
            records.push(found.revocation(Revocation {
                key: found.key.clone(),
                at: self.now(),
                replaced_by: None,
            }));
        }
        self.change_keys(KeyChange { revoked: Some(hash), created: None }, records).await?;
        Ok(Some(found))
    }

    /// Makes a key with the owner, limits, team and tasks of another, which is revoked in the same commit unless it was before.
    pub async fn replace_key(&self, named: &str) -> Result<Replacement, KeyError> {
        let old = self.find_key(named).await?;
        // `serve` must find its user's key again at the next start.
        let new = if old.key.owner == OPERATOR_OWNER { self.recoverable_key() } else { self.random_key() };
        let key = ApiKey { prefix: new.prefix(), created: self.now(), ..old.key.clone() };
        let membership = Membership { revoked: None, ..old.membership.clone() };
        let records = vec![
            old.revocation(Revocation {
                key: old.key.clone(),
                at: self.now(),
                replaced_by: Some(new.prefix()),
            }),
            Slot::vacant(membership_id(new.hash)).put(&membership),
        ];
        self.change_keys(KeyChange { revoked: Some(old.hash), created: Some((new.hash, key)) }, records)
            .await?;
        Ok(Replacement { key: new.text, owner: old.key.owner, replaces: old.key.prefix })
    }

    /// Some if the team has tasks, but no valid key.
    pub(super) async fn if_deserted(&self, team: &Team) -> PortResult<Option<Unreachable>> {
        let is_member = |key: &Membership| key.revoked.is_none() && key.library() == team.library;
        if self.memberships().await?.values().any(is_member) {
            return Ok(None);
        }
        Ok(self.has_tasks(team.library).await?.then(|| Unreachable::Team { name: team.name.clone() }))
    }
}
