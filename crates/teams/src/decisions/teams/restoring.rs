//! Repeats, in a restored network, changes of access that were made after its backup. Each decision is safe to repeat.

use sn17_core::Hotkey;
use sn17_core::transaction::{Decision, Transaction};

use super::{FoundKey, change_keys, find_key, find_or_create_team};
use crate::model::keys;
use crate::model::miner::member::{JoinedMember, Member};

/// Gives a key the state that it had later: revoked, in another team, or newly created. A revoked key stays revoked.
pub fn copy_key(tx: &mut Transaction<'_>, later: &FoundKey) -> Decision<()> {
    let FoundKey { hash, key, membership } = later;
    let present = find_key(tx, *hash)?;
    if present.as_ref().is_some_and(|present| present.membership.revoked.is_some()) {
        return Ok(());
    }
    if let Some(team) = &membership.team {
        find_or_create_team(tx, team)?;
    }
    tx.put(&keys::membership(*hash), membership)?;
    match (present, &membership.revoked) {
        (Some(_), Some(_)) => change_keys(tx, Some(*hash), None),
        (None, None) => change_keys(tx, None, Some((*hash, key.clone()))),
        (Some(_), None) | (None, Some(_)) => Ok(()),
    }
}

/// Withdraws a miner's unused invitation. If `key` signs for the miner, also records the invitation that this key presented.
pub fn close_invitation(
    tx: &mut Transaction<'_>,
    name: &str,
    key: Option<Hotkey>,
    proof: Option<[u8; 32]>,
) -> Decision<()> {
    let Some(Member::Joined(member)) = tx.get(&keys::member(name))? else { return Ok(()) };
    let proof = if member.signing_key() == key { proof } else { member.proof };
    tx.put(&keys::member(name), &Member::Joined(JoinedMember { proof, new_link: None, ..member }))
}
