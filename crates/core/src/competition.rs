//! Runs the competition's rules of `sn17-core` that have a stage to report.

use crate::ledger::OpenPage;
use crate::lending::{self, ReturnReply, Returned};
use crate::load::slowdown::{Slowdown, retry_time};
use crate::matchmaking::{self, Draw, MatchmakingRule, Pace};
use crate::pull::{self, Owners, Pull, PullReply, PullRule, Pulled};
use crate::state::{BorrowedTask, DuelNonce, Item, Key, Prompt, Session, TaskKind};
use crate::task::first_result;
use crate::transaction::event::{Event, Stage};
use crate::transaction::{Decision, Transaction, is_commit, written_by};
use crate::{Hotkey, TaskId, borrowing};

/// Variations of a pull.
#[derive(Clone, Debug)]
pub struct PullMode {
    /// A simulation has scripted the miner's next prompt, which takes the place of a duel.
    pub is_scripted: bool,
    /// The host may have lost the miner's result, so an overdue task is replaced.
    pub replaces_overdue: bool,
    /// Set while scoring is behind, with secret random bits.
    pub slowdown: Option<(Slowdown, u128)>,
}

pub fn pull(tx: &mut Transaction<'_>, request: &Pull, mode: &PullMode, owners: &Owners) -> Decision<Pulled> {
    let hotkey = request.hotkey;
    let view = tx.load(pull::load(hotkey))?;
    let PullMode { is_scripted, replaces_overdue, ref slowdown } = *mode;
    let mut rule = PullRule { is_scripted, replaces_overdue, owners: Some(owners), ..PullRule::default() };
    if let Some((slowdown, random)) = slowdown {
        rule.withheld = slowdown.withheld;
        rule.retry_at = retry_time(tx.now, *random, tx.policy);
        rule.rationing = Some(slowdown.rationing(*random));
    }
    let mut step = rule.decide(view, request, tx.now, tx.policy);
    // Only the rule knows which task the miner gets, and only a task with a result needs the records of its miners.
    if let Some(Item::Session(Session { assignment: Some(new), .. })) =
        written_by(&step, Key::Session(hotkey))
        && let Some(Item::Task(task)) = written_by(&step, Key::Task(new.task))
        && let Some(end) = first_result::end_for_new_miner(tx, new.task, task)?
    {
        step = PullRule { task_end: Some(end), ..rule }.decide(view, request, tx.now, tx.policy);
    }
    let (reply, seed) = tx.apply(pull::with_seed(view, &hotkey, step))?;
    let PullReply::Task { id, .. } = reply else { return Ok(Pulled::without_task(reply)) };
    if let Some(Item::Session(Session { assignment: Some(new), .. })) = tx.staged(Key::Session(hotkey)) {
        tx.emit(Event::assigned(view, id, new.kind, hotkey, tx.now));
    }
    Ok(Pulled { seed, is_withdrawn: pull::is_withdrawn(view, id), ..Pulled::without_task(reply) })
}

/// Creates the next duel, if one is due (DU-2).
pub fn make_duel(
    tx: &mut Transaction<'_>,
    draw: &Draw,
    pace: &Pace,
    rule: MatchmakingRule,
) -> Decision<Option<DuelNonce>> {
    let view = tx.load(matchmaking::load())?;
    let made = tx.apply(rule.decide(view, draw, pace, tx.now, tx.policy))?;
    if let Some(nonce) = made {
        tx.emit(Event::Stage {
            task: draw.task,
            kind: TaskKind::Duel(nonce),
            stage: Stage::Created { began: tx.now },
        });
    }
    Ok(made)
}

/// Lends the text tasks on one page of a queue to a validator.
pub fn lend_page(
    tx: &mut Transaction<'_>,
    page: OpenPage,
    request: &lending::Request,
) -> Decision<lending::Lent> {
    let view = tx.load(lending::load_page(page.queue, page.after, page.limit))?;
    let lent = tx.apply(lending::lend_page(view, request, tx.now, tx.policy))?;
    for (id, _) in &lent.texts {
        tx.emit(Event::assigned(view, *id, TaskKind::Organic, request.validator, tx.now));
    }
    Ok(lent)
}

/// Lends these tasks to a validator. Returns the tasks that were still available.
pub fn lend(tx: &mut Transaction<'_>, tasks: &[TaskId], validator: Hotkey) -> Decision<Vec<TaskId>> {
    let view = tx.load(lending::load(tasks))?;
    let lent = tx.apply(lending::lend(view, tasks, validator, tx.now, tx.policy))?;
    for id in &lent {
        tx.emit(Event::assigned(view, *id, TaskKind::Organic, validator, tx.now));
    }
    Ok(lent)
}

/// Accepts a validator's result for scoring.
pub fn accept_return(tx: &mut Transaction<'_>, returned: &Returned) -> Decision<ReturnReply> {
    let view = tx.load(lending::load_return(returned.task, returned.validator))?;
    let reply = tx.apply(lending::take_back(view, returned, tx.now, tx.policy))?;
    if let Some(Item::Submission(submission)) = tx.staged(Key::Submission(returned.task, returned.validator))
    {
        tx.emit(Event::submitted(returned.task, returned.validator, submission));
    }
    Ok(reply)
}

/// Adds a task of another gateway. Returns false if the gateway has lent the task before.
pub fn borrow(tx: &mut Transaction<'_>, borrowed: &BorrowedTask, prompt: &Prompt) -> Decision<bool> {
    let step = borrowing::add(tx.load(borrowing::load(borrowed.task))?, borrowed, prompt, tx.now, tx.policy);
    if is_commit(&step) {
        tx.emit(Event::stage(borrowed.task, Stage::Created { began: tx.now }));
    }
    tx.apply(step)
}
