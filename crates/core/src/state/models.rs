//! The sets of models that scores are made by.

use serde::{Deserialize, Serialize};

use super::{Duel, Entry, Item, Submission, SubmissionState, Task};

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

    /// The set of a score that is only known to be synthetic or not. Release 0.1 and other networks say no more.
    pub const fn known_by(synthetic: bool) -> Self {
        if synthetic { Self::Synthetic } else { Self::Original }
    }
}

impl Item {
    /// Names the models of synthetic scores in an item that release 0.1 wrote as JSON. It says only that they are synthetic,
    /// so [`ModelSet::default`] was read for each.
    #[must_use]
    pub fn with_models_named(mut self) -> Self {
        let name = |synthetic: bool, models: &mut ModelSet| {
            if synthetic {
                *models = ModelSet::Synthetic;
            }
        };
        match &mut self {
            Self::Task(Task { results, .. }) => {
                for result in results {
                    name(result.synthetic, &mut result.models);
                }
            }
            Self::Submission(Submission { state, .. }) => {
                if let SubmissionState::Accepted(verdict)
                | SubmissionState::Rejected { verdict: Some(verdict), .. } = state
                {
                    name(verdict.synthetic, &mut verdict.models);
                }
            }
            Self::Duel(Duel { left, right, .. }) => {
                for side in [left, right] {
                    if let Entry::Delivered { synthetic, models, .. } = &mut side.entry {
                        name(*synthetic, models);
                    }
                }
            }
            Self::Session(_)
            | Self::Record(_)
            | Self::ApiKey(_)
            | Self::Roster(_)
            | Self::History(_)
            | Self::Matchmaker(_)
            | Self::Leaderboard(_)
            | Self::Prompts(_)
            | Self::Borrowed(_)
            | Self::Cluster(_)
            | Self::Request(_)
            | Self::Share(_)
            | Self::Storage(_)
            | Self::Verdicts(_)
            | Self::Thumbnail(_) => {}
        }
        self
    }
}
