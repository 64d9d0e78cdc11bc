//! The judge that a data folder notes.

use clap::ValueEnum;

/// Who compares results.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum JudgeChoice {
    /// Compare results with the scoring models: first by how well they match the prompt, then by quality.
    BuiltIn,
    /// Compare results with the vision model at --judge-url.
    Model,
    /// Disable judging: no duels are held, and ratings do not change.
    None,
}
