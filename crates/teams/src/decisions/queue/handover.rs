//! Selects the queued tasks that a competition takes over after a change of policy.

use std::collections::BTreeMap;

use sn17_core::TaskId;
use sn17_core::index::OpenPosition;
use sn17_core::state::Task;

use crate::decisions::queue::clockless::needs_a_miner;

/// A sweep hands over one waiting task for each group of this many available miners.
const MINERS_PER_TASK: usize = 16;

/// A competition gives a task only minutes to find a miner, so waiting tasks are handed over gradually. A task that already has
/// a miner or a result is handed over at once.
pub fn select(queued: &BTreeMap<OpenPosition, Task>, available_miners: usize) -> Vec<TaskId> {
    let mut capacity = available_miners.div_ceil(MINERS_PER_TASK);
    let mut selected = Vec::new();
    for (position, task) in queued {
        if needs_a_miner(task) {
            let Some(left) = capacity.checked_sub(1) else { continue };
            capacity = left;
        }
        selected.push(position.task);
    }
    selected
}
