//! A client's choice of miners: what there is to choose from, what its names mean, and which choices waiting tasks have.

use std::collections::BTreeMap;

use futures_util::future::try_join_all;
use sn17_core::TaskId;
use sn17_core::on_demand::chosen::ChosenMiners;
use sn17_core::state::KeyHash;
use sn17_domain::stored::keys;
use sn17_domain::task::metadata::TaskMetadata;

use crate::App;
use crate::library::metadata::entries_of;
use crate::ports::PortResult;

/// Adds the choices of these tasks, which are given with their owners.
pub(super) async fn load_choices(
    app: &App,
    tasks: Vec<(TaskId, KeyHash)>,
    chosen: &mut ChosenMiners,
) -> PortResult<()> {
    let mut libraries: BTreeMap<KeyHash, Vec<TaskId>> = BTreeMap::new();
    for (id, owner) in tasks {
        if !chosen.knows(id) {
            chosen.insert(id, Vec::new());
            libraries.entry(owner).or_default().push(id);
        }
    }
    let reads = libraries.into_iter().map(|(library, ids)| entries_with_choices(app, library, ids));
    for (id, entry) in try_join_all(reads).await?.into_iter().flatten() {
        chosen.insert(id, entry.allowed_miners);
    }
    Ok(())
}

async fn entries_with_choices(
    app: &App,
    library: KeyHash,
    ids: Vec<TaskId>,
) -> PortResult<BTreeMap<TaskId, TaskMetadata>> {
    // A scorer on AWS reviews one task at a time, and may not read a range of entries.
    let [id] = ids[..] else { return entries_of(app, library, &ids).await };
    let entry = app.record::<TaskMetadata>(&keys::metadata(library, id).id).await?;
    Ok(BTreeMap::from_iter(entry.map(|entry| (id, entry))))
}
