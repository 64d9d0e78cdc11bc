//! Tasks that are worked on elsewhere than by their own gateway's miners.

use serde::{Deserialize, Serialize};

use crate::{Hotkey, TaskId, UnixMs};

/// A client's task in the hands of a validator, whose own miners work on it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Loan {
    /// The validator. Its result is stored under this hotkey.
    pub validator: Hotkey,
    /// When it got the task.
    pub lent_at: UnixMs,
    /// The maker of the result that it returned, as it says.
    pub miner: Option<Hotkey>,
    /// Whether the validator has finished its part, with an accepted result or without.
    pub finished: bool,
}

/// A task that was taken from another gateway.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BorrowedTask {
    /// Its id in this network.
    pub task: TaskId,
    /// The URL of the gateway that gets the result.
    pub gateway: String,
    /// Its id there.
    pub id: TaskId,
    /// The result is worth nothing after this instant.
    pub until: UnixMs,
}
