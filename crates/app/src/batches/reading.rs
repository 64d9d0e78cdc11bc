//! Reads batches and assets, and changes an asset's settings.

use futures_util::future::try_join_all;
use sn17_teams::decisions::asset::changes::{self, AssetChange, ChangeRejection};
use sn17_teams::decisions::asset::store;
use sn17_teams::decisions::batch::submission::RowRejection;
use sn17_teams::model::batch::Batch;
use sn17_teams::model::batch::responses::{AssetBody, AssetPage, BatchPage, BatchSummary};
use sn17_teams::model::id::{AssetId, BatchId};

use super::error::BatchError;
use crate::assets::{PAGE_RECORDS, page_of_assets, page_of_listings};
use crate::clients::following::update_tasks;
use crate::ports::PortResult;
use crate::transaction::transact;
use crate::{App, Caller};

impl App {
    /// A batch's progress. Takes one read, however many assets the batch has.
    pub async fn batch_progress(&self, caller: &Caller, id: BatchId) -> Result<BatchSummary, BatchError> {
        Ok(summarise(self, &load_batch(self, caller, id).await?))
    }

    /// Up to `limit` of the caller's batches, latest first.
    pub async fn list_batches(&self, caller: &Caller, cursor: &str, limit: usize) -> PortResult<BatchPage> {
        let (listings, next_cursor) = page_of_listings(self, caller.task_owner, cursor, limit).await?;
        let found =
            try_join_all(listings.iter().map(|listing| find_batch(self, caller, listing.batch))).await?;
        let batches = found.iter().flatten().map(|batch| summarise(self, batch)).collect();
        Ok(BatchPage { batches, next_cursor })
    }

    /// A page of the assets that have changed after the batch's revision `since`.
    pub async fn list_assets(
        &self,
        caller: &Caller,
        id: BatchId,
        since: u64,
        cursor: &str,
    ) -> Result<AssetPage, BatchError> {
        load_batch(self, caller, id).await?;
        let (assets, next_cursor) = page_of_assets(self, id, cursor, PAGE_RECORDS).await?;
        let assets = assets.iter().filter(|asset| asset.revision > since).map(AssetBody::from).collect();
        Ok(AssetPage { assets, next_cursor })
    }

    /// Returns `None` if the asset does not exist or the caller cannot see it.
    pub async fn asset_details(&self, caller: &Caller, id: AssetId) -> PortResult<Option<AssetBody>> {
        let caller = caller.clone();
        let asset = transact(self, move |tx| store::load_visible(tx, &caller, id)).await?;
        Ok(asset.as_ref().map(AssetBody::from))
    }

    pub async fn change_asset(
        &self,
        caller: &Caller,
        id: AssetId,
        change: AssetChange,
    ) -> PortResult<Result<AssetBody, ChangeRejection>> {
        let changer = caller.clone();
        if let Err(rejection) = transact(self, move |tx| changes::apply(tx, &changer, id, &change)).await? {
            return Ok(Err(rejection));
        }
        Box::pin(update_tasks(self, id)).await?;
        Ok(self.asset_details(caller, id).await?.ok_or(ChangeRejection::UnknownAsset))
    }
}

pub(super) fn summarise(app: &App, batch: &Batch) -> BatchSummary {
    BatchSummary::new(batch, batch.expected_end(app.now()))
}

pub(super) async fn find_batch(app: &App, caller: &Caller, id: BatchId) -> PortResult<Option<Batch>> {
    let caller = caller.clone();
    transact(app, move |tx| store::visible_batch(tx, &caller, id)).await
}

pub(super) async fn load_batch(app: &App, caller: &Caller, id: BatchId) -> Result<Batch, BatchError> {
    Ok(find_batch(app, caller, id).await?.ok_or(RowRejection::UnknownBatch)?)
}
