//! Invites, admits, renames and removes miners, and replaces their keys. A miner's name, key and registration change in one commit.

pub mod roster;

use std::collections::BTreeMap;

use sn17_core::ledger::View;
use sn17_core::state::Key;
use sn17_core::transaction::event::Event;
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{Hotkey, TaskId, miner, ss58};
use sn17_wire::metagraph::NEURONS_MAX;

use crate::model::keys;
use crate::model::miner::member::{JoinedMember, Member, NewLink};

#[derive(Debug, thiserror::Error)]
pub enum MemberRejection {
    #[error("{0}")]
    BadName(String),
    #[error("this network's miners come from the chain: register there instead")]
    Chain,
    #[error(
        "this network has reached its limit of {NEURONS_MAX} miners: remove a miner with `sn17 miners remove NAME`"
    )]
    Full,
    #[error(
        "a miner is called {0} already: choose another name, or add `--again` to give that miner a new key, with its ratings and price"
    )]
    NameTaken(String),
    #[error("this hotkey already belongs to the miner {0}: use another hotkey")]
    HotkeyTaken(String),
    #[error(
        "the link belongs to a different network than the network at its URL: ask the operator for a new link"
    )]
    OtherNetwork,
    #[error("the link has expired, or the operator has replaced it or removed its miner: ask for a new one")]
    NotInvited,
    #[error(
        "the link has been used with another hotkey, and works only once: ask the operator for a new one"
    )]
    Used,
    #[error(
        "the link replaces this miner's key, and this hotkey is that key or an earlier key: join with a new hotkey"
    )]
    KeyReused,
    #[error("the request is not signed by its hotkey")]
    Unsigned,
    #[error("no miner is called {0}: `sn17 miners list` shows their names")]
    Unknown(String),
}

/// A hotkey that asks for a name.
#[derive(Clone, Debug)]
pub struct Applicant {
    pub name: String,
    pub hotkey: Hotkey,
    /// The name that the hotkey had when the request arrived.
    pub known_name: Option<String>,
}

type MemberDecision = Decision<Result<(), MemberRejection>>;

/// Stores an invitation, replacing an unused invitation for the same name.
pub fn invite(tx: &mut Transaction<'_>, name: &str, proof: [u8; 32], valid_secs: u64) -> MemberDecision {
    let is_taken = is_name_taken(tx, name)?;
    if let Err(rejection) = check_capacity(tx.load_keys([Key::Roster])?, None) {
        return Ok(Err(rejection));
    }
    if is_taken {
        return Ok(Err(MemberRejection::NameTaken(name.to_owned())));
    }
    tx.put(&keys::member(name), &Member::Invited { proof, until: tx.now.plus_secs(valid_secs) }).map(Ok)
}

/// Stores an invitation that replaces a member's key when it is used. Until then, the current key keeps working.
pub fn invite_again(
    tx: &mut Transaction<'_>,
    name: &str,
    proof: [u8; 32],
    valid_secs: u64,
) -> MemberDecision {
    match tx.get(&keys::member(name))? {
        Some(Member::Joined(member)) => {
            if let Err(rejection) = check_capacity(tx.load_keys([Key::Roster])?, Some(member.hotkey)) {
                return Ok(Err(rejection));
            }
            let new_link = Some(NewLink { proof, until: tx.now.plus_secs(valid_secs) });
            tx.put(&keys::member(name), &Member::Joined(JoinedMember { new_link, ..member })).map(Ok)
        }
        Some(Member::Invited { .. }) => invite(tx, name, proof, valid_secs),
        Some(Member::Leaving { .. }) | None => Ok(Err(MemberRejection::Unknown(name.to_owned()))),
    }
}

/// Admits a guest. The first hotkey that presents an invitation keeps the invitation, and may present it again (AU-3).
pub fn join(tx: &mut Transaction<'_>, applicant: &Applicant, presented: [u8; 32]) -> MemberDecision {
    let Applicant { ref name, hotkey, .. } = *applicant;
    let now = tx.now;
    match tx.get(&keys::member(name))? {
        Some(Member::Invited { proof, .. }) if proof == presented => {
            admit(tx, applicant, JoinedMember::new(hotkey, Some(presented)))
        }
        Some(Member::Joined(member)) if member.proof == Some(presented) => {
            if member.signing_key() == Some(hotkey) {
                admit(tx, applicant, member)
            } else {
                Ok(Err(MemberRejection::Used))
            }
        }
        Some(Member::Joined(member))
            if member.new_link.is_some_and(|link| link.proof == presented && now < link.until) =>
        {
            // The operator may have made the link because the key has leaked.
            if member.signing_key() == Some(hotkey) || member.former_keys.contains(&hotkey) {
                return Ok(Err(MemberRejection::KeyReused));
            }
            hand_over(tx, applicant, member, Some(presented))
        }
        Some(_) | None => Ok(Err(MemberRejection::NotInvited)),
    }
}

/// Admits a hotkey at the operator's request.
pub fn add(tx: &mut Transaction<'_>, applicant: &Applicant) -> MemberDecision {
    let Applicant { ref name, hotkey, .. } = *applicant;
    match tx.get(&keys::member(name))? {
        None | Some(Member::Invited { .. }) => admit(tx, applicant, JoinedMember::new(hotkey, None)),
        Some(Member::Joined(member)) if member.signing_key() == Some(hotkey) => admit(tx, applicant, member),
        Some(_) => Ok(Err(MemberRejection::NameTaken(name.to_owned()))),
    }
}

/// Makes the applicant's hotkey the only key that signs for an existing member.
pub fn replace_key(tx: &mut Transaction<'_>, applicant: &Applicant) -> MemberDecision {
    let Some(Member::Joined(member)) = tx.get(&keys::member(&applicant.name))? else {
        return Ok(Err(MemberRejection::Unknown(applicant.name.clone())));
    };
    hand_over(tx, applicant, member, None)
}

/// Revokes a member's key and returns the member's identity. An unknown name becomes a member with the identity `fresh`.
pub fn adopt_keyless(
    tx: &mut Transaction<'_>,
    name: &str,
    fresh: Hotkey,
) -> Decision<Result<Hotkey, MemberRejection>> {
    let member = match tx.get(&keys::member(name))? {
        Some(Member::Joined(member)) if member.signing_key().is_none() => return Ok(Ok(member.hotkey)),
        Some(Member::Joined(member)) => member.signed_by(None, None),
        Some(Member::Leaving { .. }) => return Ok(Err(MemberRejection::NameTaken(name.to_owned()))),
        Some(Member::Invited { .. }) | None => JoinedMember::keyless(fresh),
    };
    let identity = member.hotkey;
    Ok(store_signer(tx, name, member)?.map(|()| identity))
}

/// The tasks for which a member may have an open paid job: the task that it holds, and those that it has parked.
pub fn paid_tasks(tx: &Transaction<'_>, identity: Hotkey) -> Decision<Vec<TaskId>> {
    let Some(status) = tx.get(&keys::miner_status(identity))? else { return Ok(Vec::new()) };
    let session = tx.load_keys([Key::Session(identity)])?.session(&identity);
    let held = session.and_then(|(_, session)| session.assignment.as_ref()).map(|held| held.task);
    Ok(held.filter(|_| status.calls.is_some()).into_iter().chain(status.parked).collect())
}

/// Renames a miner, replacing an unused invitation for the new name.
pub fn rename(tx: &mut Transaction<'_>, old_name: &str, new_name: &str) -> MemberDecision {
    let Some(Member::Joined(member)) = tx.get(&keys::member(old_name))? else {
        return Ok(Err(MemberRejection::Unknown(old_name.to_owned())));
    };
    if is_name_taken(tx, new_name)? {
        return Ok(Err(MemberRejection::NameTaken(new_name.to_owned())));
    }
    tx.delete(&keys::member(old_name))?;
    register(tx, new_name, member).map(Ok)
}

/// Removes a miner with its rating, or revokes an invitation. An unknown name changes nothing.
pub fn remove(tx: &mut Transaction<'_>, name: &str) -> Decision<()> {
    let Some(member) = tx.get(&keys::member(name))? else { return Ok(()) };
    tx.delete(&keys::member(name))?;
    if let Some(hotkey) = member.hotkey() {
        delete_records(tx, hotkey)?;
        roster::expel(tx, hotkey)?;
    }
    Ok(())
}

/// Deregisters a miner that has left the metagraph.
pub fn deregister(tx: &mut Transaction<'_>, hotkey: Hotkey) -> Decision<()> {
    delete_records(tx, hotkey)?;
    miner::deregister(tx, hotkey)
}

pub fn names_by_hotkey(members: BTreeMap<String, Member>) -> BTreeMap<Hotkey, String> {
    members.into_iter().filter_map(|(name, member)| Some((member.hotkey()?, name))).collect()
}

/// The name of the member that has this hotkey as its identity or as its signing key.
pub fn name_of_key(members: BTreeMap<String, Member>, key: Hotkey) -> Option<String> {
    for (name, member) in members {
        if member.hotkey() == Some(key) || member.joined().and_then(JoinedMember::signing_key) == Some(key) {
            return Some(name);
        }
    }
    None
}

fn is_name_taken(tx: &Transaction<'_>, name: &str) -> Decision<bool> {
    Ok(tx.get(&keys::member(name))?.is_some_and(|member| member.hotkey().is_some()))
}

fn admit(tx: &mut Transaction<'_>, applicant: &Applicant, member: JoinedMember) -> MemberDecision {
    let name = &applicant.name;
    let view = tx.load_keys([Key::Roster])?;
    if let Err(rejection) = check_capacity(view, Some(member.hotkey)) {
        return Ok(Err(rejection));
    }
    let is_new = tx.get(&keys::member(name))?.as_ref().and_then(Member::joined) != Some(&member);
    // A concurrent request may have named the hotkey, and then has also registered the hotkey. Always listing the names here
    // would restart every other admission after each change of the roster.
    let known_name = if is_new && is_in_roster(view, member.hotkey) {
        name_of_key(tx.list()?, member.hotkey)
    } else {
        applicant.known_name.clone()
    };
    if let Some(other) = known_name.filter(|other| is_new && other != name) {
        return Ok(Err(MemberRejection::HotkeyTaken(other)));
    }
    // An unchanged record is written too, so that the commit conflicts with a concurrent removal.
    register(tx, name, member).map(Ok)
}

/// Makes the applicant's hotkey the member's signing key, unless that hotkey belongs to another miner.
fn hand_over(
    tx: &mut Transaction<'_>,
    applicant: &Applicant,
    member: JoinedMember,
    proof: Option<[u8; 32]>,
) -> MemberDecision {
    let Applicant { ref name, hotkey: key, .. } = *applicant;
    let view = tx.load_keys([Key::Roster])?;
    // Listed after the roster, which every change of a key writes, so that a concurrent change restarts this decision.
    let other_member = name_of_key(tx.list()?, key).filter(|other| other != name);
    let other_neuron = (key != member.hotkey && is_in_roster(view, key)).then(|| ss58::encode(&key));
    if let Some(other) = other_member.or(other_neuron) {
        return Ok(Err(MemberRejection::HotkeyTaken(other)));
    }
    store_signer(tx, name, member.signed_by(Some(key), proof))
}

fn store_signer(tx: &mut Transaction<'_>, name: &str, member: JoinedMember) -> MemberDecision {
    let view = tx.load_keys([Key::Roster])?;
    if let Err(rejection) = check_capacity(view, Some(member.hotkey)) {
        return Ok(Err(rejection));
    }
    let signers = tx.get(&keys::signers())?.unwrap_or_default().with(&member, view);
    tx.put_if_changed(&keys::signers(), &signers)?;
    register(tx, name, member).map(Ok)
}

/// Stores a member under a name, and registers its identity.
fn register(tx: &mut Transaction<'_>, name: &str, member: JoinedMember) -> Decision<()> {
    let (hotkey, is_key_replaced) = (member.hotkey, !member.signer.is_identity());
    tx.put(&keys::member(name), &Member::Joined(member))?;
    roster::admit(tx, hotkey, is_key_replaced)
}

fn is_in_roster(view: &View, hotkey: Hotkey) -> bool {
    view.roster().is_some_and(|(_, roster)| roster.neurons.iter().any(|neuron| neuron.hotkey == hotkey))
}

fn delete_records(tx: &mut Transaction<'_>, hotkey: Hotkey) -> Decision<()> {
    if tx.policy.presence_rules().is_some() {
        tx.delete(&keys::miner_status(hotkey))?;
        tx.delete(&keys::performance(hotkey))?;
        tx.delete(&keys::miner_bill(hotkey))?;
        tx.emit(Event::MinerLeft);
    }
    Ok(())
}

fn check_capacity(view: &View, hotkey: Option<Hotkey>) -> Result<(), MemberRejection> {
    let Some((_, roster)) = view.roster() else { return Ok(()) };
    if roster.block.is_some() {
        return Err(MemberRejection::Chain);
    }
    let others = roster.neurons.iter().filter(|neuron| Some(neuron.hotkey) != hotkey).count();
    if others < NEURONS_MAX { Ok(()) } else { Err(MemberRejection::Full) }
}
