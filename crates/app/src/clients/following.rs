//! Lets the tasks of a changed asset follow the asset: stops the unwanted tasks, and updates names, tags and links.

use sn17_core::TaskId;
use sn17_teams::decisions::asset::{links, store, wishes};
use sn17_teams::decisions::pending::{self, NewLabels, Work};
use sn17_teams::model::asset::Status;
use sn17_teams::model::id::AssetId;
use sn17_teams::model::task::TaskWithMetadata;
use sn17_teams::model::task::metadata::assets_of;

use crate::App;
use crate::assets::{finish_work, pending_work, refresh_versions};
use crate::ports::PortResult;
use crate::queue::follow_up::transact_and_follow_up;
use crate::transaction::transact;

/// Does the pending work of an asset, if there is any.
pub(crate) async fn update_tasks(app: &App, id: AssetId) -> PortResult<()> {
    let Some(seen) = pending_work(app, &pending::asset_key(id)).await? else { return Ok(()) };
    let asset = transact(app, move |tx| store::load(tx, id)).await?;
    if let (Some(asset), Work::Asset(_, labels)) = (asset, &seen.work) {
        for version in &asset.versions {
            let assets = follow_asset(app, version.task, id, labels, version.status == Status::Open).await?;
            refresh_versions(app, version.task, &assets).await?;
        }
    }
    finish_work(app, seen, None).await
}

/// Does the pending work of the assets that have a task as a version.
pub(crate) async fn update_tasks_beside(app: &App, task: TaskId) -> PortResult<()> {
    let assets =
        transact(app, move |tx| Ok(TaskWithMetadata::load(tx, task)?.map(|task| assets_of(&task.metadata))))
            .await?;
    for asset in assets.unwrap_or_default() {
        update_tasks(app, asset).await?;
    }
    Ok(())
}

/// Returns the assets that the task still has.
pub(crate) async fn follow_asset(
    app: &App,
    task: TaskId,
    asset: AssetId,
    labels: &NewLabels,
    may_be_open: bool,
) -> PortResult<Vec<AssetId>> {
    if may_be_open {
        transact_and_follow_up(app, move |tx| wishes::stop_unless_wanted(tx, task, false).map(drop)).await?;
    }
    let labels = labels.clone();
    transact(app, move |tx| links::follow(tx, task, asset, &labels)).await
}
