//! Lending clients' tasks to validators, whose own miners work on them, and taking back what they made.
//!
//! A validator counts as one more participant of the task: it gets a task at most once, its result is scored like a
//! miner's, and the result competes with all others.

use crate::index::OpenPosition;
use crate::ledger::{Effect, LoadSpec, OpenPage, View, WRITES_MAX};
use crate::policy::Policy;
use crate::pull::search::may_pass;
use crate::state::{
    Item, Key, Loan, Prompt, Submission, SubmissionState, Task, TaskKind, TaskResult, TaskState,
};
use crate::submit::Payload;
use crate::task::parts::{self, Part};
use crate::transaction::event::Event;
use crate::transaction::{Decision, Transaction};
use crate::{Hotkey, TaskId, UnixMs};

/// Maximum number of tasks that one decision lends.
pub const LEND_MAX: usize = WRITES_MAX;
/// Number of tasks on a page that follows one without any task for the validator: it has had many, so it will have had more.
/// On AWS, where each task is read by itself, such a page costs some 250 read units.
pub const SEARCH_PAGE: usize = 256;

/// A result that a validator returns.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Returned {
    /// The task.
    pub task: TaskId,
    /// The validator.
    pub validator: Hotkey,
    /// The miner that the validator names as the maker.
    pub miner: Hotkey,
    /// The splat.
    pub payload: Payload,
}

/// The outcome of returning a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReturnReply {
    /// It is accepted.
    Accepted,
    /// The same was accepted before. Nothing has changed.
    Again,
    /// The validator has returned the task before, with another splat or without one. Nothing has changed.
    Repeated,
    /// The task ended before. Nothing has changed.
    Ended,
    /// The validator never had this task, or it no longer exists.
    Unknown,
}

impl Task {
    /// Whether the task was lent to this validator.
    pub fn has_loan(&self, validator: &Hotkey) -> bool {
        self.loan(validator).is_some()
    }

    /// The loan to this validator.
    pub fn loan(&self, validator: &Hotkey) -> Option<&Loan> {
        self.loans.iter().find(|loan| loan.validator == *validator)
    }

    /// The miner that has made a result, which may be one of a validator.
    pub fn maker(&self, result: &TaskResult) -> Hotkey {
        self.loan(&result.hotkey).and_then(|loan| loan.miner).unwrap_or(result.hotkey)
    }

    /// Whether the task can be lent to this validator now.
    pub fn is_lendable(&self, validator: &Hotkey, now: UnixMs, policy: &Policy) -> bool {
        let is_open = !self.is_over(now) && !self.is_too_old(now);
        let is_taken = self.has_loan(validator) || self.has_holder(validator);
        policy.tasks.organic_route.has_validators()
            // A task from another gateway goes no further, or it could come back in a circle.
            && !self.owner.is_gateway()
            && is_open
            && !is_taken
            && !self.is_fully_lent(policy)
    }

    /// Whether this validator can never get the task any more.
    fn is_past(&self, validator: &Hotkey, now: UnixMs, policy: &Policy) -> bool {
        self.owner.is_gateway()
            || self.has_loan(validator)
            || self.has_holder(validator)
            || self.is_fully_lent(policy)
            || self.is_too_old(now)
    }

    /// Whether as many validators have had the task as may.
    pub fn is_fully_lent(&self, policy: &Policy) -> bool {
        self.loans.len() >= usize::from(policy.lending.copies)
    }
}

/// What a validator can still get in one answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Request {
    /// The validator.
    pub validator: Hotkey,
    /// Maximum number of tasks; a decision lends at most [`LEND_MAX`].
    pub count: usize,
    /// Maximum size of the texts in bytes.
    pub bytes_max: usize,
    /// Whether a first text may be larger than that, because the answer holds nothing yet.
    pub is_first: bool,
}

/// What a validator gets from the loaded page.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Lent {
    /// The texts of the tasks that are lent.
    pub texts: Vec<(TaskId, String)>,
    /// Tasks with pictures that can be lent. They are not lent yet: whether the answer has room for a picture is known
    /// when it is read.
    pub pictures: Vec<(TaskId, Prompt)>,
    /// Whether a text was left out because it does not fit into the answer.
    pub is_full: bool,
    /// The last of the leading positions whose tasks this validator can never get, now that it has these. Its next search
    /// may begin behind it.
    pub behind: Option<OpenPosition>,
    /// The last position that was looked at, if others may follow.
    pub last: Option<OpenPosition>,
}

impl Lent {
    /// How many tasks the next page should have.
    pub const fn next_limit(&self) -> usize {
        if self.texts.is_empty() && self.pictures.is_empty() { SEARCH_PAGE } else { LEND_MAX }
    }
}

/// Lends the tasks with texts on one page of a queue, the oldest first.
///
/// The page does not depend on how many tasks are wanted: the validator may have had all of the oldest tasks.
pub fn lend_page(tx: &mut Transaction<'_>, page: OpenPage, request: &Request) -> Decision<Lent> {
    let (now, policy) = (tx.now, tx.policy);
    let view = tx.load(LoadSpec { keys: Vec::new(), open_tasks: vec![page] })?;
    let Some((_, positions)) = view.pages().first() else { return Ok(Lent::default()) };
    let last = positions.last().copied().filter(|_| positions.len() >= page.limit);
    let mut lent = Lent { last, ..Lent::default() };
    let mut bytes = 0;
    let mut is_leading = true;
    let mut looked_at = None;
    for position in positions {
        if lent.texts.len() + lent.pictures.len() >= request.count.min(LEND_MAX) {
            lent.last = looked_at;
            break;
        }
        looked_at = Some(*position);
        let found = view.task(position.task);
        let mut is_past = found.is_none_or(|(_, task)| task.is_past(&request.validator, now, policy));
        match found.filter(|(_, task)| task.is_lendable(&request.validator, now, policy)) {
            Some((_, task)) if let Prompt::Text(text) = &task.prompt => {
                bytes += text.len();
                let is_only = request.is_first && lent.texts.is_empty();
                if bytes > request.bytes_max && !is_only {
                    lent.is_full = true;
                    break;
                }
                lent.texts.push((position.task, text.clone()));
                add_loan(tx, view, position.task, task, request.validator);
                is_past = true;
            }
            Some((_, task)) => lent.pictures.push((position.task, task.prompt.clone())),
            None => {}
        }
        is_leading &= is_past && may_pass(*position, view.seen_to(), now);
        if is_leading {
            lent.behind = Some(*position);
        }
    }
    Ok(lent)
}

/// Lends the tasks that are still available, of at most [`LEND_MAX`], and returns those tasks.
pub fn lend(tx: &mut Transaction<'_>, tasks: &[TaskId], validator: Hotkey) -> Decision<Vec<TaskId>> {
    let view = tx.load_keys(tasks.iter().copied().map(Key::Task))?;
    let mut lent = Vec::new();
    for &id in tasks.iter().take(LEND_MAX) {
        if let Some((_, task)) =
            view.task(id).filter(|(_, task)| task.is_lendable(&validator, tx.now, tx.policy))
        {
            add_loan(tx, view, id, task, validator);
            lent.push(id);
        }
    }
    Ok(lent)
}

fn add_loan(tx: &mut Transaction<'_>, view: &View, id: TaskId, task: &Task, validator: Hotkey) {
    let mut task = task.clone();
    task.loans.push(Loan { validator, lent_at: tx.now, miner: None, finished: false });
    tx.put_task(id, task);
    tx.emit(Event::assigned(view, id, TaskKind::Organic, validator, tx.now));
}

/// Accepts a validator's result for scoring (SB-1: once per validator and task).
pub fn take_back(tx: &mut Transaction<'_>, returned: &Returned) -> Decision<ReturnReply> {
    let Returned { task: id, validator, miner, ref payload } = *returned;
    let (now, policy) = (tx.now, tx.policy);
    let view = tx.load_keys([Key::Task(id), Key::Submission(id, validator)])?;
    if let Some((_, earlier)) = view.submission(id, &validator) {
        return Ok(if earlier.sha256 == payload.sha256 { ReturnReply::Again } else { ReturnReply::Repeated });
    }
    let mut task = match unfinished(view, id, &validator, now) {
        Ok(task) => task.clone(),
        Err(reply) => return Ok(reply),
    };
    let mut lent_at = now;
    if let Some(loan) = task.loans.iter_mut().find(|loan| loan.validator == validator) {
        loan.miner = Some(miner);
        lent_at = loan.lent_at;
    }
    let submission = Submission {
        kind: TaskKind::Organic,
        prompt: task.prompt.clone(),
        blob: Some(payload.blob.clone()),
        bytes: payload.bytes,
        sha256: payload.sha256,
        prompt_sha256: [0; 32],
        submit_time: i64::try_from(now.0.saturating_mul(1_000_000)).unwrap_or(i64::MAX),
        signature: String::new(),
        assigned_at: lent_at,
        submitted_at: now,
        threshold: policy.submissions.threshold,
        likeness: None,
        measurement: None,
        state: SubmissionState::Submitted {
            resends: 0,
            resend_at: now.plus_secs(policy.submissions.resend_secs),
        },
    };
    tx.put_task(id, task);
    tx.emit(Event::submitted(id, validator, &submission));
    tx.create_item(Key::Submission(id, validator), Item::Submission(submission))
        .expiring(now.plus_secs(policy.submissions.lifetime_secs))
        .causing([Effect::Score { task: id, hotkey: validator }]);
    Ok(ReturnReply::Accepted)
}

/// Notes that a validator has no result for a task.
pub fn give_up(tx: &mut Transaction<'_>, id: TaskId, validator: Hotkey) -> Decision<ReturnReply> {
    let view = tx.load_keys([Key::Task(id), Key::Submission(id, validator)])?;
    if view.submission(id, &validator).is_some() {
        return Ok(ReturnReply::Repeated);
    }
    if let Err(reply) = unfinished(view, id, &validator, tx.now) {
        return Ok(reply);
    }
    parts::finish(tx, id, Part::abandoned(validator))?;
    Ok(ReturnReply::Accepted)
}

/// The open task that this validator has and has not returned, or why there is none.
fn unfinished<'a>(
    view: &'a View,
    id: TaskId,
    validator: &Hotkey,
    now: UnixMs,
) -> Result<&'a Task, ReturnReply> {
    let (_, task) = view.task(id).ok_or(ReturnReply::Unknown)?;
    let loan = task.loan(validator).ok_or(ReturnReply::Unknown)?;
    if task.state_at(now) != TaskState::Open {
        return Err(ReturnReply::Ended);
    }
    if loan.finished { Err(ReturnReply::Repeated) } else { Ok(task) }
}
