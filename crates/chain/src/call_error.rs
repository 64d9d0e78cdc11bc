//! Why a call of a node has failed.

use std::error::Error as _;

use jsonrpsee::core::ClientError;
use jsonrpsee::types::ErrorObject;

/// Maximum length of a node's error message that is kept, in characters.
const REASON_CHARS_MAX: usize = 200;

/// Why a node did not answer a request.
#[derive(Debug, thiserror::Error)]
#[error("{method}: {reason}")]
pub struct CallError {
    pub method: &'static str,
    pub reason: CallReason,
}

/// Why a request to a node failed.
#[derive(Debug, thiserror::Error)]
pub enum CallReason {
    /// The node refused the request.
    #[error("rejected with code {code}: {message}")]
    Refused { code: i32, message: String },
    /// It did not answer in time.
    #[error("timeout")]
    Late,
    /// The connection failed, the status was not 200, the answer was too long, or it was not JSON-RPC.
    #[error("{0}")]
    Failed(String),
}

pub(crate) fn reason(error: &ClientError) -> CallReason {
    if let ClientError::Call(object) = error {
        return refused(object);
    }
    if matches!(error, ClientError::RequestTimeout) {
        return CallReason::Late;
    }
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(error) = cause {
        text = format!("{text}: {error}");
        cause = error.source();
    }
    CallReason::Failed(shortened(&text))
}

/// The reason that a node gives for refusing a question.
pub(crate) fn refused(error: &ErrorObject<'_>) -> CallReason {
    CallReason::Refused { code: error.code(), message: shortened(error.message()) }
}

/// Makes an untrusted text safe to log: short, and on one line.
pub(crate) fn shortened(text: &str) -> String {
    text.chars().filter(|character| !character.is_control()).take(REASON_CHARS_MAX).collect()
}
