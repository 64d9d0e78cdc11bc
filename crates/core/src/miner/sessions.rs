//! Stores with a miner's session whether the miner's first key has been replaced.
//!
//! Every signed request already reads the session, so the check costs no read. The frozen `Session` has no field for the flag.
//! Sessions never expire, and all rules preserve an item's expiry, so an expiry in the year 9999 stands for the flag.

use crate::ledger::{Change, Step, View, Write};
use crate::state::Key;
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

/// Sets or clears the flag in the commit that registers a miner. `view` must contain the session.
pub fn set_key_replaced<R>(mut step: Step<R>, view: &View, identity: Hotkey, is_replaced: bool) -> Step<R> {
    let Step::Commit { writes, .. } = &mut step else { return step };
    let key = Key::Session(identity);
    let flag = is_replaced.then_some(KEY_REPLACED);
    if writes.iter().all(|write| write.key != key)
        && let Some(stored) = view.get(&key).filter(|stored| stored.expires != flag)
    {
        writes.push(Write::replace(key, stored, stored.item.clone()));
    }
    for write in writes.iter_mut().filter(|write| write.key == key) {
        if let Change::Put(_, expires) = &mut write.change {
            *expires = flag;
        }
    }
    step
}
