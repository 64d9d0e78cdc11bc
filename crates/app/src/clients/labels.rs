//! Renames and tags a task. A new name is also the name of the task's asset, and of the asset's other versions.

use sn17_core::TaskId;
use sn17_teams::decisions::asset::changes;
use sn17_teams::decisions::library::labels::{self, LabelChange};
use sn17_teams::model::id::AssetId;
use sn17_teams::model::task::TaskWithMetadata;
use sn17_wire::labels::LabelError;

use crate::assets::all_assets;
use crate::clients::following::update_tasks;
use crate::ports::PortResult;
use crate::transaction::transact;
use crate::{App, Caller};

impl App {
    /// Changes the name or tags of a task that [takes labels](Self::takes_labels). Does nothing if the caller cannot see the task.
    pub async fn relabel(
        &self,
        caller: &Caller,
        id: TaskId,
        change: &LabelChange,
    ) -> PortResult<Result<(), LabelError>> {
        let renamed = match change.name.as_deref() {
            None | Some("") => None,
            Some(name) => asset_with_new_file(self, id, name).await?,
        };
        let asset = renamed.as_ref().map(|(asset, _)| *asset);
        let caller = caller.clone();
        let change = change.clone();
        let outcome =
            transact(self, move |tx| labels::relabel(tx, &caller, id, &change, renamed.as_ref())).await?;
        if let Some(asset) = asset {
            Box::pin(update_tasks(self, asset)).await?;
        }
        Ok(outcome)
    }
}

/// The asset that a task is named after, and that asset's file name under the new name.
async fn asset_with_new_file(app: &App, id: TaskId, name: &str) -> PortResult<Option<(AssetId, String)>> {
    let task = transact(app, move |tx| TaskWithMetadata::load(tx, id)).await?;
    let Some(link) = task.and_then(|task| task.metadata.versions.first().copied()) else { return Ok(None) };
    let siblings = match link.asset.batch {
        Some(batch) => all_assets(app, batch).await?,
        None => Vec::new(),
    };
    Ok(Some((link.asset, changes::file_for(link.asset, name, &siblings))))
}
