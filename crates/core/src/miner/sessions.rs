//! Tells from a hotkey's session whether the hotkey can sign for itself.

use crate::Hotkey;
use crate::ledger::View;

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
            Some((_, session)) if session.is_key_replaced => Self::ReplacedKey,
            Some(_) => Self::OwnKey,
        }
    }
}
