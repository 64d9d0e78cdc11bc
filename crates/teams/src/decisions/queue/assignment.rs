//! Gives a free miner a new task or a parked task.

use sn17_core::on_demand::parking::{self, Resumption};
use sn17_core::on_demand::{Crowd, is_wanted};
use sn17_core::policy::OnDemandRules;
use sn17_core::state::{Key, KeyHash, TaskKind};
use sn17_core::transaction::event::Event;
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{Hotkey, TaskId};

use crate::decisions::queue::check_in::status_of;
use crate::model::keys;
use crate::model::miner::MinerModel;
use crate::model::miner::overtaking::Cursors;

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
    if !has_same_owner || !tx.applies(selection.crowd.assign(view, id, &miner.status.presence, tx.policy))? {
        return Ok(());
    }
    tx.emit(Event::assigned(view, id, TaskKind::Organic, miner.hotkey, tx.now));
    status.cursors.clone_from(&selection.cursors);
    tx.put(&key, &status.working_on(id, &miner.performance, tx.now, rules))
}

/// Stores how far an unsuccessful search has come.
pub fn move_cursors(tx: &mut Transaction<'_>, hotkey: Hotkey, cursors: &Cursors) -> Decision<()> {
    let Some(mut status) = tx.get(&keys::miner_status(hotkey))? else { return Ok(()) };
    status.cursors.clone_from(cursors);
    tx.put(&keys::miner_status(hotkey), &status)
}

/// Assigns a parked task to its miner again.
pub fn resume_parked(
    tx: &mut Transaction<'_>,
    miner: &MinerModel,
    id: TaskId,
    rules: &OnDemandRules,
) -> Decision<Resumption> {
    let status = status_of(tx, miner.hotkey)?;
    let view = tx.load(parking::load(id, miner.hotkey))?;
    let is_running = status.running.contains(&id);
    let resumption = tx.apply(parking::resume(view, id, miner.hotkey, is_running, tx.now, tx.policy))?;
    if resumption == Resumption::Assigned {
        let is_continued =
            is_running && view.task(id).is_some_and(|(_, task)| task.has_holder(&miner.hotkey));
        if !is_continued {
            tx.emit(Event::assigned(view, id, TaskKind::Organic, miner.hotkey, tx.now));
        }
        tx.put(&keys::miner_status(miner.hotkey), &status.working_on(id, &miner.performance, tx.now, rules))?;
    }
    Ok(resumption)
}

/// Returns a parked task to the queue, because its miner no longer has the job.
pub fn abandon_parked(tx: &mut Transaction<'_>, hotkey: Hotkey, id: TaskId) -> Decision<()> {
    let mut status = status_of(tx, hotkey)?.without_parked(id);
    // The miner's cursors may have passed the task while the task was parked.
    status.cursors = Cursors::default();
    tx.apply(parking::abandon(tx.load(parking::load(id, hotkey))?, id, hotkey, tx.now))?;
    tx.emit(Event::TaskReturned(id));
    tx.put(&keys::miner_status(hotkey), &status)
}

/// The tasks among `running` that take no result any more, so that their miner can cancel the jobs.
pub fn withdrawn(tx: &Transaction<'_>, running: &[TaskId]) -> Decision<Vec<TaskId>> {
    let view = tx.load_keys(running.iter().copied().map(Key::Task))?;
    let takes_result = |id: TaskId| {
        is_wanted(view, id, tx.now) || view.task(id).is_some_and(|(_, task)| parking::takes_late_object(task))
    };
    Ok(running.iter().copied().filter(|id| !takes_result(*id)).collect())
}
