//! Which task a free miner gets.

use super::backlog::Backlog;
use super::clockless;
use super::crowd::Crowd;
use super::patience::BetterMiners;
use super::presence::{Activity, Presence};
use crate::cooldown::is_on_cooldown;
use crate::ledger::Effect;
use crate::policy::Policy;
use crate::random::mix;
use crate::state::{Assignment, Key, Session, Task, TaskKind};
use crate::transaction::event::Event;
use crate::transaction::{Decision, Transaction};
use crate::{Hotkey, TaskId, UnixMs, task};

/// What a search for a miner's task has found.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Choice {
    /// The task that it shall get.
    pub task: Option<TaskId>,
    /// Whether it was passed over for a miner that may not come, and so should look again soon.
    pub is_deferred: bool,
}

impl Crowd {
    /// The first of the `candidates`, in the order in which they are served (TK-2), that has a place for this miner. The places of a new task are reserved for the free
    /// miners that it prefers, each of whom can take only one. A task with one result may be left to a better miner that is busy.
    pub fn choose(&self, candidates: &[(TaskId, Task)], miner: &Presence) -> Choice {
        let line: Vec<_> = candidates.iter().map(|(id, task)| (*id, task)).collect();
        self.choose_behind(&Backlog::default(), &line, miner)
    }

    /// Like [`Self::choose`]. `line` may have tasks that do not suit the miner: like the `backlog`, they keep better miners busy.
    pub fn choose_behind(&self, backlog: &Backlog, line: &[(TaskId, &Task)], miner: &Presence) -> Choice {
        let mut better = BetterMiners::than(miner, self, backlog);
        let is_rival = |other: &&Presence| other.activity == Activity::Free && other.hotkey != miner.hotkey;
        let (mut rivals, mut is_deferred): (Vec<_>, _) =
            (self.miners.iter().filter(is_rival).collect(), false);
        for (id, task) in line {
            let places = self.places(*id, task);
            if places == 0 {
                continue;
            }
            if !self.suits(*id, task, miner) {
                better.expect(*id, task, places);
                continue;
            }
            if let Some(awaited) = better.leave(*id, task) {
                rivals.retain(|rival| rival.hotkey != awaited);
                continue;
            }
            let (own, is_new) =
                (self.rank(*id, task, miner), self.now < task.created.plus_secs(self.rules.reserve_secs));
            let suited = rivals.iter().filter(|rival| is_new && self.suits(*id, task, rival));
            let mut ahead: Vec<_> = suited
                .map(|rival| (self.rank(*id, task, rival), rival.hotkey))
                .filter(|(rank, _)| *rank > own)
                .collect();
            if ahead.len() < places {
                return Choice { task: Some(*id), is_deferred };
            }
            ahead.sort_by(|(a, _), (b, _)| b.0.total_cmp(&a.0).then(b.1.cmp(&a.1)));
            rivals.retain(|rival| ahead[..places].iter().all(|(_, hotkey)| *hotkey != rival.hotkey));
            is_deferred = true;
        }
        Choice { task: None, is_deferred }
    }

    /// A task prefers the higher one. Chance comes from the task's id, so that all hosts agree.
    fn rank(&self, id: TaskId, task: &Task, miner: &Presence) -> (f64, u64) {
        let seed = hash(0, &id.0.to_le_bytes());
        let [a, b, ..] = seed.to_le_bytes();
        let is_drawn = f64::from(u16::from_le_bytes([a, b])) < self.rules.random_share * 65_536.0;
        // A single result is compared with nothing, so chance would rate nobody.
        let is_random = is_drawn && task.copies > 1;
        (if is_random { 0.0 } else { self.priority(miner) }, hash(seed, &miner.hotkey.0))
    }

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

fn hash(seed: u64, bytes: &[u8]) -> u64 {
    bytes.as_chunks().0.iter().fold(seed, |hash, word| mix(hash ^ u64::from_le_bytes(*word)))
}

/// Whether a miner's cooldown ends later than the policy allows, because the clock was set back or the policy changed.
pub fn has_impossible_cooldown(session: &Session, now: UnixMs, policy: &Policy) -> bool {
    let penalty_secs = policy.miners.penalty_secs.max(policy.fair_play.pass_penalty_secs);
    let longest_secs = policy.miners.cooldown_secs + penalty_secs + policy.submissions.clock_skew_secs;
    session.cooldown_until > now.plus_secs(longest_secs).secs()
}
