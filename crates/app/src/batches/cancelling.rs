//! Cancels and deletes batches. One request handles a bounded number of tasks, and the client repeats the request.

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use sn17_core::TaskId;
use sn17_domain::asset::{Asset, AssetId, BatchId, Status};
use sn17_domain::batch::cancellation;
use sn17_domain::batch::responses::CancelResponse;
use sn17_domain::batch::submission::RowRejection;

use super::error::BatchError;
use super::reading::load_batch;
use crate::assets::all_assets;
use crate::ports::PortResult;
use crate::queue::follow_up::transact_and_follow_up;
use crate::transaction::transact;
use crate::{App, Caller};

/// Maximum number of stopped tasks that one request enters into the batch's counts.
const COUNTED_MAX: usize = 100;
/// A request stops no further tasks after this time, which leaves a function enough time to count and respond.
const STOPPING_SECS_MAX: u64 = 8;
/// A request counts no further tasks after this time, so that a slow table does not make the request time out.
const COUNTING_SECS_MAX: u64 = 16;
/// The number of tasks that are stopped concurrently.
const PARALLEL_STOPS: usize = 25;
/// The number of assets that are deleted concurrently.
const PARALLEL_DELETES: usize = 64;

impl App {
    /// Stops further submissions, and cancels the batch's oldest open tasks.
    pub async fn cancel_batch(
        &self,
        caller: &Caller,
        id: BatchId,
        includes_running: bool,
    ) -> Result<CancelResponse, BatchError> {
        let canceller = caller.clone();
        transact(self, move |tx| cancellation::begin(tx, &canceller, id))
            .await?
            .ok_or(RowRejection::UnknownBatch)?;
        let assets = all_assets(self, id).await?;
        let tasks = cancellation::tasks_to_stop(&assets, includes_running);
        // Stopping runs ahead of the slower counting, so that generators find no task of the batch between two requests.
        let began = self.now();
        let stoppable = [&tasks[..], &cancellation::spared_tasks(&assets)].concat();
        for some in stoppable.chunks(COUNTED_MAX) {
            stop_tasks(self, some, includes_running).await?;
            if self.now() >= began.plus_secs(STOPPING_SECS_MAX) {
                break;
            }
        }
        let mut remaining = tasks.len();
        // One at a time, because each commit writes the batch's record.
        for (task, asset) in tasks.into_iter().take(COUNTED_MAX) {
            transact(self, move |tx| cancellation::count_stop(tx, asset, task)).await?;
            remaining -= 1;
            if self.now() >= began.plus_secs(COUNTING_SECS_MAX) {
                break;
            }
        }
        let batch = self.batch_progress(caller, id).await?;
        Ok(CancelResponse { batch, remaining: u32::try_from(remaining).unwrap_or(u32::MAX) })
    }

    /// Deletes a batch that has no open task of its own, and its assets. The tasks stay in the library.
    pub async fn delete_batch(&self, caller: &Caller, id: BatchId) -> Result<(), BatchError> {
        load_batch(self, caller, id).await?;
        if all_assets(self, id).await?.iter().any(has_own_open_task) {
            let advice =
                "the batch still has open tasks: cancel the batch, or wait until its tasks have ended";
            return Err(BatchError::Invalid("batch", advice.to_owned()));
        }
        let deleter = caller.clone();
        let batch = transact(self, move |tx| cancellation::begin(tx, &deleter, id))
            .await?
            .ok_or(RowRejection::UnknownBatch)?;
        // The batch goes last, so that an interrupted deletion can be repeated.
        let mut deletions = Vec::new();
        for asset in all_assets(self, id).await? {
            let batch = batch.clone();
            deletions.push(transact(self, move |tx| cancellation::delete_asset(tx, &batch, asset.id)));
        }
        stream::iter(deletions).buffer_unordered(PARALLEL_DELETES).try_collect::<()>().await?;
        Ok(transact(self, move |tx| cancellation::delete(tx, &batch)).await?)
    }
}

async fn stop_tasks(app: &App, tasks: &[(TaskId, AssetId)], includes_running: bool) -> PortResult<()> {
    let mut stops = Vec::new();
    for (task, _) in tasks.iter().copied() {
        stops.push(transact_and_follow_up(app, move |tx| {
            cancellation::stop_unless_shared(tx, task, includes_running)
        }));
    }
    stream::iter(stops).buffer_unordered(PARALLEL_STOPS).try_collect().await
}

fn has_own_open_task(asset: &Asset) -> bool {
    asset
        .versions
        .iter()
        .any(|version| version.status == Status::Open && !version.is_reused && !version.is_spared)
}
