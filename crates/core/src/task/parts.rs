//! Records that a miner or a validator has finished its part of a client's task.

use crate::ledger::{Contest, Effect};
use crate::state::{Submission, Task, TaskResult};
use crate::task::ending::{self, Ending};
use crate::transaction::{Decision, Transaction};
use crate::{Hotkey, TaskId, UnixMs};

/// How a task's wait for further results differs from the policy's.
#[derive(Clone, Copy, Debug, Default)]
pub struct Wait {
    /// Added to the time for which the task waits after its first result (TK-3).
    pub extra_secs: u64,
    /// The task does not wait for miners that have not begun, because they would get other tasks' first copies (LD-1).
    pub expects_no_more_miners: bool,
}

/// How a miner's or a validator's part of a task has ended.
#[derive(Clone, Debug)]
pub struct Part<'a> {
    pub hotkey: Hotkey,
    /// The submission that the same commit settles.
    pub submission: Option<&'a Submission>,
    /// The accepted result.
    pub result: Option<TaskResult>,
    pub wait: Wait,
    /// Why no other miner can give the task a result either.
    pub failure: Option<&'static str>,
}

impl Part<'_> {
    /// Of a miner or a validator that has submitted nothing.
    pub fn abandoned(hotkey: Hotkey) -> Self {
        Self { hotkey, submission: None, result: None, wait: Wait::default(), failure: None }
    }
}

impl Task {
    /// Whether this miner or validator has an unfinished part. Only a task without a clock takes a result after its end.
    pub fn awaits(&self, hotkey: Hotkey, now: UnixMs) -> bool {
        let holder = self.holders.iter().find(|holder| holder.hotkey == hotkey);
        let is_finished =
            holder.map(|holder| holder.finished).or(self.loan(&hotkey).map(|loan| loan.finished));
        is_finished == Some(false) && (!self.is_over(now) || self.schedule.is_queued())
    }

    fn mark_finished(&mut self, hotkey: Hotkey) {
        if let Some(holder) = self.holders.iter_mut().find(|holder| holder.hotkey == hotkey) {
            holder.finished = true;
        } else if let Some(loan) = self.loans.iter_mut().find(|loan| loan.validator == hotkey) {
            loan.finished = true;
        }
    }
}

/// Finishes a part, and ends the task once all work on the task is done, including the judge's comparisons. The first accepted
/// result starts the timer for the final choice.
///
/// Returns the changed task, or `None` if the task does not [await](Task::awaits) the part.
pub fn finish(tx: &mut Transaction<'_>, id: TaskId, part: Part<'_>) -> Decision<Option<Task>> {
    let Some(before) = tx.task(id)?.filter(|task| task.awaits(part.hotkey, tx.now)) else {
        return Ok(None);
    };
    let mut task = before.clone();
    task.mark_finished(part.hotkey);
    if task.is_over(tx.now) {
        finish_late(tx, id, task, part.result);
    } else {
        finish_in_time(tx, id, task, part)?;
    }
    Ok(tx.latest_task(id)?.cloned())
}

fn finish_in_time(tx: &mut Transaction<'_>, id: TaskId, mut task: Task, part: Part<'_>) -> Decision<()> {
    let (now, policy) = (tx.now, tx.policy);
    let Part { hotkey, submission, result, wait, failure } = part;
    if let Some(reason) = failure.filter(|_| task.results.is_empty()) {
        return ending::end(tx, id, task, Ending::Failed(reason.to_owned()));
    }
    let mut timer = None;
    if let Some(result) = result {
        task.results.push(result);
        task.set_progress(Some(now));
        if task.clock().is_some_and(|clock| clock.first_result_due.is_none()) {
            let at = now.plus_secs(policy.tasks.first_result_secs).plus_secs(wait.extra_secs);
            timer = task.end_wait_at(id, at);
        }
    }
    // One request to the judge at a time: its answer triggers the next request.
    let asks_judge = policy.judge.enabled && !task.judging && task.has_contest();
    task.judging |= asks_judge;
    let is_served = wait.expects_no_more_miners && task.waits_for_miners(now, policy);
    if is_served || task.is_all_work_done(now, policy) {
        let settled = submission.map(|submission| (hotkey, submission));
        return ending::end(tx, id, task, Ending::ByResults { settled });
    }
    let timer = timer.or_else(|| task.drop_extra_wait(id, now, policy));
    tx.put_task(id, task).causing(timer).causing(asks_judge.then_some(Effect::Judge(Contest::Task(id))));
    Ok(())
}

/// A result that comes after its task's end is compared with no other result, and does not change the task's state.
fn finish_late(tx: &mut Transaction<'_>, id: TaskId, mut task: Task, result: Option<TaskResult>) {
    // The timer has the result's files copied to those that are kept. The library also keeps rejected results.
    let must_be_kept = task.retention.is_library() || (result.is_some() && task.retention.kept().is_some());
    let timer = must_be_kept.then_some(Effect::Timer { task: id, at: tx.now });
    task.results.extend(result.map(|result| TaskResult { contends: false, ..result }));
    tx.put_task(id, task).causing(timer);
}
