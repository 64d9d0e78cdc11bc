//! Spreads a task's copies over coldkeys (AS-2), so that one owner cannot fill a task with its own results.

use std::collections::{BTreeMap, BTreeSet};

use crate::Hotkey;
use crate::state::{Neuron, Task};

/// Who owns the registered hotkeys. A hotkey without a known coldkey is its own owner.
#[derive(Clone, Debug, Default)]
pub struct Owners {
    coldkeys: BTreeMap<Hotkey, Hotkey>,
    count: usize,
    miners: usize,
}

impl Owners {
    /// The owners of a roster's neurons.
    pub fn of(neurons: &[Neuron]) -> Self {
        let coldkeys = neurons.iter().filter_map(|neuron| Some((neuron.hotkey, neuron.coldkey?))).collect();
        let owners: BTreeSet<Hotkey> =
            neurons.iter().map(|neuron| neuron.coldkey.unwrap_or(neuron.hotkey)).collect();
        Self { coldkeys, count: owners.len(), miners: neurons.len() }
    }

    /// So many miners, each of which is its own owner.
    pub const fn distinct(miners: usize) -> Self {
        Self { coldkeys: BTreeMap::new(), count: miners, miners }
    }

    /// The number of registered hotkeys.
    pub const fn miners(&self) -> usize {
        self.miners
    }

    pub fn coldkey(&self, hotkey: Hotkey) -> Option<Hotkey> {
        self.coldkeys.get(&hotkey).copied()
    }

    /// Whether the miner's owner already has a copy, and other owners could use all the copies that are left.
    pub(super) fn would_crowd_out(&self, hotkey: &Hotkey, task: &Task) -> bool {
        let holding: BTreeSet<Hotkey> =
            task.holders.iter().map(|holder| self.owner(&holder.hotkey)).collect();
        let other_owners = self.count.saturating_sub(holding.len());
        let copies_left = usize::from(task.copies).saturating_sub(task.holders.len());
        // The last place, for a strong miner, is not one of the copies.
        holding.contains(&self.owner(hotkey)) && other_owners >= copies_left.max(1)
    }

    fn owner(&self, hotkey: &Hotkey) -> Hotkey {
        *self.coldkeys.get(hotkey).unwrap_or(hotkey)
    }
}
