//! A miner sets aside a paid job that is slow or unreachable, and works on other tasks.
//!
//! The miner's session is free meanwhile, but the miner stays an unfinished holder of the task. Its
//! status record lists the task, which tells a parked job from a submitted one.

use sn17_core::Hotkey;
use sn17_core::state::{Task, TaskState};

/// Whether a task has ended, but an object would still be added to it.
pub fn takes_late_object(task: &Task) -> bool {
    task.schedule.is_queued() && matches!(task.state, TaskState::Success { .. } | TaskState::Failure { .. })
}

/// Whether the miner has taken the task, and has neither a verdict nor a used-up attempt.
pub fn is_unfinished_holder(task: &Task, hotkey: Hotkey) -> bool {
    task.holders.iter().any(|holder| holder.hotkey == hotkey && !holder.finished)
}
