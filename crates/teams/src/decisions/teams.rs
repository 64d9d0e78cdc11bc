//! Creates, revokes, replaces and moves API keys, and moves a key's tasks to its team.

pub mod removal;
pub mod restoring;
pub mod revocations;

use sn17_core::state::{ApiKey, Item, Key, KeyHash, Task};
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{TaskId, keeping};

use crate::model::access::{KeyLimits, LoginLink, SMOKE_OWNER};
use crate::model::batch::BatchListing;
use crate::model::id::BatchId;
use crate::model::keys;
use crate::model::library::catalogue::Asker;
use crate::model::team::{Membership, Revocation, Team};

/// The parts of a new API key that are stored.
#[derive(Clone, Debug)]
pub struct KeyIdentity {
    pub hash: KeyHash,
    pub prefix: String,
}

/// A valid or revoked API key.
#[derive(Clone, Debug)]
pub struct FoundKey {
    pub hash: KeyHash,
    pub key: ApiKey,
    pub membership: Membership,
}

impl FoundKey {
    /// The prefix of the key that replaced this key.
    pub fn successor(&self) -> Option<String> {
        self.membership.revoked.as_ref()?.replaced_by.clone()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LoginError {
    #[error(
        "this login link has expired, was revoked, or was not copied whole: ask the operator for a new one"
    )]
    Unknown,
    #[error(
        "this login link has been used, and works only once: ask the operator for a new one, and say so if you did not use it"
    )]
    Used,
}

/// Returns the team with this name as it was first spelled.
pub fn find_or_create_team(tx: &mut Transaction<'_>, new: &Team) -> Decision<Team> {
    if let Some(team) = tx.get(&keys::team(&new.name))? {
        return Ok(team);
    }
    tx.put(&keys::team(&new.name), new)?;
    Ok(new.clone())
}

pub fn find_key(tx: &Transaction<'_>, hash: KeyHash) -> Decision<Option<FoundKey>> {
    // In this order, a key that is revoked between the two reads is found as revoked.
    let valid = match tx.load_keys([Key::ApiKey(hash)])?.get(&Key::ApiKey(hash)).map(|stored| &stored.item) {
        Some(Item::ApiKey(key)) => Some(key.clone()),
        Some(_) | None => None,
    };
    let membership = tx.get(&keys::membership(hash))?.unwrap_or(Membership::alone(hash));
    let revoked = membership.revoked.as_ref().map(|revocation| revocation.key.clone());
    Ok(revoked.or(valid).map(|key| FoundKey { hash, key, membership }))
}

pub fn create_key(
    tx: &mut Transaction<'_>,
    new: &KeyIdentity,
    owner: &str,
    limits: KeyLimits,
    team: Option<&Team>,
) -> Decision<()> {
    let key = ApiKey {
        owner: owner.to_owned(),
        prefix: new.prefix.clone(),
        created: tx.now,
        hourly: quota(limits.hourly, tx.policy.tasks.new_key_hourly),
        daily: quota(limits.daily, tx.policy.tasks.new_key_daily),
    };
    if team.is_some() {
        tx.create(
            &keys::membership(new.hash),
            &Membership { team: team.cloned(), ..Membership::alone(new.hash) },
        );
    }
    change_keys(tx, None, Some((new.hash, key)))
}

/// Returns the key as it was, or `None` if the key was not valid.
pub fn revoke_key(tx: &mut Transaction<'_>, hash: KeyHash) -> Decision<Option<FoundKey>> {
    let Some(found) = find_key(tx, hash)?.filter(|found| found.membership.revoked.is_none()) else {
        return Ok(None);
    };
    // A smoke test may run every few minutes, so its keys leave no record behind.
    if found.key.owner != SMOKE_OWNER || tx.get(&keys::membership(hash))?.is_some() {
        mark_revoked(tx, &found, None)?;
    }
    change_keys(tx, Some(hash), None)?;
    Ok(Some(found))
}

/// Creates a key with the owner, limits, team and tasks of `old`, and revokes `old`.
pub fn replace_key(tx: &mut Transaction<'_>, old: &FoundKey, new: &KeyIdentity) -> Decision<()> {
    mark_revoked(tx, old, Some(new.prefix.clone()))?;
    tx.create(&keys::membership(new.hash), &Membership { revoked: None, ..old.membership.clone() });
    let key = ApiKey { prefix: new.prefix.clone(), created: tx.now, ..old.key.clone() };
    change_keys(tx, Some(old.hash), Some((new.hash, key)))
}

/// Changes the team of a key, unless the key is revoked. Returns the membership as it was.
pub fn move_key(tx: &mut Transaction<'_>, hash: KeyHash, team: Option<&Team>) -> Decision<Membership> {
    let before = tx.get(&keys::membership(hash))?.unwrap_or(Membership::alone(hash));
    if before.revoked.is_none() && before.team.as_ref() != team {
        tx.put(&keys::membership(hash), &Membership { team: team.cloned(), ..before.clone() })?;
    }
    Ok(before)
}

/// Gives a key's private task to the key's team. Returns false if the task is gone or was moved before.
pub fn move_task(tx: &mut Transaction<'_>, id: TaskId, key: &FoundKey) -> Decision<bool> {
    let account = key.membership.account;
    let team = key.membership.library();
    let Some(task) = tx.task(id)?.filter(|task| task.owner == account) else { return Ok(false) };
    if let Some(mut metadata) = tx.get(&keys::metadata(account, id))? {
        // If the task is older than its metadata, only the task's owner identified the requester until now.
        metadata
            .requester
            .get_or_insert_with(|| Asker { owner: key.key.owner.clone(), account: Some(account) });
        metadata.index(&task.prompt);
        tx.delete(&keys::metadata(account, id))?;
        tx.create(&keys::metadata(team, id), &metadata);
        if let Some(link) = metadata.versions.iter().find(|link| link.asset.batch.is_none())
            && let Some(mut asset) = tx.get(&keys::asset(link.asset))?
        {
            asset.owner = Some(team);
            tx.put(&keys::asset(link.asset), &asset)?;
        }
    }
    // A kept task takes its bytes along, even beyond the team's limit. The library's storage quota is the whole network's.
    if let Some(kept) = task.retention.kept() {
        tx.load_keys([account, team].map(Key::Storage))?;
        keeping::recount(tx, account, Some(kept), None)?;
        keeping::recount(tx, team, None, Some(kept))?;
    }
    tx.put_task(id, Task { owner: team, ..task.clone() });
    Ok(true)
}

/// Gives a key's private batch to the key's team. Safe to repeat.
pub fn move_batch(tx: &mut Transaction<'_>, id: BatchId, key: &FoundKey) -> Decision<()> {
    let account = key.membership.account;
    let Some(mut batch) = tx.get(&keys::batch(id))?.filter(|batch| batch.owner == account) else {
        return Ok(());
    };
    batch.owner = key.membership.library();
    tx.delete(&keys::batch_listing(account, batch.created, id))?;
    let listing = BatchListing { batch: id, name: batch.name.clone() };
    tx.create(&keys::batch_listing(batch.owner, batch.created, id), &listing);
    tx.put(&keys::batch(id), &batch)
}

/// Uses a login link and creates its key (AU-4).
pub fn log_in(
    tx: &mut Transaction<'_>,
    link_id: &str,
    proof: [u8; 32],
    new: &KeyIdentity,
) -> Decision<Result<LoginLink, LoginError>> {
    let Some(mut link) = tx.get(&keys::login_link(link_id))?.filter(|link| link.proof == proof) else {
        return Ok(Err(LoginError::Unknown));
    };
    if link.is_used {
        return Ok(Err(LoginError::Used));
    }
    link.is_used = true;
    tx.put(&keys::login_link(link_id), &link)?;
    create_key(tx, new, &link.owner, KeyLimits { hourly: link.hourly, daily: link.daily }, Some(&link.team))?;
    Ok(Ok(link))
}

/// Returns false if the link is unknown or used.
pub fn revoke_link(tx: &mut Transaction<'_>, link_id: &str) -> Decision<bool> {
    let is_open = tx.get(&keys::login_link(link_id))?.is_some_and(|link| !link.is_used);
    if is_open {
        tx.delete(&keys::login_link(link_id))?;
    }
    Ok(is_open)
}

/// A limit of 0 means unlimited.
fn quota(requested: Option<u32>, default: u32) -> Option<u32> {
    Some(requested.unwrap_or(default)).filter(|limit| *limit > 0)
}

fn mark_revoked(tx: &mut Transaction<'_>, found: &FoundKey, replaced_by: Option<String>) -> Decision<()> {
    let revoked = Some(Revocation { key: found.key.clone(), at: tx.now, replaced_by });
    tx.put(&keys::membership(found.hash), &Membership { revoked, ..found.membership.clone() })
}

/// Deletes a key if it exists, creates a key, or does both.
fn change_keys(
    tx: &mut Transaction<'_>,
    revoked: Option<KeyHash>,
    created: Option<(KeyHash, ApiKey)>,
) -> Decision<()> {
    tx.load_keys(revoked.into_iter().chain(created.as_ref().map(|(hash, _)| *hash)).map(Key::ApiKey))?;
    if let Some(hash) = revoked {
        tx.delete_item(Key::ApiKey(hash));
    }
    if let Some((hash, key)) = created {
        tx.create_item(Key::ApiKey(hash), Item::ApiKey(key));
    }
    Ok(())
}
