//! Casts and withdraws votes. The task's best result, its votes and the tally change in one commit (CH-1).
//!
//! The released API and `sn17-core` call a vote a "choice".

use sn17_core::TaskId;
use sn17_core::choices::{self, Choice, Choices, NotChosen, Opinion};
use sn17_core::state::Task;

use crate::access::Caller;
use crate::stored::keys;
use crate::task::TaskModel;
use crate::transaction::{Decision, Transaction};

/// A vote as a client sends it.
#[derive(Clone, Copy, Debug)]
pub struct Ballot {
    pub opinion: Opinion,
    /// Whether names and scores were hidden, according to the client.
    pub is_blind: bool,
    pub results_seen: Option<usize>,
}

/// Stores the caller's vote. Does nothing if the caller cannot see the task.
pub fn cast(
    tx: &mut Transaction<'_>,
    caller: &Caller,
    id: TaskId,
    ballot: Ballot,
) -> Decision<Result<(), NotChosen>> {
    let Some((item, task)) = visible_task(tx, caller, id)? else { return Ok(Ok(())) };
    let vote = Choice {
        account: caller.account,
        owner: caller.key.owner.clone(),
        opinion: ballot.opinion,
        is_blind: ballot.is_blind,
        at: tx.now,
        candidates: choices::candidates(item, ballot.opinion, ballot.results_seen),
        rates_miners: tx.regime.rates_by_choices(),
    };
    match choices::with_choice(item, task.metadata.votes.as_ref(), vote) {
        Ok(votes) => replace_votes(tx, item, task, votes).map(Ok),
        Err(rejection) => Ok(Err(rejection)),
    }
}

/// Removes the caller's vote, if there is one.
pub fn withdraw(tx: &mut Transaction<'_>, caller: &Caller, id: TaskId) -> Decision<()> {
    let Some((item, task)) = visible_task(tx, caller, id)? else { return Ok(()) };
    let Some(votes) = &task.metadata.votes else { return Ok(()) };
    let votes = choices::without_choice(votes, caller.account);
    replace_votes(tx, item, task, votes)
}

fn visible_task<'a>(
    tx: &Transaction<'a>,
    caller: &Caller,
    id: TaskId,
) -> Decision<Option<(&'a Task, TaskModel)>> {
    let Some(item) = tx.task_item(id)?.filter(|item| caller.sees(item)) else { return Ok(None) };
    Ok(tx.task(id)?.map(|task| (item, task)))
}

fn replace_votes(tx: &mut Transaction<'_>, item: &Task, mut task: TaskModel, votes: Choices) -> Decision<()> {
    if task.metadata.votes.as_ref() == Some(&votes) {
        return Ok(());
    }
    let mut tally = tx.get(&keys::vote_tally())?.unwrap_or_default();
    tally.replace(item, task.metadata.votes.as_ref(), &votes);
    tx.put_if_changed(&keys::vote_tally(), &tally)?;
    task.state = votes.applied_to(item).state;
    task.metadata.votes = Some(votes).filter(|votes| !votes.made.is_empty());
    tx.put_task(task)
}
