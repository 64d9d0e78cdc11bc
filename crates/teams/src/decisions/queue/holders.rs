//! Gives a task to a miner, and takes the task back.

use sn17_core::cooldown::is_on_cooldown;
use sn17_core::ledger::Effect;
use sn17_core::policy::Policy;
use sn17_core::state::{Assignment, Key, Session, Task, TaskKind};
use sn17_core::transaction::event::Event;
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{Hotkey, TaskId, UnixMs, task};

use crate::decisions::queue::clockless;
use crate::model::queue::crowd::Crowd;
use crate::model::queue::presence::Presence;

impl Crowd {
    /// Gives a miner the chosen task. Returns false if another miner was faster.
    pub fn assign(&self, tx: &mut Transaction<'_>, id: TaskId, miner: &Presence) -> Decision<bool> {
        let (hotkey, now) = (miner.hotkey, tx.now);
        let view = tx.load_keys([Key::Session(hotkey), Key::Task(id)])?;
        let Some(((_, session), (_, task))) = view.session(&hotkey).zip(view.task(id)) else {
            return Ok(false);
        };
        let is_free = session.assignment.is_none() && !is_on_cooldown(session.cooldown_until, now);
        if !is_free || !self.suits(id, task, miner) || self.places(id, task) == 0 {
            return Ok(false);
        }
        add_holder(tx, id, task, hotkey);
        hold(tx, hotkey, session, (id, task), now);
        tx.emit(Event::assigned(view, id, TaskKind::Organic, hotkey, now));
        Ok(true)
    }
}

/// Makes a task the assignment of a miner's session.
pub fn hold(
    tx: &mut Transaction<'_>,
    hotkey: Hotkey,
    session: &Session,
    (id, task): (TaskId, &Task),
    assigned_at: UnixMs,
) {
    let assignment =
        Assignment { task: id, assigned_at, kind: TaskKind::Organic, prompt: task.prompt.clone() };
    tx.put_session(hotkey, session.clone().holding(assignment, None, tx.now));
}

pub fn add_holder(tx: &mut Transaction<'_>, id: TaskId, task: &Task, hotkey: Hotkey) {
    let (now, policy) = (tx.now, tx.policy);
    // Without a strong holder the task stays in a queue, where a replacement finds it.
    let mut task = task::assign(task, hotkey, false, now);
    task.set_progress(Some(now));
    let mut timer = None;
    if let Some(clock) = task.clock_mut().filter(|clock| clock.first_result_due.is_some()) {
        // A miner that comes after the first result gets its full time, or its work would be paid for nothing.
        clock.first_result_due = Some(now.plus_secs(policy.tasks.first_result_secs));
        timer = Some(Effect::Timer { task: id, at: clock.due() });
    }
    tx.put_task(id, task).causing(timer);
}

/// Puts a task back in the queue, as if the miner had never got it.
pub fn remove_holder(tx: &mut Transaction<'_>, id: TaskId, task: &Task, hotkey: Hotkey) {
    let mut task = task.clone();
    task.holders.retain(|holder| holder.hotkey != hotkey);
    if clockless::needs_a_miner(&task) {
        task.set_progress(None);
    }
    tx.put_task(id, task);
}

/// Whether a miner's cooldown ends later than the policy allows, because the clock was set back or the policy changed.
pub fn has_impossible_cooldown(session: &Session, now: UnixMs, policy: &Policy) -> bool {
    let penalty_secs = policy.miners.penalty_secs.max(policy.fair_play.pass_penalty_secs);
    let longest_secs = policy.miners.cooldown_secs + penalty_secs + policy.submissions.clock_skew_secs;
    session.cooldown_until > now.plus_secs(longest_secs).secs()
}
