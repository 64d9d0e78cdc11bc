//! Members: miners that the operator has let in by name, beside those of a metagraph.
//!
//! Who is a member stands in records, which are not written with the roster. So the roster's revision is a fence: a host reads
//! it before the records, and [`admit`] and [`replace`] commit only if it still holds. A removal changes the record first, and
//! then [`expel`] always writes the roster. Whoever has seen the old record fails at the fence, or is undone by that commit.

use crate::ledger::{Step, View, Write};
use crate::policy::Policy;
use crate::state::{Item, Key, Neuron, Roster};
use crate::{Hotkey, UnixMs, miner};

/// Registers a member at the lowest free uid, unless it has one. `view` has the roster. The reply is false if that is no longer
/// at the revision `fence`.
pub fn admit(view: &View, hotkey: Hotkey, fence: Option<u64>, policy: &Policy) -> Step<bool> {
    if !holds(view, fence) {
        return Step::Reply(false);
    }
    let mut roster = roster_of(view);
    let listed = roster.neurons.iter().find(|neuron| neuron.hotkey == hotkey).cloned();
    let neuron = listed.unwrap_or_else(|| {
        insert(&mut roster.neurons, Neuron { uid: 0, hotkey, coldkey: None, stake: 0.0, incentive: 0.0 })
    });
    let is_strong = miner::strong_uids(&roster.neurons, policy.miners.strong_miners).contains(&neuron.uid);
    with_roster(view, miner::register(view, &neuron, is_strong, policy), roster).map(|()| true)
}

/// Deregisters a member and takes it from the roster, which `view` has.
pub fn expel(view: &View, hotkey: Hotkey, now: UnixMs, policy: &Policy) -> Step<()> {
    let mut roster = roster_of(view);
    roster.neurons.retain(|neuron| neuron.hotkey != hotkey);
    with_roster(view, miner::deregister(view, hotkey, now, policy), roster)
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

/// Like [`miner::note_roster`]. The reply is false if the stored roster is no longer at the revision `fence`.
pub fn replace(view: &View, roster: Roster, fence: Option<u64>) -> Step<bool> {
    if holds(view, fence) { miner::note_roster(view, roster).map(|()| true) } else { Step::Reply(false) }
}

fn holds(view: &View, fence: Option<u64>) -> bool {
    view.get(&Key::Roster).map(|stored| stored.rev) == fence
}

fn roster_of(view: &View) -> Roster {
    view.roster().map(|(_, roster)| roster.clone()).unwrap_or_default()
}

/// Adds a neuron at its own uid, or else at the lowest free one.
fn insert(neurons: &mut Vec<Neuron>, mut neuron: Neuron) -> Neuron {
    let is_free = |uid: &u16| neurons.iter().all(|other| other.uid != *uid);
    neuron.uid = std::iter::once(neuron.uid).chain(0..u16::MAX).find(is_free).unwrap_or(u16::MAX);
    neurons.insert(neurons.partition_point(|other| other.uid < neuron.uid), neuron.clone());
    neuron
}

fn with_roster(view: &View, step: Step<()>, roster: Roster) -> Step<()> {
    let mut writes = match step {
        Step::Load(_) => return step,
        Step::Commit { writes, .. } => writes,
        Step::Reply(()) => Vec::new(),
    };
    writes.push(match view.get(&Key::Roster) {
        Some(stored) => Write::replace(Key::Roster, stored, Item::Roster(roster)),
        None => Write::create(Key::Roster, Item::Roster(roster), None),
    });
    Step::Commit { writes, reply: () }
}
