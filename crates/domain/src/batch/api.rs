//! The requests of `/v1/batches`. The server and sn17's clients share these types.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::asset::id::{AssetId, BatchId};
use crate::asset::model::MeshSettings;

/// Maximum number of rows in a list.
pub const LIST_ROWS_MAX: usize = 10_000;
/// Maximum size of a list as JSON. Lambda accepts no larger request.
pub const LIST_BYTES_MAX: u64 = 5 << 20;
/// Maximum number of rows in one submission. A submission must finish within one invocation of a function.
pub const SUBMITTED_ROWS_MAX: usize = 25;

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
    /// Starts a new batch, even if the list resembles an existing batch.
    #[serde(default)]
    pub new_batch: bool,
    /// Returns the plan without creating the batch.
    #[serde(default)]
    pub dry_run: bool,
}

/// The settings for all rows. They apply only to new tasks, so changing them generates nothing again.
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

/// One row of a list. A row needs a `prompt`, an `image` or an `image_sha256`.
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
}
