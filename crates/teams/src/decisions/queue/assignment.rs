//! Gives a free miner a new task or a parked task.

use sn17_core::ledger::View;
use sn17_core::policy::OnDemandRules;
use sn17_core::state::{Key, KeyHash, Session, TaskKind, TaskState};
use sn17_core::task::ending;
use sn17_core::transaction::event::Event;
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{Hotkey, TaskId};

use crate::decisions::queue::check_in::status_of;
use crate::decisions::queue::holders;
use crate::model::keys;
use crate::model::miner::MinerModel;
use crate::model::miner::overtaking::Cursors;
use crate::model::queue::crowd::Crowd;
use crate::model::queue::parking;

/// The task that a search has selected for a miner.
#[derive(Clone, Debug)]
pub struct Selection {
    pub task: TaskId,
    /// The owner under which the search looked up the task's allowed miners.
    pub owner: KeyHash,
    pub crowd: Crowd,
    /// The miner's cursors after the search.
    pub cursors: Cursors,
}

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

/// Assigns the selected task, unless another miner was faster.
pub fn assign(
    tx: &mut Transaction<'_>,
    miner: &MinerModel,
    selection: &Selection,
    rules: &OnDemandRules,
) -> Decision<()> {
    let id = selection.task;
    let key = keys::miner_status(miner.hotkey);
    let mut status = tx.get(&key)?.unwrap_or_else(|| miner.status.clone());
    let view = tx.load_keys([Key::Session(miner.hotkey), Key::Task(id)])?;
    // The metadata moves to a team with its task, so the search may have missed the allowed miners of a moved task.
    let has_same_owner = view.task(id).is_some_and(|(_, task)| task.owner == selection.owner);
    if !has_same_owner || !selection.crowd.assign(tx, id, &miner.status.presence)? {
        return Ok(());
    }
    status.cursors.clone_from(&selection.cursors);
    tx.put(&key, &status.working_on(id, &miner.performance, tx.now, rules))
}

/// Stores how far an unsuccessful search has come.
pub fn move_cursors(tx: &mut Transaction<'_>, hotkey: Hotkey, cursors: &Cursors) -> Decision<()> {
    let Some(mut status) = tx.get(&keys::miner_status(hotkey))? else { return Ok(()) };
    status.cursors.clone_from(cursors);
    tx.put(&keys::miner_status(hotkey), &status)
}

/// Assigns a parked task to its miner again. The job is paid for, so neither a cooldown nor the task's places matter.
pub fn resume_parked(
    tx: &mut Transaction<'_>,
    miner: &MinerModel,
    id: TaskId,
    rules: &OnDemandRules,
) -> Decision<Resumption> {
    let (hotkey, now) = (miner.hotkey, tx.now);
    let status = status_of(tx, hotkey)?;
    let view = load_parked(tx, id, hotkey)?;
    let Some((_, session)) = view.session(&hotkey).filter(|(_, session)| session.assignment.is_none()) else {
        return Ok(Resumption::Busy);
    };
    let Some((_, task)) = view.task(id).filter(|_| view.submission(id, &hotkey).is_none()) else {
        return Ok(Resumption::Withdrawn);
    };
    let is_open = task.state_at(now) == TaskState::Open;
    if parking::is_unfinished_holder(task, hotkey) && (is_open || parking::takes_late_object(task)) {
        // The write makes this commit conflict with a commit that cancels, archives or abandons the task.
        tx.put_task(id, task.clone());
    } else if is_open && !task.has_holder(&hotkey) && !task.has_loan(&hotkey) {
        // A restored backup may be older than the assignment.
        holders::add_holder(tx, id, task, hotkey);
    } else {
        return Ok(Resumption::Withdrawn);
    }
    // A job that has been running all along keeps its first time, from which the generator's speed is measured.
    let continued =
        task.holders.iter().find(|holder| holder.hotkey == hotkey && status.running.contains(&id));
    holders::hold(tx, hotkey, session, (id, task), continued.map_or(now, |holder| holder.assigned_at));
    if continued.is_none() {
        tx.emit(Event::assigned(view, id, TaskKind::Organic, hotkey, now));
    }
    tx.put(&keys::miner_status(hotkey), &status.working_on(id, &miner.performance, now, rules))?;
    Ok(Resumption::Assigned)
}

/// Returns a parked task to the queue, because its miner no longer has the job.
///
/// An ended task keeps its holder: nobody needs the place, and the miner may find its journal again.
pub fn abandon_parked(tx: &mut Transaction<'_>, hotkey: Hotkey, id: TaskId) -> Decision<()> {
    let mut status = status_of(tx, hotkey)?.without_parked(id);
    // The miner's cursors may have passed the task while the task was parked.
    status.cursors = Cursors::default();
    let view = load_parked(tx, id, hotkey)?;
    let is_held = view.session(&hotkey).is_some_and(|(_, session)| holds(session, id));
    let needs_place = !is_held && view.submission(id, &hotkey).is_none();
    if let Some(task) =
        ending::open_task(tx, id)?.filter(|task| needs_place && parking::is_unfinished_holder(task, hotkey))
    {
        holders::remove_holder(tx, id, task, hotkey);
    }
    tx.emit(Event::TaskReturned(id));
    tx.put(&keys::miner_status(hotkey), &status)
}

/// The tasks among `running` that take no result any more, so that their miner can cancel the jobs.
pub fn withdrawn(tx: &Transaction<'_>, running: &[TaskId]) -> Decision<Vec<TaskId>> {
    let view = tx.load_keys(running.iter().copied().map(Key::Task))?;
    let takes_result = |id: TaskId| {
        view.task(id).is_some_and(|(_, task)| {
            task.state_at(tx.now) == TaskState::Open || parking::takes_late_object(task)
        })
    };
    Ok(running.iter().copied().filter(|id| !takes_result(*id)).collect())
}

/// The items that tell what has become of a parked task.
pub(super) fn load_parked<'a>(tx: &Transaction<'a>, id: TaskId, hotkey: Hotkey) -> Decision<&'a View> {
    tx.load_keys([Key::Session(hotkey), Key::Task(id), Key::Submission(id, hotkey)])
}

pub(super) fn holds(session: &Session, id: TaskId) -> bool {
    session.assignment.as_ref().is_some_and(|held| held.task == id)
}
