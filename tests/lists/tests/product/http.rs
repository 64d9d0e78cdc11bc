//! HTTP requests with any headers and body, which the harness's client does not offer.

use std::fmt::Write as _;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

/// Only catches a hang.
pub(crate) const READ_LIMIT: Duration = Duration::from_secs(300);

pub(crate) struct Response {
    head: String,
    body: Vec<u8>,
}

impl Response {
    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        header(&self.head, name)
    }

    pub(crate) fn json(&self) -> Result<Value> {
        Ok(serde_json::from_slice(&self.body)?)
    }
}

pub(crate) fn header<'a>(head: &'a str, name: &str) -> Option<&'a str> {
    let mut headers = head.lines().filter_map(|line| line.split_once(": "));
    headers.find(|(found, _)| found.eq_ignore_ascii_case(name)).map(|(_, value)| value)
}

/// `line` is the method and the path. Fails unless the status is a success.
pub(crate) fn send(address: &str, line: &str, headers: &[(&str, String)], body: &[u8]) -> Result<Response> {
    // With HTTP/1.0, the response's body is never chunked.
    let mut head = format!("{line} HTTP/1.0\r\nhost: {address}\r\ncontent-length: {}\r\n", body.len());
    for (name, value) in headers {
        write!(head, "{name}: {value}\r\n")?;
    }
    let mut bytes = exchange(address, &[head.as_bytes(), b"\r\n", body].concat())?;
    let head_length =
        bytes.windows(4).position(|bytes| bytes == b"\r\n\r\n").context("the response is cut off")?;
    let body = bytes.split_off(head_length + 4);
    let head = String::from_utf8(bytes)?;
    let status = head.split(' ').nth(1).unwrap_or_default();
    ensure!(status.starts_with('2'), "{line}: {status}: {}", String::from_utf8_lossy(&body));
    Ok(Response { head, body })
}

/// Sends a request after which the server closes the connection, and returns the whole response.
pub(crate) fn exchange(address: &str, request: &[u8]) -> Result<Vec<u8>> {
    let mut stream = TcpStream::connect(address)?;
    stream.set_read_timeout(Some(READ_LIMIT))?;
    stream.write_all(request)?;
    let mut response = Vec::new();
    stream.read_to_end(&mut response)?;
    Ok(response)
}
