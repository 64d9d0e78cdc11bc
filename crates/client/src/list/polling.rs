//! Follows the tasks of rows outside a batch, with few requests.

use std::collections::BTreeMap;
use std::time::Duration;

use sn17_wire::v1::TaskReply;
use tokio::time::Instant;

use super::item::{Seen, State};
use super::pace::{HOLD_SECS, Hold};
use super::run::{ListRun, MISSING};
use crate::api::is_open;

/// Miners take the oldest task first. So a round looks no further than this many moving tasks that wait for the same miners.
pub(super) const WATCHED: usize = 2;
/// In a competition, no more tasks are requested after this many new rows have failed consecutively.
const FAILURES_MAX: usize = 5;

impl ListRun<'_> {
    pub(super) async fn poll_tasks(&mut self, polls_all: bool) -> anyhow::Result<()> {
        let mut places = self.places(&State::Open);
        places.retain(|place| self.items[*place].link.is_none());
        // An id begins with its task's time.
        places.sort_by_key(|place| self.items[*place].job.task.as_ref());
        let mut queues: BTreeMap<_, Vec<usize>> = BTreeMap::new();
        for place in places {
            let item = &self.items[place];
            if polls_all || !self.has_library() || item.seen == Seen::Ended {
                self.poll(place).await?;
            } else {
                let same_miners = (item.wish.generators.clone(), item.wish.image.is_some());
                queues.entry(same_miners).or_default().push(place);
            }
        }
        for queue in queues.values() {
            self.poll_queue(queue).await?;
        }
        Ok(())
    }

    /// Polls the oldest moving tasks among those that wait for the same miners.
    ///
    /// Thousands of tasks may be stalled for days. They are skipped until a sample shows that one has resumed.
    async fn poll_queue(&mut self, queue: &[usize]) -> anyhow::Result<()> {
        let items = &self.items;
        let oldest_stalled = queue.iter().find(|place| items[**place].seen.is_stalled());
        let least_recent = queue.iter().min_by_key(|place| items[**place].polled_in);
        let mut has_resumed = false;
        for &place in oldest_stalled.into_iter().chain(least_recent) {
            let was_stalled = self.items[place].seen.is_stalled();
            self.poll(place).await?;
            has_resumed |= was_stalled && !self.items[place].seen.is_stalled();
        }
        let mut moving = 0;
        for &place in queue {
            if has_resumed || !self.items[place].seen.is_stalled() {
                self.poll(place).await?;
            }
            moving += usize::from(self.items[place].seen == Seen::Moving);
            if moving == WATCHED {
                break;
            }
        }
        Ok(())
    }

    /// Reads a row's task, at most once in a round.
    async fn poll(&mut self, place: usize) -> anyhow::Result<()> {
        let item = &mut self.items[place];
        let Some(id) = item.job.task.as_ref().filter(|_| item.polled_in < self.pace.rounds) else {
            return Ok(());
        };
        item.polled_in = self.pace.rounds;
        let Some(task) = self.api.task_if_any(id).await? else {
            item.seen = Seen::Ended;
            self.settle(place, State::Failed(MISSING.to_owned()));
            return Ok(());
        };
        self.update(place, &task).await
    }

    async fn update(&mut self, place: usize, task: &TaskReply) -> anyhow::Result<()> {
        let item = &mut self.items[place];
        item.observe(task);
        if is_open(task) {
            return Ok(());
        }
        if self.settings.has_object(task) {
            self.pace.consecutive_failures = 0;
            let state = self.save(place, task).await?;
            self.settle(place, state);
            return Ok(());
        }
        item.job.has_failed = true;
        item.job.write(&self.folder)?;
        // Rows that always fail must not keep the other rows from their second attempt.
        self.pace.consecutive_failures += usize::from(!item.job.is_retry());
        let failure = task.failure.as_deref().unwrap_or("its task was cancelled");
        self.settle(place, State::Failed(failure.to_owned()));
        if self.pace.consecutive_failures >= FAILURES_MAX && !self.has_library() {
            let reason = format!("{FAILURES_MAX} tasks in a row have failed: {failure}");
            self.pace.hold_back(Hold { reason, until: Instant::now() + Duration::from_secs(HOLD_SECS) });
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
