//! Why a miner temporarily takes no tasks.

use serde::{Deserialize, Serialize};
use sn17_core::scoring::PromptKind;
use sn17_core::{TaskId, UnixMs};

/// A pause as the miner reports it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Pause {
    /// A message such as "20 of 20 paid calls used". The message may quote a prompt.
    pub cause: String,
    /// The code of the cause's category, such as `out_of_credit`. Empty if the miner sent no category.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub category: String,
    /// The task during which the generator reported the cause. Only that task's team and the operator may read the cause.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub task: Option<TaskId>,
    /// When the pause ends, if that is known.
    pub until: Option<UnixMs>,
    /// The kind of task that the miner cannot take. `None` means both kinds.
    pub only: Option<PromptKind>,
    /// Whether the miner only waits for the network to score its results. Such a miner is shown as working.
    pub is_backlog: bool,
}

impl Pause {
    /// Whether the pause applies to tasks of this kind.
    pub fn covers(&self, kind: PromptKind) -> bool {
        self.only.is_none_or(|only| only == kind)
    }
}
