//! A miner's request for a task (a pull). [`search`] has the order in which tasks are given out.

mod owners;
pub mod search;

use serde::Serialize;

use crate::cooldown::is_on_cooldown;
use crate::ledger::{LoadSpec, View};
use crate::load::slowdown::{Slowdown, retry_time};
use crate::policy::Policy;
use crate::state::{Assignment, Key, Prompt, Session, Task, TaskKind};
use crate::task::{self, first_result};
use crate::transaction::event::Event;
use crate::transaction::{Decision, Interrupt, Transaction};
use crate::{Hotkey, TaskId, UnixMs};
use search::{Choice, Search};

pub use owners::Owners;

/// A miner's request, with a synthetic task that the host has generated in case no client's task is available.
#[derive(Clone, Debug)]
pub struct Pull {
    /// The miner: the hotkey of the verified header, never one from elsewhere (AU-1).
    pub hotkey: Hotkey,
    /// Id of the synthetic task.
    pub synthetic_id: TaskId,
    /// Prompt of the synthetic task.
    pub synthetic: Prompt,
    /// A task that this miner holds but whose prompt no longer exists: the miner gets another task instead.
    pub lost: Option<TaskId>,
    /// A simulation has scripted the miner's next prompt, which takes the place of a duel.
    pub is_scripted: bool,
    /// The host may have lost the miner's result, so an overdue task is replaced.
    pub replaces_overdue: bool,
    /// Set while scoring is behind, with secret random bits.
    pub slowdown: Option<(Slowdown, u128)>,
}

impl Pull {
    /// An ordinary pull, while scoring keeps up.
    pub const fn new(hotkey: Hotkey, synthetic_id: TaskId, synthetic: Prompt) -> Self {
        Self {
            hotkey,
            synthetic_id,
            synthetic,
            lost: None,
            is_scripted: false,
            replaces_overdue: false,
            slowdown: None,
        }
    }
}

/// The reply to the miner.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum PullReply {
    /// The miner is not registered on the subnet and should not ask again before this time.
    Unregistered {
        /// Unix seconds.
        cooldown_until: u64,
    },
    /// The miner is on cooldown.
    OnCooldown {
        /// Unix seconds.
        cooldown_until: u64,
        /// The miner's violations: pulls during the cooldown that were counted.
        violations: u32,
    },
    /// The miner's task: a new one, or the one it already holds (AS-1).
    Task {
        /// The task.
        id: TaskId,
        /// The prompt to make an object from.
        prompt: Prompt,
    },
}

/// The reply to a pull, with further details of the task.
#[derive(Debug)]
pub struct Pulled {
    pub reply: PullReply,
    pub seed: Option<u32>,
    pub is_withdrawn: bool,
}

impl Pulled {
    pub fn without_task(reply: PullReply) -> Self {
        Self { reply, seed: None, is_withdrawn: false }
    }

    pub fn come_back_at(secs: u64) -> Self {
        Self::without_task(PullReply::OnCooldown { cooldown_until: secs, violations: 0 })
    }
}

/// Answers a pull with the first that applies: unregistered, the task already held, on cooldown, a client's task, a duel, a
/// synthetic task (TK-2).
///
/// A miner that holds a task gets that task even on cooldown: a penalty from the late verdict on an earlier submission must not
/// affect the current task (SB-3).
pub fn pull(tx: &mut Transaction<'_>, pull: &Pull, owners: &Owners) -> Decision<Pulled> {
    let (hotkey, now) = (pull.hotkey, tx.now);
    let view = tx.load_keys([Key::Session(hotkey)])?;
    let Some((_, session)) = view.session(&hotkey) else {
        let cooldown_until = now.plus_secs(tx.policy.miners.unregistered_secs).secs();
        return Ok(Pulled::without_task(PullReply::Unregistered { cooldown_until }));
    };
    let search = Search::new(tx, view, pull, session, owners);
    if let Some(held) = &session.assignment
        && keeps_task(tx, view, pull, held, search)?
    {
        return repeat(tx, held);
    }
    if is_on_cooldown(session.cooldown_until, now) {
        return Ok(Pulled::without_task(match session.after_rollback(now) {
            Some(corrected) => correct_cooldown(tx, hotkey, corrected),
            None => turn_away(tx, hotkey, session),
        }));
    }
    let choice = search.choose()?;
    if let Some((_, random)) = pull.slowdown.as_ref().filter(|_| search.withholds(&choice)) {
        return Ok(Pulled::without_task(defer(tx, hotkey, session, *random)));
    }
    let (id, kind, prompt, seed) = match choice {
        Choice::Client(id, task) => {
            add_holder(tx, id, task, hotkey, session.strong)?;
            (id, TaskKind::Organic, &task.prompt, task.seed)
        }
        // Writing the duel would reveal it by the response time (DU-3). The session drops the duel from its list, so the miner
        // gets the duel only once.
        Choice::Duel(nonce, duel) => (duel.task, TaskKind::Duel(nonce), &duel.prompt, None),
        Choice::Synthetic => (pull.synthetic_id, TaskKind::Synthetic, &pull.synthetic, None),
    };
    let assignment = Assignment { task: id, assigned_at: now, kind, prompt: prompt.clone() };
    tx.put_session(hotkey, session.clone().holding(assignment, search.cursor(), now));
    tx.emit(Event::assigned(view, id, kind, hotkey, now));
    Ok(Pulled { seed, ..Pulled::without_task(PullReply::Task { id, prompt: prompt.clone() }) })
}

/// Whether the miner can still work on the task that it holds.
fn keeps_task(
    tx: &Transaction<'_>,
    view: &View,
    pull: &Pull,
    held: &Assignment,
    search: Search<'_>,
) -> Decision<bool> {
    if pull.lost == Some(held.task) || (pull.replaces_overdue && is_overdue(held, tx.now, tx.policy)) {
        return Ok(false);
    }
    // A miner that has submitted for an earlier task of the same id can submit nothing more for this task.
    let earlier = Key::Submission(held.task, pull.hotkey);
    if held.task.is_derived() && !view.has_loaded(&earlier) {
        // The pages are for a miner that needs another task: a load of their own would be one too many.
        return Err(Interrupt::NeedsItems(LoadSpec { keys: vec![earlier], open_tasks: search.next_pages() }));
    }
    Ok(view.get(&earlier).is_none())
}

/// Whether a miner has held its task beyond a client's deadline, and for longer than a rejected result would have cost. So
/// waiting for another task gains nothing.
fn is_overdue(held: &Assignment, now: UnixMs, policy: &Policy) -> bool {
    let rejected_secs = policy.miners.cooldown_secs.saturating_add(policy.miners.penalty_secs);
    now >= held.assigned_at.plus_secs(rejected_secs.max(policy.tasks.deadline_secs))
}

/// AS-1: nothing is written, so the assignment time does not change.
fn repeat(tx: &Transaction<'_>, held: &Assignment) -> Decision<Pulled> {
    let pulled = Pulled::without_task(PullReply::Task { id: held.task, prompt: held.prompt.clone() });
    if held.kind != TaskKind::Organic {
        return Ok(pulled);
    }
    let task = tx.task(held.task)?;
    let is_withdrawn = task.is_none_or(|task| task.state.failure().is_some());
    Ok(Pulled { seed: task.and_then(|task| task.seed), is_withdrawn, ..pulled })
}

/// Gives the miner a copy of a client's task. A task that has a doubtful result waits for the miner (TK-3).
fn add_holder(
    tx: &mut Transaction<'_>,
    id: TaskId,
    task: &Task,
    hotkey: Hotkey,
    is_strong: bool,
) -> Decision<()> {
    let mut task = task::assign(task, hotkey, is_strong, tx.now);
    let timer = first_result::end_for_new_miner(tx, id, &task)?.and_then(|end| task.end_wait_at(id, end));
    tx.put_task(id, task).causing(timer);
    Ok(())
}

/// CD-1: refuses a pull during the cooldown. The pull counts as a violation unless a violation was counted less than
/// `violation_interval_ms` ago. Each violation beyond `violations_allowed` extends the cooldown.
fn turn_away(tx: &mut Transaction<'_>, hotkey: Hotkey, session: &Session) -> PullReply {
    let (now, rules) = (tx.now, &tx.policy.miners);
    if now.ms_since(session.violation_at) < rules.violation_interval_ms {
        return PullReply::OnCooldown {
            cooldown_until: session.cooldown_until,
            violations: session.violations,
        };
    }
    let violations = session.violations.saturating_add(1);
    let penalty_secs = if violations > rules.violations_allowed { rules.violation_penalty_secs } else { 0 };
    let cooldown_until = session.cooldown_until.saturating_add(penalty_secs);
    tx.put_session(hotkey, Session { violations, violation_at: now, cooldown_until, ..session.clone() });
    PullReply::OnCooldown { cooldown_until, violations }
}

/// CD-5: stores a session that was corrected after a rollback of the clock. The pull is no violation.
fn correct_cooldown(tx: &mut Transaction<'_>, hotkey: Hotkey, corrected: Session) -> PullReply {
    // Miners take 0 for a missing time.
    let cooldown_until = corrected.cooldown_until.max(tx.now.secs());
    let violations = corrected.violations;
    tx.put_session(hotkey, Session { cooldown_until, ..corrected });
    PullReply::OnCooldown { cooldown_until, violations }
}

/// CD-3: gives a new cooldown instead of a withheld task. The cooldown is stored, so that polling faster gains nothing.
fn defer(tx: &mut Transaction<'_>, hotkey: Hotkey, session: &Session, random: u128) -> PullReply {
    let cooldown_until = retry_time(tx.now, random, tx.policy).secs();
    // Dates the cooldown, so that a rollback of the clock is noticed (CD-5).
    let (passes, passes_at) = session.passes_at(tx.now, tx.policy);
    // Any assignment that the session still has was about to be replaced, because it is lost or overdue.
    tx.put_session(
        hotkey,
        Session { cooldown_until, assignment: None, passes, passes_at, ..session.clone() },
    );
    PullReply::OnCooldown { cooldown_until, violations: session.violations }
}
