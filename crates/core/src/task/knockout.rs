//! Orders a task's results by the judge's verdicts.
//!
//! The judge compares each new result with the *leader*, which is the best result so far. A result's [`TaskRank`] says only whether
//! the result has lost. Its depth orders the losers.

#[cfg(test)]
mod tests;

use crate::glicko::Outcome;
use crate::ledger::{Contest, Effect};
use crate::policy::Policy;
use crate::state::{Task, TaskRank, TaskResult};
use crate::task::ending::{self, Ending};
use crate::task::order::Merits;
use crate::transaction::event::{Event, Judging, Stage};
use crate::transaction::{Decision, Transaction};
use crate::{Hotkey, TaskId, migrate};

impl Task {
    /// The next two results to compare. `None` if fewer than two are still to be compared.
    ///
    /// After a draw, only the first result meets the next result. So the higher merit comes first if the results have rankings.
    pub fn contest(&self, policy: &Policy) -> Option<[&TaskResult; 2]> {
        let merits = Merits::of(self, policy);
        let mut waiting = self.best_first(&merits).into_iter().filter(|result| result.contends);
        let mut pair = [waiting.next()?, waiting.next()?];
        if !merits.are_scores() {
            pair.sort_by(|one, other| merits.get(other).total_cmp(&merits.get(one)));
        }
        Some(pair)
    }

    /// Whether two results are still to be compared.
    pub fn has_contest(&self) -> bool {
        self.results.iter().filter(|result| result.contends).count() > 1
    }

    fn result_mut(&mut self, hotkey: &Hotkey) -> Option<&mut TaskResult> {
        self.results.iter_mut().find(|result| result.hotkey == *hotkey)
    }
}

/// How the comparison of two results ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Comparison {
    /// The judge's verdict; the first result is the left side.
    Judged(Outcome),
    /// One is a copy of the other: the earlier one keeps the credit.
    Same,
}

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

/// The loser is not compared again. The winner, or the first of two that drew, is compared with the next result, as in the
/// original. The results that drew with the loser lose too. The task ends once all work on it is done.
fn record_verdict(
    tx: &mut Transaction<'_>,
    id: TaskId,
    pair: [Hotkey; 2],
    comparison: Comparison,
) -> Decision<bool> {
    let (now, policy) = (tx.now, tx.policy);
    let Some(before) = ending::open_task(tx, id)? else { return Ok(false) };
    let contends =
        |hotkey: &Hotkey| before.results.iter().any(|result| result.hotkey == *hotkey && result.contends);
    let leader = leaders(before).find(|leader| pair.contains(leader));
    // Two workers that got the same message can compare different pairs. The later verdict would create a second leader.
    let omits_leader = leader.is_none() && leaders(before).next().is_some();
    if omits_leader || !pair.iter().all(contends) {
        return Ok(false);
    }
    let mut task = before.clone();
    rank(&mut task, pair, comparison);
    task.judging = task.has_contest();

    let has_leader_lost = losers(&task).any(|loser| Some(loser) == leader);
    if has_leader_lost && losers(before).next().is_some() {
        migrate::order::complete_depths(tx, id, &mut task)?;
        for result in
            task.results.iter_mut().filter(|result| losers(before).any(|loser| loser == result.hotkey))
        {
            result.depth = result.depth.saturating_add(1);
        }
    }
    if task.is_all_work_done(now, policy) {
        ending::end(tx, id, task, Ending::BY_RESULTS)?;
    } else {
        let timer = task.drop_extra_wait(id, now, policy);
        let judge = task.judging.then_some(Effect::Judge(Contest::Task(id)));
        tx.put_task(id, task).causing(timer).causing(judge);
    }
    Ok(true)
}

fn rank(task: &mut Task, pair: [Hotkey; 2], comparison: Comparison) {
    let standings = match comparison {
        Comparison::Judged(Outcome::Left) => [(TaskRank::Won, true), (TaskRank::Lost, false)],
        Comparison::Judged(Outcome::Right) => [(TaskRank::Lost, false), (TaskRank::Won, true)],
        Comparison::Judged(Outcome::Draw) => [(TaskRank::Drew, true), (TaskRank::Drew, false)],
        Comparison::Same => standings_of_copies(task, &pair),
    };
    for (hotkey, (standing, _)) in pair.iter().zip(standings) {
        if standing == TaskRank::Lost {
            demote_equals(task, hotkey);
        }
    }
    for (hotkey, (standing, contends)) in pair.iter().zip(standings) {
        if let Some(result) = task.result_mut(hotkey) {
            (result.standing, result.contends) = (standing, contends);
        }
    }
}

/// Marks the results that drew with `loser` as lost.
///
/// Only one judged result contends, and every draw leads to that result. A result that loses its first comparison has no equals.
fn demote_equals(task: &mut Task, loser: &Hotkey) {
    if task.results.iter().any(|result| result.hotkey == *loser && result.standing == TaskRank::NotJudged) {
        return;
    }
    for result in
        task.results.iter_mut().filter(|result| result.standing == TaskRank::Drew && !result.contends)
    {
        result.standing = TaskRank::Lost;
    }
}

/// The new standings of two copies, and whether each is still to be compared. The earlier result gets the better of the two
/// standings, because the verdicts on a copy apply to the original. The later result becomes a duplicate.
fn standings_of_copies(task: &Task, pair: &[Hotkey; 2]) -> [(TaskRank, bool); 2] {
    let place = |hotkey: &Hotkey| task.results.iter().position(|result| result.hotkey == *hotkey);
    let standing = |hotkey: &Hotkey| {
        place(hotkey).map_or(TaskRank::NotJudged, |position| task.results[position].standing)
    };
    let is_first_earlier = place(&pair[0]) < place(&pair[1]);
    let original = (standing(&pair[0]).min(standing(&pair[1])), true);
    let copy = (TaskRank::Duplicate, false);
    if is_first_earlier { [original, copy] } else { [copy, original] }
}

/// There is at most one leader, but a stored task may have several.
fn leaders(task: &Task) -> impl Iterator<Item = Hotkey> {
    let judged = task.results.iter().filter(|result| result.standing != TaskRank::NotJudged);
    judged.filter(|result| result.contends).map(|result| result.hotkey)
}

fn losers(task: &Task) -> impl Iterator<Item = Hotkey> {
    task.results.iter().filter(|result| result.standing == TaskRank::Lost).map(|result| result.hotkey)
}
