//! The judge that a data folder notes.

use clap::ValueEnum;

/// Who compares results.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum JudgeChoice {
    /// The networks that score: agreement with the prompt first, then quality.
    BuiltIn,
    /// The vision model at --judge-url.
    Model,
    /// Nobody: there are no duels, and ratings do not change.
    None,
}
