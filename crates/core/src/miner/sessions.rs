//! Stores with a miner's session whether the miner's first key has been replaced.
//!
//! Every signed request already reads the session, so the check costs no read. `Session` has no field for the flag.
//! Sessions never expire, and all rules preserve an item's expiry, so an expiry in the year 9999 stands for the flag.

use crate::ledger::View;
use crate::state::Key;
use crate::transaction::Transaction;
use crate::{Hotkey, UnixMs};

const KEY_REPLACED: UnixMs = UnixMs::from_secs(253_370_764_800);

/// Whether a hotkey is registered, and can sign for itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Registration {
    Unregistered,
    OwnKey,
    ReplacedKey,
}

impl Registration {
    pub fn of(view: &View, identity: Hotkey) -> Self {
        match view.session(&identity) {
            None => Self::Unregistered,
            Some((stored, _)) if stored.expires == Some(KEY_REPLACED) => Self::ReplacedKey,
            Some(_) => Self::OwnKey,
        }
    }
}

/// Sets or clears the flag of a miner that this decision has registered.
pub fn set_key_replaced(tx: &mut Transaction<'_>, identity: Hotkey, is_replaced: bool) {
    tx.set_expiry(Key::Session(identity), is_replaced.then_some(KEY_REPLACED));
}
