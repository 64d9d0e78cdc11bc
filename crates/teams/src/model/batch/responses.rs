//! The responses of `/v1/batches` and `/v1/assets`. The server and sn17's clients share these types.

use serde::{Deserialize, Serialize};
use sn17_core::UnixMs;
use sn17_wire::v1::{Cost, Problem, timestamp};

use crate::model::asset::{Asset, MeshSettings, Status, Version};
use crate::model::batch::api::{Limit, RowSubmission};
use crate::model::batch::estimate::Estimate;
use crate::model::batch::patch::Change;
use crate::model::batch::receipt::Receipt;
use crate::model::batch::{Batch, Counts};
use crate::model::id::{AssetId, BatchId};

/// A batch and its progress.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct BatchSummary {
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub id: BatchId,
    pub name: String,
    /// The sheets of the batch's workbook that have used the batch.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub sheets: Vec<String>,
    pub created_at: String,
    /// The owner of the API key that created the batch.
    pub created_by: String,
    /// The number of assets, which is the sum of `counts`.
    pub assets: u32,
    pub counts: Counts,
    /// The cost of every version so far, including replaced and deleted versions.
    pub cost: Cost,
    /// When the open assets are expected to end. Null if no asset is open, none has finished yet, or the batch has stalled.
    pub expected_end: Option<String>,
    /// Who cancelled the batch. Null once an asset gets a new task.
    pub cancelled_by: Option<String>,
    /// Increases with each cancellation.
    pub run: u32,
    /// Increases whenever an asset changes.
    pub revision: u64,
}

/// A page of batches, latest first.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct BatchPage {
    pub batches: Vec<BatchSummary>,
    pub next_cursor: Option<String>,
}

/// A named object with its versions.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct AssetBody {
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub id: AssetId,
    /// Null for an asset that began as a single task.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>))]
    pub batch: Option<BatchId>,
    pub name: String,
    /// A safe file name without an extension, unique within the batch.
    pub file: String,
    /// The asset's line in the list that added the asset. Sort by this field to get the list's order.
    pub position: u32,
    /// `open` while the asset waits for a version. Otherwise, the status of the latest version.
    pub status: Status,
    /// The number of the version to download. Null until a version has an object.
    pub current: Option<u32>,
    /// Ordered by number.
    pub versions: Vec<VersionBody>,
    pub mesh: MeshSettings,
    pub cost: Cost,
    /// Whether the asset was taken out of its batch.
    pub removed: bool,
    /// The batch's `revision` at the asset's last change.
    pub revision: u64,
}

/// One version of an asset.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct VersionBody {
    pub number: u32,
    /// The id of the version's task.
    pub task: String,
    pub status: Status,
    /// The start of the text prompt. Null for an image.
    pub prompt: Option<String>,
    /// The number of the task's best result, as in `/v1/tasks/{id}/results/{number}`.
    pub result: Option<u32>,
    /// The hotkey of that result's miner. It identifies the result, whose number may be reused after a vote is withdrawn.
    #[serde(default)]
    pub hotkey: Option<String>,
    pub failure: Option<String>,
    /// Whether a paid job may still deliver, although the task has ended. Such a version is not retried.
    pub result_pending: bool,
    /// Whether another asset has paid for the task.
    pub reused: bool,
    /// Whether the task is also a version of another asset, which loses its object if the task is deleted.
    pub shared: bool,
    pub cost: Cost,
    pub created_at: String,
    pub created_by: String,
}

/// A page of a batch's assets, in no particular order.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct AssetPage {
    pub assets: Vec<AssetBody>,
    pub next_cursor: Option<String>,
}

/// What a list needs.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PlanResponse {
    /// Null in a dry run for a list that would start a new batch.
    pub batch: Option<BatchSummary>,
    /// Set if the list may be either a correction of this batch or another list. The plan assumes another list, and starts a
    /// batch. To correct this batch instead, send the list again with its ID in `batch`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub may_correct: Option<BatchSummary>,
    /// One entry for each row of the request, in the same order.
    pub rows: Vec<PlannedRow>,
    /// The names of the batch's assets that the list does not contain. These assets stay in the batch.
    pub unlisted: Vec<String>,
    pub estimate: Estimate,
    /// The receipts that stay valid although no row of the plan has them. Store them after the rows' receipts.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(value_type = Vec<String>))]
    pub kept_receipts: Vec<Receipt>,
    /// The unnamed rows that the list has dropped before they had finished. Remove their assets before you submit new tasks.
    #[serde(default)]
    pub dropped: Vec<DroppedRow>,
    /// The names of the rows that keep an object which was not generated with the request's `defaults`.
    #[serde(default)]
    pub ignore_defaults: Vec<String>,
    /// The value to send with the rows of a binding plan.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
}

/// A row that a list no longer has.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct DroppedRow {
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub asset: AssetId,
    pub name: String,
}

/// What one row needs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PlannedRow {
    pub line: u32,
    pub action: RowAction,
    /// The name of the row's asset.
    pub name: String,
    /// Null if the row is invalid.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>))]
    pub asset: Option<AssetId>,
    /// The asset's file name without an extension. Null if the row is invalid.
    pub file: Option<String>,
    /// The number of the asset's version that the row describes, if that version exists.
    pub version: Option<u32>,
    /// Why the row is invalid, or anything else that the user should know.
    pub message: Option<String>,
    /// How the row differs from its existing asset.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub changes: Vec<Change>,
    /// The mesh settings that the asset has after `submit`, if it has any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mesh: Option<MeshSettings>,
    /// In a binding plan: the value to store once `submit` is accepted or if it is null, and to send in the next plan's `receipts`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>))]
    pub receipt: Option<Receipt>,
    /// The value to send to `POST /v1/batches/{batch}/rows`. Null if the batch already matches the row.
    pub submit: Option<RowSubmission>,
}

/// Only `new`, `changed` and `retry` create a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum RowAction {
    /// The row gets a new asset.
    New,
    /// The row's asset gets a new version, because the prompt, image, seed, generators or options have changed.
    Changed,
    /// The row's task has failed, was cancelled, or was deleted and is wanted again.
    Retry,
    /// The row gets a task that the team already has.
    Reused,
    Unchanged,
    /// The row's prompt, image or generator settings are outdated. The asset keeps its current version.
    Superseded,
    /// The row's task is deleted, or is in the trash.
    Deleted,
    Invalid,
}

/// The outcome of a submission.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SubmitResponse {
    /// One entry for each row of the request, in the same order.
    pub rows: Vec<RowOutcome>,
    /// Set if a quota or a full queue has rejected rows. Submit those rows again after this many seconds.
    pub retry_after_secs: Option<u64>,
}

/// Has either an `asset` or a `problem`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct RowOutcome {
    pub line: u32,
    pub name: String,
    pub asset: Option<AssetBody>,
    pub problem: Option<Problem>,
}

/// The outcome of one cancellation request.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CancelResponse {
    pub batch: BatchSummary,
    /// The number of assets that the network has yet to update, which needs no further request. None of them starts a job.
    pub remaining: u32,
    /// Always true, because the network finishes a cancellation without further requests.
    #[serde(default)]
    pub finishes_alone: bool,
}

/// The outcome of one retry request.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct RetryResponse {
    /// Covers the whole batch in a dry run, and otherwise the assets of this request.
    pub estimate: Estimate,
    /// The assets that this request has tried. Empty in a dry run.
    pub rows: Vec<RowOutcome>,
    /// Repeat the request with this cursor until the cursor is null.
    pub next_cursor: Option<String>,
    /// After a binding dry run: the value to send with each following request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
}

impl RowAction {
    pub const fn generates(self) -> bool {
        matches!(self, Self::New | Self::Changed | Self::Retry)
    }
}

impl BatchSummary {
    pub fn new(batch: &Batch, expected_end: Option<UnixMs>) -> Self {
        Self {
            id: batch.id,
            name: batch.name.clone(),
            sheets: batch.sheets.clone(),
            created_at: timestamp(batch.created),
            created_by: batch.created_by.clone(),
            assets: batch.counts.total(),
            counts: batch.counts,
            cost: batch.cost,
            expected_end: expected_end.map(timestamp),
            cancelled_by: batch.cancelled_by.clone(),
            run: batch.run,
            revision: batch.revision,
        }
    }
}

impl AssetBody {
    pub fn version(&self, number: u32) -> Option<&VersionBody> {
        self.versions.iter().find(|version| version.number == number)
    }

    pub fn current_version(&self) -> Option<&VersionBody> {
        self.version(self.current?)
    }
}

impl From<&Asset> for AssetBody {
    fn from(asset: &Asset) -> Self {
        let mut versions: Vec<VersionBody> = asset.versions.iter().map(VersionBody::from).collect();
        versions.sort_by_key(|version| version.number);
        Self {
            id: asset.id,
            batch: asset.id.batch,
            name: asset.name.clone(),
            file: asset.file.clone(),
            position: asset.position,
            status: asset.status(),
            current: asset.current().map(|version| version.number),
            versions,
            mesh: asset.mesh,
            cost: asset.cost,
            removed: asset.is_removed,
            revision: asset.revision,
        }
    }
}

impl From<&Version> for VersionBody {
    fn from(version: &Version) -> Self {
        Self {
            number: version.number,
            task: version.task.to_string(),
            status: version.own_status(),
            prompt: version.prompt.clone(),
            result: version.result,
            hotkey: version.hotkey.clone(),
            failure: version.failure.clone(),
            result_pending: version.is_awaited,
            reused: version.is_reused,
            shared: version.is_shared,
            cost: version.cost,
            created_at: timestamp(version.created),
            created_by: version.created_by.clone(),
        }
    }
}
