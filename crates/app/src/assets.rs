//! Reads the records of assets and batches, and keeps each version up to date with its task.

use sn17_core::TaskId;
use sn17_core::record::{self, RecordKey};
use sn17_core::state::KeyHash;
use sn17_teams::decisions::asset::versions;
use sn17_teams::decisions::pending::{self, PendingWork, Work};
use sn17_teams::model::asset::Asset;
use sn17_teams::model::batch::BatchListing;
use sn17_teams::model::id::{AssetId, BatchId};
use sn17_teams::model::keys;
use sn17_teams::model::task::TaskWithMetadata;
use sn17_teams::model::task::metadata::assets_of;

use crate::App;
use crate::ports::PortResult;
use crate::records::{Record, RecordRange};
use crate::transaction::transact;

/// The number of records in one read. A page of assets with a few versions each stays near the 1 MB of a page of `DynamoDB`.
pub(crate) const PAGE_RECORDS: usize = 1000;

/// Records in the order of their ids, and the cursor of the next page.
pub(crate) type Page<T> = (Vec<T>, Option<String>);

/// Copies a task's progress into the assets that have the task as a version. Safe to repeat.
pub(crate) async fn refresh_versions(app: &App, task: TaskId, assets: &[AssetId]) -> PortResult<()> {
    for asset in assets.iter().copied() {
        transact(app, move |tx| versions::refresh(tx, asset, task)).await?;
    }
    Ok(())
}

/// Does the pending work of a task that a client has changed, if there is any.
pub(crate) async fn update_assets(app: &App, task: TaskId) -> PortResult<()> {
    let Some(seen) = pending_work(app, &Work::Task(task).key()).await? else { return Ok(()) };
    let assets =
        transact(app, move |tx| Ok(TaskWithMetadata::load(tx, task)?.map(|task| assets_of(&task.metadata))))
            .await?;
    refresh_versions(app, task, &assets.unwrap_or_default()).await?;
    finish_work(app, seen, None).await
}

pub(crate) async fn pending_work(app: &App, key: &RecordKey<PendingWork>) -> PortResult<Option<PendingWork>> {
    app.record(&key.id).await
}

/// Ends the work that was read as `seen`, or leaves its `rest` to the next sweep.
pub(crate) async fn finish_work(app: &App, seen: PendingWork, rest: Option<Work>) -> PortResult<()> {
    transact(app, move |tx| pending::finish(tx, &seen, rest.as_ref())).await
}

/// The cursor of the assets that follow the asset with this key.
pub(crate) fn cursor_after(key: Option<u64>) -> String {
    key.map(|key| format!("{key:016x}")).unwrap_or_default()
}

pub(crate) async fn page_of_assets(
    app: &App,
    batch: BatchId,
    cursor: &str,
    limit: usize,
) -> PortResult<Page<Asset>> {
    page_with_prefix(app, &format!("{batch}-"), cursor, limit).await
}

pub(crate) async fn all_assets(app: &App, batch: BatchId) -> PortResult<Vec<Asset>> {
    let mut assets = Vec::new();
    let mut next = Some(String::new());
    while let Some(cursor) = next {
        let (page, rest) = page_of_assets(app, batch, &cursor, PAGE_RECORDS).await?;
        assets.extend(page);
        next = rest;
    }
    Ok(assets)
}

/// An owner's batches, latest first.
pub(crate) async fn page_of_listings(
    app: &App,
    owner: KeyHash,
    cursor: &str,
    limit: usize,
) -> PortResult<Page<BatchListing>> {
    page_with_prefix(app, &keys::batch_listings_of(owner), cursor, limit).await
}

/// A cursor is the part of an id after the prefix, so no cursor can reach another owner's records.
async fn page_with_prefix<T: Record>(
    app: &App,
    prefix: &str,
    cursor: &str,
    limit: usize,
) -> PortResult<Page<T>> {
    let range = RecordRange {
        kind: T::KIND,
        after: format!("{prefix}{cursor}"),
        last: format!("{prefix}~"),
        containing: Vec::new(),
        examined_max: limit,
    };
    let page = app.ports.ledger.page_of_records(app.now(), &range).await?;
    let values = page.found.iter().map(|(id, json)| record::parse(id, json)).collect::<Result<_, _>>()?;
    Ok((values, page.resume.and_then(|id| Some(id.strip_prefix(prefix)?.to_owned()))))
}
