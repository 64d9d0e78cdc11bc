//! A client's task (an organic task). Its rules are in [`creation`], [`parts`], [`knockout`], [`ending`] and [`deletion`], in the
//! order of the task's life.

pub mod creation;
pub mod deletion;
mod early_end;
pub mod ending;
mod extra_wait;
pub mod failure_reason;
pub(crate) mod first_result;
pub mod judge_wait;
pub mod knockout;
pub mod mesh_mode;
pub mod order;
pub mod parts;
mod times;

use crate::ledger::{Stored, View};
use crate::policy::{Policy, TaskRules};
use crate::random::mix;
use crate::state::{
    Clock, Delivery, Holder, Item, Key, KeyHash, LibraryAdmission, Origin, Priority, Prompt, Retention,
    Schedule, Task, TaskState, Webhook,
};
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
    /// The seed for the miners' generators.
    pub seed: Option<u32>,
    /// The files of the best result that go to the client's own storage.
    pub deliveries: Vec<Delivery>,
}

impl NewTask {
    /// A request through the API, without options.
    pub const fn new(id: TaskId, prompt: Prompt, owner: KeyHash) -> Self {
        Self { id, prompt, owner, origin: Origin::Api, webhook: None, seed: None, deliveries: Vec::new() }
    }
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
    /// An open task that ends by the clock (TK-1). Miners get a [surplus](Self::is_surplus) task until its deadline, because their
    /// alternative is a synthetic task.
    pub fn new(new: &NewTask, priority: Priority, now: UnixMs, rules: &TaskRules) -> Self {
        let mut clock = Clock::starting(now, rules);
        if priority != Priority::Normal {
            clock.assignable_until = clock.deadline;
        }
        Self {
            prompt: new.prompt.clone(),
            owner: new.owner,
            origin: new.origin,
            created: now,
            schedule: Schedule::Clock(clock),
            priority,
            retention: Retention::Expires,
            seed: new.seed,
            copies: rules.copies,
            holders: Vec::new(),
            loans: Vec::new(),
            results: Vec::new(),
            judging: false,
            state: TaskState::Open,
            webhook: new.webhook.clone(),
            webhook_tries: Vec::new(),
            deliveries: new.deliveries.clone(),
            resends: 0,
            shared: None,
        }
    }

    /// Whether miners get the task only when no task of normal priority is available.
    pub fn is_surplus(&self) -> bool {
        self.priority != Priority::Normal
    }

    /// The seed that a miner gets: the client's seed, or in the library a seed that can be computed again later. That seed differs
    /// between miners, because two miners with the same generator would make the same object.
    ///
    /// An adopted task gets no such seed. A miner finds its paid job by task and seed, and would pay again if the seed changed.
    pub fn seed_for(&self, id: TaskId, hotkey: &Hotkey) -> Option<u32> {
        let is_derived =
            matches!(self.retention, Retention::Library { admission: LibraryAdmission::AtCreation, .. });
        self.seed.or_else(|| is_derived.then(|| derived_seed(id, hotkey)))
    }

    /// Whether the task can be assigned to this miner now (AS-2). It must be open and recent enough, never assigned to
    /// this hotkey, and have a place left: one of the copies or, if no strong miner has it, the extra place for a
    /// strong one.
    pub fn is_assignable(&self, hotkey: &Hotkey, strong: bool, now: UnixMs) -> bool {
        let is_open = !self.is_over(now) && !self.is_too_old(now);
        is_open && !self.has_holder(hotkey) && !self.has_loan(hotkey) && self.has_place(strong)
    }

    /// Whether the task is or was assigned to this miner.
    pub fn has_holder(&self, hotkey: &Hotkey) -> bool {
        self.holders.iter().any(|holder| holder.hotkey == *hotkey)
    }

    /// The state at `now`. An open task past its end counts as ended, even if that has not been written yet.
    pub fn state_at(&self, now: UnixMs) -> TaskState {
        match self.due() {
            Some(due) if self.state == TaskState::Open && now >= due => self.outcome(due),
            Some(_) | None => self.state.clone(),
        }
    }

    fn has_place(&self, strong: bool) -> bool {
        let has_copy_left = self.holders.len() < usize::from(self.copies);
        has_copy_left || (strong && !self.holders.iter().any(|holder| holder.strong))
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
        !self.has_closed(now) && has_place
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

/// Assigns the task to a miner; the caller has checked [`Task::is_assignable`].
pub fn assign(task: &Task, hotkey: Hotkey, strong: bool, now: UnixMs) -> Task {
    let mut assigned = task.clone();
    assigned.holders.push(Holder { hotkey, strong, assigned_at: now, finished: false });
    assigned
}

/// The seed has 31 bits, which every service takes. Stored objects name their seeds by this function, so it must never change.
pub fn derived_seed(id: TaskId, hotkey: &Hotkey) -> u32 {
    let bytes = id.0.to_le_bytes().into_iter().chain(hotkey.0);
    let hash = bytes.fold(0, |hash, byte| mix(hash ^ u64::from(byte)));
    (hash >> 33) as u32
}

/// A competition withholds the files of an open task, so that no miner can submit a copy.
pub fn are_withheld(task: &Task, now: UnixMs, policy: &Policy) -> bool {
    policy.withholds_open_results() && task.state_at(now) == TaskState::Open
}
