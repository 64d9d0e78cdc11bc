//! Retries the failed and cancelled assets of a batch, a few in each request.

use sn17_teams::decisions::asset::versions::{BatchRetry, Predecessor};
use sn17_teams::decisions::batch::submission::RowRejection;
use sn17_teams::model::asset::{Asset, Version};
use sn17_teams::model::batch::Batch;
use sn17_teams::model::batch::api::{Limit, RetryRequest, SUBMITTED_ROWS_MAX};
use sn17_teams::model::batch::estimate::{Estimate, Estimator};
use sn17_teams::model::batch::responses::AssetBody;
use sn17_teams::model::id::BatchId;

use super::cancelling::finish_cancellation;
use super::error::BatchError;
use super::planning::{new_limit, refresh_awaited_versions, require_library};
use super::reading::load_batch;
use crate::assets::{cursor_after, page_of_assets};
use crate::clients::again::AgainSeed;
use crate::clients::requests::AddTask;
use crate::ports::PortResult;
use crate::{App, Caller};

/// The number of assets that a request reads at a time, while it looks for failures.
const PAGE_ASSETS: usize = 200;

/// The outcome of one retry request.
#[derive(Debug)]
pub struct Retried {
    pub estimate: Estimate,
    /// Each asset as it was before, and the outcome of its retry.
    pub assets: Vec<(AssetBody, Result<AssetBody, BatchError>)>,
    pub next_cursor: Option<String>,
    pub limit: Option<Limit>,
}

/// Where a retry continues. The cursor also names the run, so that a cancellation stops the following requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Cursor {
    run: u32,
    /// The key of the last asset that was retried.
    after: Option<u64>,
}

impl App {
    pub async fn retry_batch(
        &self,
        caller: &Caller,
        id: BatchId,
        request: &RetryRequest,
    ) -> Result<Retried, BatchError> {
        let batch = load_batch(self, caller, id).await?;
        let run = batch.run;
        require_library(self, caller).await?;
        let cursor = request.cursor.as_deref().map_or(Some(Cursor { run, after: None }), parse_cursor);
        let cursor = cursor.ok_or_else(|| {
            BatchError::Invalid("cursor", "is not a cursor from an earlier response".to_owned())
        })?;
        if cursor.run != run {
            return Err(RowRejection::Cancelled.into());
        }
        finish_cancellation(self, id).await?;
        let count_max = if request.dry_run { usize::MAX } else { SUBMITTED_ROWS_MAX };
        let mut failures = find_failures(self, &batch, request.limit, cursor.after, count_max).await?;
        let has_more = failures.len() > count_max;
        failures.truncate(count_max);
        let next_cursor =
            failures.last().filter(|_| has_more).map(|(asset, _)| format!("{run}.{}", asset.id.key));
        failures.sort_by_key(|(asset, _)| asset.position);

        let generators = self.generators().await?;
        let mut estimator = Estimator::new(&generators);
        let mut assets = Vec::new();
        for (asset, version) in &failures {
            // A version whose generator has left costs nothing: its retry fails, and reports the reason.
            let calls = estimator.add(&version.order).unwrap_or(0);
            if !request.dry_run {
                let limit = request.limit.map(|limit| limit.for_task(id, run, calls));
                let retry = BatchRetry { run, last_number: asset.last_number(), limit };
                let outcome = Box::pin(retry_version(self, caller, asset, version, retry)).await;
                assets.push((AssetBody::from(asset), outcome));
            }
        }
        let is_binding = request.binding && request.dry_run;
        if is_binding {
            estimator.allow_retries();
        }
        let estimate = estimator.finish(self.policy.queue_secs());
        // Reading the assets may have changed them.
        let limit = if is_binding {
            Some(new_limit(self, &load_batch(self, caller, id).await?, &estimate))
        } else {
            None
        };
        Ok(Retried { estimate, assets, next_cursor, limit })
    }
}

fn parse_cursor(text: &str) -> Option<Cursor> {
    let (run, key) = text.split_once('.')?;
    Some(Cursor { run: run.parse().ok()?, after: Some(key.parse().ok()?) })
}

/// The assets to retry with their versions, in the order of their ids. Stops reading once it has more than `count_max`.
async fn find_failures(
    app: &App,
    batch: &Batch,
    limit: Option<Limit>,
    after: Option<u64>,
    count_max: usize,
) -> PortResult<Vec<(Asset, Version)>> {
    let mut failures = Vec::new();
    let mut next_page = Some(cursor_after(after));
    while let Some(page) = next_page.filter(|_| failures.len() <= count_max) {
        let (mut assets, rest) = page_of_assets(app, batch.id, &page, PAGE_ASSETS).await?;
        refresh_awaited_versions(app, &mut assets).await?;
        // The user has not confirmed the retry of an asset that has failed after the estimate.
        for asset in
            assets.into_iter().filter(|asset| limit.is_none_or(|limit| asset.revision <= limit.revision))
        {
            failures.extend(asset.version_to_retry().cloned().map(|version| (asset, version)));
        }
        next_page = rest;
    }
    Ok(failures)
}

async fn retry_version(
    app: &App,
    caller: &Caller,
    asset: &Asset,
    version: &Version,
    retry: BatchRetry,
) -> Result<AssetBody, BatchError> {
    let predecessor = Some(Predecessor { task: version.task, asset: Some(asset.id), retry: Some(retry) });
    let request = app.request_like(caller, version.task, AgainSeed::Requested).await?;
    app.add_task(caller, AddTask { predecessor, is_bulk: true, ..request }).await?;
    Ok(app.asset_details(caller, asset.id).await?.ok_or(RowRejection::UnknownBatch)?)
}
