//! A miner sets aside a paid job that is slow or unreachable, and works on other tasks.
//!
//! The miner's session is free meanwhile, but the miner stays an unfinished holder of the task. Its
//! status record lists the task, which tells a parked job from a submitted one.

use super::assigning::{adding_holder, assigning, is_wanted, removing_holder};
use crate::ledger::{LoadSpec, Step, View, Write};
use crate::policy::Policy;
use crate::state::{Item, Key, Session, Task, TaskState};
use crate::{Hotkey, TaskId, UnixMs};

/// The outcome of a request to resume a parked task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Resumption {
    /// The session holds the task again.
    Assigned,
    /// The session is not free, and nothing has changed.
    Busy,
    /// The task can take no object from this miner.
    Withdrawn,
}

/// What the decisions of this module read.
pub fn load(id: TaskId, hotkey: Hotkey) -> LoadSpec {
    LoadSpec::keys([Key::Session(hotkey), Key::Task(id), Key::Submission(id, hotkey)])
}

/// Whether a task has ended, but an object would still be added to it.
pub fn takes_late_object(task: &Task) -> bool {
    task.queue_times().is_some()
        && matches!(task.state, TaskState::Success { .. } | TaskState::Failure { .. })
}

/// Frees a session that holds the task, and leaves the task as it is.
pub fn park(view: &View, id: TaskId, hotkey: Hotkey) -> Step<()> {
    let Some((row, session)) = view.session(&hotkey).filter(|(_, session)| holds(session, id)) else {
        return Step::Reply(());
    };
    let session = Item::Session(Session { assignment: None, ..session.clone() });
    Step::Commit { writes: vec![Write::replace(Key::Session(hotkey), row, session)], reply: () }
}

/// Assigns a parked task again. The job is paid for, so neither a cooldown nor the task's places matter.
///
/// If the job `is_running` although its task was parked, the assignment keeps its first time, from which the generator's speed is
/// measured.
pub fn resume(
    view: &View,
    id: TaskId,
    hotkey: Hotkey,
    is_running: bool,
    now: UnixMs,
    policy: &Policy,
) -> Step<Resumption> {
    let Some(session) = view.session(&hotkey).filter(|(_, session)| session.assignment.is_none()) else {
        return Step::Reply(Resumption::Busy);
    };
    let Some((row, task)) = view.task(id).filter(|_| view.submission(id, &hotkey).is_none()) else {
        return Step::Reply(Resumption::Withdrawn);
    };
    let is_open = is_wanted(view, id, now);
    let task_write = if is_unfinished_holder(task, hotkey) && (is_open || takes_late_object(task)) {
        // The write makes this commit conflict with one that cancels, files or abandons the task.
        Write::replace(Key::Task(id), row, row.item.clone())
    } else if is_open && !task.has_holder(&hotkey) && !task.has_loan(&hotkey) {
        // A restored backup may be older than the assignment.
        adding_holder((row, task), id, hotkey, now, policy)
    } else {
        return Step::Reply(Resumption::Withdrawn);
    };
    let holder = task.holders.iter().find(|holder| holder.hotkey == hotkey).filter(|_| is_running);
    let assigned_at = holder.map_or(now, |holder| holder.assigned_at);
    Step::Commit {
        writes: vec![task_write, assigning(session, hotkey, id, task, assigned_at, now)],
        reply: Resumption::Assigned,
    }
}

/// Gives back a parked task that its miner no longer lists. Always commits, so that the attendance is written.
///
/// An ended task keeps its holder: nobody needs the place, and the miner may find its journal again.
pub fn abandon(view: &View, id: TaskId, hotkey: Hotkey, now: UnixMs) -> Step<()> {
    let is_held = view.session(&hotkey).is_some_and(|(_, session)| holds(session, id));
    let needs_place = !is_held && view.submission(id, &hotkey).is_none() && is_wanted(view, id, now);
    let task = view.task(id).filter(|(_, task)| needs_place && is_unfinished_holder(task, hotkey));
    Step::Commit { writes: Vec::from_iter(task.map(|task| removing_holder(task, id, hotkey))), reply: () }
}

/// Points an assignment at the task's current image. Filing or keeping an ended task moves the image.
pub fn refresh_prompt(view: &View, id: TaskId, hotkey: Hotkey) -> Step<()> {
    let Some(((row, session), (_, task))) = view.session(&hotkey).zip(view.task(id)) else {
        return Step::Reply(());
    };
    let mut session = session.clone();
    let Some(held) = session.assignment.as_mut().filter(|held| held.task == id) else {
        return Step::Reply(());
    };
    held.prompt = task.prompt.clone();
    Step::Commit {
        writes: vec![Write::replace(Key::Session(hotkey), row, Item::Session(session))],
        reply: (),
    }
}

/// Whether the miner has taken the task, and has neither a verdict nor a used-up attempt.
pub fn is_unfinished_holder(task: &Task, hotkey: Hotkey) -> bool {
    task.holders.iter().any(|holder| holder.hotkey == hotkey && !holder.finished)
}

fn holds(session: &Session, id: TaskId) -> bool {
    session.assignment.as_ref().is_some_and(|held| held.task == id)
}
