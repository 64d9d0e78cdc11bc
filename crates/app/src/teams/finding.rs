//! Looks up valid and revoked API keys by their full text or prefix, and the owners of their tasks.

use std::collections::{BTreeMap, BTreeSet};

use sn17_core::state::KeyHash;
use sn17_teams::decisions::teams::{self, FoundKey};
use sn17_teams::model::access::key_of_membership;
use sn17_teams::model::team::{Membership, Revocation};

use super::error::KeyError;
use crate::ports::PortResult;
use crate::teams::api_keys::PREFIX_CHARS;
use crate::transaction::transact;
use crate::{App, records};

/// The hash of a full key, or of the only key with this prefix.
pub(super) async fn find_hash(app: &App, named: &str) -> Result<KeyHash, KeyError> {
    let named = named.trim().to_ascii_lowercase();
    let mut hashes = hashes_named(app, &named).await?;
    if hashes.is_empty() {
        let has_prefix = |revocation: &Revocation| revocation.key.prefix == named;
        let mut memberships = all_memberships(app).await?;
        memberships.retain(|_, membership| membership.revoked.as_ref().is_some_and(has_prefix));
        hashes.extend(memberships.into_keys());
    }
    match hashes[..] {
        [] => Err(KeyError::Unknown),
        [hash] => Ok(hash),
        _ => Err(KeyError::Ambiguous(named)),
    }
}

pub(super) async fn find_valid_key(app: &App, named: &str) -> Result<FoundKey, KeyError> {
    let hash = find_hash(app, named).await?;
    let found = unreplaced(transact(app, move |tx| teams::find_key(tx, hash)).await?)?;
    if found.membership.revoked.is_some() {
        return Err(KeyError::Revoked(found.key.prefix));
    }
    Ok(found)
}

/// The hash of a full key, or the hashes of the valid keys with a prefix. `named` must be in lower case.
pub(super) async fn hashes_named(app: &App, named: &str) -> PortResult<Vec<KeyHash>> {
    if named.len() > PREFIX_CHARS {
        return Ok(vec![app.keys.hash(named)]);
    }
    let rows = app.keys().await?;
    Ok(rows.iter().filter(|row| row.key.prefix == named).map(|row| row.hash).collect())
}

/// The memberships of both valid and revoked keys.
pub(super) async fn all_memberships(app: &App) -> PortResult<BTreeMap<KeyHash, Membership>> {
    let all = records::list::<Membership>(&*app.ports.ledger, app.now()).await?;
    Ok(all.into_iter().filter_map(|(id, membership)| Some((key_of_membership(&id)?, membership))).collect())
}

/// The owners of all tasks that a valid key can see.
pub(crate) async fn task_owners(app: &App) -> PortResult<BTreeSet<KeyHash>> {
    let rows = app.keys().await?;
    let mut memberships = all_memberships(app).await?;
    let mut owners = BTreeSet::new();
    for row in rows {
        let membership = memberships.remove(&row.hash).unwrap_or(Membership::alone(row.hash));
        owners.extend([membership.account, membership.library()]);
    }
    Ok(owners)
}

pub(super) async fn has_tasks(app: &App, owner: KeyHash) -> PortResult<bool> {
    Ok(!app.ports.ledger.tasks_of(app.now(), &owner, None, 1).await?.is_empty())
}

/// Checks that a key exists and has no successor.
pub(super) fn unreplaced(found: Option<FoundKey>) -> Result<FoundKey, KeyError> {
    let found = found.ok_or(KeyError::Unknown)?;
    match found.successor() {
        Some(successor) => Err(KeyError::Replaced(successor)),
        None => Ok(found),
    }
}
