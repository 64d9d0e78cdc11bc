//! The kinds of failure.

use std::fmt;

use super::http::{Response, Transfer};

/// An error that the miner cannot recognise by its wording.
pub const UNKNOWN_ERROR: &str = "the flange has become unmoored";
const STATUSES: [u16; 14] = [302, 400, 401, 402, 403, 404, 408, 409, 410, 422, 429, 500, 502, 503];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// This status, with an error in JSON.
    Status(u16),
    /// Status 200, with an error in JSON.
    ErrorText,
    /// Status 200, with a proxy's web page.
    Html,
    /// The service reports in its own format that the job has failed.
    JobFailed,
    Empty,
    /// Half of the body, with a matching `Content-Length`.
    Truncated,
    /// Half of the body, with the whole body's `Content-Length`.
    Interrupted,
    Reset,
    Hang,
    /// The miner gets `SIGKILL` during the request, and is restarted.
    Kill,
    /// The request is carried out, but its response waits for [`MockService::release_response`](super::MockService::release_response).
    /// The failure matrix sends `SIGTERM` meanwhile.
    Stop,
    /// The service deletes the job that the request is about.
    Deleted,
}

impl Fault {
    pub fn all() -> impl Iterator<Item = Self> {
        let bodies = [Self::ErrorText, Self::Html, Self::JobFailed, Self::Empty, Self::Truncated];
        let connections = [Self::Interrupted, Self::Reset, Self::Hang, Self::Kill, Self::Stop];
        STATUSES.into_iter().map(Self::Status).chain(bodies).chain(connections).chain([Self::Deleted])
    }

    /// Whether the miner cannot tell if the request has taken effect. The mock assumes the worst: it carries the request out.
    pub fn loses_response(self) -> bool {
        match self {
            Self::Status(status) => matches!(status, 408 | 409 | 500 | 502),
            Self::ErrorText | Self::JobFailed | Self::Stop | Self::Deleted => false,
            Self::Html | Self::Empty | Self::Truncated | Self::Interrupted => true,
            Self::Reset | Self::Hang | Self::Kill => true,
        }
    }

    /// Replaces or damages the response of `handle`, which is not called if the fault is a refusal.
    pub(super) fn apply(self, handle: impl FnOnce() -> Response) -> Transfer {
        let is_handled =
            self.loses_response() || matches!(self, Self::JobFailed | Self::Stop | Self::Deleted);
        let mut response = if is_handled { handle() } else { Response::error(200, UNKNOWN_ERROR) };
        match self {
            Self::Status(status) => Transfer::Complete(Response::error(status, UNKNOWN_ERROR)),
            Self::ErrorText | Self::JobFailed | Self::Stop | Self::Deleted => Transfer::Complete(response),
            Self::Html => Transfer::Complete(Response::ok(format!("<html>{UNKNOWN_ERROR}</html>"))),
            Self::Empty => Transfer::Complete(Response::ok("")),
            Self::Truncated => {
                response.body.truncate(response.body.len() / 2);
                Transfer::Complete(response)
            }
            Self::Interrupted => Transfer::Interrupted(response),
            Self::Reset => Transfer::Reset,
            Self::Hang | Self::Kill => Transfer::Stalled,
        }
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Status(status) => return status.fmt(formatter),
            Self::ErrorText => "error-text",
            Self::Html => "html",
            Self::JobFailed => "job-failed",
            Self::Empty => "empty",
            Self::Truncated => "truncated",
            Self::Interrupted => "interrupted",
            Self::Reset => "reset",
            Self::Hang => "hang",
            Self::Kill => "kill",
            Self::Stop => "stop",
            Self::Deleted => "deleted",
        })
    }
}
