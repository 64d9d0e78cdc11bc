//! What is kept of a miner's verdicts for some weeks.

use serde::{Deserialize, Serialize};

use super::{SubmissionState, TaskKind};
use crate::UnixMs;

/// Consecutive verdicts of one miner, which are numbered from 0.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct VerdictPage {
    /// The number of the first one: a multiple of [`PAGE_VERDICTS`](crate::verdicts::PAGE_VERDICTS).
    pub first: u64,
    /// The oldest first.
    pub verdicts: Vec<PastVerdict>,
    /// How many thumbnails the miner has had up to here: of accepted results, and of refused ones.
    pub thumbnails: [u64; 2],
}

/// What became of a submission.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PastVerdict {
    /// When it was settled.
    pub at: UnixMs,
    /// The kind of task.
    pub kind: TaskKind,
    /// None for a picture, and for whatever a client has asked for.
    pub prompt: Option<String>,
    /// The submission's final state.
    pub state: SubmissionState,
    /// Seconds from its receipt to the end of the cooldown that it caused.
    pub cooldown_secs: u64,
    /// The version of the rules that it was settled by.
    pub rules: u64,
    /// Its place in the count of [`VerdictPage::thumbnails`], if it got one.
    pub thumbnail: Option<u64>,
}

/// A small picture of a result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Thumbnail {
    /// The number of its verdict.
    pub verdict: u64,
    /// The file, in base64.
    pub webp: String,
}
