//! Applies the judge's verdicts to a task's results, two results at a time.

use super::ended;
use crate::glicko::Outcome;
use crate::ledger::{Contest, Effect, LoadSpec, Step, View, Write};
use crate::policy::Policy;
use crate::state::{Item, Key, Task, TaskRank, TaskResult, TaskState};
use crate::{Hotkey, TaskId, UnixMs};

impl Task {
    /// The next two results to compare, the better one first; none if fewer than two are still to be compared.
    pub fn contest(&self) -> Option<[&TaskResult; 2]> {
        let mut waiting: Vec<&TaskResult> = self.results.iter().filter(|result| result.contends).collect();
        waiting.sort_by(|a, b| self.judges_order(a, b));
        waiting.first_chunk().copied()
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

/// Records how two results of an open task compare, and ends the task once all work on it is done. Does nothing if the
/// task has ended or one of the two is no longer to be compared.
///
/// The loser is not compared again. The winner, or the first of two that drew, is compared with the next result, as in
/// the original. The results that drew with the loser lose too.
pub fn compared(
    view: &View,
    id: TaskId,
    pair: [Hotkey; 2],
    comparison: Comparison,
    now: UnixMs,
    policy: &Policy,
) -> Step<()> {
    let key = Key::Task(id);
    if !view.has_loaded(&key) {
        return Step::Load(LoadSpec::keys([key]));
    }
    let Some((stored, task)) = view.task(id) else {
        return Step::Reply(());
    };
    let contends =
        |hotkey: &Hotkey| task.results.iter().any(|result| result.hotkey == *hotkey && result.contends);
    if task.state != TaskState::Open || now >= task.due() || !pair.iter().all(contends) {
        return Step::Reply(());
    }
    let mut task = task.clone();
    let standings = match comparison {
        Comparison::Judged(Outcome::Left) => [(TaskRank::Won, true), (TaskRank::Lost, false)],
        Comparison::Judged(Outcome::Right) => [(TaskRank::Lost, false), (TaskRank::Won, true)],
        Comparison::Judged(Outcome::Draw) => [(TaskRank::Drew, true), (TaskRank::Drew, false)],
        Comparison::Same => same(&task, &pair),
    };
    for (hotkey, (standing, _)) in pair.iter().zip(standings) {
        if standing == TaskRank::Lost {
            demote_equals(&mut task, hotkey);
        }
    }
    for (hotkey, (standing, contends)) in pair.iter().zip(standings) {
        if let Some(result) = task.result_mut(hotkey) {
            (result.standing, result.contends) = (standing, contends);
        }
    }
    task.judging = task.contest().is_some();
    if task.is_all_work_done(now, policy) {
        task.state = task.end(now);
        return Step::Commit { writes: vec![ended(id, stored, task, now, policy)], reply: () };
    }
    let timer = task.drop_extra_wait(id, now, policy);
    let judge = task.judging.then_some(Effect::Judge(Contest::Task(id)));
    let write = Write::replace(key, stored, Item::Task(task));
    Step::Commit { writes: vec![timer.into_iter().chain(judge).fold(write, Write::causing)], reply: () }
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
fn same(task: &Task, pair: &[Hotkey; 2]) -> [(TaskRank, bool); 2] {
    let place = |hotkey: &Hotkey| task.results.iter().position(|result| result.hotkey == *hotkey);
    let standing = |hotkey: &Hotkey| {
        place(hotkey).map_or(TaskRank::NotJudged, |position| task.results[position].standing)
    };
    let is_first_earlier = place(&pair[0]) < place(&pair[1]);
    let original = (standing(&pair[0]).min(standing(&pair[1])), true);
    let copy = (TaskRank::Duplicate, false);
    if is_first_earlier { [original, copy] } else { [copy, original] }
}
