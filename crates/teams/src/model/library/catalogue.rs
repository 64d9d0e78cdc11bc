//! The parts of a task's metadata by which the library finds the task.

use serde::{Deserialize, Serialize};

use sn17_core::state::{KeyHash, Task, TaskState};
use sn17_core::{Hotkey, UnixMs};

/// The API key that has asked for a task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Asker {
    /// The name of its owner.
    pub owner: String,
    /// What its costs are summed under, which a replaced key hands on.
    #[serde(default)]
    pub account: Option<KeyHash>,
}

/// A miner, with the name that it had.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Maker {
    /// Its identity.
    pub hotkey: Hotkey,
    /// Its address if it had no name.
    pub name: String,
}

/// Whether a task is in the library.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Shelving {
    /// It is not, and its entry expires then.
    Expiring(UnixMs),
    /// It is open, or some of its files are still to come or to be copied.
    #[default]
    Unfiled,
    /// All its files are safe.
    Filed,
}

/// A task's status, as clients filter by it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Progress {
    /// Nobody has it yet.
    Queued,
    /// It is open, and somebody has or had it.
    Running,
    /// It has ended with a result.
    Succeeded,
    /// It has ended without one.
    Failed,
    /// A client has ended it.
    Cancelled,
}

impl Progress {
    /// That of a task whose state is that of the present.
    pub const fn of(task: &Task) -> Self {
        match task.state {
            TaskState::Open if task.holders.is_empty() && task.loans.is_empty() => Self::Queued,
            TaskState::Open => Self::Running,
            TaskState::Success { .. } => Self::Succeeded,
            TaskState::Failure { .. } => Self::Failed,
            TaskState::Cancelled { .. } => Self::Cancelled,
        }
    }
}
