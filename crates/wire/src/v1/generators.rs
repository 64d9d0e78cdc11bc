//! The generators that a client can choose from, and what they cost.

use serde::{Deserialize, Serialize};

/// The miners of a network on demand, the best first. A competition lists none.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct GeneratorList {
    /// One for each miner.
    pub generators: Vec<Generator>,
    /// The number of miners that make a task which names no number of results. It is also the largest.
    pub results_max: u8,
}

/// A miner, as a client chooses it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Generator {
    /// What a task's `miners` calls it.
    pub name: String,
    /// Its address.
    pub hotkey: String,
    /// `ready`, `working`, `paused` or `away`.
    pub state: String,
    /// Why it is paused.
    pub cause: Option<String>,
    /// Its rating.
    pub rating: f64,
    /// Its median time for an object; none before its first.
    pub median_secs: Option<f64>,
    /// The paid calls that it makes for a text: 0 if it is free, none if it takes no texts.
    pub text_calls: Option<u32>,
    /// The same for a picture.
    pub image_calls: Option<u32>,
    /// The price of a call in US dollars, if the operator has given one.
    pub usd_per_call: Option<f64>,
}

/// An estimate by the operator's prices. The service's bill may differ.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Cost {
    /// The number of paid calls.
    pub calls: u64,
    /// What those with a price have cost, in US dollars; none if none had one.
    pub usd: Option<f64>,
}
