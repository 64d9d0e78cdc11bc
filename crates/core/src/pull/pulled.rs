//! The reply to a miner's request for a task.

use crate::pull::PullReply;
use crate::task::inputs::TaskInputs;

/// The reply of the pull rule, with further details of the task.
#[derive(Debug)]
pub struct Pulled {
    pub reply: PullReply,
    pub seed: Option<u32>,
    /// Empty in the reply to a heartbeat.
    pub inputs: TaskInputs,
    pub is_withdrawn: bool,
    /// Whether the task is withdrawn, but still accepts a late result.
    pub takes_late_object: bool,
}

impl Pulled {
    pub fn without_task(reply: PullReply) -> Self {
        Self {
            reply,
            seed: None,
            inputs: TaskInputs::default(),
            is_withdrawn: false,
            takes_late_object: false,
        }
    }

    pub fn come_back_at(secs: u64) -> Self {
        Self::without_task(PullReply::OnCooldown { cooldown_until: secs, violations: 0 })
    }
}
