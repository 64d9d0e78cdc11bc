//! A client's task (an organic task). Its rules are in [`creation`], [`parts`], [`knockout`], [`ending`] and [`deletion`], in the
//! order of the task's life.

pub mod call_limit;
pub mod creation;
pub mod deletion;
pub mod depths;
mod early_end;
pub mod ending;
mod extra_wait;
pub mod failure_reason;
pub(crate) mod first_result;
pub mod inputs;
pub mod judge_wait;
pub mod knockout;
pub mod metadata;
pub mod model;
pub mod parts;
pub mod results;
pub mod source_mesh;
pub mod stored;
pub mod times;

use std::cmp::Ordering;

use crate::ledger::{Stored, View};
use crate::policy::{Policy, TaskRules};
pub use crate::state::task_state::CANCELLED;
use crate::state::{Holder, Item, Key, KeyHash, Origin, Prompt, Task, TaskResult, TaskState, Webhook};
use crate::{Hotkey, TaskId, UnixMs};

/// A client's request for a task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewTask {
    /// Its id.
    pub id: TaskId,
    /// The prompt to make an object from.
    pub prompt: Prompt,
    /// Hash of the client's API key.
    pub owner: KeyHash,
    /// The client's program.
    pub origin: Origin,
    /// The client's server that is told of the task's end.
    pub webhook: Option<Webhook>,
}

impl View {
    /// A task, with its stored row.
    pub fn task(&self, id: TaskId) -> Option<(&Stored, &Task)> {
        let stored = self.get(&Key::Task(id))?;
        let Item::Task(task) = &stored.item else {
            return None;
        };
        Some((stored, task))
    }
}

impl Task {
    /// An open task that ends by the clock (TK-1). A surplus task is beyond its API key's `turn_tasks`: miners get the task only when no
    /// other task is available, but until its deadline, because their alternative is a synthetic task.
    pub fn new(new: &NewTask, is_surplus: bool, now: UnixMs, rules: &TaskRules) -> Self {
        let deadline = now.plus_secs(rules.deadline_secs);
        // Nobody gets a task at its deadline, and only a surplus task says that it is assignable then.
        let before_deadline = UnixMs(deadline.0.saturating_sub(1));
        let assignable_until =
            if is_surplus { deadline } else { now.plus_secs(rules.assignable_secs).min(before_deadline) };
        Self {
            prompt: new.prompt.clone(),
            owner: new.owner,
            origin: new.origin,
            created: now,
            assignable_until,
            deadline,
            copies: rules.copies,
            holders: Vec::new(),
            results: Vec::new(),
            first_result_due: None,
            judging: false,
            state: TaskState::Open,
            loans: Vec::new(),
            webhook: new.webhook.clone(),
            extras: None,
        }
    }

    /// Whether the task can be assigned to this miner now (AS-2). It must be open and recent enough, never assigned to
    /// this hotkey, and have a place left: one of the copies or, if no strong miner has it, the extra place for a
    /// strong one.
    pub fn is_assignable(&self, hotkey: &Hotkey, strong: bool, now: UnixMs) -> bool {
        let is_open = self.state == TaskState::Open && now < self.due() && now <= self.assignable_until;
        is_open && !self.has_holder(hotkey) && !self.has_loan(hotkey) && self.has_place(strong)
    }

    /// Whether the task is or was assigned to this miner.
    pub fn has_holder(&self, hotkey: &Hotkey) -> bool {
        self.holders.iter().any(|holder| holder.hotkey == *hotkey)
    }

    /// The best accepted result so far: best standing, then highest rating, highest score and earliest submission. On demand
    /// the score comes before the rating. Once the task has succeeded, only a person's choice changes that.
    pub fn best(&self) -> Option<&TaskResult> {
        self.results.iter().min_by(|a, b| self.order(a, b))
    }

    /// Like [`Self::judges_order`], but a result that came after the task's end never displaces the one that its client was given.
    pub fn order(&self, a: &TaskResult, b: &TaskResult) -> Ordering {
        let is_chosen = |result: &TaskResult| matches!(self.state, TaskState::Success { best, .. } if best == result.hotkey);
        is_chosen(b).cmp(&is_chosen(a)).then_with(|| self.judges_order(a, b))
    }

    /// Like [`best_first`], but on demand the score comes before the miner's rating. Nobody games the score there, and the rating
    /// also counts failures, which say nothing of an object that was delivered.
    pub fn judges_order(&self, a: &TaskResult, b: &TaskResult) -> Ordering {
        if self.queue_times().is_none() {
            return best_first(a, b);
        }
        a.standing.cmp(&b.standing).then(b.score.total_cmp(&a.score)).then_with(|| best_first(a, b))
    }

    /// The state at `now`. An open task past its end counts as ended, even if that has not been written yet.
    pub fn state_at(&self, now: UnixMs) -> TaskState {
        if self.state == TaskState::Open && now >= self.due() {
            self.outcome(self.due())
        } else {
            self.state.clone()
        }
    }

    /// The results that the client may read, best first; empty unless the task has ended in success.
    pub fn readable_results(&self, now: UnixMs) -> Vec<&TaskResult> {
        if !matches!(self.state_at(now), TaskState::Success { .. }) {
            return Vec::new();
        }
        let mut results: Vec<&TaskResult> = self.results.iter().collect();
        results.sort_by(|a, b| self.order(a, b));
        results
    }

    fn has_place(&self, strong: bool) -> bool {
        let has_copy_left = self.holders.len() < usize::from(self.copies);
        has_copy_left || (strong && !self.holders.iter().any(|holder| holder.strong))
    }

    /// When the task is deleted if it ends at `now`. BL-1: that is computed from when the task was due to end, not from when
    /// its end was written, so that it never outlives the blobs of its results.
    pub fn expires_after(&self, now: UnixMs, policy: &Policy) -> UnixMs {
        now.min(self.due()).plus_secs(policy.tasks.lifetime_secs)
    }

    /// The first instant at which nobody can take the task any more.
    pub fn closes(&self) -> UnixMs {
        self.assignable_until.plus_ms(1).min(self.deadline)
    }

    /// Whether the task needs to wait for no further result and the judge has finished: everybody who has the task is done,
    /// and nobody else can take it. A validator's result is the best of several, so with one the task does not wait for
    /// anybody to begin.
    fn is_all_work_done(&self, now: UnixMs, policy: &Policy) -> bool {
        let is_returned = self.results.iter().any(|result| self.has_loan(&result.hotkey));
        !self.is_worked_on() && (is_returned || !self.can_anybody_begin(now, policy))
    }

    /// Whether a miner, a validator or the judge has the task in hand.
    pub(crate) fn is_worked_on(&self) -> bool {
        self.judging
            || self.holders.iter().any(|holder| !holder.finished)
            || self.loans.iter().any(|loan| !loan.finished)
    }

    /// Whether somebody who has not had the task could still take it.
    ///
    /// The extra place for a strong miner counts like the others. If all miners so far have failed, a strong one is the
    /// client's best chance of a result, and where there are any, one of them soon asks for a task. If there is a result,
    /// the client waits for a better one no longer than `first_result_secs` anyway.
    fn can_anybody_begin(&self, now: UnixMs, policy: &Policy) -> bool {
        let has_place = if policy.tasks.organic_route.has_miners() {
            self.has_place(policy.miners.strong_miners > 0)
        } else {
            !self.is_fully_lent(policy)
        };
        now < self.closes() && has_place
    }

    /// The state in which the results so far would end the task.
    fn outcome(&self, ended: UnixMs) -> TaskState {
        match self.best() {
            Some(best) => TaskState::Success { ended, best: best.hotkey },
            None => TaskState::Failure { ended, reason: self.failure_reason() },
        }
    }

    /// The task alone does not show whether an unfinished miner has submitted, so the reason blames nobody in that case.
    fn failure_reason(&self) -> String {
        match self.holders.len() {
            0 if self.loans.is_empty() => String::from("no miner took the task in time"),
            0 => String::from("no validator returned a good result"),
            _ if self.holders.iter().any(|holder| !holder.finished) => {
                String::from("no result was accepted in time")
            }
            count => format!("{count} miners submitted results but no one is good"),
        }
    }
}

/// Orders a task's results, the best first.
pub fn best_first(a: &TaskResult, b: &TaskResult) -> Ordering {
    a.standing
        .cmp(&b.standing)
        .then(b.rating.total_cmp(&a.rating))
        .then(b.score.total_cmp(&a.score))
        .then(a.submit_time.cmp(&b.submit_time))
}

/// Assigns the task to a miner; the caller has checked [`Task::is_assignable`].
pub fn assign(task: &Task, hotkey: Hotkey, strong: bool, now: UnixMs) -> Task {
    let mut assigned = task.clone();
    assigned.holders.push(Holder { hotkey, strong, assigned_at: now, finished: false });
    assigned
}
