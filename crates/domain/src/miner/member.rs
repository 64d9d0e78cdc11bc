//! A miner that the operator has admitted or invited by name.

use serde::{Deserialize, Serialize};
use sn17_core::{Hotkey, UnixMs};

/// The record of a miner's name. A `proof` is the SHA-256 of an invitation's secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Member {
    Invited {
        proof: [u8; 32],
        until: UnixMs,
    },
    Joined {
        hotkey: Hotkey,
        proof: Option<[u8; 32]>,
    },
    /// Left by an interrupted removal in a release up to 0.6.0. Removing the miner again completes that removal.
    Leaving {
        hotkey: Hotkey,
    },
}

impl Member {
    pub const fn hotkey(&self) -> Option<Hotkey> {
        match self {
            Self::Invited { .. } => None,
            Self::Joined { hotkey, .. } | Self::Leaving { hotkey } => Some(*hotkey),
        }
    }
}
