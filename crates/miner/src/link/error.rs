//! The errors of a request to a validator.

use std::error::Error;

use sn17_outbound::OutboundError;
use sn17_program::failure::describe;
use sn17_program::proxy::{self, Proxy};
use sn17_wire::synapse::AnswerError;

/// Maximum size of a response. The largest response is a task with a base64 image, and no known network allows
/// images above 5 MB.
pub(super) const RESPONSE_BYTES_MAX: usize = 32 << 20;
/// Maximum number of characters that an error quotes from an unexpected response.
pub(super) const EXCERPT_CHARS_MAX: usize = 120;

#[derive(Debug, thiserror::Error)]
pub enum LinkError {
    /// The validator did not respond.
    #[error("the validator cannot be reached: {}{}", causes(.0), proxy::note(.1.as_ref()))]
    Unreachable(reqwest::Error, Option<Proxy>),
    /// The validator redirects to a URL that is not allowed, such as one in a private network.
    #[error("the validator redirects: {0}")]
    Redirected(OutboundError),
    /// The validator's response is too large.
    #[error("the validator's response has more than {RESPONSE_BYTES_MAX} bytes")]
    ResponseTooLarge,
    /// A web server or a proxy responded instead of the validator.
    #[error("the response is not from a validator: status {status} with {words}{}", proxy::note(.proxy.as_ref()))]
    Foreign {
        status: u16,
        /// An excerpt of the response body.
        words: String,
        /// The miner's outbound proxy, which may have sent the response.
        proxy: Option<Proxy>,
    },
    /// A splat that is too large for a request did not reach the validator's bucket.
    #[error("the upload to the validator's bucket failed: {0}")]
    Staging(String),
    /// The validator rejected the request, or the response cannot be parsed.
    #[error(transparent)]
    Answer(#[from] AnswerError),
}

impl LinkError {
    pub(crate) const fn is_too_large(&self) -> bool {
        matches!(
            self,
            Self::Foreign { status: 413, .. } | Self::Answer(AnswerError::Refused { status: 413, .. })
        )
    }

    /// Whether a connection was made and then broke.
    pub(crate) fn is_cut_off(&self) -> bool {
        matches!(self, Self::Unreachable(error, _) if !error.is_connect() && !error.is_timeout())
    }
}

/// Quotes the start of an unexpected response body, without HTML tags.
pub(crate) fn excerpt(body: &[u8]) -> String {
    let text = String::from_utf8_lossy(&body[..body.len().min(8 * EXCERPT_CHARS_MAX)]);
    let mut outside_tags = String::new();
    for part in text.split_inclusive('>') {
        outside_tags.push_str(part.split('<').next().unwrap_or_default());
        outside_tags.push(' ');
    }
    let words = outside_tags.split_whitespace().collect::<Vec<_>>().join(" ");
    match words.char_indices().nth(EXCERPT_CHARS_MAX) {
        Some((end, _)) => format!("\"{}…\"", &words[..end]),
        None if words.is_empty() => "no words".to_owned(),
        None => format!("\"{words}\""),
    }
}

/// The informative causes of an error, and its URL. The outermost error says only that a request failed.
fn causes(error: &reqwest::Error) -> String {
    let causes = std::iter::successors(error.source(), |cause| Error::source(*cause));
    let causes: Vec<String> = causes.map(ToString::to_string).collect();
    if causes.is_empty() {
        return error.to_string();
    }
    let reason = describe(&anyhow::Error::msg(causes.join(": ")));
    let url = error.url().map(|url| format!(" ({url})")).unwrap_or_default();
    format!("{reason}{url}")
}
