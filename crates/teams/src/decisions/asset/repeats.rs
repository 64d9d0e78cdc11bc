//! A repeat goes to the generators that its asset names, even if the repeated task was open to others.

use sn17_core::transaction::{Decision, Transaction};

use crate::decisions::asset::versions::{Predecessor, asset_of};
use crate::model::access::Caller;
use crate::model::task::TaskWithMetadata;

/// The generators for a repeat of a task, if its asset names generators that the task was not asked for.
pub fn generators_of_repeat(
    tx: &Transaction<'_>,
    caller: &Caller,
    predecessor: &Predecessor,
) -> Decision<Option<Vec<String>>> {
    let Some(task) = TaskWithMetadata::load(tx, predecessor.task)? else { return Ok(None) };
    let Some(asset) = asset_of(tx, caller, &task, predecessor.asset)? else { return Ok(None) };
    let repeated = asset.versions.iter().find(|version| version.task == task.id);
    Ok(repeated.and_then(|repeated| asset.unasked_generators(repeated)))
}
