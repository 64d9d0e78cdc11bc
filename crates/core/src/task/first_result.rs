//! Keeps a weak or implausibly fast first result from shutting out the task's other miners (TK-3).
//!
//! The result's times come from its submission, because a miner chooses the time that it signs.

use crate::record::keys;
use crate::state::{Holder, Key, Submission, Task, TaskResult, TaskState};
use crate::task::parts::Wait;
use crate::transaction::{Decision, Transaction};
use crate::{TaskId, UnixMs, scale};

/// A miner may take this many times its usual time.
const USUAL_TIME_FACTOR: f64 = 1.5;
/// The extra wait is at most this many times the policy's `first_result_secs`, so that a short wait stays short.
const WAIT_FACTOR_MAX: u64 = 2;
/// A task that is about to end is not extended. Before the commit arrives, a reader could already have reported the task's end.
pub(crate) const COMMIT_MARGIN_MS: u64 = 2_000;

/// A task's first result, with its submission.
type First<'a> = (&'a TaskResult, &'a Submission);

/// How a task waits that is about to accept the result of this submission. `is_rationed` is set while first copies take all capacity.
pub(crate) fn wait(
    tx: &Transaction<'_>,
    task: &Task,
    result: &TaskResult,
    submission: &Submission,
    is_rationed: bool,
) -> Decision<Wait> {
    if !task.results.is_empty() {
        return Ok(Wait::default());
    }
    let took_ms = submission.submitted_at.ms_since(submission.assigned_at);
    let expects_no_more_miners = is_rationed && !tx.policy.incentives.is_doubtful(result.score, took_ms);
    if !can_wait(tx, task, result) {
        return Ok(Wait { extra_secs: 0, expects_no_more_miners });
    }
    let others: Vec<Holder> =
        task.holders.iter().filter(|holder| holder.hotkey != result.hotkey).cloned().collect();
    let wanted = wanted_end(tx, &others, (result, submission), tx.now.ms_since(submission.submitted_at))?;
    let usual_end = tx.now.plus_secs(tx.policy.tasks.first_result_secs);
    Ok(Wait {
        extra_secs: wanted.ms_since(usual_end).div_ceil(1000).min(limit_secs(tx)),
        expects_no_more_miners,
    })
}

/// The later end of a task that has just got a further miner. `None` if the end stays.
pub(crate) fn end_for_new_miner(tx: &Transaction<'_>, id: TaskId, task: &Task) -> Decision<Option<UnixMs>> {
    let due = task.clock().and_then(|clock| clock.first_result_due);
    let Some(due) = due.filter(|due| due.ms_since(tx.now) >= COMMIT_MARGIN_MS) else {
        return Ok(None);
    };
    let Some(first) = first_result(tx, id, task)? else { return Ok(None) };
    Ok(Some(limited_end(tx, &task.holders, first)?).filter(|end| *end > due))
}

/// Until when a task waits for the miners that came after its first result. `None` if the task cannot wait longer than usual.
pub(crate) fn end_for_later_miners(
    tx: &Transaction<'_>,
    id: TaskId,
    task: &Task,
) -> Decision<Option<UnixMs>> {
    let Some(first @ (_, submission)) = first_result(tx, id, task)? else { return Ok(None) };
    let earlier = task.holders.partition_point(|holder| holder.assigned_at <= submission.submitted_at);
    limited_end(tx, &task.holders[earlier..], first).map(Some)
}

/// The task's first result, if the task can wait longer than usual.
fn first_result<'a: 't, 't>(tx: &Transaction<'a>, id: TaskId, task: &'t Task) -> Decision<Option<First<'t>>> {
    let Some(result) = task.results.first().filter(|first| can_wait(tx, task, first)) else {
        return Ok(None);
    };
    // A pull may have used up its loads.
    let view = tx.load_extra(vec![Key::Submission(id, result.hotkey)])?;
    Ok(view.submission(id, &result.hotkey).map(|(_, submission)| (result, submission)))
}

fn limited_end(tx: &Transaction<'_>, holders: &[Holder], first: First<'_>) -> Decision<UnixMs> {
    let (_, submission) = first;
    let limit =
        submission.submitted_at.plus_secs(tx.policy.tasks.first_result_secs).plus_secs(limit_secs(tx));
    Ok(wanted_end(tx, holders, first, 0)?.min(limit))
}

fn limit_secs(tx: &Transaction<'_>) -> u64 {
    let policy = tx.policy;
    policy.incentives.extra_wait_secs.min(policy.tasks.first_result_secs.saturating_mul(WAIT_FACTOR_MAX))
}

/// The gateway that lent a task does not wait, and a validator's result is already the best of several.
fn can_wait(tx: &Transaction<'_>, task: &Task, first: &TaskResult) -> bool {
    let has_extra_wait = tx.policy.applies_incentives() && limit_secs(tx) > 0;
    has_extra_wait
        && task.state == TaskState::Open
        && !task.owner.is_gateway()
        && !task.has_loan(&first.hotkey)
}

/// When these miners' results should have been scored and judged. The epoch if the task's first result gives no reason to
/// wait for them.
fn wanted_end(
    tx: &Transaction<'_>,
    holders: &[Holder],
    (result, submission): First<'_>,
    scoring_ms: u64,
) -> Decision<UnixMs> {
    let working = working_miners(tx, holders)?;
    let mut usual_ms: Vec<u64> = working.iter().filter_map(|(_, usual_ms)| *usual_ms).collect();
    usual_ms.sort_unstable();
    let took_ms = submission.submitted_at.ms_since(submission.assigned_at);
    let outruns_others = usual_ms.get(usual_ms.len() / 2).is_some_and(|median| took_ms < median / 2);
    let is_doubtful = tx.policy.incentives.is_doubtful(result.score, took_ms);
    if !is_doubtful && !outruns_others {
        return Ok(UnixMs(0));
    }
    // A result counts only once it is scored, and wins only once it is judged.
    let review_ms = scoring_ms + tx.policy.tasks.first_result_secs.saturating_mul(1000) / 2;
    let expected = |(holder, usual_ms): &(&Holder, Option<u64>)| {
        usual_ms.map_or(UnixMs(u64::MAX), |usual_ms| {
            holder.assigned_at.plus_ms(scale(usual_ms, USUAL_TIME_FACTOR)).plus_ms(review_ms)
        })
    };
    Ok(working.iter().map(expected).max().unwrap_or_default())
}

/// The miners that have not finished the task, each with its usual time in milliseconds if it has delivered in a duel.
fn working_miners<'a>(
    tx: &Transaction<'_>,
    holders: &'a [Holder],
) -> Decision<Vec<(&'a Holder, Option<u64>)>> {
    let working = holders.iter().filter(|holder| !holder.finished);
    tx.prefetch(working.clone().map(|holder| keys::track_record(holder.hotkey).name()))?;
    let with_usual_time = |holder: &'a Holder| {
        let usual = tx.get(&keys::track_record(holder.hotkey))?.and_then(|track| track.usual);
        Ok((holder, usual.map(|usual| scale(1000, usual.secs))))
    };
    working.map(with_usual_time).collect()
}
