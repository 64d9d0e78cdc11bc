//! A repeat goes to the generators that its asset names, even if the repeated task was open to others.

use sn17_domain::decisions::creation::AcceptedRequest;
use sn17_domain::model::task::TaskModel;
use sn17_domain::transaction::{Decision, Transaction};

use crate::decisions::asset::versions::{Predecessor, asset_of};
use crate::model::access::Caller;
use crate::model::asset::Version;
use crate::model::asset::request::GeneratorSettings;

/// The generators for a repeat of a task, if its asset names generators that the task was not asked for.
pub fn generators_of_repeat(
    tx: &Transaction<'_>,
    caller: &Caller,
    predecessor: &Predecessor,
) -> Decision<Option<Vec<String>>> {
    let Some(task) = tx.task(predecessor.task)? else { return Ok(None) };
    let Some(asset) = asset_of(tx, caller, &task, predecessor.asset)? else { return Ok(None) };
    let repeated = asset.versions.iter().find(|version| version.task == task.id);
    Ok(repeated.and_then(|repeated| asset.unasked_generators(repeated)))
}

/// The repeated version's settings, unless the repeat has the generators of [`generators_of_repeat`].
pub(super) fn settings_of_repeat(
    repeated: &Version,
    first: &TaskModel,
    request: &AcceptedRequest,
) -> Option<GeneratorSettings> {
    let mut settings = repeated.settings.clone()?;
    let generators = request.metadata.requested_miners();
    if generators != first.metadata.requested_miners() && !generators.is_empty() {
        settings.generators = generators.iter().map(|miner| miner.name.clone()).collect();
    }
    Some(settings)
}
