//! Ends a client's task. Every rule that ends a task calls [`end`].

use crate::ledger::Effect;
use crate::load::slowdown::Slowdown;
use crate::record::{ONLY, RecordKey};
use crate::state::{Submission, Task, TaskState};
use crate::task::failure_reason;
use crate::task::order::Merits;
use crate::transaction::event::{Event, Stage};
use crate::transaction::{Decision, Transaction};
use crate::{Hotkey, TaskId, UnixMs, migrate};

/// The last moments before its end in which a task gets no new timer, in milliseconds. Otherwise a timer that fires early,
/// because two hosts' clocks differ, would be set again and again. The sweep ends such a task.
const TIMER_MS_MIN: u64 = 1000;

/// How a task ends.
#[derive(Clone, Debug)]
pub enum Ending<'a> {
    /// The task succeeds with its best result, or fails if it has no result.
    ByResults {
        /// The submission that the same commit settles, with its miner.
        settled: Option<(Hotkey, &'a Submission)>,
    },
    /// For this reason, which the client is given.
    Failed(String),
    Cancelled,
}

impl Ending<'_> {
    pub const BY_RESULTS: Self = Self::ByResults { settled: None };
}

/// Ends an open task, with the changes that the caller has made to `task`. An overdue task ends as of the time when it was due.
pub fn end(tx: &mut Transaction<'_>, id: TaskId, mut task: Task, ending: Ending<'_>) -> Decision<()> {
    let now = tx.now;
    let ended = task.due_or(now);
    task.state = match ending {
        Ending::ByResults { settled } => {
            migrate::order::complete_rankings(tx, id, &mut task)?;
            match task.best_first(&Merits::of(&task, tx.policy)).first() {
                Some(best) => TaskState::Success { ended, best: best.hotkey },
                None => TaskState::Failure { ended, reason: explain_failure(tx, id, &task, ended, settled)? },
            }
        }
        Ending::Failed(reason) => TaskState::Failure { ended, reason },
        Ending::Cancelled => TaskState::Cancelled { ended },
    };
    let stage = Stage::Ended {
        reason: task.state.failure().map(str::to_owned),
        miners: task.holders.len(),
        results: task.results.len(),
        duration_ms: ended.ms_since(task.created),
    };
    tx.emit(Event::stage(id, stage));

    let has_news = task.webhook.is_some() || task.next_delivery().is_some();
    let notify = has_news.then_some(Effect::Notify { task: id, attempt: 0, at: now });
    if task.retention.is_library() {
        // The timer has the task's files archived.
        tx.put_task(id, task).causing([Effect::Timer { task: id, at: now }]).causing(notify);
    } else {
        let expires = task.expires_after(now, tx.policy);
        tx.put_task(id, task).expiring(expires).causing(notify);
    }
    Ok(())
}

/// Ends a task whose deadline or first-result timer has passed, or whose work is all done: nobody has the task, and nobody can
/// take the task any more.
///
/// A task that closes while somebody still works on it gets a timer for its deadline. Few tasks are open for so long, so
/// the others need no second timer.
pub fn finalise(tx: &mut Transaction<'_>, id: TaskId) -> Decision<()> {
    let now = tx.now;
    let Some(task) = tx.task(id)?.filter(|task| task.state == TaskState::Open) else { return Ok(()) };
    let Some(clock) = task.clock() else { return Ok(()) };
    let has_closed = now >= clock.closes();
    if now >= clock.due() || (has_closed && task.is_all_work_done(now, tx.policy)) {
        return end(tx, id, task.clone(), Ending::BY_RESULTS);
    }
    if has_closed && clock.due() == clock.deadline && clock.deadline.ms_since(now) >= TIMER_MS_MIN {
        tx.put_task(id, task.clone()).causing([Effect::Timer { task: id, at: clock.deadline }]);
    }
    Ok(())
}

/// Ends a task that [could go to](Task::could_go_to) no miner. Changes nothing if a miner has taken the task all the same.
pub fn end_early(tx: &mut Transaction<'_>, id: TaskId) -> Decision<()> {
    match tx.task(id)? {
        Some(task) if task.waits_for_miners(tx.now, tx.policy) => {
            end(tx, id, task.clone(), Ending::BY_RESULTS)
        }
        Some(_) | None => Ok(()),
    }
}

/// Ends a task because its client wants no result any more. The miners that work on the task are scored and paid as usual.
/// Returns false if the task had ended.
pub fn cancel(tx: &mut Transaction<'_>, id: TaskId) -> Decision<bool> {
    let Some(task) = open_task(tx, id)? else { return Ok(false) };
    end(tx, id, task.clone(), Ending::Cancelled)?;
    Ok(true)
}

/// Fails an open task that has no result.
pub fn fail(tx: &mut Transaction<'_>, id: TaskId, reason: &str) -> Decision<()> {
    let Some(task) = open_task(tx, id)?.filter(|task| task.results.is_empty()) else { return Ok(()) };
    end(tx, id, task.clone(), Ending::Failed(reason.to_owned()))
}

/// A task, if it has not ended by now.
pub fn open_task<'a>(tx: &Transaction<'a>, id: TaskId) -> Decision<Option<&'a Task>> {
    Ok(tx.task(id)?.filter(|task| task.state_at(tx.now) == TaskState::Open))
}

fn explain_failure(
    tx: &Transaction<'_>,
    id: TaskId,
    task: &Task,
    ended: UnixMs,
    settled: Option<(Hotkey, &Submission)>,
) -> Decision<String> {
    let submissions = failure_reason::submission_keys(id, task);
    if submissions.is_empty() && are_miners_slowed(tx)? {
        return Ok(failure_reason::with_slowdown(&task.failure_reason()));
    }
    let view = tx.load_extra(submissions)?;
    let submission_of = |hotkey| match settled {
        Some((miner, submission)) if miner == hotkey => Some(submission),
        Some(_) | None => view.submission(id, &hotkey).map(|(_, submission)| submission),
    };
    Ok(failure_reason::explain(task, ended, submission_of).unwrap_or_else(|| task.failure_reason()))
}

fn are_miners_slowed(tx: &Transaction<'_>) -> Decision<bool> {
    if !tx.policy.slows_down_under_load() {
        return Ok(false);
    }
    Ok(tx.get(&RecordKey::<Slowdown>::new(ONLY))?.is_some_and(|slowdown| slowdown.delays_miners()))
}
