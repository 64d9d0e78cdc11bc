//! The record beside each task of a network on demand. In a competition, a task gets one with its first choice.

use serde::{Deserialize, Serialize};

use super::labels::Labels;
use crate::choices::Choices;
use crate::spending::Charge;
use crate::state::{KeyHash, Task, TaskState};
use crate::{Hotkey, UnixMs};

/// What a task is called, who has asked for it, and what a search needs to know without reading it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// Its name and tags.
    #[serde(default)]
    pub labels: Labels,
    /// None for a task that is older than its entry.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub asker: Option<Asker>,
    /// The miners that may answer it. Empty if all may.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub chosen_miners: Vec<Maker>,
    /// The miners that have had the task, as of its filing. Their names outlast their removal.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub makers: Vec<Maker>,
    /// The paid calls of its miners, at the prices of their time.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub charges: Vec<Charge>,
    /// What people think of its results. None while nobody has chosen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub choices: Option<Choices>,
    /// Its prompt, name, tags and asker, [folded](super::fold). Empty outside of the library, where an entry may outlive its task.
    #[serde(default)]
    pub words: String,
    /// How the task has ended. None until it is filed for the first time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ending: Option<Progress>,
    /// How long it stays.
    pub shelving: Shelving,
}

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

impl Entry {
    /// None in the library.
    pub const fn expires(&self) -> Option<UnixMs> {
        match self.shelving {
            Shelving::Expiring(at) => Some(at),
            Shelving::Unfiled | Shelving::Filed => None,
        }
    }
}
