//! Charges miners for results that fall short of their usual work on clients' tasks (RW-2).
//!
//! A miner can recognise clients' prompts, and can order prompts of its own. The rule therefore has three properties:
//! * A good result earns no credit, so a miner cannot offset its neglect with its own tasks.
//! * A result is measured against the task's other results, so a hard prompt costs nobody anything.
//! * Every charge needs a *witness*, another owner's result of its usual quality. A witness supports only a few charges, so a
//!   miner that brings a perfect object for its own hard prompt can hardly harm its rivals.
//!
//! A rejected or empty result falls short as far as a result can, because its lost time is [excused](super::excuses).
//!
//! A charge lowers the rating from the miner's next duel on: see [`crate::duel::rule`].

use crate::miner::excuses;
use crate::miner::track_record::{Charge, Testimony, TrackRecord, is_in_window};
use crate::record::keys;
use crate::state::{Key, Task, TaskRank, TaskResult, TaskState};
use crate::transaction::{Decision, Transaction};
use crate::{Hotkey, TaskId, UnixMs};

/// A timer can fire this much early, if two hosts' clocks differ.
const CLOCK_MARGIN_SECS: u64 = 5;
/// The same for every miner, so that one failure explains another.
const FAILURE_SHORTFALL: f64 = 1.0;

/// A result whose miner has a usual score.
#[derive(Clone, Copy)]
struct Entrant {
    hotkey: Hotkey,
    owner: Hotkey,
    /// The usual score minus this result's score.
    shortfall: f64,
}

/// The task as this decision leaves it, if a timer should [review](review_task) the task now. Every task has a timer at its closing
/// time, so an earlier timer would only repeat the reads.
pub fn task_to_review(tx: &Transaction<'_>, id: TaskId) -> Decision<Option<Task>> {
    let task = tx.latest_task(id)?;
    let has_closed = |task: &&Task| task.has_closed(tx.now.plus_secs(CLOCK_MARGIN_SECS));
    let has_rivals = |task: &&Task| matches!(task.state, TaskState::Success { .. }) && task.holders.len() > 1;
    Ok(task.filter(has_closed).filter(has_rivals).filter(|_| charges_shortfalls(tx)).cloned())
}

pub(super) fn charges_shortfalls(tx: &Transaction<'_>) -> bool {
    tx.policy.applies_incentives() && tx.policy.incentives.shortfall_cost > 0.0
}

/// Charges the poor results of a task that has ended. Safe to repeat.
pub fn review_task(tx: &mut Transaction<'_>, id: TaskId, task: &Task) -> Decision<()> {
    let Some(ended) = task.state.ended().filter(|ended| is_in_window(*ended, tx.now, tx.policy)) else {
        return Ok(());
    };
    let failures = failures(tx, id, task)?.into_iter().map(|hotkey| (hotkey, None));
    let entrants = entrants(tx, scores(task).chain(failures).collect())?;
    for entrant in entrants.iter().filter(|entrant| !is_cleared(task, entrant.hotkey)) {
        charge(tx, id, ended, entrant, &entrants)?;
    }
    Ok(())
}

/// Charges a poor result that was accepted after its task had ended. Otherwise a miner could avoid the review by being late.
///
/// While miners are slowed, a task rarely waits for its second copy, which is then also the witness of the task's only result.
pub(crate) fn review_late_result(
    tx: &mut Transaction<'_>,
    id: TaskId,
    task: &Task,
    (hotkey, score): (Hotkey, f64),
    is_slowed: bool,
) -> Decision<()> {
    if !charges_shortfalls(tx) || !has_succeeded_by(task, tx.now) || task.has_loan(&hotkey) {
        return Ok(());
    }
    let entrants = entrants(tx, scores(task).chain([(hotkey, Some(score))]).collect())?;
    let reviews_both = is_slowed && task.results.len() == 1;
    for accused in entrants.iter().filter(|entrant| reviews_both || entrant.hotkey == hotkey) {
        charge(tx, id, tx.now, accused, &entrants)?;
    }
    Ok(())
}

/// The judge sees more than the score does, so a result that the judge has found as good as all others is not poor.
fn is_cleared(task: &Task, hotkey: Hotkey) -> bool {
    let is_among_best = |result: &TaskResult| matches!(result.standing, TaskRank::Won | TaskRank::Drew);
    task.results.iter().all(|result| result.standing != TaskRank::NotJudged)
        && task.results.iter().any(|result| result.hotkey == hotkey && is_among_best(result))
}

/// A cancelled task charges nobody, because its client could have cancelled it to keep out all but its own witnesses.
fn has_succeeded_by(task: &Task, now: UnixMs) -> bool {
    matches!(task.state_at(now), TaskState::Success { .. })
}

/// A validator's result was made by a miner of another network.
fn scores(task: &Task) -> impl Iterator<Item = (Hotkey, Option<f64>)> {
    let own = task.results.iter().filter(|result| !task.has_loan(&result.hotkey));
    own.map(|result| (result.hotkey, Some(result.score)))
}

/// The miners whose failure is excused. A failure after the task's end counts too, or a miner could avoid the charge by waiting.
fn failures(tx: &Transaction<'_>, id: TaskId, task: &Task) -> Decision<Vec<Hotkey>> {
    let has_no_result = |hotkey: &Hotkey| task.results.iter().all(|result| result.hotkey != *hotkey);
    let others = task.holders.iter().map(|holder| holder.hotkey).filter(has_no_result);
    let view = tx.load_keys(others.clone().map(|hotkey| Key::Submission(id, hotkey)))?;
    let is_excused = |hotkey: &Hotkey| {
        view.submission(id, hotkey)
            .is_some_and(|(_, submission)| submission.has_failed_client() && excuses::applies(tx, submission))
    };
    Ok(others.filter(is_excused).collect())
}

/// The smallest shortfall comes first. A failure has no score.
fn entrants(tx: &Transaction<'_>, scores: Vec<(Hotkey, Option<f64>)>) -> Decision<Vec<Entrant>> {
    if scores.len() < 2 {
        return Ok(Vec::new());
    }
    tx.prefetch(scores.iter().map(|(hotkey, _)| keys::track_record(*hotkey).name()))?;
    let mut entrants = Vec::new();
    for (hotkey, score) in scores {
        let TrackRecord { usual, owner, .. } = track_record(tx, hotkey)?;
        let Some(usual) = usual else { continue };
        let shortfall = score.map_or(FAILURE_SHORTFALL, |score| usual.score - score);
        entrants.push(Entrant { hotkey, owner: owner.unwrap_or(hotkey), shortfall });
    }
    entrants.sort_by(|a, b| a.shortfall.total_cmp(&b.shortfall));
    Ok(entrants)
}

fn charge(
    tx: &mut Transaction<'_>,
    task: TaskId,
    at: UnixMs,
    accused: &Entrant,
    entrants: &[Entrant],
) -> Decision<()> {
    let mut witnesses: Vec<&Entrant> = entrants.iter().filter(|other| other.owner != accused.owner).collect();
    witnesses.truncate(witnesses.len().div_ceil(2));
    let Some(median) = witnesses.last() else { return Ok(()) };
    // An easy prompt, or a rival's perfect object, does not raise what is expected.
    let unexplained = accused.shortfall - median.shortfall.max(0.0);
    let mut unpaid = (unexplained / tx.policy.incentives.shortfall_tolerance - 1.0).min(1.0);
    let mut charged = track_record(tx, accused.hotkey)?;
    if charged.charges.iter().any(|charge| charge.task == task) {
        return Ok(());
    }
    for witness in witnesses {
        let mut testifying = track_record(tx, witness.hotkey)?;
        let amount = unpaid.min(evidence_left(tx, &testifying, witness.owner, &charged));
        if amount > 0.0 {
            unpaid -= amount;
            testifying.testimonies.push(Testimony { at, amount });
            charged.charges.push(Charge { task, at, amount, witness: witness.owner });
            tx.put(&keys::track_record(witness.hotkey), &testifying)?;
            tx.put(&keys::track_record(accused.hotkey), &charged)?;
        }
    }
    Ok(())
}

/// How much more this witness may have the miner charged in the current reward window.
fn evidence_left(tx: &Transaction<'_>, witness: &TrackRecord, owner: Hotkey, charged: &TrackRecord) -> f64 {
    let rounds = tx.policy.rewards.window_secs / tx.policy.miners.cooldown_secs.max(1);
    let rounds =
        f64::from(u32::try_from(rounds.min(tx.policy.rewards.results_max as u64)).unwrap_or(u32::MAX));
    let against_all: f64 = witness.testimonies.iter().map(|testimony| testimony.amount).sum();
    let by_owner = charged.charges.iter().filter(|charge| charge.witness == owner);
    let against_miner: f64 = by_owner.map(|charge| charge.amount).sum();
    let rules = &tx.policy.incentives;
    (rules.witness_share * rounds - against_all).min(rules.witness_pair_share * rounds - against_miner)
}

/// The miner's record with this decision's changes, and without what has left the reward window.
pub(crate) fn track_record(tx: &Transaction<'_>, hotkey: Hotkey) -> Decision<TrackRecord> {
    let mut track = tx.get_latest(&keys::track_record(hotkey))?.unwrap_or_default();
    track.renew(tx.now, tx.policy);
    Ok(track)
}
