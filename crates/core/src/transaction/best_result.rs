//! Picks the best result of an ending task by its [rankings](crate::judging::ranking).
//!
//! The rules of `sn17-core` break the judge's ties by score, and many of those rules can end a task. The choice is therefore
//! corrected here, in the same commit.

use crate::ledger::{Change, Write};
use crate::record::keys;
use crate::state::{Item, Key, Task, TaskState};
use crate::transaction::{Decision, Transaction};

impl Transaction<'_> {
    pub(super) fn pick_best_result(&self, write: &mut Write) -> Decision<()> {
        let (Key::Task(id), Change::Put(Item::Task(task), _)) = (write.key, &mut write.change) else {
            return Ok(());
        };
        let TaskState::Success { ended, .. } = task.state else { return Ok(()) };
        // After the end, only a vote may change the best result.
        let was_open = self.items.task(id).is_some_and(|(_, before)| before.state == TaskState::Open);
        if !was_open || !self.policy.judges_by_stored_metrics() || !has_tie(task) {
            return Ok(());
        }
        let Some(metadata) = self.get_latest(&keys::metadata(task.owner, id))? else { return Ok(()) };
        if let Some(ranked) = metadata.rankings.applied_to(task, self.policy)
            && let Some(best) = ranked.results.iter().min_by(|one, other| ranked.judges_order(one, other))
        {
            task.state = TaskState::Success { ended, best: best.hotkey };
        }
        Ok(())
    }
}

/// Whether several results share the best standing. Other tasks save the read of their metadata.
fn has_tie(task: &Task) -> bool {
    let best = task.results.iter().map(|result| result.standing).min();
    task.results.iter().filter(|result| Some(result.standing) == best).count() > 1
}
