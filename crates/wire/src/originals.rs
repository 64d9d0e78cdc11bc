//! How a miner sends its generator's own mesh. `docs/reference/protocol.md` describes the exchange.

use serde::{Deserialize, Serialize};

/// The header of a submission that announces an original, by its size in bytes.
pub const BYTES_HEADER: &str = "x-sn17-original-bytes";
/// The header with the secret that allows the upload: in the submission's answer, and in requests to `/originals/{task}`.
/// A miner may propose one with its submission, so that it can save the ticket first.
pub const TICKET_HEADER: &str = "x-sn17-ticket";

/// The answer to `POST /originals/{task}`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "next", rename_all = "snake_case")]
#[non_exhaustive]
pub enum Next {
    /// The splat is being scored, or the mesh checked: ask again.
    Wait,
    /// `PUT` the file with `if-none-match: *`, and ask again.
    Upload {
        /// A presigned URL; none for the address that was asked.
        url: Option<String>,
    },
    /// The client is offered the mesh.
    Done,
}

/// Maximum size of an original.
pub const BYTES_MAX: u64 = 256 << 20;

/// How long a miner has for the upload, in seconds. In a competition, clients stop waiting this long after the task's end.
pub const WITHIN_SECS: u32 = 600;
