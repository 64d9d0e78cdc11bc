//! Loads the miners to which clients have restricted their queued tasks.

use std::collections::BTreeMap;

use futures_util::future::try_join_all;
use sn17_core::TaskId;
use sn17_core::on_demand::chosen::ChosenMiners;
use sn17_core::state::KeyHash;
use sn17_domain::stored::keys;
use sn17_domain::task::metadata::TaskMetadata;

use crate::App;
use crate::library::metadata::metadata_of_tasks;
use crate::ports::PortResult;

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
    for (id, metadata) in try_join_all(reads).await?.into_iter().flatten() {
        allowed.insert(id, metadata.allowed_miners);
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
