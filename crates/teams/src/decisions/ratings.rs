//! Rates the miners of an on-demand network by clients' tasks (OD-4, OD-7).
//!
//! A *forfeit* is a finished attempt without a result. A *pending loss* is a working generator's failure on a task that ended
//! before the miner's last retry. Both are listed in a record of the miner. Each commit rates one and removes it from the list,
//! so that none is rated twice.

use sn17_core::duel::rating::Played;
use sn17_core::glicko::{self, Outcome};
use sn17_core::ledger::View;
use sn17_core::state::{DuelNonce, Key, Task, TaskState};
use sn17_core::task::knockout::{self, Comparison};
use sn17_core::transaction::event::{Event, Judging};
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{Hotkey, TaskId, UnixMs};

use crate::model::keys;
use crate::model::library::filing::LATE_SECS_MAX;
use crate::model::miner::status::MinerStatus;
use crate::model::queue::forfeit::{Forfeit, Reliability};
use crate::model::queue::parking::{is_unfinished_holder, takes_late_object};
use crate::model::queue::performance::Performance;

/// How often an ended task is checked for a late result.
const LATE_CHECK_SECS: u64 = 600;

/// Records how two results of a task compare, and rates their miners.
pub fn compare(
    tx: &mut Transaction<'_>,
    id: TaskId,
    pair: [Hotkey; 2],
    comparison: Comparison,
    judging: Judging,
) -> Decision<()> {
    if !knockout::compare(tx, id, pair, comparison, judging)? {
        return Ok(());
    }
    // A copy, a failed judge and a validator's result say nothing about these miners.
    let is_lent = tx.task(id)?.is_some_and(|task| pair.iter().any(|hotkey| task.has_loan(hotkey)));
    let is_rated = comparison != Comparison::Same && !is_lent;
    match judging.outcome {
        Some(outcome) if is_rated => rate_pair(tx, pair, outcome),
        Some(_) | None => Ok(()),
    }
}

/// Stores a miner's performance after this decision has finished its attempt at a task, with the forfeits that follow.
/// `changed` is the task as the attempt has left it, if the task has changed.
pub(crate) fn finish_attempt(
    tx: &mut Transaction<'_>,
    id: TaskId,
    changed: Option<&Task>,
    hotkey: Hotkey,
    mut performance: Performance,
) -> Decision<()> {
    if let Some(task) = changed {
        performance.note_forfeits(task, id, hotkey);
    }
    if performance.has_forfeits() {
        tx.emit(Event::ForfeitsPending(hotkey));
    }
    tx.put(&keys::performance(hotkey), &performance)
}

/// Rates at most one forfeit. Returns whether more forfeits are left.
pub fn rate_next_forfeit(tx: &mut Transaction<'_>, hotkey: Hotkey) -> Decision<bool> {
    let mut performance = tx.get(&keys::performance(hotkey))?.unwrap_or_default();
    let Some(forfeit) = performance.take_forfeit() else { return Ok(false) };
    let errors_key = keys::generator_errors(forfeit.task);
    let [winner, loser] = [forfeit.winner, forfeit.loser].map(|miner| keys::performance(miner).name());
    tx.prefetch([errors_key.name(), winner, loser])?;
    if forfeit.is_losers_fault(tx.load(forfeit.load())?, &tx.get(&errors_key)?.unwrap_or_default()) {
        rate(tx, forfeit)?;
    }
    tx.put(&keys::performance(hotkey), &performance)?;
    Ok(performance.has_forfeits())
}

/// The tasks of the pending losses that are due for a check.
pub fn due_losses(status: &MinerStatus, now: UnixMs) -> impl Iterator<Item = TaskId> {
    status.failures.pending_losses.iter().filter(move |loss| loss.check_at <= now).map(|loss| loss.task)
}

/// Rates at most one pending loss. Returns whether anything changed.
pub fn rate_next_loss(tx: &mut Transaction<'_>, hotkey: Hotkey) -> Decision<bool> {
    let Some(mut status) = tx.get(&keys::miner_status(hotkey))? else { return Ok(false) };
    let view = tx.load_keys(due_losses(&status, tx.now).map(Key::Task))?;
    let before = status.failures.clone();
    if let Some((forfeit, is_first)) = take_next_loss(view, &mut status, tx.now) {
        // The miner gave the task back, so its performance does not have this failure yet.
        if is_first {
            let key = keys::performance(hotkey);
            tx.put(&key, &tx.get(&key)?.unwrap_or_default().with_earlier_failure())?;
        }
        rate(tx, forfeit)?;
    }
    let has_changed = status.failures != before;
    if has_changed {
        tx.put(&keys::miner_status(hotkey), &status)?;
    }
    Ok(has_changed)
}

fn rate(tx: &mut Transaction<'_>, forfeit: Forfeit) -> Decision<()> {
    let winner = tx.get_latest(&keys::performance(forfeit.winner))?.unwrap_or_default();
    let loser = tx.get_latest(&keys::performance(forfeit.loser))?.unwrap_or_default();
    rate_forfeit(tx, forfeit, [winner.reliability(), loser.reliability()])
}

/// The next loss, and whether it is the first of its task. Also drops the tasks that can bring no further loss.
fn take_next_loss(view: &View, miner: &mut MinerStatus, now: UnixMs) -> Option<(Forfeit, bool)> {
    let loser = miner.presence.hotkey;
    let mut next = None;
    miner.failures.pending_losses.retain_mut(|loss| {
        if next.is_some() || now < loss.check_at {
            return true;
        }
        let Some((_, task)) = view.task(loss.task) else { return false };
        let ended = match task.state {
            TaskState::Open => return true,
            TaskState::Cancelled { .. } => return false,
            TaskState::Success { ended, .. } | TaskState::Failure { ended, .. } => ended,
        };
        if task.has_scored_result(loser) {
            return false;
        }
        let takes_more = takes_late_object(task) && now < ended.plus_secs(LATE_SECS_MAX);
        let may_still_deliver = takes_more && is_unfinished_holder(task, loser);
        if !may_still_deliver && let Some(result) = task.scored_results().nth(loss.rated_results) {
            let forfeit = Forfeit { task: loss.task, winner: result.hotkey, loser };
            // A validator's result was made by somebody else.
            next = (!task.has_loan(&result.hotkey)).then_some((forfeit, loss.rated_results == 0));
            loss.rated_results += 1;
            return true;
        }
        loss.check_at = now.plus_secs(LATE_CHECK_SECS);
        takes_more && task.holders.iter().any(|holder| !holder.finished)
    });
    next
}

/// Changes the ratings of two miners, or neither if a miner was removed. Call this in the decision that records the outcome, so that
/// the ratings change once (OD-4).
///
/// There is no duel that could be published. In a history, the comparison's nonce is its number among the miner's comparisons.
pub fn rate_pair(tx: &mut Transaction<'_>, pair: [Hotkey; 2], outcome: Outcome) -> Decision<()> {
    let rules = &tx.policy.glicko;
    let view =
        tx.load_keys(pair.into_iter().flat_map(|hotkey| [Key::Record(hotkey), Key::History(hotkey)]))?;
    let [Some((_, left)), Some((_, right))] = pair.map(|hotkey| view.record(&hotkey)) else { return Ok(()) };
    let (new_left, new_right) = glicko::duel(left.rating, right.rating, outcome, rules);
    let score = outcome.left_score();
    let sides =
        [(pair[0], pair[1], left, new_left, score), (pair[1], pair[0], right, new_right, 1.0 - score)];
    for (hotkey, opponent, record, rating, score) in sides {
        let (nonce, rating) = (DuelNonce(u64::from(record.duels) + 1), rating.clamped(rules));
        Played { nonce, opponent, owner: None, score, rating, charged_share: 0.0 }
            .stage(tx, hotkey, record)?;
    }
    Ok(())
}

/// Changes both ratings for a failure that is the loser's fault. `reliability` is the winner's and the loser's, and includes
/// this task.
pub fn rate_forfeit(
    tx: &mut Transaction<'_>,
    forfeit: Forfeit,
    reliability: [Reliability; 2],
) -> Decision<()> {
    let view = tx.load(forfeit.load())?;
    let has_one_result = view.task(forfeit.task).is_some_and(|(_, task)| task.copies == 1);
    if has_one_result && !forfeit.outweighs_ratings(view, reliability) {
        return Ok(());
    }
    rate_pair(tx, [forfeit.winner, forfeit.loser], Outcome::Left)
}
