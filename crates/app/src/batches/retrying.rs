//! Retries the failed and cancelled assets of a batch, a few in each request.

use sn17_domain::asset::versions::{BatchRetry, Predecessor};
use sn17_domain::asset::{Asset, BatchId, Version};
use sn17_domain::batch::api::{RetryRequest, SUBMITTED_ROWS_MAX};
use sn17_domain::batch::estimate::{Estimate, Estimator};
use sn17_domain::batch::responses::AssetBody;
use sn17_domain::batch::submission::RowRejection;

use super::error::BatchError;
use super::planning::{require_library, without_stale_versions};
use super::reading::load_batch;
use crate::assets::{all_assets, announce_sharing};
use crate::clients::again::AgainSeed;
use crate::clients::requests::AddTask;
use crate::{App, Caller};

/// The outcome of one retry request.
#[derive(Debug)]
pub struct Retried {
    pub estimate: Estimate,
    /// Each asset as it was before, and the outcome of its retry.
    pub assets: Vec<(AssetBody, Result<AssetBody, BatchError>)>,
    pub next_cursor: Option<String>,
}

/// Where a retry continues. The cursor also names the run, so that a cancellation stops the following requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Cursor {
    run: u32,
    after: Option<(u32, u64)>,
}

impl App {
    pub async fn retry_batch(
        &self,
        caller: &Caller,
        id: BatchId,
        request: &RetryRequest,
    ) -> Result<Retried, BatchError> {
        let run = load_batch(self, caller, id).await?.run;
        require_library(self, caller).await?;
        let cursor = request.cursor.as_deref().map_or(Some(Cursor { run, after: None }), parse_cursor);
        let cursor = cursor.ok_or_else(|| {
            BatchError::Invalid("cursor", "is not a cursor from an earlier response".to_owned())
        })?;
        if cursor.run != run {
            return Err(RowRejection::Cancelled.into());
        }
        let assets = without_stale_versions(self, id, all_assets(self, id).await?).await?;
        let later = assets.iter().filter(|asset| Some(place_of(asset)) > cursor.after);
        let mut failures: Vec<(&Asset, &Version)> =
            later.filter_map(|asset| Some((asset, asset.version_to_retry()?))).collect();
        failures.sort_by_key(|(asset, _)| place_of(asset));

        let generators = self.generators().await?;
        let mut estimator = Estimator::new(&generators);
        for (_, version) in &failures {
            // A version whose generator has left costs nothing: its retry fails, and reports the reason.
            estimator.add(&version.order).ok();
        }
        let estimate = estimator.finish(self.regime.queue_secs(&self.policy));
        let mut retried = Retried { estimate, assets: Vec::new(), next_cursor: None };
        if request.dry_run {
            return Ok(retried);
        }
        for (asset, version) in failures.iter().copied().take(SUBMITTED_ROWS_MAX) {
            let outcome = Box::pin(retry_version(self, caller, run, asset, version)).await;
            retried.assets.push((AssetBody::from(asset), outcome));
        }
        if failures.len() > SUBMITTED_ROWS_MAX {
            let (position, key) = place_of(failures[SUBMITTED_ROWS_MAX - 1].0);
            retried.next_cursor = Some(format!("{run}.{position}.{key}"));
        }
        Ok(retried)
    }
}

const fn place_of(asset: &Asset) -> (u32, u64) {
    (asset.position, asset.id.key)
}

fn parse_cursor(text: &str) -> Option<Cursor> {
    let (run, place) = text.split_once('.')?;
    let (position, key) = place.split_once('.')?;
    Some(Cursor { run: run.parse().ok()?, after: Some((position.parse().ok()?, key.parse().ok()?)) })
}

async fn retry_version(
    app: &App,
    caller: &Caller,
    run: u32,
    asset: &Asset,
    version: &Version,
) -> Result<AssetBody, BatchError> {
    let retry = Some(BatchRetry { run, last_number: asset.last_number() });
    let predecessor = Some(Predecessor { task: version.task, asset: Some(asset.id), retry });
    let request = app.request_like(caller, version.task, AgainSeed::Requested).await?;
    app.add_task(caller, AddTask { predecessor, is_bulk: true, ..request }).await?;
    let retried = app.asset_details(caller, asset.id).await?.ok_or(RowRejection::UnknownBatch)?;
    announce_sharing(app, &retried).await?;
    Ok(retried)
}
