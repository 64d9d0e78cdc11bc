//! Finds the key that the operator names, whole or by its prefix, valid or revoked.

use std::collections::{BTreeMap, BTreeSet};

use sn17_core::state::{ApiKey, KeyHash};
use sn17_core::teams::{Membership, Revocation};

use super::error::KeyError;
use crate::App;
use crate::clients::keys::{PREFIX_CHARS, key_of_membership, membership_id};
use crate::ports::PortResult;
use crate::records::{self, RecordWrite, Slot};

/// A key with its record, as they were read.
pub(super) struct FoundKey {
    pub(super) hash: KeyHash,
    pub(super) key: ApiKey,
    pub(super) membership: Membership,
    pub(super) slot: Slot<Membership>,
}

impl FoundKey {
    pub(super) fn revocation(&self, revocation: Revocation) -> RecordWrite {
        self.slot.put(&Membership { revoked: Some(revocation), ..self.membership.clone() })
    }
}

impl App {
    /// A key that is valid, or revoked and not yet replaced.
    pub(super) async fn find_key(&self, named: &str) -> Result<FoundKey, KeyError> {
        let named = named.trim().to_ascii_lowercase();
        let mut hashes = self.hashes_named(&named).await?;
        if hashes.is_empty() {
            let has_prefix = |revocation: &Revocation| revocation.key.prefix == named;
            let mut memberships = self.memberships().await?;
            memberships.retain(|_, membership| membership.revoked.as_ref().is_some_and(has_prefix));
            hashes.extend(memberships.into_keys());
        }
        let found = match hashes[..] {
            [] => return Err(KeyError::Unknown),
            [hash] => self.read_key(hash).await?.ok_or(KeyError::Unknown)?,
            _ => return Err(KeyError::Ambiguous(named)),
        };
        match found.membership.revoked.as_ref().and_then(|revocation| revocation.replaced_by.clone()) {
            Some(successor) => Err(KeyError::Replaced(successor)),
            None => Ok(found),
        }
    }

    pub(super) async fn find_valid_key(&self, named: &str) -> Result<FoundKey, KeyError> {
        let found = self.find_key(named).await?;
        if found.membership.revoked.is_some() {
            return Err(KeyError::Revoked(found.key.prefix));
        }
        Ok(found)
    }

    /// The hash of a whole key, or those of the valid keys with a prefix. `named` is in lower case.
    pub(super) async fn hashes_named(&self, named: &str) -> PortResult<Vec<KeyHash>> {
        if named.len() > PREFIX_CHARS {
            return Ok(vec![self.keys.hash(named)]);
        }
        let rows = self.keys().await?;
        Ok(rows.iter().filter(|row| row.key.prefix == named).map(|row| row.hash).collect())
    }

    pub(super) async fn read_key(&self, hash: KeyHash) -> PortResult<Option<FoundKey>> {
        // In this order a key that is revoked between the two reads is found as revoked.
        let valid = self.stored_key(hash, self.now()).await?;
        let slot = self.slot::<Membership>(membership_id(hash)).await?;
        let membership = slot.value.clone().unwrap_or(Membership::alone(hash));
        let revoked = membership.revoked.as_ref().map(|revocation| revocation.key.clone());
        Ok(revoked.or(valid).map(|key| FoundKey { hash, key, membership, slot }))
    }

    /// The records of valid and revoked keys.
    pub(super) async fn memberships(&self) -> PortResult<BTreeMap<KeyHash, Membership>> {
        let all = records::list::<Membership>(&*self.ports.ledger, self.now()).await?;
        Ok(all
            .into_iter()
            .filter_map(|(id, membership)| Some((key_of_membership(&id)?, membership)))
            .collect())
    }

    /// The owners of all tasks that a valid key can see.
    pub(crate) async fn libraries_of_keys(&self) -> PortResult<BTreeSet<KeyHash>> {
        let rows = self.keys().await?;
        let mut memberships = self.memberships().await?;
        let mut libraries = BTreeSet::new();
        for row in rows {
            let membership = memberships.remove(&row.hash).unwrap_or(Membership::alone(row.hash));
            libraries.extend([membership.account, membership.library()]);
        }
        Ok(libraries)
    }

    pub(super) async fn has_tasks(&self, library: KeyHash) -> PortResult<bool> {
        Ok(!self.ports.ledger.tasks_of(self.now(), &library, None, 1).await?.is_empty())
    }
}
