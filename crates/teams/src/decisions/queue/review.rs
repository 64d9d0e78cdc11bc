//! Ends a task to which no miner can add a result (OD-3).

use sn17_core::TaskId;
use sn17_core::state::{Queued, Schedule, Task};
use sn17_core::transaction::{Decision, Transaction};

use crate::decisions::queue::clockless;
use crate::decisions::queue::missing_results::{Miners, is_half_finished};
use crate::decisions::warnings;
use crate::model::keys;
use crate::model::task::TaskWithMetadata;

/// The longest interval between two reviews of a batch's task that waits for further miners. Each review costs a write.
pub const POSTPONED_SECS_MAX: u64 = 3600;

/// What a review means for the other tasks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reviewed {
    Ordinary,
    /// A batch's task has stopped waiting for a miner. The batch's postponed tasks probably wait for the same miner.
    GaveUpOnMiner,
}

/// Reviews a task that the host has read as `seen`. Most tasks need no change, and then nothing more is read.
pub fn review(tx: &mut Transaction<'_>, miners: &Miners, id: TaskId, seen: &Task) -> Decision<Reviewed> {
    if miners.will_reach(id, seen, tx.policy) {
        postpone_review(tx, id, seen)?;
        return Ok(Reviewed::Ordinary);
    }
    if miners.crowd.is_done_with(id, seen, tx.policy) {
        return end(tx, miners, id, seen);
    }
    let has_progress = seen.queued().and_then(Queued::reviewed_from).is_some();
    if has_progress && clockless::needs_a_miner(seen) {
        clockless::shelve(tx, id)?;
    }
    Ok(Reviewed::Ordinary)
}

/// Like [`review`], but moves a task that still has a deadline into the queue.
pub fn adopt_or_review(
    tx: &mut Transaction<'_>,
    miners: &Miners,
    id: TaskId,
    seen: &Task,
) -> Decision<Reviewed> {
    let Some(secs) = tx.policy.queue_secs().filter(|_| clockless::is_adoptable(seen, tx.now)) else {
        return review(tx, miners, id, seen);
    };
    clockless::adopt(tx, id, secs)?;
    Ok(Reviewed::Ordinary)
}

fn end(tx: &mut Transaction<'_>, miners: &Miners, id: TaskId, seen: &Task) -> Decision<Reviewed> {
    // Only a failure reason quotes the generators.
    let errors = if seen.results.is_empty() { tx.get(&keys::generator_errors(id))? } else { None };
    let has_ended = miners.crowd.end(tx, id, &errors.unwrap_or_default())?;
    let Some(item) = tx.task(id)?.filter(|_| has_ended) else { return Ok(Reviewed::Ordinary) };

    let has_some_results = (1..usize::from(item.copies)).contains(&item.results.len());
    let missing = if has_some_results { miners.missing(id, item) } else { Vec::new() };
    if missing.is_empty() {
        return Ok(Reviewed::Ordinary);
    }
    if let Some(mut task) = TaskWithMetadata::load(tx, id)? {
        warnings::record_missing_results(&mut task, missing, tx.policy);
        task.save_metadata(tx)?;
    }
    Ok(if is_half_finished(item) { Reviewed::GaveUpOnMiner } else { Reviewed::Ordinary })
}

/// Takes a task off the list that each sweep reads, for longer as the task gets older.
fn postpone_review(tx: &mut Transaction<'_>, id: TaskId, seen: &Task) -> Decision<()> {
    let Some(queued) = seen.queued() else { return Ok(()) };
    // The decision that changes a task also causes a new review.
    if queued.reviewed_from().is_none_or(|from| from > tx.now) || tx.task(id)? != Some(seen) {
        return Ok(());
    }
    let grace_secs = tx.policy.tasks.first_result_secs;
    let age_secs = tx.now.ms_since(seen.created) / 1000;
    let next = tx.now.plus_secs((age_secs / 4).max(grace_secs).min(POSTPONED_SECS_MAX));
    // The task waits for `first_result_secs` after a review is due. If that would pass the timeout, the task waits for the timeout.
    let postponed = if next.plus_secs(grace_secs) < queued.timeout {
        Queued { next_review: Some(next), ..queued }
    } else {
        Queued::until(queued.timeout)
    };
    tx.put_task(id, Task { schedule: Schedule::Queued(postponed), ..seen.clone() });
    Ok(())
}
