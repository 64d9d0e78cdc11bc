//! Finds the miner that a key signs for.

use serde::{Deserialize, Serialize};
use sn17_core::Hotkey;
use sn17_core::ledger::View;

use crate::model::miner::member::{JoinedMember, Signer};

/// The keys that sign for another identity. This index of the members' records is written in the same commits.
///
/// A removal leaves its entry behind, so an entry counts only while its identity is registered with a replaced key.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Signers {
    entries: Vec<Entry>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Entry {
    key: Hotkey,
    identity: Hotkey,
}

impl Signers {
    pub fn identity_of(&self, key: Hotkey) -> Option<Hotkey> {
        self.entries.iter().find(|entry| entry.key == key).map(|entry| entry.identity)
    }

    /// The index with this member's signer, and without the miners that have left the roster in `view`.
    #[must_use]
    pub fn with(mut self, member: &JoinedMember, view: &View) -> Self {
        let neurons = view.roster().map_or(&[][..], |(_, roster)| &roster.neurons);
        self.entries.retain(|entry| neurons.iter().any(|neuron| neuron.hotkey == entry.identity));
        self.entries.retain(|entry| entry.identity != member.hotkey);
        if let Signer::Key(key) = member.signer {
            self.entries.retain(|entry| entry.key != key);
            self.entries.push(Entry { key, identity: member.hotkey });
        }
        self
    }
}
