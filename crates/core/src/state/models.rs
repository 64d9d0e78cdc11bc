//! The sets of models that scores are made by.

use serde::{Deserialize, Serialize};

/// The set of models that a score was made by. Scores of different sets cannot be compared.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ModelSet {
    /// The networks of the original validator.
    #[default]
    Original,
    /// Made-up weights, whose scores say nothing about quality.
    Synthetic,
    /// Openly licensed networks.
    Open,
    /// An operator's own networks.
    Other,
}

impl ModelSet {
    /// Its name, as in JSON.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Original => "original",
            Self::Synthetic => "synthetic",
            Self::Open => "open",
            Self::Other => "other",
        }
    }

    /// The set of a score that is only known to be synthetic or not. Other networks say no more.
    pub const fn known_by(synthetic: bool) -> Self {
        if synthetic { Self::Synthetic } else { Self::Original }
    }
}
