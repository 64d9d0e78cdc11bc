//! What a run and its rows know about their batch.

use sn17_domain::asset::AssetId;
use sn17_domain::batch::api::{PlanRequest, RowSubmission};
use sn17_domain::batch::responses::{AssetBody, BatchSummary, RowAction};
use tokio::time::Instant;

/// What a run knows about its batch.
#[derive(Debug, Default)]
pub(super) struct Batch {
    /// `None` until the batch is created.
    pub(super) summary: Option<BatchSummary>,
    pub(super) request: PlanRequest,
    /// The index of the item for each row of the request.
    pub(super) places: Vec<usize>,
    /// The batch's `run` in the plan. A cancellation changes the batch's `run`.
    pub(super) run: u32,
    /// The revision up to which the assets have been read.
    pub(super) revision: u64,
    pub(super) unlisted: Vec<String>,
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
    /// Set until the row's version is selected, if the user has changed the row back to that version.
    pub(super) is_reverted: bool,
    /// The failed task that has turned out to have no rejected result to save.
    pub(super) empty_task: Option<String>,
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
            is_reverted: false,
            empty_task: None,
        }
    }

    /// Whether the network does not match the row yet.
    pub(super) const fn is_pending(&self) -> bool {
        self.submission.is_some() || self.is_reverted
    }
}
