//! When a free miner leaves a task with one result to a better miner.
//!
//! Otherwise the fastest generator would make most of a batch, however bad it is. Nothing is reserved: the free miner plays through
//! what the better ones will take, and takes the first task that would wait too long for them.

#[cfg(test)]
mod tests;

use sn17_core::state::Task;
use sn17_core::{Hotkey, TaskId, UnixMs};

use crate::model::queue::backlog::Backlog;
use crate::model::queue::crowd::Crowd;
use crate::model::queue::presence::{Activity, Presence};
use crate::model::votes::closeness::Estimate;

/// The queues of the miners that one miner leaves tasks to, the best first.
pub(crate) struct BetterMiners<'a> {
    crowd: &'a Crowd,
    backlog: &'a Backlog,
    queues: Vec<Queue<'a>>,
}

struct Queue<'a> {
    miner: &'a Presence,
    tasks: u32,
}

impl<'a> BetterMiners<'a> {
    pub(crate) fn than(miner: &Presence, crowd: &'a Crowd, backlog: &'a Backlog) -> Self {
        let is_clearly_better = |other: &&Presence| {
            let are_rated = miner.is_rated && other.is_rated;
            let judges_lead = are_rated.then(|| Estimate {
                rating: other.rating - miner.rating,
                deviation: libm::hypot(other.deviation, miner.deviation),
            });
            other.hotkey != miner.hotkey
                && crowd.precedence.is_clearly_behind(miner.hotkey, other.hotkey, judges_lead, &crowd.rules)
        };
        let better =
            crowd.miners.iter().filter(is_clearly_better).filter(|other| other.is_on_schedule(crowd.now));
        let mut queues: Vec<_> = better.map(|miner| Queue { miner, tasks: 0 }).collect();
        queues.sort_by(|one, other| crowd.priority(other.miner).total_cmp(&crowd.priority(one.miner)));
        Self { crowd, backlog, queues }
    }

    /// Queues the next task in line at the best miner that is worth waiting for, if there is one.
    pub(crate) fn leave(&mut self, id: TaskId, task: &Task) -> Option<Hotkey> {
        if task.copies != 1 {
            return None;
        }
        let is_worth_it =
            |queue: &Queue<'_>| self.crowd.suits(id, task, queue.miner) && self.begins_in_time(task, queue);
        let best = self.queues.iter().position(is_worth_it)?;
        self.queues[best].tasks += 1;
        Some(self.queues[best].miner.hotkey)
    }

    /// Queues the next task in line, which the free miner cannot take, however long it waits.
    pub(crate) fn expect(&mut self, id: TaskId, task: &Task, places: usize) {
        let takers = self.queues.iter_mut().filter(|queue| self.crowd.suits(id, task, queue.miner));
        for queue in takers.take(places) {
            queue.tasks += 1;
        }
    }

    fn begins_in_time(&self, task: &Task, queue: &Queue<'_>) -> bool {
        let Crowd { now, rules, .. } = self.crowd;
        let usual_ms = queue.miner.median_ms.unwrap_or(rules.late_secs_new * 1000);
        let free_at = match queue.miner.activity {
            Activity::Working { since, .. } => since.plus_ms(usual_ms).max(*now),
            Activity::Free | Activity::BackingOff { .. } | Activity::Expected { .. } => *now,
        };
        let ahead = queue.tasks + self.backlog.ahead_of(task, queue.miner);
        let rounds = ahead / self.crowd.concurrency_of(queue.miner.hotkey);
        let begins_at = free_at.plus_ms(usual_ms.saturating_mul(u64::from(rounds)));

        // No task may fail for having waited (OD-5), so half of its time is kept for the other miners.
        let half_time = UnixMs(task.created.0.midpoint(end_of_wait(task).0));
        ahead < rules.patience_tasks && begins_at < now.plus_secs(rules.patience_secs).min(half_time)
    }
}

/// When a task stops waiting for a miner.
pub(crate) fn end_of_wait(task: &Task) -> UnixMs {
    task.clock().map_or_else(|| task.schedule.fails_at(), |clock| clock.assignable_until)
}

impl Crowd {
    /// The miner that all free ones leave this task to. Its place in line need not be known: one of them would have taken it if that
    /// were too far behind.
    pub(crate) fn awaited_miner(&self, id: TaskId, task: &Task) -> Option<Hotkey> {
        let mut awaited = None;
        let is_free_for_it =
            |miner: &&Presence| miner.activity == Activity::Free && self.suits(id, task, miner);
        for miner in self.miners.iter().filter(is_free_for_it) {
            awaited = Some(BetterMiners::than(miner, self, &Backlog::default()).leave(id, task)?);
        }
        awaited
    }
}
