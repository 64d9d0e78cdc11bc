//! Commits and reveals on subnet 17, with the traces that subtensor leaves of them.

use sn17_chain::storage;

use super::chain::{Chain, hex};
use super::scale;

const TEMPO: u64 = 360;

/// What becomes of a commit when the next epoch begins.
#[derive(Clone, Copy, Debug)]
pub enum Reveal<'a> {
    /// It has these uids and weights.
    Applied(&'a [(u16, u16)]),
    /// It cannot be decrypted, or fails a check. This leaves no trace.
    Dropped,
    /// The key of this round of drand is not on the chain.
    Awaits(u64),
}

impl Chain {
    /// The next block includes a commit. `LastUpdate` moves now, whatever becomes of the reveal.
    pub fn commit(&mut self, uid: u16) {
        self.number += 1;
        self.registered[usize::from(uid)].last_update = self.number;
        self.neurons = scale::neurons(&self.registered);
        self.store_epoch();
    }

    /// Goes on to the tenth block of the next epoch, whose first block has dealt with the commit of `uid`.
    pub fn next_epoch(&mut self, uid: u16, reveal: Reveal<'_>) {
        let ended = self.number / TEMPO;
        let start = (ended + 1) * TEMPO;
        self.number = start + 9;
        self.store_epoch();
        self.storage.remove(&hex(&storage::commits(17, ended - 1)));
        let neuron = self.registered[usize::from(uid)].clone();
        match reveal {
            Reveal::Applied(row) => {
                self.store_weights(uid, row);
                // Each record: the phase, the pallet, the event, its fields, and no topics.
                let set = [&[2, 7, 5, 17, 0][..], &uid.to_le_bytes(), &[0]].concat();
                let revealed = [&[2, 7, 108, 17, 0][..], &neuron.hotkey, &[0]].concat();
                self.events.insert(start, [vec![2 << 2], set, revealed].concat());
            }
            Reveal::Dropped => {}
            Reveal::Awaits(round) => {
                let ciphertext = [1 << 2, 0xAA];
                let block = neuron.last_update.to_le_bytes();
                let queue =
                    [&[1 << 2][..], &neuron.hotkey, &block, &ciphertext, &round.to_le_bytes()].concat();
                self.store(storage::commits(17, ended), &queue);
            }
        }
    }

    /// Writes a validator's row of `Weights`.
    pub fn store_weights(&mut self, uid: u16, row: &[(u16, u16)]) {
        let mut bytes = Vec::new();
        scale::compact(row.len() as u64, &mut bytes);
        for (miner, weight) in row {
            bytes.extend(miner.to_le_bytes());
            bytes.extend(weight.to_le_bytes());
        }
        self.store([&storage::item("Weights")[..], &[17, 0], &uid.to_le_bytes()].concat(), &bytes);
    }

    fn store_epoch(&mut self) {
        let index = self.number / TEMPO;
        self.store(storage::epoch_index(17), &index.to_le_bytes());
        self.store(storage::last_epoch_block(17), &(index * TEMPO).to_le_bytes());
    }
}
