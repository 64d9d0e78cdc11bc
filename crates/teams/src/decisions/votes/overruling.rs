//! Lets a vote overrule the scorer's rejection of a result.
//!
//! The rejected result is added to the task's results, so that every download finds it. Its submission stays rejected, and the
//! ratings read only the [scored results](Task::scored_results).

use sn17_core::Hotkey;
use sn17_core::state::{Key, Task, TaskState};
use sn17_core::transaction::{Decision, Transaction};

use crate::model::library::catalogue::Progress;
use crate::model::task::metadata::MinerWarning;
use crate::model::task::{TaskWithMetadata, results};
use crate::model::votes::choice::Choices;

/// The code of the warning that an overruled result has.
const REJECTION_OVERRULED: &str = "rejection_overruled";

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotOverruled {
    #[error("that generator has not delivered a result for this task: prefer another result")]
    NoResult,
    #[error(
        "that generator's result could not be rendered, so it cannot be preferred: download its file from the task's `refused`"
    )]
    NotRendered,
}

/// Adds a miner's rejected result to the task's results.
pub(super) fn add_result(
    tx: &Transaction<'_>,
    item: &Task,
    task: &mut TaskWithMetadata,
    miner: Hotkey,
) -> Decision<Result<(), NotOverruled>> {
    let view = tx.load(results::load_rejected(task.id, item, tx.policy))?;
    let all = results::rejected(view, task.id, item);
    let Some(rejected) = all.iter().find(|rejected| rejected.result.hotkey == miner) else {
        return Ok(Err(NotOverruled::NoResult));
    };
    let Some(result) = rejected.overruled() else { return Ok(Err(NotOverruled::NotRendered)) };
    task.item.results.push(result);
    task.metadata.warnings.push(MinerWarning {
        hotkey: miner,
        code: REJECTION_OVERRULED.to_owned(),
        message: format!("a vote has overruled the scorer, which rejected this result: {}", rejected.reason),
    });
    Ok(Ok(()))
}

/// Removes the overruled results once no vote prefers any of them. Removing them one by one would give the number of the result
/// that somebody has just downloaded to the result that they prefer next.
pub(super) fn remove_unwanted_results(
    tx: &mut Transaction<'_>,
    task: &mut TaskWithMetadata,
    votes: &Choices,
) -> Decision<()> {
    let results = &mut task.item.results;
    let overruled: Vec<Hotkey> =
        results.iter().filter(|result| result.is_accepted_by_vote).map(|result| result.hotkey).collect();
    let mut preferred = votes.made.iter().filter_map(|vote| vote.opinion.preferred());
    if overruled.is_empty() || preferred.any(|miner| overruled.contains(&miner)) {
        return Ok(());
    }
    let public_miner = task
        .item
        .shared
        .and_then(|shared| results.get(usize::from(shared.result)))
        .map(|result| result.hotkey);
    results.retain(|result| !result.is_accepted_by_vote);
    task.metadata.warnings.retain(|warning| warning.code != REJECTION_OVERRULED);

    // A public link names its result by index, and must never show another result.
    let Some(shared) = &mut task.item.shared else { return Ok(()) };
    if let Some((index, _)) =
        (0..).zip(results.iter()).find(|(_, result)| Some(result.hotkey) == public_miner)
    {
        shared.result = index;
        return Ok(());
    }
    let key = Key::Share(shared.name);
    tx.load_keys([key])?;
    tx.delete_item(key);
    task.item.shared = None;
    Ok(())
}

/// Makes the preferred result the best one. A failed task counts as succeeded for as long as a vote prefers one of its results.
pub(super) fn update_state(task: &mut TaskWithMetadata, votes: &Choices) {
    let metadata = &mut task.metadata;
    let (ended, failure) = match &task.item.state {
        TaskState::Open | TaskState::Cancelled { .. } => return,
        TaskState::Success { ended, .. } => (*ended, metadata.overruled_failure.take()),
        TaskState::Failure { ended, reason } => (*ended, Some(reason.clone())),
    };
    let (state, status) = match (votes.preferred(), failure) {
        (None, Some(reason)) => (TaskState::Failure { ended, reason }, Progress::Failed),
        (preferred, failure) => {
            metadata.overruled_failure = failure;
            (TaskState::Success { ended, best: preferred.unwrap_or(votes.judges_best) }, Progress::Succeeded)
        }
    };
    task.item.state = state;
    metadata.final_status = metadata.final_status.map(|_| status);
}
