//! The standings as they are stored.

use serde::{Deserialize, Serialize};

use crate::{Hotkey, UnixMs};

/// The standings at an instant.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Leaderboard {
    /// When they were computed.
    pub taken: UnixMs,
    /// Whether a reward or one of the latest duels comes from scores of models with synthetic weights, which mean nothing.
    #[serde(default)]
    pub synthetic: bool,
    /// One row per registered miner, the highest reward first.
    pub rows: Vec<Standings>,
}

/// One miner's row.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Standings {
    /// The miner.
    pub hotkey: Hotkey,
    /// Its uid.
    pub uid: u16,
    /// Duel rating.
    pub rating: f64,
    /// Deviation of the rating.
    pub deviation: f64,
    /// Number of accepted results in the reward window.
    pub accepted: u32,
    /// RW-1: rating × accepted results.
    pub reward: f64,
    /// The miner's share of the weights on the chain. All shares sum to 1, or to 0 if no miner has earned anything.
    pub weight: f64,
    /// Duels fought.
    pub duels: u32,
    /// Duels won.
    pub wins: u32,
    /// Duels drawn.
    pub draws: u32,
}

impl Standings {
    /// The share of duels won, from 0 to 1, with a draw counted as half a win; none before the first duel.
    pub fn win_rate(&self) -> Option<f64> {
        let points = f64::from(self.wins) + f64::from(self.draws) / 2.0;
        (self.duels > 0).then(|| points / f64::from(self.duels))
    }
}
