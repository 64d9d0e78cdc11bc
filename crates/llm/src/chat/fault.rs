//! Why one try of a call has failed, and what the caller is told.

use std::time::Duration;

use reqwest::StatusCode;
use serde::Deserialize;
use serde_json::Value;

use crate::client::without_mark;
use crate::gate::Busy;
use crate::parameters::Parameter;
use crate::reasoning::is_about_token_limit;

/// Seconds to wait if an endpoint refuses because of its rate limit and does not say for how long: such limits are
/// usually per minute.
const THROTTLED_SECS: u64 = 60;
pub(super) const STILL_REASONING: &str = "the response was cut off while the model was reasoning: reduce its reasoning \
                               effort with --judge-extra-body, or with --extra-body for prompts";

/// Why there is no completion.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ChatError {
    /// The endpoint answered, but not with one complete answer of a model. Another call may succeed; the model's
    /// configuration may be at fault.
    #[error("{0}")]
    Invalid(String),
    /// Nothing takes the connection, or the server says that its model is not there yet. No model has seen the question.
    #[error("{0}")]
    Away(String),
    /// The endpoint does not answer in time, or fails.
    #[error("{0}")]
    Unavailable(String),
    /// The endpoint refuses such requests: the key is wrong, the model unknown, or a picture too large. Another call
    /// will not succeed.
    #[error("{0}")]
    Refused(String),
    /// The endpoint asked to slow down, too many calls are in flight, or the day's tokens are used up.
    #[error("{reason}")]
    Throttled {
        /// Seconds to wait before the next call.
        retry_after_secs: u64,
        reason: String,
    },
}

pub(super) enum Fault {
    /// The reply is complete but unusable.
    Unusable { tokens: u64, reason: String },
    /// The chain of thought left too few tokens for the answer.
    StillReasoning { tokens: u64 },
    /// There is no connection.
    Unreachable(String),
    /// The time is up.
    Late(Duration),
    /// The connection broke before the reply was complete.
    Lost(String),
    /// The endpoint answered with an error.
    Status {
        status: StatusCode,
        code: Option<String>,
        /// The server's explanation, redacted.
        message: Option<String>,
        retry_after: Option<Duration>,
        /// Parameters that the endpoint does not accept.
        refused: Vec<Parameter>,
        /// Whether a model may have worked on the request, so that the provider may charge for it.
        may_be_charged: bool,
    },
}

/// The fields of an error reply that are used. [`crate::server_message`] reads the message.
#[derive(Deserialize)]
struct ErrorReply {
    error: Option<ErrorDetail>,
    #[serde(default)]
    choices: Vec<FailedChoice>,
}

#[derive(Deserialize)]
struct FailedChoice {
    error: Option<ErrorDetail>,
}

#[derive(Deserialize)]
pub(super) struct ErrorDetail {
    /// Usually a word. llama.cpp's server and gateways send a number, which repeats the HTTP status.
    pub(super) code: Option<Value>,
    pub(super) r#type: Option<String>,
}

/// Finds the error in a reply's body, if there is one.
pub(super) fn error_in(reply: &[u8]) -> Option<ErrorDetail> {
    let ErrorReply { error, choices } = serde_json::from_slice(without_mark(reply)).ok()?;
    error.or_else(|| choices.into_iter().find_map(|choice| choice.error))
}

impl ErrorDetail {
    /// The HTTP status that an error inside a reply with status 200 stands for. An error without a status of its own
    /// means that the model behind a gateway has failed.
    pub(super) fn status(&self) -> StatusCode {
        let code = self.code.as_ref().and_then(Value::as_u64).and_then(|code| u16::try_from(code).ok());
        let status = code.and_then(|code| StatusCode::from_u16(code).ok());
        status.filter(|status| status.as_u16() >= 400).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
    }
}

impl Fault {
    /// Whether another try may succeed.
    pub(super) fn is_passing(&self) -> bool {
        match self {
            Self::Unusable { .. } | Self::StillReasoning { .. } | Self::Late(_) => false,
            Self::Unreachable(_) | Self::Lost(_) => true,
            Self::Status { status, .. } => {
                matches!(*status, StatusCode::REQUEST_TIMEOUT | StatusCode::TOO_MANY_REQUESTS)
                    || status.is_server_error()
            }
        }
    }

    pub(super) fn is_limit_refused(&self) -> bool {
        let Self::Status { status, message: Some(message), .. } = self else { return false };
        matches!(*status, StatusCode::BAD_REQUEST | StatusCode::UNPROCESSABLE_ENTITY)
            && is_about_token_limit(message)
    }

    pub(super) fn refused(&self) -> &[Parameter] {
        match self {
            Self::Unusable { .. }
            | Self::StillReasoning { .. }
            | Self::Unreachable(_)
            | Self::Late(_)
            | Self::Lost(_) => &[],
            Self::Status { refused, .. } => refused,
        }
    }

    pub(super) const fn retry_after(&self) -> Option<Duration> {
        match self {
            Self::Unusable { .. }
            | Self::StillReasoning { .. }
            | Self::Unreachable(_)
            | Self::Late(_)
            | Self::Lost(_) => None,
            Self::Status { retry_after, .. } => *retry_after,
        }
    }

    pub(super) fn into_error(self) -> ChatError {
        let is_passing = self.is_passing();
        match self {
            Self::Unusable { reason, .. } => ChatError::Invalid(reason),
            Self::StillReasoning { .. } => ChatError::Invalid(STILL_REASONING.to_owned()),
            Self::Unreachable(reason) => ChatError::Away(reason),
            Self::Late(within) => {
                ChatError::Unavailable(format!("the model did not respond within {within:?}"))
            }
            Self::Lost(reason) => ChatError::Unavailable(reason),
            Self::Status { status, code, message, retry_after, .. } => {
                let code = code.map(|code| format!(" ({code})")).unwrap_or_default();
                let message = message.map(|message| format!(": {message}")).unwrap_or_default();
                let reason = format!("the endpoint responded with {}{code}{message}", status.as_u16());
                if status == StatusCode::TOO_MANY_REQUESTS {
                    let retry_after_secs = retry_after.map_or(THROTTLED_SECS, |wait| wait.as_secs().max(1));
                    return ChatError::Throttled { retry_after_secs, reason };
                }
                // A server that loads its model, or a proxy in front of one that restarts.
                if matches!(status, StatusCode::BAD_GATEWAY | StatusCode::SERVICE_UNAVAILABLE) {
                    return ChatError::Away(reason);
                }
                if is_passing { ChatError::Unavailable(reason) } else { ChatError::Refused(reason) }
            }
        }
    }
}

impl From<Busy> for ChatError {
    fn from(busy: Busy) -> Self {
        match busy {
            Busy::InFlight => Self::Throttled {
                retry_after_secs: 1,
                reason: "the limit on concurrent calls is reached".to_owned(),
            },
            Busy::Paced(wait) => Self::Throttled {
                retry_after_secs: wait.as_secs() + u64::from(wait.subsec_nanos() > 0),
                reason: "the limit on calls per minute is reached, or the endpoint asked for a pause"
                    .to_owned(),
            },
        }
    }
}
