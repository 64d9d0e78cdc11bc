//! The decisions that keep a task [without a clock](crate::task::times) in the queue: its creation, its time after a stop, and a
//! change of policy.

use super::uptime::Downtime;
use crate::ledger::{Change, LoadSpec, Step, Stored, View, Write};
use crate::policy::Policy;
use crate::state::{Item, Key, Task, TaskState};
use crate::task::times::QueueTimes;
use crate::{TaskId, UnixMs};

/// Changes the task that a step creates, so that it waits for a miner for `queue_secs`. It needs no timer then.
pub fn waiting_for<R>(mut step: Step<R>, queue_secs: u64) -> Step<R> {
    let Step::Commit { writes, .. } = &mut step else { return step };
    for write in writes {
        if let Change::Put(Item::Task(task), _) = &mut write.change {
            task.set_queue_times(QueueTimes {
                waits_until: task.created.plus_secs(queue_secs),
                progress: None,
            });
            write.effects.clear();
        }
    }
    step
}

/// Whether a task was accepted by a competition or an earlier release, and can still be saved from its clock. One of another
/// gateway keeps the deadline of that gateway.
pub fn is_adoptable(task: &Task, now: UnixMs) -> bool {
    task.queue_times().is_none() && !task.owner.is_gateway() && task.state_at(now) == TaskState::Open
}

/// Takes the clock from a task that [is adoptable](is_adoptable). `view` has the task.
pub fn adopt(view: &View, id: TaskId, queue_secs: u64, now: UnixMs) -> Step<()> {
    change(view, id, |task| {
        if is_adoptable(task, now) {
            let progress = (!task.holders.is_empty()).then_some(now);
            task.set_queue_times(QueueTimes { waits_until: now.plus_secs(queue_secs), progress });
        }
    })
}

/// Gives a task the time back for which the network was off. `view` has the task.
pub fn make_up_for(view: &View, id: TaskId, downtime: Downtime) -> Step<()> {
    change(view, id, |task| {
        let Some(times) = task.queue_times() else { return };
        let lost_since = |time: UnixMs| downtime.until.ms_since(downtime.since.max(time));
        task.set_queue_times(QueueTimes {
            waits_until: times.waits_until.plus_ms(lost_since(task.created)),
            progress: times.progress.map(|progress| progress.plus_ms(lost_since(progress))),
        });
    })
}

/// Gives a task the clock of a competition. `view` has the task.
///
/// A competition's miners look only at recent tasks. So one that still needs a miner counts as accepted now.
pub fn hand_to_competition(view: &View, id: TaskId, now: UnixMs, policy: &Policy) -> Step<()> {
    let rules = &policy.tasks;
    change(view, id, |task| {
        if task.queue_times().is_none() {
            return;
        }
        if needs_a_miner(task) {
            task.created = now;
        }
        task.deadline = now.plus_secs(rules.deadline_secs);
        task.assignable_until = now.plus_secs(rules.assignable_secs).min(UnixMs(task.deadline.0 - 1));
        task.first_result_due = (!task.results.is_empty()).then(|| now.plus_secs(rules.first_result_secs));
    })
}

/// Whether a task has no result, and nobody works on it.
pub fn needs_a_miner(task: &Task) -> bool {
    task.results.is_empty() && task.holders.iter().all(|holder| holder.finished)
}

/// What to load to [renew](renew_submissions) the submissions of a task.
pub fn load_submissions(id: TaskId, task: &Task) -> LoadSpec {
    LoadSpec::keys(task.holders.iter().map(|holder| Key::Submission(id, holder.hotkey)))
}

/// Starts the lifetime of all submissions in `view` anew, so that none expires while its task is open. The reply has the blobs of
/// their splats.
pub fn renew_submissions(view: &View, now: UnixMs, policy: &Policy) -> Step<Vec<String>> {
    let expires = now.plus_secs(policy.submissions.lifetime_secs);
    let mut writes = Vec::new();
    let mut splats = Vec::new();
    for (key, stored) in view.items() {
        let Some(stored @ Stored { item: Item::Submission(submission), .. }) = stored else { continue };
        writes.push(Write::replace(*key, stored, stored.item.clone()).expiring(expires));
        splats.extend(submission.blob.clone());
    }
    Step::Commit { writes, reply: splats }
}

/// Writes what `edit` makes of an open task, if that is anything new.
pub(super) fn change(view: &View, id: TaskId, edit: impl FnOnce(&mut Task)) -> Step<()> {
    let Some((row, old)) = view.task(id).filter(|(_, task)| task.state == TaskState::Open) else {
        return Step::Reply(());
    };
    let mut new = old.clone();
    edit(&mut new);
    if new == *old {
        return Step::Reply(());
    }
    Step::Commit { writes: vec![Write::replace(Key::Task(id), row, Item::Task(new))], reply: () }
}
