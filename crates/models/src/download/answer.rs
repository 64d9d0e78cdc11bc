//! What a server's answer means for a download.

use std::error::Error;
use std::time::Duration;

use reqwest::header::{CONTENT_RANGE, CONTENT_TYPE, HeaderName, RETRY_AFTER};
use reqwest::{Response, StatusCode, Url};

use super::{DownloadError, Remote};

/// What the body of an answer is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Body {
    /// The rest of the file, as asked for.
    Rest,
    Whole,
    /// Neither. The file has to be asked for from its start.
    Useless,
}

/// Finds out what the answer to a request for a file from byte `from` on has.
pub(super) fn body_of(response: &Response, file: &Remote, from: u64) -> Result<Body, DownloadError> {
    let (host, name) = (host_of(response.url()), file.name.to_string());
    let status = response.status();
    let code = status.as_u16();
    match status {
        StatusCode::OK => whole(response, file).map(|()| Body::Whole),
        StatusCode::PARTIAL_CONTENT | StatusCode::RANGE_NOT_SATISFIABLE => {
            let (start, length) = content_range(response);
            check_length(response, file, length)?;
            let is_rest = status == StatusCode::PARTIAL_CONTENT && start == Some(from);
            Ok(if is_rest { Body::Rest } else { Body::Useless })
        }
        StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => {
            Err(DownloadError::Refused { host, name, status: code })
        }
        StatusCode::NOT_FOUND | StatusCode::GONE => Err(DownloadError::Missing { host, name, status: code }),
        StatusCode::PROXY_AUTHENTICATION_REQUIRED => Err(DownloadError::Proxy),
        StatusCode::NETWORK_AUTHENTICATION_REQUIRED => Err(DownloadError::WebPage(name)),
        StatusCode::TOO_MANY_REQUESTS => {
            let wait = header(response, &RETRY_AFTER).and_then(|seconds| seconds.parse().ok());
            Err(DownloadError::TooManyRequests { host, wait: wait.map(Duration::from_secs) })
        }
        _ => Err(DownloadError::Status { host, status: code }),
    }
}

/// Checks that the body can be the whole file.
fn whole(response: &Response, file: &Remote) -> Result<(), DownloadError> {
    let length = response.content_length();
    let is_page = header(response, &CONTENT_TYPE).is_some_and(|kind| kind.starts_with("text/html"));
    if is_page && length != Some(file.bytes) {
        return Err(DownloadError::WebPage(file.name.to_string()));
    }
    check_length(response, file, length)
}

fn check_length(response: &Response, file: &Remote, length: Option<u64>) -> Result<(), DownloadError> {
    match length {
        Some(found) if found != file.bytes => Err(DownloadError::Length {
            host: host_of(response.url()),
            name: file.name.to_string(),
            expected: file.bytes,
            found,
        }),
        Some(_) | None => Ok(()),
    }
}

/// The first byte of the body and the length of the whole file, from `bytes 5-9/10` or `bytes */10`.
fn content_range(response: &Response) -> (Option<u64>, Option<u64>) {
    let range = header(response, &CONTENT_RANGE).and_then(|range| range.strip_prefix("bytes "));
    let Some((part, length)) = range.and_then(|range| range.split_once('/')) else { return (None, None) };
    let start = part.split_once('-').and_then(|(start, _)| start.parse().ok());
    (start, length.parse().ok())
}

fn header<'a>(response: &'a Response, name: &HeaderName) -> Option<&'a str> {
    response.headers().get(name)?.to_str().ok()
}

/// The error for a request that got no answer, or for a body that broke off.
pub(super) fn failure(error: &reqwest::Error, url: &Url) -> DownloadError {
    let host = host_of(error.url().unwrap_or(url));
    let causes = std::iter::successors(Some(error as &dyn Error), |cause| Error::source(*cause));
    let last = causes.last().map(ToString::to_string).unwrap_or_default();
    // The type of this error is not public.
    if last.ends_with("proxy authorization required") {
        return DownloadError::Proxy;
    }
    let cause = if error.is_timeout() { "it takes too long to answer".to_owned() } else { last };
    let is_unanswered = error.is_request() && error.is_timeout();
    if error.is_connect() || is_unanswered {
        return DownloadError::Unreachable { host, cause };
    }
    DownloadError::Interrupted { host, cause }
}

/// The server's name and port. The rest of a URL may hold a password.
pub(super) fn host_of(url: &Url) -> String {
    let host = url.host_str().unwrap_or_default();
    url.port().map_or_else(|| host.to_owned(), |port| format!("{host}:{port}"))
}
