//! The generators that a client can choose from, and what they cost.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The generators of an on-demand network, best first. A competition lists none.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct GeneratorList {
    /// One for each miner.
    pub generators: Vec<Generator>,
    /// The default and maximum number of results per task.
    pub results_max: u8,
}

/// A generator that a client can select.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Generator {
    /// The name to use in a task's `miners`.
    pub name: String,
    /// The generator's hotkey.
    pub hotkey: String,
    /// `ready`, `working`, `paused` or `away`.
    pub state: String,
    /// Why the generator is paused.
    pub cause: Option<String>,
    /// The generator's rating.
    pub rating: f64,
    /// The median time per object in seconds. Null before the first object.
    pub median_secs: Option<f64>,
    /// The number of paid calls for a text task: 0 if the generator is free, null if it accepts no text prompts.
    pub text_calls: Option<u32>,
    /// The number of paid calls for an image task: 0 if the generator is free, null if it accepts no images.
    pub image_calls: Option<u32>,
    /// The price of a call in US dollars, if the operator has given one.
    pub usd_per_call: Option<f64>,
    /// The cost of one text task. Absent if the generator has no list prices, in which case each call costs `usd_per_call`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub text_cost: Option<Cost>,
    /// The cost of one image task. Absent if the generator has no list prices.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub image_cost: Option<Cost>,
    /// The maximum number of paid calls per day. Absent if there is no limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub daily_calls: Option<u32>,
    /// How much of `daily_calls` is used up on the current UTC day. Absent if no call is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub calls_today: Option<u32>,
    /// The number of jobs that the generator runs at once. Absent if the generator runs one job at a time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub concurrency: Option<u32>,
    /// The named views that the generator can use. Absent if the generator takes only one image.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub views: Vec<String>,
    /// The options that a task can set for this generator, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub options: BTreeMap<String, GeneratorOption>,
}

/// An option that a generator declares.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct GeneratorOption {
    /// `boolean`, `integer`, `number` or `string`.
    #[serde(rename = "type")]
    pub kind: String,
    /// What the option does.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub description: String,
    /// The smallest allowed number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub minimum: Option<f64>,
    /// The largest allowed number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub maximum: Option<f64>,
    /// The allowed values. Absent if any value of the type is allowed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub choices: Vec<serde_json::Value>,
}

/// An estimate by the operator's prices and the services' list prices. The service's bill may differ.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Cost {
    /// The number of paid calls.
    pub calls: u64,
    /// The cost of the calls with a known price, in US dollars. Null if no call has a price.
    pub usd: Option<f64>,
    /// The calls that `usd` leaves out, because they have no price. Absent if `usd` covers all calls, or is null.
    #[serde(default, skip_serializing_if = "crate::v1::is_zero")]
    pub unpriced_calls: u64,
}
