//! Hands the tasks that were accepted on demand to a competition, after a change of policy.

use sn17_core::index::OpenPosition;
use sn17_core::ledger::LoadSpec;
use sn17_core::on_demand::clockless::{self, needs_a_miner};
use sn17_core::pull::{PAGE, SEARCH_MAX};
use sn17_core::state::Key;
use sn17_core::{TaskId, UnixMs};

use crate::App;
use crate::ports::PortResult;

/// A sweep hands over one task, and one more for so many active miners.
const MINERS_PER_TASK: usize = 16;

impl App {
    /// Returns whether any such task was left.
    ///
    /// A competition gives a task minutes to find a miner. So it gets the next ones only while no other task waits.
    pub(super) async fn hand_over_to_competition(&self) -> PortResult<bool> {
        let mut left = self.open_tasks_after(None, SEARCH_MAX).await?.tasks;
        left.retain(|_, task| task.queue_times().is_some());
        if left.is_empty() {
            return Ok(false);
        }
        let (now, policy) = (self.now(), self.policy);
        let mut room = self.room_in_competition(now).await?;
        for (position, task) in left {
            if needs_a_miner(&task) {
                let Some(less) = room.checked_sub(1) else { continue };
                room = less;
            }
            let id = position.task;
            let decide = move |view: &_| clockless::hand_to_competition(view, id, now, &policy);
            self.transact(now, LoadSpec::keys([Key::Task(id)]), decide).await?;
        }
        Ok(true)
    }

    async fn room_in_competition(&self, now: UnixMs) -> PortResult<usize> {
        let assignable_ms = self.policy.tasks.assignable_secs * 1000;
        let oldest = OpenPosition { created: UnixMs(now.0.saturating_sub(assignable_ms)), task: TaskId(0) };
        let recent = self.open_tasks_after(Some(oldest), PAGE * PAGE).await?;
        if recent.tasks.values().any(|task| task.holders.is_empty()) {
            return Ok(0);
        }
        let active =
            self.find_sessions(usize::MAX, &|_, session| session.is_active(now, &self.policy)).await?;
        Ok(active.len().div_ceil(MINERS_PER_TASK))
    }
}
