//! Keeps a weak or implausibly fast first result from shutting out the task's other miners (TK-3).

use sn17_core::Hotkey;
use sn17_core::internal::scale;
use sn17_core::state::{Holder, Submission, Task, TaskState};

use crate::model::stored::keys;
use crate::transaction::{Decision, Transaction};

/// A miner may take this many times its usual time.
const USUAL_TIME_FACTOR: f64 = 1.5;

/// The seconds to add to the wait of a task that has just accepted this miner's submission. `task` includes the result.
pub(super) fn extra_wait_secs(
    tx: &Transaction<'_>,
    task: &Task,
    hotkey: Hotkey,
    submission: &Submission,
) -> Decision<u64> {
    let limit_secs = tx.incentives.extra_wait_limit(task, tx.policy);
    let [result] = &task.results[..] else { return Ok(0) };
    // A validator's result is already the best of several.
    let can_wait = task.state == TaskState::Open && !task.has_loan(&hotkey);
    if limit_secs == 0 || result.hotkey != hotkey || !can_wait {
        return Ok(0);
    }
    let working = working_miners(tx, task)?;
    let took_ms = submission.submitted_at.ms_since(submission.assigned_at);
    let quickest_other_ms = working.iter().filter_map(|(_, usual_ms)| *usual_ms).min().unwrap_or_default();
    if !tx.incentives.is_doubtful(result.score, took_ms) && took_ms >= quickest_other_ms / 2 {
        return Ok(0);
    }
    let base_end = tx.now.plus_secs(tx.policy.tasks.first_result_secs);
    // A result counts only once it is scored, and wins only once it is judged.
    let judging_ms = tx.policy.tasks.first_result_secs.saturating_mul(1000) / 2;
    let review_ms = tx.now.ms_since(submission.submitted_at) + judging_ms;
    let mut wait_secs = 0;
    for (holder, usual_ms) in working {
        let Some(usual_ms) = usual_ms else { return Ok(limit_secs) };
        let expected = holder.assigned_at.plus_ms(scale(usual_ms, USUAL_TIME_FACTOR)).plus_ms(review_ms);
        wait_secs = wait_secs.max(expected.ms_since(base_end).div_ceil(1000));
    }
    Ok(wait_secs.min(limit_secs))
}

/// The miners that have not finished the task, each with its usual time in milliseconds if it has delivered in a duel.
fn working_miners<'a>(tx: &Transaction<'_>, task: &'a Task) -> Decision<Vec<(&'a Holder, Option<u64>)>> {
    let working = task.holders.iter().filter(|holder| !holder.finished);
    tx.prefetch(working.clone().map(|holder| keys::track_record(holder.hotkey).name()))?;
    let with_usual_time = |holder: &'a Holder| {
        let usual = tx.get(&keys::track_record(holder.hotkey))?.and_then(|track| track.usual);
        Ok((holder, usual.map(|usual| scale(1000, usual.secs))))
    };
    working.map(with_usual_time).collect()
}
