//! A mock service's requests and responses, including responses that break the connection.

use std::io;

use serde_json::{Value, json};
use sn17_test_support::mock_server::{Asked, answer};
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;

pub(super) struct Request {
    /// The method and the path, such as `POST /generate/`.
    pub(super) line: String,
    pub(super) body: Vec<u8>,
    /// `null` if the body is not JSON.
    pub(super) json: Value,
    headers: String,
}

impl Request {
    pub(super) fn new(Asked { line, headers, body }: Asked) -> Self {
        Self { line, json: serde_json::from_slice(&body).unwrap_or_default(), body, headers }
    }

    /// The header's value in lower case.
    pub(super) fn header(&self, name: &str) -> Option<&str> {
        self.headers.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "))
    }

    /// The URL of a path on the same server.
    pub(super) fn url(&self, path: &str) -> String {
        format!("http://{}{path}", self.header("host").unwrap())
    }
}

pub(super) struct Response {
    pub(super) status: u16,
    pub(super) body: Vec<u8>,
}

impl Response {
    pub(super) fn ok(body: impl Into<Vec<u8>>) -> Self {
        Self { status: 200, body: body.into() }
    }

    pub(super) fn json(body: Value) -> Self {
        Self::ok(body.to_string())
    }

    pub(super) fn error(status: u16, message: &str) -> Self {
        Self { status, ..Self::json(json!({ "error": message })) }
    }
}

/// What happens on the connection after a request.
pub(super) enum Transfer {
    Complete(Response),
    /// The connection closes halfway through the announced body.
    Interrupted(Response),
    Reset,
    /// Nothing is sent until the client disconnects.
    Stalled,
}

impl Transfer {
    pub(super) async fn perform(self, mut stream: TcpStream) -> io::Result<()> {
        match self {
            Self::Complete(Response { status, body }) => stream.write_all(&answer(status, "", &body)).await,
            Self::Interrupted(Response { status, body }) => {
                let bytes = answer(status, "", &body);
                stream.write_all(&bytes[..bytes.len() - body.len() / 2]).await
            }
            Self::Reset => stream.set_zero_linger(),
            Self::Stalled => tokio::io::copy(&mut stream, &mut tokio::io::sink()).await.map(drop),
        }
    }
}
