//! The HTTP client for an endpoint.

use std::error::Error;
use std::time::Duration;

use reqwest::header::{AUTHORIZATION, CONTENT_TYPE, HeaderMap, HeaderValue};
use reqwest::{Client, Url};
use secrecy::SecretString;

use crate::api_key;
use crate::endpoint::{EndpointError, is_loopback};

/// Time limit for connecting. An answer may take minutes, but a server that is there takes the connection at once.
const CONNECTED_WITHIN: Duration = Duration::from_secs(15);

/// A client that sends JSON with this key to one URL. It follows no redirects, so that the key goes nowhere else, and uses
/// no proxy for this machine.
pub fn of(url: &Url, api_key: Option<&SecretString>) -> Result<Client, EndpointError> {
    let mut headers = HeaderMap::from_iter([(CONTENT_TYPE, HeaderValue::from_static("application/json"))]);
    if let Some(key) = api_key {
        headers.insert(AUTHORIZATION, api_key::header(key)?);
    }
    let mut builder =
        sn17_outbound::client_builder().default_headers(headers).connect_timeout(CONNECTED_WITHIN);
    if is_loopback(url) {
        builder = builder.no_proxy();
    }
    builder.build().map_err(|error| EndpointError::Client(with_sources(&error)))
}

/// JSON without the byte-order mark that some servers put before it.
pub(crate) fn without_mark(json: &[u8]) -> &[u8] {
    json.strip_prefix(b"\xef\xbb\xbf").unwrap_or(json)
}

/// Formats an error with its causes, which reqwest's `Display` leaves out.
pub fn with_sources(error: &dyn Error) -> String {
    let mut words = error.to_string();
    let mut source = error.source();
    while let Some(cause) = source {
        words.push_str(": ");
        words.push_str(&cause.to_string());
        source = cause.source();
    }
    words
}
