//! Ends a task to which no miner can add a result (OD-3).

use sn17_core::TaskId;
use sn17_core::on_demand::{Crowd, clockless};
use sn17_core::state::{Key, Task};

use crate::stored::keys;
use crate::task::Schedule;
use crate::transaction::{Decision, Transaction};

/// Reviews a task that the host has read as `seen`. Most tasks need no change, and then nothing more is read.
pub fn review(tx: &mut Transaction<'_>, crowd: &Crowd, id: TaskId, seen: &Task) -> Decision<()> {
    if crowd.is_done_with(id, seen, tx.policy) {
        // Only a failure reason quotes the generators.
        let errors = if seen.results.is_empty() { tx.get(&keys::generator_errors(id))? } else { None };
        let view = tx.load_keys([Key::Task(id)])?;
        return tx.apply(crowd.end_with(view, id, &errors.unwrap_or_default(), tx.policy));
    }
    let has_progress = matches!(Schedule::of(seen), Schedule::Queued { last_progress: Some(_), .. });
    if has_progress && clockless::needs_a_miner(seen) {
        tx.apply(Crowd::shelve(tx.load_keys([Key::Task(id)])?, id))?;
    }
    Ok(())
}

/// Like [`review`], but moves a task that still has a deadline into the queue.
pub fn adopt_or_review(tx: &mut Transaction<'_>, crowd: &Crowd, id: TaskId, seen: &Task) -> Decision<()> {
    match tx.regime.queue_secs(tx.policy).filter(|_| clockless::is_adoptable(seen, tx.now)) {
        Some(secs) => tx.apply(clockless::adopt(tx.load_keys([Key::Task(id)])?, id, secs, tx.now)),
        None => review(tx, crowd, id, seen),
    }
}
