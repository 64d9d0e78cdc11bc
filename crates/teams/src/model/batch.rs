//! The stored form of a batch. The record holds running totals, so progress takes one read for any number of rows.

pub mod api;
pub mod estimate;
pub mod list_file;
pub mod patch;
pub mod receipt;
pub mod responses;
pub mod row;

use serde::{Deserialize, Serialize};
use sn17_core::state::KeyHash;
use sn17_core::{TaskId, UnixMs};
use sn17_wire::v1::Cost;

use crate::model::asset::{Asset, Status, Version};
use crate::model::cost;
use crate::model::id::{AssetId, BatchId};

/// A batch has stalled if nothing has finished in the usual time for this many assets, and for at least a minute.
const STALLED_AFTER_ASSETS: u64 = 10;
const STALLED_MS_MIN: u64 = 60_000;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Batch {
    pub id: BatchId,
    /// The team, or the account of an API key without a team.
    pub owner: KeyHash,
    pub name: String,
    /// The sheets of the workbook with the batch's name that have started or continued the batch.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub sheets: Vec<String>,
    pub created: UnixMs,
    pub created_by: String,
    /// Each cancellation increments this number, which stops the submissions that were planned earlier.
    pub run: u32,
    /// Who cancelled the batch. Cleared when an asset wishes for a task again.
    pub cancelled_by: Option<String>,
    /// The wishes of earlier runs are cancelled.
    #[serde(default)]
    resumed_in_run: u32,
    /// Each change of an asset increments this number.
    pub revision: u64,
    pub counts: Counts,
    pub cost: Cost,
    pace: Pace,
}

/// The number of a batch's assets with each status.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = AssetCounts))]
pub struct Counts {
    pub open: u32,
    pub done: u32,
    pub failed: u32,
    pub cancelled: u32,
    pub rejected: u32,
    pub deleted: u32,
}

/// The progress since the batch last had no open asset.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Pace {
    since: UnixMs,
    finished: u32,
    last_finished: UnixMs,
}

/// Lists a batch under its owner. The batch's own record has no owner in its id, so that its assets need not move with it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BatchListing {
    pub batch: BatchId,
    pub name: String,
}

/// Keeps a deleted batch's id from being used again, so that an earlier plan fits no new batch (BT-3).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeletedBatch {
    pub until: UnixMs,
}

/// Records that a team has ordered a name and a prompt, so that no other list pays for the same row (BT-1). Holds no prompt.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrderedRow {
    /// The latest order.
    pub asset: AssetId,
    pub task: TaskId,
    /// The orders before, latest first: identical rows, retries, and rows with other generator settings.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub earlier: Vec<(AssetId, TaskId)>,
}

impl Counts {
    pub const fn total(self) -> u32 {
        self.open + self.done + self.failed + self.cancelled + self.rejected + self.deleted
    }

    const fn of(&mut self, status: Status) -> &mut u32 {
        match status {
            Status::Open => &mut self.open,
            Status::Done => &mut self.done,
            Status::Failed => &mut self.failed,
            Status::Cancelled => &mut self.cancelled,
            Status::Rejected => &mut self.rejected,
            Status::Deleted => &mut self.deleted,
        }
    }
}

impl Batch {
    pub fn new(id: BatchId, owner: KeyHash, name: String, created_by: String, now: UnixMs) -> Self {
        Self {
            id,
            owner,
            name,
            sheets: Vec::new(),
            created: now,
            created_by,
            run: 1,
            cancelled_by: None,
            resumed_in_run: 0,
            revision: 0,
            counts: Counts::default(),
            cost: Cost::default(),
            pace: Pace { since: now, finished: 0, last_finished: now },
        }
    }

    /// Whether no cancellation has withdrawn the wish for a version. One commit thus withdraws any number of wishes.
    pub(crate) const fn keeps_wish(&self, version: &Version) -> bool {
        self.cancelled_by.is_none() && version.run >= self.resumed_in_run
    }

    /// Updates the totals after an asset has changed. `before` is `None` for a new asset.
    pub(crate) fn count_change(&mut self, before: Option<&Asset>, after: &Asset, now: UnixMs) {
        let old = before.and_then(counted_status);
        let new = counted_status(after);
        if self.counts.open == 0 && new == Some(Status::Open) {
            self.pace = Pace { since: now, finished: 0, last_finished: now };
        }
        if old == Some(Status::Open) && matches!(new, Some(Status::Done | Status::Failed)) {
            self.pace.finished += 1;
            self.pace.last_finished = now;
        }
        if let Some(status) = old {
            *self.counts.of(status) = self.counts.of(status).saturating_sub(1);
        }
        if let Some(status) = new {
            *self.counts.of(status) += 1;
        }
        let is_new_wish = |version: &Version| version.status == Status::Open && version.run == self.run;
        if after.versions.iter().any(is_new_wish) && self.cancelled_by.take().is_some() {
            self.resumed_in_run = self.run;
        }
        let earlier_cost = before.map(|asset| asset.cost).unwrap_or_default();
        self.cost = cost::sum([self.cost, cost::increase(earlier_cost, after.cost)]);
        self.revision += 1;
    }

    /// When the open assets end at the pace so far. `None` if no asset is open, none has finished yet, or the batch has stalled.
    pub fn expected_end(&self, now: UnixMs) -> Option<UnixMs> {
        let elapsed_ms = self.pace.last_finished.ms_since(self.pace.since);
        let ms_per_asset = elapsed_ms.checked_div(u64::from(self.pace.finished))?;
        let later_assets = u64::from(self.counts.open.checked_sub(1)?);
        if now.ms_since(self.pace.last_finished)
            > ms_per_asset.saturating_mul(STALLED_AFTER_ASSETS).max(STALLED_MS_MIN)
        {
            return None;
        }
        // An overdue asset is assumed to end at any moment.
        let next_end = self.pace.last_finished.plus_ms(ms_per_asset).max(now);
        Some(next_end.plus_ms(ms_per_asset.saturating_mul(later_assets)))
    }
}

fn counted_status(asset: &Asset) -> Option<Status> {
    (!asset.is_removed).then(|| asset.status())
}
