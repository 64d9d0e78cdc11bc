//! Invites, admits, renames and removes miners. A miner's name and its registration change in one commit.

use std::collections::BTreeMap;

use sn17_core::ledger::View;
use sn17_core::state::Key;
use sn17_core::{Hotkey, members, miner};
use sn17_wire::metagraph::NEURONS_MAX;

use crate::event::Event;
use crate::miner::member::Member;
use crate::stored::keys;
use crate::transaction::{Decision, Transaction};

#[derive(Debug, thiserror::Error)]
pub enum MemberRejection {
    #[error("{0}")]
    BadName(String),
    #[error("this network's miners come from the chain: register there instead")]
    Chain,
    #[error("this network has {NEURONS_MAX} miners, and takes no more: `sn17 miners remove NAME` makes room")]
    Full,
    #[error(
        "a miner is called {0} already: choose another name, or remove that one with `sn17 miners remove`"
    )]
    NameTaken(String),
    #[error("this hotkey is the miner {0} already: use another one")]
    HotkeyTaken(String),
    #[error("the link is of another network than the one at its address: ask the operator for a new one")]
    OtherNetwork,
    #[error("the link has expired, or the operator has replaced it or removed its miner: ask for a new one")]
    NotInvited,
    #[error(
        "the link has been used with another hotkey, and works only once: ask the operator for a new one"
    )]
    Used,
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

/// Admits a guest. The first hotkey that presents an invitation keeps the invitation, and may present it again (AU-3).
pub fn join(tx: &mut Transaction<'_>, applicant: &Applicant, presented: [u8; 32]) -> MemberDecision {
    let Applicant { ref name, hotkey, .. } = *applicant;
    let joined = Member::Joined { hotkey, proof: Some(presented) };
    match tx.get(&keys::member(name))? {
        Some(Member::Invited { proof, .. }) if proof == presented => admit(tx, applicant, joined),
        Some(member) if member == joined => admit(tx, applicant, joined),
        Some(Member::Joined { proof, .. }) if proof == Some(presented) => Ok(Err(MemberRejection::Used)),
        Some(_) | None => Ok(Err(MemberRejection::NotInvited)),
    }
}

/// Admits a hotkey at the operator's request.
pub fn add(tx: &mut Transaction<'_>, applicant: &Applicant) -> MemberDecision {
    let Applicant { ref name, hotkey, .. } = *applicant;
    match tx.get(&keys::member(name))? {
        None | Some(Member::Invited { .. }) => admit(tx, applicant, Member::Joined { hotkey, proof: None }),
        Some(member @ Member::Joined { .. }) if member.hotkey() == Some(hotkey) => {
            admit(tx, applicant, member)
        }
        Some(_) => Ok(Err(MemberRejection::NameTaken(name.to_owned()))),
    }
}

/// Renames a miner, replacing an unused invitation for the new name.
pub fn rename(tx: &mut Transaction<'_>, old_name: &str, new_name: &str) -> MemberDecision {
    let Some(member @ Member::Joined { hotkey, .. }) = tx.get(&keys::member(old_name))? else {
        return Ok(Err(MemberRejection::Unknown(old_name.to_owned())));
    };
    if is_name_taken(tx, new_name)? {
        return Ok(Err(MemberRejection::NameTaken(new_name.to_owned())));
    }
    tx.delete(&keys::member(old_name))?;
    tx.put(&keys::member(new_name), &member)?;
    register(tx, hotkey).map(Ok)
}

/// Removes a miner with its rating, or revokes an invitation. An unknown name changes nothing.
pub fn remove(tx: &mut Transaction<'_>, name: &str) -> Decision<()> {
    let Some(member) = tx.get(&keys::member(name))? else { return Ok(()) };
    tx.delete(&keys::member(name))?;
    if let Some(hotkey) = member.hotkey() {
        delete_records(tx, hotkey)?;
        tx.apply(members::expel(tx.load_keys([Key::Roster])?, hotkey, tx.now, tx.policy))?;
    }
    Ok(())
}

/// Removes a miner that has left the metagraph.
pub fn deregister(tx: &mut Transaction<'_>, hotkey: Hotkey) -> Decision<()> {
    delete_records(tx, hotkey)?;
    let view = tx.load_keys([Key::Session(hotkey), Key::Record(hotkey)])?;
    tx.apply(miner::deregister(view, hotkey, tx.now, tx.policy))
}

pub fn names_by_hotkey(members: BTreeMap<String, Member>) -> BTreeMap<Hotkey, String> {
    members.into_iter().filter_map(|(name, member)| Some((member.hotkey()?, name))).collect()
}

fn is_name_taken(tx: &Transaction<'_>, name: &str) -> Decision<bool> {
    Ok(tx.get(&keys::member(name))?.is_some_and(|member| member.hotkey().is_some()))
}

fn admit(tx: &mut Transaction<'_>, applicant: &Applicant, member: Member) -> MemberDecision {
    let Applicant { ref name, hotkey, .. } = *applicant;
    let view = tx.load_keys([Key::Roster])?;
    if let Err(rejection) = check_capacity(view, Some(hotkey)) {
        return Ok(Err(rejection));
    }
    let is_new = tx.get(&keys::member(name))? != Some(member);
    let is_registered =
        view.roster().is_some_and(|(_, roster)| roster.neurons.iter().any(|neuron| neuron.hotkey == hotkey));
    // A concurrent request may have named the hotkey, and then has also registered the hotkey. Always listing the names here
    // would restart every other admission after each change of the roster.
    let known_name = if is_new && is_registered {
        names_by_hotkey(tx.list()?).remove(&hotkey)
    } else {
        applicant.known_name.clone()
    };
    if let Some(other) = known_name.filter(|other| is_new && other != name) {
        return Ok(Err(MemberRejection::HotkeyTaken(other)));
    }
    // An unchanged record is written too, so that the commit conflicts with a concurrent removal.
    tx.put(&keys::member(name), &member)?;
    register(tx, hotkey).map(Ok)
}

fn register(tx: &mut Transaction<'_>, hotkey: Hotkey) -> Decision<()> {
    let view = tx.load_keys([Key::Roster])?;
    let revision = view.get(&Key::Roster).map(|roster| roster.rev);
    tx.apply(members::admit(view, hotkey, revision, tx.policy)).map(drop)
}

fn delete_records(tx: &mut Transaction<'_>, hotkey: Hotkey) -> Decision<()> {
    if tx.regime.presence_rules().is_some() {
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
