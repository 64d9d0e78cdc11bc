//! A splat that a miner uploads to the bucket, because it is too large for a request. `docs/reference/protocol.md` describes the exchange.

use std::num::NonZeroU64;

use crate::TaskId;
use crate::policy::SubmissionRules;

/// In the response to `GET /v1/rules`: the maximum size of a staged splat in bytes.
pub const STAGED_BYTES_MAX_HEADER: &str = "x-sn17-staged-bytes-max";
/// In a submission: `TASK BYTES SHA256`.
pub const STAGED_SPLAT_HEADER: &str = "x-sn17-staged-splat";
/// In the response to that submission: the URL to upload to, or [`NO_UPLOAD`].
pub const UPLOAD_HEADER: &str = "x-sn17-upload";
pub const NO_UPLOAD: &str = "none";

/// Room for the other fields of a submission, which take about 1 KiB.
const ENVELOPE_BYTES: u64 = 16 << 10;

/// What a miner declares about its staged splat.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StagedSplat {
    /// Not sent in the body, where a server that ignores the header would take it as skipping the task.
    pub task: TaskId,
    pub bytes: NonZeroU64,
    pub sha256: [u8; 32],
}

/// The size of the largest splat that a submission can carry in base64 under these rules.
pub fn splat_bytes_max(rules: &SubmissionRules) -> u64 {
    rules.splat_bytes_max.min(rules.body_bytes_max.saturating_sub(ENVELOPE_BYTES) / 4 * 3)
}
