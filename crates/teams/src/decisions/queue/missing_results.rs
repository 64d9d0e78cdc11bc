//! Decides whether a task that has a result waits for further miners, and explains the results that never came (OD-3).
//!
//! A single task waits for `first_result_secs`. That is too short for a task of a batch, because a slow
//! generator is still working on the earlier rows.

use sn17_core::policy::Policy;
use sn17_core::state::{Priority, Queued, Task, TaskState};
use sn17_core::{Hotkey, TaskId};

use crate::model::audience::Audience;
use crate::model::miner::availability::Availability;
use crate::model::miner::status::MinerStatus;
use crate::model::queue::chosen::ChosenMiners;
use crate::model::queue::crowd::Crowd;
use crate::model::queue::parking::is_unfinished_holder;
use crate::model::queue::presence::kind_of;

/// Maximum number of miners that a task's warnings name as missing.
const MISSING_MAX: usize = 8;

/// The registered miners, as the host has read them for a review.
#[derive(Debug)]
pub struct Miners {
    pub statuses: Vec<MinerStatus>,
    /// The same miners, with `allowed`.
    pub crowd: Crowd,
    /// The allowed miners of the reviewed tasks.
    pub allowed: ChosenMiners,
    /// Whether the network came back within the last `first_result_secs`, so that its generators may still be starting.
    pub has_just_started: bool,
}

/// Whether a task belongs to a batch, and has some of its results but not all.
pub fn is_half_finished(task: &Task) -> bool {
    let has_some_results = (1..usize::from(task.copies)).contains(&task.results.len());
    task.state == TaskState::Open && task.priority == Priority::Batch && has_some_results
}

impl Miners {
    /// Whether a half-finished task has a place for a miner that is working through earlier tasks.
    pub(super) fn will_reach(&self, id: TaskId, task: &Task, policy: &Policy) -> bool {
        let Some(Queued { timeout, .. }) = task.queued() else { return false };
        let may_wait = self.crowd.now < timeout && policy.tasks.first_result_secs > 0;
        if !is_half_finished(task) || !may_wait || self.crowd.places(id, task) == 0 {
            return false;
        }
        self.capable(id, task)
            .any(|miner| !task.has_holder(&miner.presence.hotkey) && self.is_working(miner, task, policy))
    }

    /// The miners that could have added a result and have not finished an attempt, each with the reason.
    pub(super) fn missing(&self, id: TaskId, task: &Task) -> Vec<(Hotkey, String)> {
        let mut missing = Vec::new();
        for miner in self.capable(id, task) {
            let hotkey = miner.presence.hotkey;
            if !task.has_holder(&hotkey) || is_unfinished_holder(task, hotkey) {
                missing.push((hotkey, self.obstacle(miner, task)));
            }
        }
        missing.truncate(MISSING_MAX);
        missing
    }

    fn capable<'a>(&'a self, id: TaskId, task: &'a Task) -> impl Iterator<Item = &'a MinerStatus> {
        self.statuses.iter().filter(move |miner| {
            miner.takes(kind_of(&task.prompt)) && self.allowed.allows(id, miner.presence.hotkey)
        })
    }

    /// A restart or a few failures must not cost a whole batch its results, so a miner in trouble counts as working for a while.
    fn is_working(&self, miner: &MinerStatus, task: &Task, policy: &Policy) -> bool {
        if miner.is_stopped {
            return false;
        }
        let now = self.crowd.now;
        let grace_secs = policy.tasks.first_result_secs;
        let pause = miner.pause(Audience::Anyone);
        let pause = pause.filter(|pause| pause.covers(kind_of(&task.prompt)) && !pause.is_backlog);
        // A daily limit is known to last.
        if pause.as_ref().and_then(|pause| pause.until).is_some_and(|until| until > now.plus_secs(grace_secs))
        {
            return false;
        }
        let next_object_due = miner.last_object.map(|at| at.plus_secs(policy.tasks.deadline_secs));
        // Downtime does not count against a miner that has worked since about when the task was created.
        if self.has_just_started && next_object_due > Some(task.created) {
            return true;
        }
        let is_in_trouble = pause.is_some()
            || miner.failures.last_failure().is_some()
            || miner.presence.backoff_until().is_some();
        now < miner.presence.until.plus_secs(grace_secs) && (!is_in_trouble || next_object_due > Some(now))
    }

    fn obstacle(&self, miner: &MinerStatus, task: &Task) -> String {
        // The pause may be about another team's task.
        match miner.availability_for(Some(kind_of(&task.prompt)), Audience::Anyone, self.crowd.now) {
            Availability::Away { .. } => "was offline".to_owned(),
            Availability::Paused(pause) => format!("was paused ({})", pause.cause),
            _ if task.has_holder(&miner.presence.hotkey) => "took much longer than usual".to_owned(),
            _ if miner.failures.last_failure().is_some() => "was failing".to_owned(),
            Availability::Ready | Availability::Working => "was busy with other tasks".to_owned(),
        }
    }
}
