//! A streaming parser for the body of a `SubmitResults`.
//!
//! The body is one JSON object with up to 48 MiB of base64 inside, its fields in any order. [`SubmissionScanner`] reads
//! it in chunks, returns the decoded results of each chunk, keeps a few short fields and skips the rest. It needs a few
//! hundred bytes of memory, whatever the input (IN-1).
//!
//! It accepts what a JSON parser accepts, with these exceptions: a known field may occur only once and must have its
//! type, the nesting depth is limited, and surrogates must come in pairs. Skipped strings are not checked to be UTF-8.

mod base64_stream;
mod fields;
mod lexer;

use sn17_core::ss58;

pub use lexer::SubmissionScanner;

use crate::dendrite::{HeaderError, VerifiedDendrite};

/// Size limits of one body.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ScanLimits {
    /// Maximum size of the whole body in bytes, by default 48 MiB.
    pub body_bytes_max: u64,
    /// Maximum size of a submission's splat file in bytes, after base64 is decoded; by default 32 MiB.
    pub results_bytes_max: u64,
}

impl Default for ScanLimits {
    fn default() -> Self {
        Self { body_bytes_max: 48 << 20, results_bytes_max: 32 << 20 }
    }
}

/// The fields of a submission other than its results.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SubmissionFields {
    /// The task's id: `task_id`, or the id of the deprecated `task` if that is empty. Any text of up to 64 bytes.
    pub task_id: String,
    /// Size of the decoded results in bytes.
    pub results_len: u64,
    /// `data_format`; the only known value is `ply`.
    pub data_format: String,
    /// `data_ver`, reserved by the protocol.
    pub data_ver: i64,
    /// `compression`; the only known value is 2.
    pub compression: i64,
    /// Nanoseconds since the epoch on the miner's clock; the consent's signature covers it.
    pub submit_time: i64,
    /// Signature of the licence consent, as sent, for [`verify_submission`](crate::consent::verify_submission).
    pub signature: String,
    /// The hotkey in the body's `dendrite` object; not signed.
    pub body_hotkey: Option<String>,
}

impl SubmissionFields {
    /// Whether the results are empty: the miner returns the task without a result (SB-2).
    pub const fn is_empty(&self) -> bool {
        self.results_len == 0
    }

    /// Checks that the body names no other hotkey than the signed headers (AU-1).
    ///
    /// # Errors
    /// [`HeaderError::ForeignBodyHotkey`] when it does.
    pub fn check_hotkey(&self, caller: &VerifiedDendrite) -> Result<(), HeaderError> {
        check_body_hotkey(self.body_hotkey.as_deref(), caller)
    }
}

/// Checks a hotkey found in a body, if any, against the signed headers.
pub(crate) fn check_body_hotkey(
    body_hotkey: Option<&str>,
    caller: &VerifiedDendrite,
) -> Result<(), HeaderError> {
    match body_hotkey {
        Some(address) if ss58::decode(address) != Ok(caller.hotkey()) => Err(HeaderError::ForeignBodyHotkey),
        Some(_) | None => Ok(()),
    }
}

/// Why a body is not a valid submission.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ScanError {
    /// The bytes are not JSON.
    #[error("malformed JSON at byte {offset}: {reason}")]
    Malformed {
        /// Bytes before the offending string or byte.
        offset: u64,
        /// What is wrong there.
        reason: &'static str,
    },
    /// The body ends early.
    #[error("malformed JSON: the body ends too early")]
    Truncated,
    /// Arrays and objects are nested deeper than 32 levels.
    #[error("malformed JSON: nested deeper than 32 levels")]
    TooDeep,
    /// A field occurs twice.
    #[error("field `{0}` occurs twice")]
    Duplicate(&'static str),
    /// A required field is absent.
    #[error("field `{0}` is missing")]
    Missing(&'static str),
    /// A field has another type than the protocol's.
    #[error("field `{0}` has the wrong type")]
    WrongType(&'static str),
    /// A field is longer than allowed.
    #[error("field `{0}` is too long")]
    TooLong(&'static str),
    /// The results are not padded base64 in the standard alphabet.
    #[error(
        "field `results` is not base64, padded and without `b'…'`: in Python send `b64encode(file).decode()`"
    )]
    InvalidResults,
    /// The results are larger than allowed.
    #[error("results are larger than {bytes_max} bytes")]
    ResultsTooLarge {
        /// Maximum size in bytes.
        bytes_max: u64,
    },
    /// The body is larger than allowed.
    #[error("body is larger than {bytes_max} bytes")]
    BodyTooLarge {
        /// Maximum size in bytes.
        bytes_max: u64,
    },
}

impl ScanError {
    /// The HTTP status of the answer: 413 if something is too large, else 400.
    pub const fn status(&self) -> u16 {
        match self {
            Self::ResultsTooLarge { .. } | Self::BodyTooLarge { .. } => 413,
            Self::Malformed { .. }
            | Self::Truncated
            | Self::TooDeep
            | Self::Duplicate(_)
            | Self::Missing(_)
            | Self::WrongType(_)
            | Self::TooLong(_)
            | Self::InvalidResults => 400,
        }
    }
}
