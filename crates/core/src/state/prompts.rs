//! The state of the prompt collector as it is stored.

use serde::{Deserialize, Serialize};

use crate::UnixMs;

/// The state of the collector.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PromptShelf {
    /// The blobs of submissions that are not merged into a batch yet, at most
    /// [`SUBMISSIONS_MAX`](crate::prompts::shelf::SUBMISSIONS_MAX), oldest first.
    pub submitted: Vec<String>,
    /// The batch that is served.
    pub current: Option<PromptBatch>,
    /// The batch served before, which clients may still be reading.
    pub previous: Option<PromptBatch>,
}

/// A batch of prompts, stored in several blobs (pages) of one folder.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PromptBatch {
    /// The common prefix of the blobs' names.
    pub folder: String,
    /// When the batch was created.
    pub made: UnixMs,
    /// Number of prompts.
    pub prompts: u32,
    /// Number of pages.
    pub pages: u32,
}
