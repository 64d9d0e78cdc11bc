//! The calls about batches and their assets.

use std::time::Duration;

use reqwest::{Method, Url};
use serde_json::json;
use sn17_program::host;
use sn17_program::terminal::printable;
use sn17_teams::decisions::asset::changes::AssetChange;
use sn17_teams::decisions::batch::cancellation::UNFINISHED_RETRY_SECS;
use sn17_teams::model::batch::api::{CancelRequest, Limit, PlanRequest, RetryRequest, SubmitRequest};
use sn17_teams::model::batch::responses::{
    AssetBody, AssetPage, BatchPage, BatchSummary, CancelResponse, PlanResponse, RetryResponse, RowOutcome,
    SubmitResponse,
};
use sn17_teams::model::file_name::folded;
use sn17_teams::model::id::{AssetId, BatchId};
use sn17_wire::v1::TaskReply;

use super::Api;
use super::error::CallError;

pub(crate) const NO_BATCHES: &str = "this network stores no batches: it is a competition, or has no library";
pub(crate) const TOO_LARGE: &str = "the list is too large for one batch: split it into several lists";

/// The largest page of `GET /v1/batches`.
const PAGE_BATCHES_MAX: usize = 100;
/// Each attempt advances a cancellation by up to 140 assets, so a batch of 10,000 rows needs at least 72.
const CANCELLATION_WAITS_MAX: usize = 300;

impl Api {
    /// Returns `None` if the network stores no batches.
    pub(crate) async fn plan_batch(&self, request: &PlanRequest) -> anyhow::Result<Option<PlanResponse>> {
        let planned = self.call(self.request(Method::POST, "/v1/batches")?.json(request)).await;
        match planned.as_ref().err().and_then(status_of) {
            Some(409) if request.batch.is_none() => Ok(None),
            Some(413) => anyhow::bail!(TOO_LARGE),
            _ => planned.map(Some),
        }
    }

    pub(crate) async fn submit_rows(
        &self,
        id: BatchId,
        request: &SubmitRequest,
    ) -> anyhow::Result<SubmitResponse> {
        self.call(self.request(Method::POST, &format!("/v1/batches/{id}/rows"))?.json(request)).await
    }

    /// The latest `limit` batches of the key or its team.
    pub(crate) async fn batches(&self, limit: usize) -> anyhow::Result<Vec<BatchSummary>> {
        self.check_access().await?;
        let first_page = format!("/v1/batches?limit={}", limit.clamp(1, PAGE_BATCHES_MAX));
        let mut batches = Vec::new();
        let mut cursor = None;
        loop {
            let page: BatchPage = self.get(&self.page_path(&first_page, cursor.as_deref())?).await?;
            batches.extend(page.batches);
            if batches.len() >= limit || !self.advance(&mut cursor, page.next_cursor)? {
                batches.truncate(limit);
                return Ok(batches);
            }
        }
    }

    /// Finds a batch by its id, its URL in the web UI, or its name. A name must be unique.
    pub(crate) async fn find_batch(&self, name_or_id: &str) -> anyhow::Result<BatchSummary> {
        let wanted = name_or_id.trim();
        if let Ok(id) = wanted.rsplit('/').next().unwrap_or_default().parse() {
            return self.batch(id).await;
        }
        let mut found = self.batches(usize::MAX).await?;
        found.retain(|batch| folded(&batch.name) == folded(wanted));
        if found.len() > 1 {
            let choices: Vec<String> = found
                .iter()
                .map(|batch| format!("{} (by {} at {})", batch.id, batch.created_by, batch.created_at))
                .collect();
            anyhow::bail!(
                "several batches are named `{wanted}`; use one of these IDs: {}",
                choices.join(", ")
            );
        }
        found
            .pop()
            .ok_or_else(|| anyhow::anyhow!("no batch is named `{wanted}`; `sn17 batches` lists your batches"))
    }

    pub(crate) async fn batch(&self, id: BatchId) -> anyhow::Result<BatchSummary> {
        self.get(&format!("/v1/batches/{id}")).await
    }

    pub(crate) async fn has_batch(&self, id: BatchId) -> anyhow::Result<bool> {
        match self.batch(id).await {
            Err(error) if status_of(&error) == Some(404) => Ok(false),
            found => found.map(|_| true),
        }
    }

    /// The assets that have changed after the revision `since`, in the list's order. Includes removed assets.
    pub(crate) async fn assets(&self, id: BatchId, since: u64) -> anyhow::Result<Vec<AssetBody>> {
        let first_page = format!("/v1/batches/{id}/assets?since={since}");
        let mut assets = Vec::new();
        let mut cursor = None;
        loop {
            let path = self.page_path(&first_page, cursor.as_deref())?;
            let page: AssetPage = self.get(&path).await?;
            assets.extend(page.assets);
            if !self.advance(&mut cursor, page.next_cursor)? {
                assets.sort_by_key(|asset| asset.position);
                return Ok(assets);
            }
        }
    }

    /// Cancels the batch, and returns once the network has counted its tasks or leaves that to the background.
    /// With `running`, also cancels the tasks that generators are working on.
    pub(crate) async fn cancel_batch(&self, id: BatchId, running: bool) -> anyhow::Result<CancelResponse> {
        let request = self.request(Method::POST, &format!("/v1/batches/{id}/cancel"))?;
        self.call(request.json(&CancelRequest { running })).await
    }

    /// What [`retry_batch`](Self::retry_batch) would cost.
    pub(crate) async fn estimate_retry(&self, id: BatchId) -> anyhow::Result<RetryResponse> {
        self.retry_page(id, &RetryRequest { dry_run: true, binding: true, ..RetryRequest::default() }).await
    }

    /// Adds a version to every failed or cancelled asset, within the `limit` of the estimate.
    pub(crate) async fn retry_batch(
        &self,
        id: BatchId,
        limit: Option<Limit>,
    ) -> anyhow::Result<Vec<RowOutcome>> {
        let mut request = RetryRequest { limit, ..RetryRequest::default() };
        let mut rows = Vec::new();
        loop {
            let page = self.retry_page(id, &request).await?;
            rows.extend(page.rows);
            if !self.advance(&mut request.cursor, page.next_cursor)? {
                return Ok(rows);
            }
        }
    }

    pub(crate) async fn delete_batch(&self, id: BatchId) -> anyhow::Result<()> {
        self.send_often(self.request(Method::DELETE, &format!("/v1/batches/{id}"))?, 0).await.map(drop)
    }

    pub(crate) async fn asset(&self, id: AssetId) -> anyhow::Result<AssetBody> {
        self.get(&format!("/v1/assets/{id}")).await
    }

    pub(crate) async fn change_asset(&self, id: AssetId, change: &AssetChange) -> anyhow::Result<AssetBody> {
        self.call(self.request(Method::PATCH, &format!("/v1/assets/{id}"))?.json(change)).await
    }

    pub(crate) async fn select_version(&self, id: AssetId, number: u32) -> anyhow::Result<AssetBody> {
        self.change_asset(id, &AssetChange { current: Some(number), ..AssetChange::default() }).await
    }

    /// Adds a version that repeats `task` with a new seed, and with `prompt` if one is given.
    pub(crate) async fn add_version(
        &self,
        id: AssetId,
        task: &str,
        prompt: Option<&str>,
    ) -> anyhow::Result<TaskReply> {
        let request =
            self.about(Method::POST, task, "/again")?.json(&json!({ "asset": id, "prompt": prompt }));
        self.call(request.header("idempotency-key", format!("{:x}", host::random()))).await
    }

    /// Waits for an unfinished cancellation, which each attempt advances.
    async fn retry_page(&self, id: BatchId, request: &RetryRequest) -> anyhow::Result<RetryResponse> {
        let path = format!("/v1/batches/{id}/retry");
        for waits in 0.. {
            let error = match self.send(self.request(Method::POST, &path)?.json(request)).await {
                Ok(body) => return self.parse(&body),
                Err(failure) => failure.error,
            };
            if !waits_for_cancellation(&error, waits) {
                break;
            }
            if waits == 0 {
                eprintln!("waiting: {}", printable(&error.to_string()));
            }
            tokio::time::sleep(Duration::from_secs(UNFINISHED_RETRY_SECS)).await;
        }
        // Any other failure gets the usual retries.
        self.call(self.request(Method::POST, &path)?.json(request)).await
    }

    /// `first_page` already has a query.
    fn page_path(&self, first_page: &str, cursor: Option<&str>) -> anyhow::Result<String> {
        let Some(cursor) = cursor else { return Ok(first_page.to_owned()) };
        let url = Url::parse_with_params(&self.url, [("cursor", cursor)])?;
        Ok(format!("{first_page}&{}", url.query().unwrap_or_default()))
    }

    /// Returns whether there is another page.
    fn advance(&self, cursor: &mut Option<String>, next: Option<String>) -> anyhow::Result<bool> {
        anyhow::ensure!(
            next.is_none() || next != *cursor,
            "{} responds with the same page again",
            self.shown
        );
        *cursor = next;
        Ok(cursor.is_some())
    }
}

/// Takes `excess` calls out of a plan's allowance for retries. Returns false if the allowance is smaller.
pub(crate) fn shorten_retries(limit: &mut Limit, excess: u64) -> bool {
    let left = u32::try_from(excess).ok().and_then(|excess| limit.retries.checked_sub(excess));
    limit.retries = left.unwrap_or(limit.retries);
    left.is_some()
}

/// Only the short `Retry-After` tells an unfinished cancellation from an outage or a paused network.
fn waits_for_cancellation(error: &anyhow::Error, waits: usize) -> bool {
    let is_unfinished =
        |call: &CallError| call.status == Some(503) && call.retry_secs == Some(UNFINISHED_RETRY_SECS);
    waits < CANCELLATION_WAITS_MAX && CallError::of(error).is_some_and(is_unfinished)
}

fn status_of(error: &anyhow::Error) -> Option<u16> {
    CallError::of(error)?.status
}

#[cfg(test)]
mod tests {
    use super::*;

    fn waits(status: u16, retry_secs: u64, earlier_waits: usize) -> bool {
        let error = CallError { status: Some(status), retry_secs: Some(retry_secs), ..CallError::default() };
        waits_for_cancellation(&error.into(), earlier_waits)
    }

    #[test]
    fn a_retry_waits_for_a_cancellation_a_limited_number_of_times_and_not_for_a_pause() {
        assert!(waits(503, 1, CANCELLATION_WAITS_MAX - 1));
        assert!(!waits(503, 1, CANCELLATION_WAITS_MAX));
        assert!(!waits(503, 60, 0) && !waits(429, 1, 0));
    }
}
