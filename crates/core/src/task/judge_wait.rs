//! Keeps a client's task open while a vision model compares its results.
//!
//! A task with a deadline ends by the clock, shortly after its first result. That end is postponed when a comparison is queued,
//! and before each round of requests. The postponement is short and renewable, so that a worker that hangs, dies or is absent
//! does not keep the client waiting until the deadline.
//!
//! A task without a deadline needs no postponement: it waits for the judge for `first_result_secs` after its latest result.

use crate::ledger::Effect;
use crate::state::{Clock, Task};
use crate::task::ending::open_task;
use crate::task::first_result::{self, COMMIT_MARGIN_MS};
use crate::transaction::{Decision, Transaction};
use crate::{TaskId, UnixMs};

/// Gives the judge time for the rest of a comparison, whose responses take at least `response_ms`.
///
/// Returns false if the responses cannot arrive before the task ends. The requests must not be paid for in that case.
pub fn extend(tx: &mut Transaction<'_>, id: TaskId, response_ms: u64) -> Decision<bool> {
    let Some(task) = open_task(tx, id)? else { return Ok(false) };
    let Some(clock @ Clock { deadline, first_result_due: Some(due), .. }) = task.clock() else {
        return Ok(true);
    };
    // The gateway that lent a task does not wait for this network's judge.
    let can_extend = !task.owner.is_gateway() && due.ms_since(tx.now) >= COMMIT_MARGIN_MS;
    // A server with one slot answers the two orders one after the other.
    let wanted =
        tx.now.plus_secs(tx.policy.judge.visibility_secs.into()).plus_ms(response_ms.saturating_mul(2));
    let end = deadline.min(if can_extend { due.max(wanted) } else { due });
    if end.ms_since(tx.now) <= response_ms {
        return Ok(false);
    }
    if end > due {
        reschedule(tx, id, task, end, clock.due_without_judge.or(Some(due)));
    }
    Ok(true)
}

/// Gives the workers time to finish their duels and begin the queued comparison. Stops waiting if no comparison is queued.
pub fn await_next(tx: &mut Transaction<'_>, id: TaskId) -> Decision<()> {
    if tx.task(id)?.is_some_and(|item| item.judging) { extend(tx, id, 0).map(drop) } else { abandon(tx, id) }
}

/// Keeps waiting for a rate-limited judge only if the retry is soon.
///
/// Such retries are not counted and each extends the task, so the limit is measured from the task's original end.
pub fn await_retry(tx: &mut Transaction<'_>, id: TaskId, retry_after_secs: u64) -> Decision<()> {
    let Some(task) = open_task(tx, id)? else { return Ok(()) };
    let Some(due) = task.clock().and_then(|clock| clock.due_without_judge) else { return Ok(()) };
    let limit = due.min(tx.now).plus_secs(tx.policy.judge.visibility_secs.into());
    if tx.now.plus_secs(retry_after_secs) < limit { Ok(()) } else { abandon(tx, id) }
}

/// Stops waiting for the judge. The task ends at its original time, or now if that time has passed.
pub fn abandon(tx: &mut Transaction<'_>, id: TaskId) -> Decision<()> {
    let Some(task) = open_task(tx, id)? else { return Ok(()) };
    let Some(due) = task.clock().and_then(|clock| clock.due_without_judge) else { return Ok(()) };
    // A miner may have taken the task meanwhile, and still has its extra time (TK-3).
    let for_miners = first_result::end_for_later_miners(tx, id, task)?;
    let end = due.max(tx.now).max(for_miners.unwrap_or_default());
    reschedule(tx, id, task, end, None);
    Ok(())
}

fn reschedule(
    tx: &mut Transaction<'_>,
    id: TaskId,
    task: &Task,
    end: UnixMs,
    due_without_judge: Option<UnixMs>,
) {
    let mut task = task.clone();
    if let Some(clock) = task.clock_mut() {
        *clock = Clock { first_result_due: Some(end), due_without_judge, ..*clock };
    }
    tx.put_task(id, task).causing([Effect::Timer { task: id, at: end }]);
}
