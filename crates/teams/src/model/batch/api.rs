//! The requests of `/v1/batches`. The server and sn17's clients share these types.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::model::asset::MeshSettings;
use crate::model::asset::field::{Digests, Field};
use crate::model::batch::receipt::Receipt;
use crate::model::id::{AssetId, BatchId};
use crate::model::task::call_limit::CallLimit;

/// Maximum number of rows in a list.
pub const LIST_ROWS_MAX: usize = 10_000;
/// Maximum size of a list as JSON. Lambda accepts no larger request.
pub const LIST_BYTES_MAX: u64 = 5 << 20;
/// Maximum number of rows in one submission. A submission must finish within one invocation of a function.
pub const SUBMITTED_ROWS_MAX: usize = 25;
/// Maximum number of batches that a plan request names for its output folder.
pub const FOLDER_BATCHES_MAX: usize = 8;

/// A whole list, to be compared with the team's batches.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct PlanRequest {
    /// The list's name, such as its file name without the extension. A new batch gets this name.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub name: String,
    #[cfg_attr(feature = "openapi", schema(min_items = 1, max_items = 10000))]
    pub rows: Vec<ListRow>,
    /// The sheet of a workbook that the rows are from.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(max_length = 200))]
    pub sheet: Option<String>,
    /// The workbook's other sheets, whose batches the list does not continue.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub other_sheets: Vec<String>,
    #[serde(default)]
    pub defaults: RowDefaults,
    /// The batch that the list continues. By default, the server finds the batch by the list's rows.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>, pattern = "^[0-9a-f]{16}$"))]
    pub batch: Option<BatchId>,
    /// The batch that this client last used for the list. Ignored if the rows have little in common with that batch.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>, pattern = "^[0-9a-f]{16}$"))]
    pub previous_batch: Option<BatchId>,
    /// The batches that have files in the client's output folder, or that other lists have last used from that folder.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(value_type = Vec<String>, max_items = 8))]
    pub folder_batches: Vec<BatchId>,
    /// Asks for a plan that its submission cannot exceed, with a `limit` on the paid calls and a `receipt` for each row.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub binding: bool,
    /// With `binding`: the receipts of the list's last submission to `previous_batch`, in the order of their rows.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(value_type = Vec<String>))]
    pub receipts: Vec<Receipt>,
    /// With `binding`: resolves conflicts in favour of the list.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub overwrite: bool,
    /// The rows are only a part of the list, so an absent row has been neither renamed nor dropped.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub partial: bool,
    /// The list has no column for images. A row's prompt then does not replace the image of the row's asset.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keeps_images: bool,
    /// The list's hidden or unusable rows, each with at least its name or prompt. These rows only keep their assets from being
    /// renamed, edited or dropped.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub omitted: Vec<ListRow>,
    /// Starts a new batch, even if the list resembles an existing batch.
    #[serde(default)]
    pub new_batch: bool,
    /// Returns the plan without creating the batch.
    #[serde(default)]
    pub dry_run: bool,
}

/// The settings for all rows. Changing them generates nothing again that the batch already has.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, deny_unknown_fields)]
pub struct RowDefaults {
    /// The number of results for each row. A row that names generators gets one result from each of them.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 255))]
    pub results: Option<u8>,
    pub seed: Option<i64>,
    pub generators: Vec<String>,
    /// Added to each row's own tags.
    pub tags: Vec<String>,
    /// Generator options, as for a single task.
    #[cfg_attr(feature = "openapi", schema(value_type = Object))]
    pub options: BTreeMap<String, Value>,
    /// How long each task may wait for a generator.
    pub queue_secs: Option<u64>,
}

/// One row of a list. A row for a new asset needs a `prompt`, an `image` or an `image_sha256`, and any other row at least a
/// `name`. A field that is absent or empty leaves the asset's value unchanged.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, deny_unknown_fields)]
pub struct ListRow {
    /// The row's line in its file, for messages. Defaults to the row's position, counted from 1.
    pub line: u32,
    /// The asset's name. Defaults to the prompt.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// Ignored if the row has an image.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub prompt: Option<String>,
    /// An HTTPS URL, or the image in base64.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub image: Option<String>,
    /// The SHA-256 hash of the image file. With the hash, a plan needs no `image`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub image_sha256: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub tags: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub seed: Option<i64>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub generators: Vec<String>,
    /// Generator options, as for a single task.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[cfg_attr(feature = "openapi", schema(value_type = Object))]
    pub options: BTreeMap<String, Value>,
    pub mesh: MeshSettings,
    /// The fields whose cells are empty, and which the row therefore clears.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub clear: Vec<Field>,
    /// An existing task that was generated for this row. If the row is new, the row adopts the task instead of paying again.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub task: Option<String>,
    /// The file name, without an extension, for a new asset. Defaults to the row's name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// Does not retry the row if its task has failed or was cancelled.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub keep_failure: bool,
    /// Generates the row again if its task was deleted.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub remake_deleted: bool,
}

/// A row as a plan returns it. Submit the row unchanged, except that you add the `image` if the row has `image_sha256`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct RowSubmission {
    #[cfg_attr(feature = "openapi", schema(value_type = String, pattern = "^[0-9a-f]{16}-[0-9a-f]{16}$"))]
    pub asset: AssetId,
    /// The asset's highest version number when the plan was made. Prevents a second retry of the same failure.
    pub last_version: u32,
    /// Whether the plan's estimate includes the row. Any other row is rejected if it turns out to need a new task.
    pub may_generate: bool,
    pub row: ListRow,
    /// The edits that a binding plan has shown. The row is rejected if it turns out to make another edit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>))]
    pub edits: Option<Digests>,
    /// The paid calls that a binding plan has reserved for the row.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub calls: u32,
    /// The number of the waiting version that the row orders again with other `defaults`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaces: Option<u32>,
    /// Whether the row adds an asset to the batch of another list.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub addition: bool,
}

/// Limits the paid calls of the tasks that one plan creates. Each task has its row's `calls`, and all share `retries`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = PlanLimit))]
#[serde(deny_unknown_fields)]
pub struct Limit {
    /// Identifies the plan.
    pub id: u32,
    /// The paid calls for repeating failed jobs. A client may change this number.
    pub retries: u32,
    /// The batch's `revision` in the plan. A retry leaves out the assets that have changed since.
    pub revision: u64,
}

/// Some of the rows of a plan.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct SubmitRequest {
    /// The batch's `run` in the plan. The request is rejected if somebody has cancelled the batch since.
    pub run: u32,
    #[serde(default)]
    pub defaults: RowDefaults,
    #[cfg_attr(feature = "openapi", schema(min_items = 1, max_items = 25))]
    pub rows: Vec<RowSubmission>,
    /// The `limit` of a binding plan. Without a limit, a generator repeats failed jobs by its own rules.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
}

/// How a batch is cancelled.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, deny_unknown_fields)]
pub struct CancelRequest {
    /// Also cancels the tasks that generators are working on. By default those tasks finish, because they may be paid for.
    pub running: bool,
}

/// How a batch's failed and cancelled assets are retried.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, deny_unknown_fields)]
pub struct RetryRequest {
    /// Returns the estimate without creating a task.
    pub dry_run: bool,
    /// `next_cursor` of the previous response.
    pub cursor: Option<String>,
    /// With `dry_run`: asks for a `limit`, whose retries the estimate includes.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub binding: bool,
    /// The `limit` of a binding dry run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
}

impl ListRow {
    /// Whether the row says what to generate.
    pub const fn has_content(&self) -> bool {
        self.prompt.is_some() || self.image.is_some() || self.image_sha256.is_some()
    }
}

impl RowSubmission {
    /// A submission that no plan binds.
    pub const fn new(asset: AssetId, last_version: u32, may_generate: bool, row: ListRow) -> Self {
        Self {
            asset,
            last_version,
            may_generate,
            row,
            edits: None,
            calls: 0,
            replaces: None,
            addition: false,
        }
    }
}

impl Limit {
    /// The limit for one task, for which the plan has reserved `calls`.
    pub const fn for_task(self, batch: BatchId, run: u32, calls: u32) -> CallLimit {
        CallLimit { reserved: calls, grants: Vec::new(), batch, run, plan: self.id, allowance: self.retries }
    }
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
const fn is_zero(number: &u32) -> bool {
    *number == 0
}
