//! The error that every port returns.

use sn17_core::record::CorruptRecord;

/// An error from a port.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{kind}: {message}")]
pub struct PortError {
    /// The kind of error, for callers to match on.
    pub kind: PortErrorKind,
    /// Details for logs, including what was being accessed.
    pub message: String,
}

/// Kinds of port errors, for callers to match on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PortErrorKind {
    /// Concurrent writers kept changing the same items until the retries ran out.
    #[error("conflict")]
    Conflict,
    /// The thing asked for does not exist.
    #[error("not found")]
    NotFound,
    /// Too much at once; try again later.
    #[error("throttled")]
    Throttled,
    /// The store cannot be reached or has stopped.
    #[error("unavailable")]
    Unavailable,
    /// Stored data cannot be read, or a decision exceeded the ledger's limits.
    #[error("corrupt")]
    Corrupt,
}

impl PortError {
    pub fn new(kind: PortErrorKind, message: impl Into<String>) -> Self {
        Self { kind, message: message.into() }
    }
}

/// The result of a port call.
pub type PortResult<T> = Result<T, PortError>;

impl From<CorruptRecord> for PortError {
    fn from(error: CorruptRecord) -> Self {
        Self::new(PortErrorKind::Corrupt, error.to_string())
    }
}
