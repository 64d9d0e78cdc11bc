//! The paid calls that a user has confirmed for a task (rule 5 of `docs/design/lists.md`).

use serde::{Deserialize, Serialize};
use sn17_core::{Hotkey, UnixMs};

use crate::model::id::BatchId;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CallLimit {
    /// The calls that the task has for itself: every generator's first attempt, and the retries that the task has drawn.
    pub reserved: u32,
    /// How many calls each miner may make. A miner reports a call only afterwards, so the charges alone would lag.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub grants: Vec<(Hotkey, u32)>,
    pub batch: BatchId,
    /// The batch's `run` in the plan. A cancellation ends the allowance.
    pub run: u32,
    /// Identifies the plan whose tasks share the allowance.
    pub plan: u32,
    /// The calls that the plan allows for retries.
    pub allowance: u32,
}

/// The part of a plan's allowance that its tasks have drawn. The first retry creates the record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RetryAllowance {
    pub drawn: u32,
    pub until: UnixMs,
}
