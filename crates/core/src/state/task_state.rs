//! The state of a client's task, and how it is stored.

use serde::{Deserialize, Serialize};

/// The reason that is given for a task that its client has cancelled.
pub const CANCELLED: &str = "cancelled by its client";
use crate::{Hotkey, UnixMs};

/// The state of a task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "StoredState", into = "StoredState")]
pub enum TaskState {
    /// Further results may arrive.
    Open,
    /// Ended with a result.
    Success {
        /// When it ended.
        ended: UnixMs,
        /// The miner whose result is the best.
        best: Hotkey,
    },
    /// Ended without a result.
    Failure {
        /// When it ended.
        ended: UnixMs,
        /// The reason that the client is given.
        reason: String,
    },
    /// Its client has ended it.
    Cancelled {
        /// When it ended.
        ended: UnixMs,
    },
}

impl TaskState {
    /// When it ended; none while it is open.
    pub const fn ended(&self) -> Option<UnixMs> {
        match *self {
            Self::Open => None,
            Self::Success { ended, .. } | Self::Failure { ended, .. } | Self::Cancelled { ended } => {
                Some(ended)
            }
        }
    }

    /// Why it has ended without a result, if it has.
    pub fn failure(&self) -> Option<&str> {
        match self {
            Self::Open | Self::Success { .. } => None,
            Self::Failure { reason, .. } => Some(reason),
            Self::Cancelled { .. } => Some(CANCELLED),
        }
    }
}

/// As released versions store it, which may serve from the same table: for them a cancelled task has failed.
#[derive(Serialize, Deserialize)]
enum StoredState {
    Open,
    Success { ended: UnixMs, best: Hotkey },
    Failure { ended: UnixMs, reason: String },
}

impl From<StoredState> for TaskState {
    fn from(stored: StoredState) -> Self {
        match stored {
            StoredState::Open => Self::Open,
            StoredState::Success { ended, best } => Self::Success { ended, best },
            StoredState::Failure { ended, reason } if reason == CANCELLED => Self::Cancelled { ended },
            StoredState::Failure { ended, reason } => Self::Failure { ended, reason },
        }
    }
}

impl From<TaskState> for StoredState {
    fn from(state: TaskState) -> Self {
        match state {
            TaskState::Open => Self::Open,
            TaskState::Success { ended, best } => Self::Success { ended, best },
            TaskState::Failure { ended, reason } => Self::Failure { ended, reason },
            TaskState::Cancelled { ended } => Self::Failure { ended, reason: CANCELLED.into() },
        }
    }
}
