//! What a run and its rows know about their batch.

use sn17_teams::model::batch::api::{Limit, PlanRequest, RowSubmission};
use sn17_teams::model::batch::patch::Change;
use sn17_teams::model::batch::receipt::Receipt;
use sn17_teams::model::batch::responses::{AssetBody, BatchSummary, DroppedRow, RowAction};
use sn17_teams::model::id::AssetId;
use tokio::time::Instant;

/// What a run knows about its batch.
#[derive(Debug, Default)]
pub(super) struct Batch {
    /// `None` until the batch is created.
    pub(super) summary: Option<BatchSummary>,
    /// The batch of which the list may or may not be a correction.
    pub(super) may_correct: Option<BatchSummary>,
    pub(super) request: PlanRequest,
    /// The index of the item for each row of the request.
    pub(super) places: Vec<usize>,
    /// The batch's `run` in the plan. A cancellation changes the batch's `run`.
    pub(super) run: u32,
    /// The revision up to which the assets have been read.
    pub(super) revision: u64,
    pub(super) unlisted: Vec<String>,
    /// The rows whose assets are yet to be removed.
    pub(super) dropped: Vec<DroppedRow>,
    /// The receipts of the list's rows that the plan does not have.
    pub(super) kept_receipts: Vec<Receipt>,
    /// `None` if the batch is downloaded without a list.
    pub(super) limit: Option<Limit>,
    /// Whether the network has created the batch and knows the list's sheet.
    pub(super) is_opened: bool,
    /// When the expected end was last printed.
    pub(super) told_end_at: Option<Instant>,
}

/// Connects a row with its asset.
#[derive(Debug)]
pub(super) struct AssetLink {
    pub(super) id: AssetId,
    /// `None` until the asset is created.
    pub(super) body: Option<AssetBody>,
    /// `None` if the batch is downloaded without a list.
    pub(super) action: Option<RowAction>,
    /// The number of the version that the row describes.
    pub(super) version: Option<u32>,
    /// What the server has said about the row.
    pub(super) message: Option<String>,
    /// Set until the network has accepted the row.
    pub(super) submission: Option<RowSubmission>,
    pub(super) changes: Vec<Change>,
    /// What the journal records once the network has accepted the row. `None` for a rejected row.
    pub(super) receipt: Option<Receipt>,
    /// The failed task whose rejected results this run has already saved or found missing.
    pub(super) examined_task: Option<String>,
}

impl AssetLink {
    pub(super) const fn new(id: AssetId, body: Option<AssetBody>) -> Self {
        Self {
            id,
            body,
            action: None,
            version: None,
            message: None,
            submission: None,
            changes: Vec::new(),
            receipt: None,
            examined_task: None,
        }
    }

    /// Whether the network does not match the row yet.
    pub(super) const fn is_pending(&self) -> bool {
        self.submission.is_some()
    }
}
