//! People's choices among a task's results, and the ratings that follow from them.

use serde::{Deserialize, Deserializer, Serialize, de};

/// What somebody thinks of a task's results.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum ChoiceVerdict {
    /// One is the best.
    Prefer,
    /// They are equally good.
    Equal,
    /// None is of use.
    Neither,
}

/// A vote on a task's results. It replaces the key's earlier vote.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ChoiceRequest {
    /// The voter's verdict.
    pub verdict: ChoiceVerdict,
    /// With `prefer`: the result's `hotkey`, or its generator's name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub miner: Option<String>,
    /// Whether names and scores were hidden from the person.
    #[serde(default)]
    pub blind: bool,
    /// The number of results that the voter has seen, so that a later result does not count as a loser. Defaults to all
    /// results.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "results_seen")]
    pub seen: Option<usize>,
}

/// Takes `2.0` for 2, as JSON Schema does.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "a huge count saturates, and means all"
)]
fn results_seen<'de, D: Deserializer<'de>>(json: D) -> Result<Option<usize>, D::Error> {
    let Some(number) = Option::<f64>::deserialize(json)? else { return Ok(None) };
    let is_count = number >= 0.0 && number.fract() == 0.0;
    if !is_count {
        return Err(de::Error::custom("`seen` must be a whole number of results, such as 2"));
    }
    Ok(Some(number as usize))
}

/// A vote on a task's results.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ChoiceBody {
    /// The owner of the API key that voted.
    pub by: String,
    /// Whether the requesting key cast this vote.
    pub mine: bool,
    /// The voter's verdict.
    pub verdict: ChoiceVerdict,
    /// The hotkey of the preferred result.
    pub hotkey: Option<String>,
    /// Whether names and scores were hidden from the person.
    pub blind: bool,
    /// When the vote was cast.
    pub at: String,
    /// The hotkeys of the results that came too late to be compared.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unseen: Vec<String>,
}

/// The sum of all choices, on the leaderboard of a network on demand.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PeoplesChoices {
    /// Their number.
    pub choices: u64,
    /// How many of them prefer a result.
    pub preferences: u64,
    /// How many of those prefer the judge's best.
    pub agreed: u64,
    /// Whether people's ratings decide who gets a task.
    pub decides: bool,
    /// The pairs of today's miners that people have compared.
    pub pairs: Vec<HeadToHead>,
}

/// How people have compared two miners.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct HeadToHead {
    /// The hotkey of one.
    pub first: String,
    /// That of the other.
    pub second: String,
    /// How often the first was preferred.
    pub first_wins: u64,
    /// How often the second was.
    pub second_wins: u64,
    /// The number of choices `equal` and `neither`.
    pub ties: u64,
}

/// How much people like the objects that a miner has delivered.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PeoplesRating {
    /// On the scale of the judge's rating.
    pub rating: f64,
    /// Half the width of its interval, by default that of 95 %.
    pub margin: f64,
    /// The hotkeys of the miners that people's choices cannot yet tell from this one.
    pub level_with: Vec<String>,
    /// The number of other miners' results that one of its own was preferred to.
    pub wins: u64,
    /// How often another was preferred.
    pub losses: u64,
    /// The number of other miners' results that one of its own has tied with.
    pub ties: u64,
}

impl ChoiceRequest {
    /// The request of these parts.
    #[must_use]
    pub const fn new(verdict: ChoiceVerdict, miner: Option<String>, blind: bool) -> Self {
        Self { verdict, miner, blind, seen: None }
    }
}
