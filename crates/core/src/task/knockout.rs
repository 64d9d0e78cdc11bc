//! Orders a task's results by the judge's verdicts.
//!
//! The judge compares each new result with the *leader*, which is the best result so far. A result's [`TaskRank`] says only whether
//! the result has lost. The depths in the task's metadata order the losers.

#[cfg(test)]
mod tests;

use crate::state::{Item, Key, Task, TaskRank};
use crate::task::{self, Comparison};
use crate::transaction::event::{Event, Judging, Stage};
use crate::transaction::{Decision, Transaction};
use crate::{Hotkey, TaskId};

/// Records how two results of a task compare. Returns false if the verdict no longer counts.
pub fn compare(
    tx: &mut Transaction<'_>,
    id: TaskId,
    pair: [Hotkey; 2],
    comparison: Comparison,
    judging: Judging,
) -> Decision<bool> {
    tx.emit(Event::TaskNeedsReview(id));
    let counts = record_verdict(tx, id, pair, comparison)?;
    if counts {
        tx.emit(Event::stage(id, Stage::Judged(judging)));
    }
    Ok(counts)
}

fn record_verdict(
    tx: &mut Transaction<'_>,
    id: TaskId,
    pair: [Hotkey; 2],
    comparison: Comparison,
) -> Decision<bool> {
    let view = tx.load_keys([Key::Task(id)])?;
    let Some((_, before)) = view.task(id) else { return Ok(false) };
    let leader = leaders(before).find(|leader| pair.contains(leader));
    // Two workers that got the same message can compare different pairs. The later verdict would create a second leader.
    if leader.is_none() && leaders(before).next().is_some() {
        return Ok(false);
    }
    if !tx.applies(task::compared(view, id, pair, comparison, tx.now, tx.policy))? {
        return Ok(false);
    }
    let Some(Item::Task(after)) = tx.staged(Key::Task(id)) else { return Ok(true) };
    let has_leader_lost = losers(after).any(|loser| Some(loser) == leader);
    if has_leader_lost
        && losers(before).next().is_some()
        && let Some(mut task) = tx.task(id)?
    {
        task.metadata.depths.increase(losers(before));
        tx.put_metadata(&task)?;
    }
    Ok(true)
}

/// There is at most one leader, except in a task that release 0.7.0 or earlier has begun to judge.
fn leaders(task: &Task) -> impl Iterator<Item = Hotkey> {
    let judged = task.results.iter().filter(|result| result.standing != TaskRank::NotJudged);
    judged.filter(|result| result.contends).map(|result| result.hotkey)
}

fn losers(task: &Task) -> impl Iterator<Item = Hotkey> {
    task.results.iter().filter(|result| result.standing == TaskRank::Lost).map(|result| result.hotkey)
}
