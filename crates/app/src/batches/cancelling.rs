//! Cancels and deletes batches. The request commits the decision and begins to visit the assets, and the sweep visits the rest.

use futures_util::future::try_join_all;
use sn17_core::state::KeyHash;
use sn17_core::{TaskId, UnixMs};
use sn17_teams::decisions::batch::cancellation::{self, VERSIONS_PER_COMMIT};
use sn17_teams::decisions::batch::submission::RowRejection;
use sn17_teams::decisions::pending::{Ending, NewLabels, PendingWork, Work, batch_key};
use sn17_teams::model::asset::{Asset, Status};
use sn17_teams::model::batch::Batch;
use sn17_teams::model::batch::responses::CancelResponse;
use sn17_teams::model::id::{AssetId, BatchId};
use sn17_teams::model::keys;

use super::error::BatchError;
use super::reading::load_batch;
use crate::assets::{PAGE_RECORDS, all_assets, cursor_after, finish_work, page_of_assets, pending_work};
use crate::clients::following::follow_asset;
use crate::ports::PortResult;
use crate::queue::follow_up::transact_and_follow_up;
use crate::transaction::transact;
use crate::{App, Caller};

/// A request visits assets for this time at most, which leaves a function enough time to respond.
const REQUEST_SECS_MAX: u64 = 5;
/// Maximum number of assets that a request changes. An edge may make only a limited number of calls.
const REQUEST_ASSETS_MAX: usize = 140;
/// The number of assets between two checks of the budget. A deletion deletes these assets concurrently.
const STEP_ASSETS: usize = 35;

/// When to leave the remaining assets to the next sweep.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Budget {
    pub(crate) until: UnixMs,
    pub(crate) assets_max: usize,
}

impl App {
    /// Withdraws the batch's wishes, so that no further job is started, and stops further submissions.
    pub async fn cancel_batch(
        &self,
        caller: &Caller,
        id: BatchId,
        includes_running: bool,
    ) -> Result<CancelResponse, BatchError> {
        let canceller = caller.clone();
        let pending =
            transact(self, move |tx| cancellation::cancel(tx, &canceller, id, includes_running)).await?;
        let is_finished = begin_ending(self, pending.ok_or(RowRejection::UnknownBatch)?).await;
        let batch = self.batch_progress(caller, id).await?;
        let remaining = if is_finished { 0 } else { batch.counts.open };
        Ok(CancelResponse { batch, remaining, finishes_alone: true })
    }

    /// Deletes a batch that has no open task of its own, and its assets. The tasks stay in the library.
    pub async fn delete_batch(&self, caller: &Caller, id: BatchId) -> Result<(), BatchError> {
        let batch = load_batch(self, caller, id).await?;
        if all_assets(self, id).await?.iter().any(|asset| cancellation::has_own_open_task(&batch, asset)) {
            let advice =
                "the batch still has open tasks: cancel the batch, or wait until its tasks have ended";
            return Err(BatchError::Invalid("batch", advice.to_owned()));
        }
        let deleter = caller.clone();
        let pending = transact(self, move |tx| cancellation::delete(tx, &deleter, id)).await?;
        begin_ending(self, pending.ok_or(RowRejection::UnknownBatch)?).await;
        Ok(())
    }
}

/// Continues an unfinished cancellation, whose remaining assets still look open.
pub(super) async fn finish_cancellation(app: &App, id: BatchId) -> Result<(), BatchError> {
    let Some(pending) = pending_work(app, &batch_key(id)).await? else { return Ok(()) };
    if begin_ending(app, pending).await { Ok(()) } else { Err(BatchError::Cancelling) }
}

/// Returns whether the work is finished. The request has taken effect, so an error is only logged.
async fn begin_ending(app: &App, pending: PendingWork) -> bool {
    let budget = Budget { until: app.now().plus_secs(REQUEST_SECS_MAX), assets_max: REQUEST_ASSETS_MAX };
    Box::pin(continue_ending(app, pending, budget)).await.unwrap_or_else(|error| {
        tracing::warn!(%error, "a batch's assets could not be updated; the next sweep continues");
        false
    })
}

/// Visits the assets of a cancelled or deleted batch, in the order of their ids. Returns whether all are visited.
pub(crate) async fn continue_ending(app: &App, seen: PendingWork, mut budget: Budget) -> PortResult<bool> {
    let Work::Batch { id, ending, mut cursor } = seen.work else { return Ok(true) };
    let mut next_page = Some(cursor_after(cursor));
    while let Some(page) = next_page {
        let (mut assets, rest) = page_of_assets(app, id, &page, PAGE_RECORDS).await?;
        let batch: Option<Batch> = app.record(&keys::batch(id).id).await?;
        assets.retain(|asset| {
            matches!(ending, Ending::Deletion { .. })
                || !tasks_to_stop(batch.as_ref(), asset, ending).is_empty()
        });
        for some in assets.chunks(STEP_ASSETS) {
            if app.now() >= budget.until || budget.assets_max < some.len() {
                let rest = Work::Batch { id, ending, cursor };
                return finish_work(app, seen, Some(rest)).await.map(|()| false);
            }
            end_assets(app, batch.as_ref(), some, ending).await?;
            budget.assets_max -= some.len();
            cursor = some.last().map(|asset| asset.id.key);
        }
        next_page = rest;
    }
    finish_work(app, seen, None).await.map(|()| true)
}

fn tasks_to_stop(batch: Option<&Batch>, asset: &Asset, ending: Ending) -> Vec<(AssetId, TaskId)> {
    let (Some(batch), Ending::Cancellation { includes_running }) = (batch, ending) else { return Vec::new() };
    cancellation::tasks_to_stop(batch, asset, includes_running)
        .into_iter()
        .map(|task| (asset.id, task))
        .collect()
}

async fn end_assets(app: &App, batch: Option<&Batch>, assets: &[Asset], ending: Ending) -> PortResult<()> {
    let includes_running = match ending {
        Ending::Cancellation { includes_running } => includes_running,
        Ending::Deletion { owner } => {
            return try_join_all(assets.iter().map(|asset| delete_asset(app, owner, asset))).await.map(drop);
        }
    };
    let tasks: Vec<_> = assets.iter().flat_map(|asset| tasks_to_stop(batch, asset, ending)).collect();
    // One after the other, because each commit writes the batch's record.
    for some in tasks.chunks(VERSIONS_PER_COMMIT) {
        let some = some.to_vec();
        transact_and_follow_up(app, move |tx| cancellation::stop_tasks(tx, &some, includes_running)).await?;
    }
    Ok(())
}

/// The asset goes last, so that an interrupted deletion finds its tasks again.
async fn delete_asset(app: &App, owner: KeyHash, asset: &Asset) -> PortResult<()> {
    let id = asset.id;
    for version in &asset.versions {
        follow_asset(app, version.task, id, &NewLabels::default(), version.status == Status::Open).await?;
    }
    transact(app, move |tx| cancellation::delete_asset(tx, owner, id)).await
}
