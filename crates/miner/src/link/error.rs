//! The errors of a request to a validator.

use std::error::Error;

use sn17_outbound::OutboundError;
use sn17_program::proxy::{self, Proxy};
use sn17_wire::synapse::AnswerError;

/// Maximum size of an answer. The largest one is a task with a picture in base64, and the largest picture of any
/// network known here has 5 MB.
pub(super) const ANSWER_BYTES_MAX: usize = 32 << 20;
/// Number of characters that an error shows of an answer that is no validator's.
pub(super) const SHOWN_MAX: usize = 120;

#[derive(Debug, thiserror::Error)]
pub enum LinkError {
    /// The validator did not answer.
    #[error("the validator cannot be reached: {}{}", causes(.0), proxy::note(.1.as_ref()))]
    Unreachable(reqwest::Error, Option<Proxy>),
    /// The validator redirects to a URL that is not allowed, such as one in a private network.
    #[error("the validator redirects: {0}")]
    Redirected(OutboundError),
    /// The validator's answer is too large.
    #[error("the validator's answer has more than {ANSWER_BYTES_MAX} bytes")]
    Endless,
    /// A web server or a proxy answered in the validator's place.
    #[error("no validator answers, but status {status} with {words}{}", proxy::note(.proxy.as_ref()))]
    Foreign {
        status: u16,
        /// The first words of the answer.
        words: String,
        /// The proxy on this side, which may have answered itself.
        proxy: Option<Proxy>,
    },
    /// The validator refused the request, or its answer cannot be read.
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

/// The first words of an answer that is no validator's, without the tags of a web page.
pub(crate) fn words_of(body: &[u8]) -> String {
    let text = String::from_utf8_lossy(&body[..body.len().min(8 * SHOWN_MAX)]);
    let mut outside_tags = String::new();
    for part in text.split_inclusive('>') {
        outside_tags.push_str(part.split('<').next().unwrap_or_default());
        outside_tags.push(' ');
    }
    let words = outside_tags.split_whitespace().collect::<Vec<_>>().join(" ");
    match words.char_indices().nth(SHOWN_MAX) {
        Some((end, _)) => format!("\"{}…\"", &words[..end]),
        None if words.is_empty() => "no words".to_owned(),
        None => format!("\"{words}\""),
    }
}

/// An error with all its causes. The outermost one says only that a request failed.
fn causes(error: &reqwest::Error) -> String {
    let causes = std::iter::successors(Some(error as &dyn Error), |cause| Error::source(*cause));
    causes.map(ToString::to_string).collect::<Vec<_>>().join(": ")
}
