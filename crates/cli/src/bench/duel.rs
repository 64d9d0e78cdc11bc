//! The comparison of two objects for one prompt, as a report keeps it.

use serde::{Deserialize, Serialize};
use sn17_core::glicko::Outcome;

/// How one prompt's objects compare. The report's own generator is on the left.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Duel {
    pub(super) prompt_key: String,
    /// None if the judge's answer could not be used.
    pub(super) outcome: Option<Outcome>,
    pub(super) reason: String,
}

/// What an outcome means for the report's own generator.
pub(super) const fn name(outcome: Option<Outcome>) -> &'static str {
    match outcome {
        Some(Outcome::Left) => "better",
        Some(Outcome::Draw) => "equal",
        Some(Outcome::Right) => "worse",
        None => "undecided",
    }
}
