//! The bodies of the API `/v1`. Times are texts of RFC 3339 in UTC. New fields may be added to what is sent.

mod choices;
mod create;
#[cfg(feature = "openapi")]
mod description;
mod extras;
mod generators;
mod library;
mod meshes;
mod options;
mod problem;
mod reply;
mod task;
mod waiting;
mod warning;

use serde::{Deserialize, Serialize};
use sn17_core::UnixMs;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

pub use choices::{ChoiceBody, ChoiceRequest, ChoiceVerdict, HeadToHead, PeoplesChoices, PeoplesRating};
pub use create::{
    CreateTask, FieldError, ImageSource, chosen_seed, read_deliveries, read_results, wrong_view,
};
#[cfg(feature = "openapi")]
pub use description::{BatchBody, CreateTaskBody, CreateTaskForm, TaskEvent};
pub use extras::{DeliveryBody, ShareBody, ShareRequest, SharedResult, Storage, TryBody, WebhookState};
pub use generators::{Cost, Generator, GeneratorList, GeneratorOption};
pub use library::LibraryState;
pub use library::read_day;
pub use meshes::{Meshes, Original};
pub use options::TaskOptions;
pub use problem::{Problem, ProblemKind, WrongField};
pub use reply::{BatchItem, BatchReply, RefusedResult, TaskPage, TaskReply};
pub use task::{Comparison, Measured, Pictures, RESULT_PICTURES, Splats, Status, TaskResult, read_status};
pub use waiting::{MinerState, Waiting};
pub use warning::Warning;

/// An API key's limits and usage.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Usage {
    /// The API key.
    pub key: UsedKey,
    /// The limits on the number of tasks.
    pub limits: Vec<Limit>,
    /// The limit on the size of kept results.
    #[serde(default)]
    pub storage: Option<Storage>,
    /// The secret that signs the webhooks of its tasks (Standard Webhooks).
    pub webhook_secret: String,
    /// The key's team, if it is in one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub team: Option<String>,
    /// On-demand networks only.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = LibraryState))]
    pub library: Option<LibraryState>,
    /// What the key's tasks have cost so far, if one has had a paid call.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Cost))]
    pub cost: Option<Cost>,
    /// The longest side, in pixels, of the images that miners get. Absent if the limit is the default of 1024.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub image_pixels_max: Option<u32>,
    /// The size, in bytes, of the images that miners get. Absent if the limit is the default of 2 MiB.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub image_bytes_max: Option<usize>,
}

/// The body of the webhook that is sent when a task has ended.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct WebhookBody {
    /// `task.succeeded`, `task.failed` or `task.cancelled`.
    #[serde(rename = "type")]
    pub event: String,
    /// When the task ended.
    pub timestamp: String,
    /// The task.
    pub data: TaskReply,
}

impl WebhookBody {
    /// What has happened to a task.
    #[must_use]
    pub fn new(event: &str, task: TaskReply) -> Self {
        let timestamp = task.ended_at.clone().unwrap_or_default();
        Self { event: event.to_owned(), timestamp, data: task }
    }

    /// The body as JSON.
    #[must_use]
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("a task has no figure that JSON cannot write")
    }
}

/// An API key, without its secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct UsedKey {
    /// The name of its owner.
    pub owner: String,
    /// Its first characters.
    pub prefix: String,
}

/// A limit on the number of tasks in a period.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Limit {
    /// The period: `hour` or `day`, by the clock in UTC.
    pub name: String,
    /// The maximum number of tasks in the period. Null if there is no limit.
    pub limit: Option<u32>,
    /// The number of tasks so far. Null if there is no limit, because tasks are not counted then.
    pub used: Option<u32>,
    /// Seconds until the next period.
    pub resets_in_secs: u64,
}

/// An instant as text.
#[must_use]
pub fn timestamp(at: UnixMs) -> String {
    let secs = i64::try_from(at.secs()).unwrap_or(i64::MAX);
    let time = OffsetDateTime::from_unix_timestamp(secs).unwrap_or(OffsetDateTime::UNIX_EPOCH);
    time.format(&Rfc3339).unwrap_or_default()
}

/// For `skip_serializing_if`.
#[must_use]
pub const fn is_zero(count: &u64) -> bool {
    *count == 0
}
