//! Rates a working generator's failure on a task that has ended before the miner's last retry (OD-7).
//!
//! The miner is no longer a holder of such a task, so its attendance lists the task. Each commit rates one result and updates the
//! list, so that no loss is rated twice.

use sn17_core::glicko::Outcome;
use sn17_core::ledger::{LoadSpec, Step, View};
use sn17_core::on_demand::parking::{is_unfinished_holder, takes_late_object};
use sn17_core::on_demand::rated;
use sn17_core::policy::Policy;
use sn17_core::state::{Key, TaskState};
use sn17_core::{Hotkey, UnixMs};

use crate::miner::status::MinerStatus;

/// How often an ended task is checked for a late result.
const LATE_CHECK_SECS: u64 = 600;
/// For so long after a task's end a late result is expected: 30 days, as in the library.
const LATE_SECS_MAX: u64 = 30 * 24 * 3600;

/// The tasks that are due for a check. No keys if there is nothing to do.
pub fn load(miner: &MinerStatus, now: UnixMs) -> LoadSpec {
    let due = miner.failures.pending_losses.iter().filter(|loss| loss.check_at <= now);
    LoadSpec::keys(due.map(|loss| Key::Task(loss.task)))
}

/// Rates at most one loss. The reply is the attendance to store in the same commit, or none if nothing has changed.
pub fn rate_next(
    view: &View,
    miner: &MinerStatus,
    now: UnixMs,
    policy: &Policy,
) -> Step<Option<MinerStatus>> {
    let mut updated = miner.clone();
    let winner = take_next_winner(view, &mut updated, now);
    if updated.failures == miner.failures {
        return Step::Reply(None);
    }
    let mut step = Step::Commit { writes: Vec::new(), reply: () };
    if let Some(winner) = winner {
        step = rated(view, step, [winner, miner.presence.hotkey], Outcome::Left, now, policy);
    }
    step.map(|()| Some(updated))
}

/// Also drops the tasks that can bring no further loss.
fn take_next_winner(view: &View, miner: &mut MinerStatus, now: UnixMs) -> Option<Hotkey> {
    let loser = miner.presence.hotkey;
    let mut winner = None;
    miner.failures.pending_losses.retain_mut(|loss| {
        if winner.is_some() || now < loss.check_at {
            return true;
        }
        let Some((_, task)) = view.task(loss.task) else { return false };
        let ended = match task.state {
            TaskState::Open => return true,
            TaskState::Cancelled { .. } => return false,
            TaskState::Success { ended, .. } | TaskState::Failure { ended, .. } => ended,
        };
        if task.results.iter().any(|result| result.hotkey == loser) {
            return false;
        }
        let takes_more = takes_late_object(task) && now < ended.plus_secs(LATE_SECS_MAX);
        let may_still_deliver = takes_more && is_unfinished_holder(task, loser);
        if !may_still_deliver && let Some(result) = task.results.get(loss.rated_results) {
            loss.rated_results += 1;
            // A validator's result was made by somebody else.
            winner = Some(result.hotkey).filter(|hotkey| !task.has_loan(hotkey));
            return true;
        }
        loss.check_at = now.plus_secs(LATE_CHECK_SECS);
        takes_more && task.holders.iter().any(|holder| !holder.finished)
    });
    winner
}
