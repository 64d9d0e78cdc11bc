//! Loads the miners that may take queued tasks.

use std::collections::BTreeMap;

use futures_util::future::try_join_all;
use sn17_core::TaskId;
use sn17_core::state::KeyHash;
use sn17_teams::decisions::queue::allowed_miners;
use sn17_teams::model::keys;
use sn17_teams::model::queue::chosen::ChosenMiners;
use sn17_teams::model::task::metadata::TaskMetadata;

use crate::App;
use crate::library::metadata::metadata_of_tasks;
use crate::ports::PortResult;
use crate::queue::miners::miner_statuses;

/// Adds the allowed miners of `tasks` to `allowed`. Each task is paired with its owner.
pub(super) async fn load_allowed_miners(
    app: &App,
    tasks: Vec<(TaskId, KeyHash)>,
    allowed: &mut ChosenMiners,
) -> PortResult<()> {
    let mut owners: BTreeMap<KeyHash, Vec<TaskId>> = BTreeMap::new();
    for (id, owner) in tasks {
        if !allowed.knows(id) {
            allowed.insert(id, Vec::new());
            owners.entry(owner).or_default().push(id);
        }
    }
    let reads = owners.into_iter().map(|(owner, ids)| read_metadata(app, owner, ids));
    let tasks: Vec<(TaskId, TaskMetadata)> = try_join_all(reads).await?.into_iter().flatten().collect();
    let has_inputs = tasks.iter().any(|(_, metadata)| !metadata.inputs.is_empty());
    let statuses = if has_inputs { miner_statuses(app).await? } else { Vec::new() };
    for (id, metadata) in tasks {
        allowed.insert(id, allowed_miners::current(&metadata, &statuses));
    }
    Ok(())
}

async fn read_metadata(
    app: &App,
    owner: KeyHash,
    ids: Vec<TaskId>,
) -> PortResult<BTreeMap<TaskId, TaskMetadata>> {
    // A scorer on AWS reviews one task at a time, and has no permission to read a range of metadata records.
    let [id] = ids[..] else { return metadata_of_tasks(app, owner, &ids).await };
    let metadata = app.record::<TaskMetadata>(&keys::metadata(owner, id).id).await?;
    Ok(BTreeMap::from_iter(metadata.map(|metadata| (id, metadata))))
}
