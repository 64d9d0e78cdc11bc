//! The decisions on a client's task (an organic task), from its creation to its end.

pub mod call_limit;
mod comparison;
pub mod creation;
pub mod deletion;
pub mod depths;
mod early_end;
mod extra_wait;
pub mod failure_reason;
pub(crate) mod first_result;
pub mod inputs;
pub mod judge_wait;
pub mod knockout;
pub mod metadata;
pub mod model;
pub mod results;
pub mod source_mesh;
pub mod stored;
pub mod times;

use std::cmp::Ordering;

use crate::ledger::{Contest, Effect, LoadSpec, Step, Stored, View, Write};
use crate::policy::{Policy, TaskRules};
pub use crate::state::task_state::CANCELLED;
use crate::state::{
    Holder, Item, Key, KeyHash, Origin, Prompt, Submission, SubmissionState, Task, TaskResult, TaskState,
    Webhook,
};
use crate::{Hotkey, TaskId, UnixMs, keeping};

pub use comparison::{Comparison, compared};
pub use early_end::end_early;

/// The last moments before its end in which a task gets no new timer, in milliseconds. Otherwise a timer that fires early,
/// because two hosts' clocks differ, would be set again and again. The sweep ends such a task.
const TIMER_MS_MIN: u64 = 1000;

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

/// Creates a task (TK-1: from here on it ends in success or failure by its deadline).
pub fn add(view: &View, new: &NewTask, now: UnixMs, rules: &TaskRules) -> Step<()> {
    create(view, new.id, Task::new(new, false, now, rules))
}

/// Creates a task for an API key that has exceeded the number of tasks served first (`turn_tasks`). Miners get it only
/// when no other task is available. It is assignable until its deadline, since the alternative for a miner is a
/// synthetic task.
pub fn add_surplus(view: &View, new: &NewTask, now: UnixMs, rules: &TaskRules) -> Step<()> {
    create(view, new.id, Task::new(new, true, now, rules))
}

fn create(view: &View, id: TaskId, task: Task) -> Step<()> {
    let key = Key::Task(id);
    if view.get(&key).is_some() {
        return Step::Reply(());
    }
    let timer = Effect::Timer { task: id, at: task.closes() };
    let write = Write::create(key, Item::Task(task), None).causing(timer);
    Step::Commit { writes: vec![write], reply: () }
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
    /// The task that [`add`] or [`add_surplus`] stores.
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
            self.end(self.due())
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

    pub(crate) fn end(&self, ended: UnixMs) -> TaskState {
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

/// How a task's wait for further results differs from the policy's.
#[derive(Clone, Copy, Debug, Default)]
pub struct Wait {
    /// Added to the time for which the task waits after its first result (TK-3).
    pub extra_secs: u64,
    /// The task does not wait for miners that have not begun, because they would get other tasks' first copies (LD-1).
    pub expects_no_more_miners: bool,
}

/// Records that a miner or a validator has finished its part of a task, with its accepted result if there is one. Ends the
/// task once all work on it is done, comparisons by the judge included.
///
/// The first accepted result starts the timer for the final choice. Returns none if nothing changes: the task has ended
/// or no longer exists, or that part was finished before. Only a task without a clock takes a result after its end.
pub(crate) fn finish_holder(
    view: &View,
    id: TaskId,
    hotkey: Hotkey,
    result: Option<TaskResult>,
    wait: Wait,
    now: UnixMs,
    policy: &Policy,
) -> Option<Write> {
    let (stored, task) = view.task(id)?;
    let is_late = task.state != TaskState::Open || now >= task.due();
    if is_late && task.queue_times().is_none() {
        return None;
    }
    let mut task = task.clone();
    let holder = task.holders.iter_mut().find(|holder| holder.hotkey == hotkey);
    let loan = task.loans.iter_mut().find(|loan| loan.validator == hotkey);
    let finished = holder.map(|holder| &mut holder.finished).or(loan.map(|loan| &mut loan.finished))?;
    if std::mem::replace(finished, true) {
        return None;
    }
    if is_late {
        return Some(with_late_result(id, stored, task, result, now));
    }
    let mut timer = None;
    if let Some(result) = result {
        task.results.push(result);
        task.set_progress(Some(now));
        if task.first_result_due.is_none() {
            let at = now.plus_secs(policy.tasks.first_result_secs).plus_secs(wait.extra_secs);
            timer = task.end_wait_at(id, at);
        }
    }
    // One request to the judge at a time: its answer triggers the next one.
    let asks_judge = policy.judge.enabled && !task.judging && task.contest().is_some();
    task.judging |= asks_judge;
    let is_served = wait.expects_no_more_miners && task.waits_for_miners(now, policy);
    if is_served || task.is_all_work_done(now, policy) {
        task.state = task.end(now);
        return Some(ended(id, stored, task, now, policy));
    }
    let timer = timer.or_else(|| task.drop_extra_wait(id, now, policy));
    let judge = asks_judge.then_some(Effect::Judge(Contest::Task(id)));
    let write = Write::replace(Key::Task(id), stored, Item::Task(task));
    Some(timer.into_iter().chain(judge).fold(write, Write::causing))
}

/// As [`finish_holder`], for a miner or a validator that has no accepted result.
pub(crate) fn finish_without_result(
    view: &View,
    id: TaskId,
    hotkey: Hotkey,
    now: UnixMs,
    policy: &Policy,
) -> Option<Write> {
    finish_holder(view, id, hotkey, None, Wait::default(), now, policy)
}

/// Adds a result to a task that has ended. It is compared with no other, and the task's state stays as it is.
fn with_late_result(
    id: TaskId,
    stored: &Stored,
    mut task: Task,
    result: Option<TaskResult>,
    now: UnixMs,
) -> Write {
    // The timer has the result's files copied to those that are kept. The library keeps refused ones too.
    let has_kept_result = result.is_some() && task.extras().kept.is_some();
    let must_be_kept = has_kept_result || task.is_in_library();
    let timer = must_be_kept.then_some(Effect::Timer { task: id, at: now });
    task.results.extend(result.map(|result| TaskResult { contends: false, ..result }));
    timer.into_iter().fold(Write::replace(Key::Task(id), stored, Item::Task(task)), Write::causing)
}

/// Ends a task whose deadline or first-result timer has passed, or whose work is all done: nobody has it, and nobody can
/// take it any more.
///
/// A task that closes while somebody still works on it gets a timer for its deadline. Few tasks are open for so long, so
/// the others need no second timer. Nothing else changes.
pub fn finalise(view: &View, id: TaskId, now: UnixMs, policy: &Policy) -> Step<()> {
    let key = Key::Task(id);
    if !view.has_loaded(&key) {
        return Step::Load(LoadSpec::keys([key]));
    }
    let Some((stored, task)) = view.task(id) else {
        return Step::Reply(());
    };
    if task.state != TaskState::Open {
        return Step::Reply(());
    }
    let mut task = task.clone();
    let write = if now >= task.due() {
        task.state = task.state_at(now);
        ended(id, stored, task, now, policy)
    } else if now < task.closes() {
        return Step::Reply(());
    } else if task.is_all_work_done(now, policy) {
        task.state = task.end(now);
        ended(id, stored, task, now, policy)
    } else if task.due() == task.deadline && task.deadline.ms_since(now) >= TIMER_MS_MIN {
        let timer = Effect::Timer { task: id, at: task.deadline };
        Write::replace(key, stored, Item::Task(task)).causing(timer)
    } else {
        return Step::Reply(());
    };
    Step::Commit { writes: vec![write], reply: () }
}

/// Ends an open task because its client wants no result any more. Miners that work on it are scored and paid as ever.
/// Changes nothing if the task has ended.
pub fn cancel(view: &View, id: TaskId, now: UnixMs, policy: &Policy) -> Step<()> {
    let Some((stored, task)) = view.task(id).filter(|(_, task)| task.state_at(now) == TaskState::Open) else {
        return Step::Reply(());
    };
    let state = TaskState::Cancelled { ended: now };
    let write = ended(id, stored, Task { state, ..task.clone() }, now, policy);
    Step::Commit { writes: vec![write], reply: () }
}

/// Fails an open task that has no result.
pub fn fail(view: &View, id: TaskId, reason: &str, now: UnixMs, policy: &Policy) -> Step<()> {
    let Some((stored, task)) = view.task(id) else { return Step::Reply(()) };
    if task.state_at(now) != TaskState::Open || !task.results.is_empty() {
        return Step::Reply(());
    }
    let state = TaskState::Failure { ended: now, reason: reason.into() };
    let write = ended(id, stored, Task { state, ..task.clone() }, now, policy);
    Step::Commit { writes: vec![write], reply: () }
}

/// Deletes an ended task, and returns it: the caller deletes its blobs. None if there is none, or it is open.
pub fn delete(view: &View, id: TaskId, now: UnixMs) -> Step<Option<Task>> {
    let Some((stored, task)) = view.task(id).filter(|(_, task)| task.state_at(now) != TaskState::Open) else {
        return Step::Reply(None);
    };
    if let Some(load) = keeping::load_beside(view, task) {
        return Step::Load(load);
    }
    let mut writes = vec![Write::delete(Key::Task(id), stored)];
    writes.extend(task.share_key().and_then(|key| Some(Write::delete(key, view.get(&key)?))));
    if task.extras().kept.is_some() && !task.is_in_library() {
        writes.push(keeping::storage(view, task, None, now));
    }
    Step::Commit { writes, reply: Some(task.clone()) }
}

/// Removes the prompt from a settled submission of a task that is deleted, and returns the blob of its splat. The hash of
/// the prompt stays, so the miner's consent can still be proved (SB-5).
pub fn forget_submission(view: &View, id: TaskId, hotkey: Hotkey) -> Step<Option<String>> {
    let key = Key::Submission(id, hotkey);
    let Some((stored, submission)) = view.submission(id, &hotkey) else { return Step::Reply(None) };
    if matches!(submission.state, SubmissionState::Submitted { .. }) {
        return Step::Reply(None);
    }
    let blob = submission.blob.clone();
    let forgotten = Submission { prompt: Prompt::Text(String::new()), blob: None, ..submission.clone() };
    let write = Write::replace(key, stored, Item::Submission(forgotten));
    Step::Commit { writes: vec![write], reply: blob }
}

pub(crate) fn ended(id: TaskId, stored: &Stored, task: Task, now: UnixMs, policy: &Policy) -> Write {
    let expires = task.expires_after(now, policy);
    let has_news = task.webhook.is_some() || task.next_delivery().is_some();
    let notify = has_news.then_some(Effect::Notify { task: id, attempt: 0, at: now });
    let is_in_library = task.is_in_library();
    let write = Write::replace(Key::Task(id), stored, Item::Task(task));
    // The timer has the task filed.
    let write = if is_in_library {
        write.causing(Effect::Timer { task: id, at: now })
    } else {
        write.expiring(expires)
    };
    notify.into_iter().fold(write, Write::causing)
}
