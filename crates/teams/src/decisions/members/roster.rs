//! Members: miners that the operator has let in by name, beside those of a metagraph.
//!
//! Who is a member stands in records, which are not written with the roster. So the roster's revision is a fence: a host reads
//! the revision before the records, and [`replace`] commits only if the revision still holds. [`admit`] and [`expel`] always write the
//! roster. Whoever has seen an old record fails at the fence, or is undone by that commit.

use sn17_core::state::{Item, Key, Neuron, Roster};
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{Hotkey, miner};

/// Registers a member at the lowest free uid, unless the member has a uid.
pub fn admit(tx: &mut Transaction<'_>, hotkey: Hotkey, is_key_replaced: bool) -> Decision<()> {
    let mut roster = roster_of(tx)?;
    let listed = roster.neurons.iter().find(|neuron| neuron.hotkey == hotkey).cloned();
    let neuron = listed.unwrap_or_else(|| {
        insert(&mut roster.neurons, Neuron { uid: 0, hotkey, coldkey: None, stake: 0.0, incentive: 0.0 })
    });
    let is_strong = miner::strong_uids(&roster.neurons, tx.policy.miners.strong_miners).contains(&neuron.uid);
    miner::register_with(tx, &neuron, is_strong, |session| session.is_key_replaced = is_key_replaced)?;
    tx.put_item(Key::Roster, Item::Roster(roster));
    Ok(())
}

/// Deletes a member's session and rating, and takes the member from the roster.
pub fn expel(tx: &mut Transaction<'_>, hotkey: Hotkey) -> Decision<()> {
    let mut roster = roster_of(tx)?;
    roster.neurons.retain(|neuron| neuron.hotkey != hotkey);
    miner::remove(tx, hotkey)?;
    tx.put_item(Key::Roster, Item::Roster(roster));
    Ok(())
}

/// Takes a hotkey from the roster, as a metagraph without the hotkey would. Its rating stays until it expires.
pub fn withdraw(tx: &mut Transaction<'_>, hotkey: Hotkey) -> Decision<()> {
    tx.load_keys([Key::Roster, Key::Session(hotkey), Key::Record(hotkey), Key::History(hotkey)])?;
    let mut roster = roster_of(tx)?;
    roster.neurons.retain(|neuron| neuron.hotkey != hotkey);
    miner::deregister(tx, hotkey)?;
    tx.put_item(Key::Roster, Item::Roster(roster));
    Ok(())
}

/// An operator's metagraph with the members of the old roster. One whose uid is taken gets a free one.
pub fn merged(mut neurons: Vec<Neuron>, old: &Roster, members: &[Hotkey]) -> Roster {
    for member in old.neurons.iter().filter(|neuron| members.contains(&neuron.hotkey)) {
        if neurons.iter().all(|neuron| neuron.hotkey != member.hotkey) {
            insert(&mut neurons, member.clone());
        }
    }
    Roster { neurons, block: None }
}

/// Like [`miner::note_roster`]. Returns false if the stored roster is no longer at the revision `fence`.
pub fn replace(tx: &mut Transaction<'_>, roster: &Roster, fence: Option<u64>) -> Decision<bool> {
    let is_current = tx.load_keys([Key::Roster])?.get(&Key::Roster).map(|stored| stored.rev) == fence;
    if is_current {
        miner::note_roster(tx, roster)?;
    }
    Ok(is_current)
}

fn roster_of(tx: &Transaction<'_>) -> Decision<Roster> {
    Ok(tx.load_keys([Key::Roster])?.roster().map(|(_, roster)| roster.clone()).unwrap_or_default())
}

/// Adds a neuron at its own uid, or else at the lowest free one.
fn insert(neurons: &mut Vec<Neuron>, mut neuron: Neuron) -> Neuron {
    let is_free = |uid: &u16| neurons.iter().all(|other| other.uid != *uid);
    neuron.uid = std::iter::once(neuron.uid).chain(0..u16::MAX).find(is_free).unwrap_or(u16::MAX);
    neurons.insert(neurons.partition_point(|other| other.uid < neuron.uid), neuron.clone());
    neuron
}
