//! Requests over HTTP/3, one after the other on a connection that is kept. They cost this side more than HTTP/1.1, which no
//! figure counts.

use std::net::SocketAddr;

use anyhow::Context as _;
use axum::http::{HeaderMap, Request};
use bytes::{Buf as _, Bytes};
use h3::client::SendRequest;
use h3_quinn::OpenStreams;
use quinn::Endpoint;
use tokio::task::JoinHandle;

pub(super) struct Http3 {
    requests: SendRequest<OpenStreams, Bytes>,
    driver: JoinHandle<()>,
}

impl Drop for Http3 {
    fn drop(&mut self) {
        self.driver.abort();
    }
}

impl Http3 {
    pub(super) async fn connect(endpoint: &Endpoint, address: SocketAddr) -> anyhow::Result<Self> {
        let connection = endpoint.connect(address, "localhost")?.await?;
        let (mut driver, requests) = h3::client::new(h3_quinn::Connection::new(connection)).await?;
        let driver = tokio::spawn(async move {
            driver.wait_idle().await;
        });
        Ok(Self { requests, driver })
    }

    /// Sends a request, given as the bytes of HTTP/1.1. Writes the answer into `buffer`, in the same form, and returns the
    /// length of its head.
    pub(super) async fn exchange(&mut self, request: &[u8], buffer: &mut Vec<u8>) -> anyhow::Result<usize> {
        let (request, body) = read(request)?;
        let mut stream = self.requests.send_request(request).await?;
        if !body.is_empty() {
            stream.send_data(body).await?;
        }
        // This fails if the server has answered without reading the end of the request.
        let _ = stream.finish().await;
        let response = stream.recv_response().await?;
        buffer.clear();
        buffer.extend_from_slice(format!("HTTP/1.1 {}\r\n", response.status()).as_bytes());
        write_headers(response.headers(), buffer);
        let head_bytes = buffer.len();
        while let Some(mut data) = stream.recv_data().await? {
            while data.has_remaining() {
                let piece = data.chunk();
                buffer.extend_from_slice(piece);
                data.advance(piece.len());
            }
        }
        Ok(head_bytes)
    }
}

fn read(request: &[u8]) -> anyhow::Result<(Request<()>, Bytes)> {
    let end = request.windows(4).position(|window| window == b"\r\n\r\n").context("a request has no end")?;
    let mut lines = str::from_utf8(&request[..end])?.lines();
    let mut words = lines.next().unwrap_or_default().split(' ');
    let (method, path) = (words.next().unwrap_or_default(), words.next().unwrap_or_default());
    let mut built = Request::builder().method(method).uri(format!("https://localhost{path}"));
    for (name, value) in lines.filter_map(|line| line.split_once(": ")).filter(|(name, _)| *name != "host") {
        built = built.header(name, value);
    }
    Ok((built.body(())?, Bytes::copy_from_slice(&request[end + 4..])))
}

fn write_headers(headers: &HeaderMap, buffer: &mut Vec<u8>) {
    for (name, value) in headers {
        buffer.extend_from_slice(name.as_str().as_bytes());
        buffer.extend_from_slice(b": ");
        buffer.extend_from_slice(value.as_bytes());
        buffer.extend_from_slice(b"\r\n");
    }
    buffer.extend_from_slice(b"\r\n");
}
