//! Keeps a task [without a clock](Schedule::Queued) in the queue, after a stop of the network and after a change of policy.

use sn17_core::ledger::Stored;
use sn17_core::state::{Clock, Item, Key, Priority, Queued, Schedule, Task, TaskState};
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{Hotkey, TaskId, UnixMs};

use crate::model::uptime::Downtime;

/// Whether a task was accepted by a competition, and can still be saved from its clock. One of another
/// gateway keeps the deadline of that gateway.
pub fn is_adoptable(task: &Task, now: UnixMs) -> bool {
    !task.schedule.is_queued() && !task.owner.is_gateway() && task.state_at(now) == TaskState::Open
}

/// Takes the clock from a task that [is adoptable](is_adoptable).
pub fn adopt(tx: &mut Transaction<'_>, id: TaskId, queue_secs: u64) -> Decision<()> {
    let now = tx.now;
    change(tx, id, |task| {
        if is_adoptable(task, now) {
            task.schedule = Schedule::Queued(Queued::until(now.plus_secs(queue_secs)));
            task.set_progress((!task.holders.is_empty()).then_some(now));
        }
    })
}

/// Gives a task the time back for which the network was off.
pub fn make_up_for(tx: &mut Transaction<'_>, id: TaskId, downtime: Downtime) -> Decision<()> {
    change(tx, id, |task| {
        let Some(queued) = task.queued() else { return };
        let lost_since = |time: UnixMs| downtime.until.ms_since(downtime.since.max(time));
        let shifted = |time: UnixMs| time.plus_ms(lost_since(time));
        task.schedule = Schedule::Queued(Queued {
            timeout: queued.timeout.plus_ms(lost_since(task.created)),
            last_progress: queued.last_progress.map(shifted),
            next_review: queued.next_review.map(shifted),
        });
    })
}

/// Gives a task the clock of a competition.
///
/// A competition's miners look only at recent tasks. So one that still needs a miner counts as accepted now.
pub fn hand_to_competition(tx: &mut Transaction<'_>, id: TaskId) -> Decision<()> {
    let (now, rules) = (tx.now, &tx.policy.tasks);
    change(tx, id, |task| {
        if !task.schedule.is_queued() {
            return;
        }
        if needs_a_miner(task) {
            task.created = now;
        }
        let first_result_due = (!task.results.is_empty()).then(|| now.plus_secs(rules.first_result_secs));
        task.schedule = Schedule::Clock(Clock { first_result_due, ..Clock::starting(now, rules) });
        // The task has only minutes from now on, so it must not wait behind all other tasks.
        task.priority = Priority::Normal;
    })
}

/// Takes a task that only waits for a miner off the list of the tasks that each sweep reviews.
pub fn shelve(tx: &mut Transaction<'_>, id: TaskId) -> Decision<()> {
    change(tx, id, |task| {
        if needs_a_miner(task) {
            task.set_progress(None);
        }
    })
}

/// Whether a task has no result, and nobody works on it.
pub fn needs_a_miner(task: &Task) -> bool {
    task.results.is_empty() && task.holders.iter().all(|holder| holder.finished)
}

/// Restarts the lifetime of these miners' submissions, so that none expires while its task needs it. Returns the blobs of their splats.
///
/// The transaction may run as of an earlier time, so that it sees what has expired during an outage. `now` is the real time.
pub fn renew_submissions(
    tx: &mut Transaction<'_>,
    id: TaskId,
    miners: &[Hotkey],
    now: UnixMs,
) -> Decision<Vec<String>> {
    let expires = now.plus_secs(tx.policy.submissions.lifetime_secs);
    let mut splats = Vec::new();
    for (key, stored) in tx.load_keys(miners.iter().map(|hotkey| Key::Submission(id, *hotkey)))?.items() {
        let Some(Stored { item: item @ Item::Submission(submission), .. }) = stored else { continue };
        tx.put_item(*key, item.clone()).expiring(expires);
        splats.extend(submission.blob.clone());
    }
    Ok(splats)
}

/// Writes what `edit` makes of an open task, if that is anything new.
fn change(tx: &mut Transaction<'_>, id: TaskId, edit: impl FnOnce(&mut Task)) -> Decision<()> {
    let Some(old) = tx.task(id)?.filter(|task| task.state == TaskState::Open) else { return Ok(()) };
    let mut new = old.clone();
    edit(&mut new);
    if new != *old {
        tx.put_task(id, new);
    }
    Ok(())
}
