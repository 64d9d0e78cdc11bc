//! What a server's answer means for a download.

use std::error::Error;
use std::time::{Duration, SystemTime};

use reqwest::header::{CONTENT_RANGE, CONTENT_TYPE, HeaderMap, HeaderName};
use reqwest::{Response, StatusCode, Url};

use super::hub::{Address, has_user};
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
pub(super) fn body_of(
    response: &Response,
    address: &Address,
    file: &Remote,
    from: u64,
) -> Result<Body, DownloadError> {
    let (host, name) = (host_of(response.url()), file.name.to_string());
    let status = response.status();
    let (code, wait) = (status.as_u16(), asked_pause(response.headers(), SystemTime::now()));
    match status {
        StatusCode::OK => whole(response, file).map(|()| Body::Whole),
        StatusCode::PARTIAL_CONTENT | StatusCode::RANGE_NOT_SATISFIABLE => {
            let (start, length) = content_range(response);
            check_length(response, file, length)?;
            let is_rest = status == StatusCode::PARTIAL_CONTENT && start == Some(from);
            Ok(if is_rest { Body::Rest } else { Body::Useless })
        }
        StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => Err(DownloadError::Refused {
            host,
            name,
            status: code,
            advice: against_refusal(address, response.url()),
        }),
        StatusCode::NOT_FOUND | StatusCode::GONE => Err(DownloadError::Missing { host, name, status: code }),
        StatusCode::PROXY_AUTHENTICATION_REQUIRED => Err(DownloadError::Proxy),
        StatusCode::NETWORK_AUTHENTICATION_REQUIRED => Err(DownloadError::WebPage(name)),
        StatusCode::TOO_MANY_REQUESTS => Err(DownloadError::TooManyRequests { host, wait }),
        _ => Err(DownloadError::Status { host, status: code, wait }),
    }
}

/// The pause that a server asks for: the longer one of `Retry-After` and `RateLimit`.
pub(super) fn asked_pause(headers: &HeaderMap, now: SystemTime) -> Option<Duration> {
    // Such as `"resolvers";r=0;t=55`: of that limit no request remains, and it is counted anew in 55 seconds.
    let limits = headers.get_all("ratelimit").iter().filter_map(|value| value.to_str().ok());
    let resets = limits.flat_map(|limits| limits.split(',')).filter_map(|limit| {
        let number = |name: &str| -> Option<u64> {
            limit.split(';').find_map(|part| part.trim().strip_prefix(name)?.parse().ok())
        };
        number("t=").filter(|_| number("r=").is_none_or(|remaining| remaining == 0))
    });
    resets.chain(sn17_outbound::retry_after_secs(headers, now)).max().map(Duration::from_secs)
}

/// Checks that the body can be the whole file.
fn whole(response: &Response, file: &Remote) -> Result<(), DownloadError> {
    let length = response.content_length();
    let is_page = header(response, &CONTENT_TYPE).is_some_and(|kind| kind.starts_with("text/html"));
    if is_page && length != Some(file.published_bytes()) {
        return Err(DownloadError::WebPage(file.name.to_string()));
    }
    check_length(response, file, length)
}

fn check_length(response: &Response, file: &Remote, length: Option<u64>) -> Result<(), DownloadError> {
    match length {
        Some(found) if found != file.published_bytes() => Err(DownloadError::Length {
            host: host_of(response.url()),
            name: file.name.to_string(),
            expected: file.published_bytes(),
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
pub(super) fn failure(error: reqwest::Error, url: &Url) -> DownloadError {
    let (host, error) = (host_of(url), error.without_url());
    let causes = std::iter::successors(Some(&error as &dyn Error), |cause| Error::source(*cause));
    let last = causes.last().map(ToString::to_string).unwrap_or_default();
    // The type of this error is not public.
    if last.ends_with("proxy authorization required") {
        return DownloadError::Proxy;
    }
    let cause = if error.is_timeout() { "it takes too long to respond".to_owned() } else { last };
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

/// What helps against a refusal by the server at `refuser`, for a file that was asked for at `address`.
fn against_refusal(address: &Address, refuser: &Url) -> &'static str {
    if refuser.origin() != address.url.origin() {
        "if a proxy blocks this host, allow it there, or name a mirror in HF_ENDPOINT"
    } else if has_user(&address.url) {
        "check the user and the password in HF_ENDPOINT"
    } else if address.token.is_some() {
        "check the token in HF_TOKEN, or unset HF_TOKEN; if a proxy blocks the file, name a mirror in HF_ENDPOINT"
    } else {
        "if it requires a token, set HF_TOKEN; if a proxy blocks it, name a mirror in HF_ENDPOINT"
    }
}
