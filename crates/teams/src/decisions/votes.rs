//! Casts and withdraws votes. The task's best result, its votes and the tally change in one commit (CH-1).
//!
//! The API and the stored records call a vote a "choice".

mod overruling;

use sn17_core::TaskId;
use sn17_core::state::{Task, TaskState};
use sn17_core::transaction::{Decision, Transaction};

use crate::decisions::pending;
use crate::model::access::Caller;
use crate::model::keys;
use crate::model::task::TaskWithMetadata;
use crate::model::task::metadata::has_labels;
use crate::model::votes::choice::{self, CHOOSERS_MAX, Choice, Choices, NotChosen, Opinion};

pub use overruling::NotOverruled;

/// A vote as a client sends it.
#[derive(Clone, Copy, Debug)]
pub struct Ballot {
    pub opinion: Opinion,
    /// Whether names and scores were hidden, according to the client.
    pub is_blind: bool,
    pub results_seen: Option<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum VoteRejection {
    #[error(transparent)]
    NotChosen(#[from] NotChosen),
    #[error(transparent)]
    NotOverruled(#[from] NotOverruled),
}

/// Stores the caller's vote. Does nothing if the caller cannot see the task.
pub fn cast(
    tx: &mut Transaction<'_>,
    caller: &Caller,
    id: TaskId,
    ballot: Ballot,
) -> Decision<Result<(), VoteRejection>> {
    let Some((item, mut task)) = visible_task(tx, caller, id)? else { return Ok(Ok(())) };
    if let Err(rejection) = check(tx, item, &task, ballot.opinion) {
        return Ok(Err(rejection.into()));
    }
    if let Some(miner) = ballot.opinion.preferred()
        && item.results.iter().all(|result| result.hotkey != miner)
        && let Err(rejection) = overruling::add_result(tx, item, &mut task, miner)?
    {
        return Ok(Err(rejection.into()));
    }
    let first_result = item.best().or(task.item.results.first());
    let Some(judges_best) = first_result.map(|result| result.hotkey) else {
        return Ok(Err(NotChosen::NotSucceeded.into()));
    };
    let before = task.metadata.votes.clone().unwrap_or(Choices { judges_best, made: Vec::new() });
    // A request that is sent twice must not overrule a colleague who voted in between.
    if before.made.iter().any(|vote| vote.account == caller.account && vote.opinion == ballot.opinion) {
        return Ok(Ok(()));
    }
    let mut votes = choice::without_choice(&before, caller.account);
    if votes.made.len() >= CHOOSERS_MAX {
        return Ok(Err(NotChosen::TooManyChoosers.into()));
    }
    votes.made.push(vote_of(tx, caller, item, ballot));
    replace_votes(tx, item, task, votes).map(Ok)
}

/// Removes the caller's vote, if there is one.
pub fn withdraw(tx: &mut Transaction<'_>, caller: &Caller, id: TaskId) -> Decision<()> {
    let Some((item, task)) = visible_task(tx, caller, id)? else { return Ok(()) };
    let Some(votes) = &task.metadata.votes else { return Ok(()) };
    let votes = choice::without_choice(votes, caller.account);
    replace_votes(tx, item, task, votes)
}

/// Whether the task's state and number of results allow this vote.
fn check(
    tx: &Transaction<'_>,
    item: &Task,
    task: &TaskWithMetadata,
    opinion: Opinion,
) -> Result<(), NotChosen> {
    // Only a task in the library can turn from a failure into a success, because its files and metadata never expire.
    let is_in_library = task.item.retention.is_library();
    match (&item.state, opinion) {
        (TaskState::Open, _) => return Err(NotChosen::Open),
        (TaskState::Success { .. }, _) => {}
        (TaskState::Failure { .. }, Opinion::Prefer(_)) if is_in_library => {}
        // A paid job can deliver after its task has ended.
        (_, Opinion::Neither) if is_in_library && !item.results.is_empty() => {}
        (TaskState::Failure { .. } | TaskState::Cancelled { .. }, _) => return Err(NotChosen::NotSucceeded),
    }
    if let Some(miner) = opinion.preferred()
        && item.results.iter().all(|result| result.hotkey != miner)
    {
        if !item.has_holder(&miner) {
            return Err(NotChosen::UnknownMiner);
        }
        return if is_in_library { Ok(()) } else { Err(NotChosen::NotAccepted) };
    }
    // A competition reads the metadata of a task only if the task has several results.
    let needs_several = opinion == Opinion::Equal || !has_labels(item, tx.policy);
    if needs_several && item.results.len() < 2 { Err(NotChosen::OneResult) } else { Ok(()) }
}

/// A vote rates miners only if it compares results that the scorer accepted.
fn vote_of(tx: &Transaction<'_>, caller: &Caller, item: &Task, ballot: Ballot) -> Choice {
    let scored = item.scored_results().count();
    let overruled = item.results.len() - scored;
    let results_seen = ballot.results_seen.map(|seen| seen.saturating_sub(overruled));
    let is_about_accepted = ballot.opinion.preferred().is_none_or(|miner| item.has_scored_result(miner));
    Choice {
        account: caller.account,
        owner: caller.key.owner.clone(),
        opinion: ballot.opinion,
        is_blind: ballot.is_blind,
        at: tx.now,
        candidates: choice::candidates(item, ballot.opinion, results_seen),
        rates_miners: tx.policy.rates_by_choices() && is_about_accepted && scored > 1,
    }
}

fn visible_task<'a>(
    tx: &Transaction<'a>,
    caller: &Caller,
    id: TaskId,
) -> Decision<Option<(&'a Task, TaskWithMetadata)>> {
    let Some(item) = tx.task(id)?.filter(|item| caller.sees(item)) else { return Ok(None) };
    Ok(TaskWithMetadata::load(tx, id)?.map(|task| (item, task)))
}

fn replace_votes(
    tx: &mut Transaction<'_>,
    item: &Task,
    mut task: TaskWithMetadata,
    votes: Choices,
) -> Decision<()> {
    if task.metadata.votes.as_ref() == Some(&votes) {
        return Ok(());
    }
    let mut tally = tx.get(&keys::vote_tally())?.unwrap_or_default();
    tally.replace(item, task.metadata.votes.as_ref(), &votes);
    tx.put_if_changed(&keys::vote_tally(), &tally)?;
    overruling::remove_unwanted_results(tx, &mut task, &votes)?;
    overruling::update_state(&mut task, &votes);
    task.metadata.votes = Some(votes).filter(|votes| !votes.made.is_empty());
    pending::update_assets(tx, &task)?;
    task.save(tx)
}
