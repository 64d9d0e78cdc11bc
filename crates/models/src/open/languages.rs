//! The languages that `SigLIP` reads. docs/reference/measurements.md has the recognition rates.

use sn17_score::language::{Languages, Listed};

use super::head;

/// Those in which nine of ten honest objects or more agree with their prompt, given the allowance.
const CODES: [&str; 12] = ["ar", "de", "es", "fr", "it", "ja", "ko", "nl", "pl", "pt", "ru", "zh"];
/// An object's alignment in these is lower by about this than in English.
const ALLOWANCE: f64 = 0.2;

pub(super) fn listed() -> Languages {
    Languages::Listed(Listed {
        codes: CODES.map(str::to_owned).into(),
        allowance: ALLOWANCE,
        unknown: head::parse(include_str!("trained/unknown-texts.json")),
    })
}
