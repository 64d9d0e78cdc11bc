//! What becomes of a task's results besides downloads: webhooks, deliveries, sharing.

use serde::{Deserialize, Deserializer, Serialize, de};
use sn17_core::state::{Delivery, Shared, TaskState, Try};

use super::timestamp;

/// A task's webhook.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct WebhookState {
    /// The webhook's URL.
    pub url: String,
    /// The delivery attempts, oldest first.
    pub tries: Vec<TryBody>,
}

/// One request to the client's server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TryBody {
    /// When the attempt ended.
    pub at: String,
    /// The HTTP status of the response.
    pub status: Option<u16>,
    /// Why there was no response.
    pub error: Option<String>,
}

/// A file that goes to the client's own storage.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct DeliveryBody {
    /// The name of a file of the best result.
    pub file: String,
    /// The destination URL, without its signature.
    pub url: String,
    /// `pending`, `delivered` or `failed`.
    pub status: String,
    /// The latest attempt.
    pub last_try: Option<TryBody>,
}

/// Which result to make public.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ShareRequest {
    /// The result's number, as in the URLs of its files. Defaults to the best result.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 255))]
    #[serde(default, deserialize_with = "whole_number")]
    pub result: Option<u8>,
}

/// JSON has one kind of number: `2.0` is 2.
fn whole_number<'de, D: Deserializer<'de>>(json: D) -> Result<Option<u8>, D::Error> {
    let number = Option::<f64>::deserialize(json)?.map(|number| number.to_string().parse());
    number.transpose().map_err(|_| de::Error::custom("`result` must be a whole number from 1 to 255"))
}

/// A task's public result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SharedResult {
    /// The URL of the result's public page.
    pub url: String,
    /// The result's number, as in the URLs of its files.
    pub result: u16,
}

/// The links of a public result. The URLs are absolute, and need no API key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ShareBody {
    /// The URL of the result's page.
    pub url: String,
    /// HTML that embeds the result in another page.
    pub embed: String,
    /// The URL of the result's image.
    pub picture: String,
    /// A single HTML file that shows the result offline.
    pub download: String,
    /// When the links expire, unless the task is kept.
    pub expires_at: Option<String>,
}

/// What an API key keeps.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Storage {
    /// The bytes of its kept tasks.
    pub used_bytes: u64,
    /// The storage limit in bytes.
    pub limit_bytes: u64,
}

impl TryBody {
    pub(super) fn of(Try { at, answer }: &Try) -> Self {
        Self { at: timestamp(*at), status: answer.clone().ok(), error: answer.clone().err() }
    }
}

impl DeliveryBody {
    pub(super) fn of(delivery: &Delivery, state: &TaskState) -> Self {
        let is_over = delivery.is_over || state.failure().is_some();
        let status = if delivery.has_arrived() {
            "delivered"
        } else if is_over {
            "failed"
        } else {
            "pending"
        };
        Self {
            file: delivery.file.clone(),
            url: delivery.place().to_owned(),
            status: status.to_owned(),
            last_try: delivery.tried.as_ref().map(TryBody::of),
        }
    }
}

impl SharedResult {
    pub(super) fn of(shared: Shared) -> Self {
        Self { url: format!("/s/{}", shared.name), result: u16::from(shared.result) + 1 }
    }
}
