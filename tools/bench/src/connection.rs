//! HTTP/1.1 for a load generator: requests are ready-made bytes, and an answer costs as little as can be.

mod http3;

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};

use crate::scratch::{Scratch, TLS_FOLDER};
use anyhow::Context as _;
use http3::Http3;
use quinn::crypto::rustls::QuicClientConfig;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, ServerName};
use serde_json::Value;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpSocket, TcpStream};
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

/// Room for an answer's headers and a small body.
const BUFFER_BYTES: usize = 16 << 10;

/// How to reach a server.
#[derive(Clone)]
pub(crate) enum Transport {
    Plain,
    Tls(TlsConnector),
    Http3(quinn::Endpoint),
}

/// A connection that is kept alive.
pub(crate) struct Connection {
    stream: Stream,
    buffer: Vec<u8>,
}

enum Stream {
    Plain(TcpStream),
    Tls(Box<TlsStream<TcpStream>>),
    Http3(Http3),
}

/// An answer with status 200.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Answer<'a> {
    pub(crate) head: &'a [u8],
    pub(crate) body: &'a [u8],
}

impl Transport {
    /// TLS that trusts the certificate which the network in `scratch` has made for itself.
    pub(crate) fn tls(scratch: &Scratch) -> anyhow::Result<Self> {
        Ok(Self::Tls(TlsConnector::from(Arc::new(client_config(scratch)?))))
    }

    /// HTTP/3 with the same trust. To be called within a runtime.
    pub(crate) fn http3(scratch: &Scratch) -> anyhow::Result<Self> {
        let mut config = client_config(scratch)?;
        config.alpn_protocols = vec![b"h3".to_vec()];
        let config = quinn::ClientConfig::new(Arc::new(QuicClientConfig::try_from(config)?));
        let mut endpoint = quinn::Endpoint::client(SocketAddr::from(([127, 0, 0, 1], 0)))?;
        endpoint.set_default_client_config(config);
        Ok(Self::Http3(endpoint))
    }

    pub(crate) async fn connect(&self, address: SocketAddr) -> anyhow::Result<Connection> {
        let stream = match self {
            Self::Plain => Stream::Plain(dial(address).await?),
            Self::Tls(connector) => {
                let name = ServerName::try_from("localhost").context("localhost is a name")?;
                Stream::Tls(Box::new(connector.connect(name, dial(address).await?).await?))
            }
            Self::Http3(endpoint) => Stream::Http3(Http3::connect(endpoint, address).await?),
        };
        Ok(Connection { stream, buffer: vec![0; BUFFER_BYTES] })
    }
}

/// What this side needs of TLS, whatever runs over it.
fn client_config(scratch: &Scratch) -> anyhow::Result<rustls::ClientConfig> {
    let certificate = scratch.path().join(TLS_FOLDER).join("certificate.pem");
    let mut roots = rustls::RootCertStore::empty();
    roots.add(CertificateDer::from_pem_file(certificate)?)?;
    #[expect(deprecated, reason = "the process's provider is meant")]
    let builder = rustls::ClientConfig::builder();
    Ok(builder.with_root_certificates(roots).with_no_client_auth())
}

async fn dial(address: SocketAddr) -> anyhow::Result<TcpStream> {
    static DIALLED: AtomicU8 = AtomicU8::new(0);
    let socket = TcpSocket::new_v4()?;
    // One address may not have all of a server's connections. Linux has the whole of 127.0.0.0/8, others need not.
    let _ = socket.bind(([127, 0, 1, DIALLED.fetch_add(1, Ordering::Relaxed) % 250 + 1], 0).into());
    let stream = socket.connect(address).await.with_context(|| format!("cannot reach {address}"))?;
    stream.set_nodelay(true)?;
    Ok(stream)
}

impl Connection {
    /// Sends a request and reads its answer, which must have the status 200 and announce its length.
    pub(crate) async fn exchange(&mut self, request: &[u8]) -> anyhow::Result<Answer<'_>> {
        if let Stream::Http3(stream) = &mut self.stream {
            let head_bytes = stream.exchange(request, &mut self.buffer).await?;
            return Answer::of(&self.buffer, head_bytes);
        }
        self.stream.write(request).await?;
        let mut filled = 0;
        let head_bytes = loop {
            filled += self.stream.read(&mut self.buffer[filled..]).await?;
            let head = &self.buffer[..filled];
            if let Some(end) = head.windows(4).position(|window| window == b"\r\n\r\n") {
                break end + 4;
            }
        };
        let head = &self.buffer[..head_bytes];
        let has_none = head.starts_with(b"HTTP/1.1 204 ");
        let body_bytes =
            content_length(head).or(has_none.then_some(0)).context("an answer announces no length")?;
        let answer_bytes = head_bytes + body_bytes;
        if self.buffer.len() < answer_bytes {
            self.buffer.resize(answer_bytes, 0);
        }
        while filled < answer_bytes {
            filled += self.stream.read(&mut self.buffer[filled..answer_bytes]).await?;
        }
        Answer::of(&self.buffer[..answer_bytes], head_bytes)
    }
}

impl Stream {
    async fn write(&mut self, bytes: &[u8]) -> anyhow::Result<()> {
        match self {
            Self::Plain(stream) => stream.write_all(bytes).await?,
            Self::Tls(stream) => {
                stream.write_all(bytes).await?;
                stream.flush().await?;
            }
            Self::Http3(_) => anyhow::bail!("requests over HTTP/3 are no bytes in a row"),
        }
        Ok(())
    }

    /// Reads at least one byte.
    async fn read(&mut self, buffer: &mut [u8]) -> anyhow::Result<usize> {
        let bytes = match self {
            Self::Plain(stream) => stream.read(buffer).await?,
            Self::Tls(stream) => stream.read(buffer).await?,
            Self::Http3(_) => anyhow::bail!("answers over HTTP/3 are no bytes in a row"),
        };
        anyhow::ensure!(
            bytes > 0,
            "the server ended a connection, or its headers are larger than {BUFFER_BYTES} bytes"
        );
        Ok(bytes)
    }
}

impl<'a> Answer<'a> {
    fn of(answer: &'a [u8], head_bytes: usize) -> anyhow::Result<Self> {
        let (head, body) = answer.split_at(head_bytes);
        let is_good = head.starts_with(b"HTTP/1.1 2");
        anyhow::ensure!(is_good, "{}{}", String::from_utf8_lossy(head), String::from_utf8_lossy(body));
        Ok(Self { head, body })
    }

    /// Whether this line stands in its headers.
    pub(crate) fn says(&self, line: &str) -> bool {
        self.head.windows(line.len()).any(|window| window == line.as_bytes())
    }

    pub(crate) fn json(&self) -> anyhow::Result<Value> {
        serde_json::from_slice(self.body).context("an answer is not JSON")
    }
}

/// A request as it goes over the wire.
pub(crate) fn request(method: &str, path: &str, headers: &[(&str, &str)], body: &[u8]) -> Vec<u8> {
    let mut text = format!("{method} {path} HTTP/1.1\r\nhost: localhost\r\n");
    for (name, value) in headers {
        text.push_str(&format!("{name}: {value}\r\n"));
    }
    if method != "GET" {
        text.push_str(&format!("content-length: {}\r\n", body.len()));
    }
    text.push_str("\r\n");
    let mut bytes = text.into_bytes();
    bytes.extend_from_slice(body);
    bytes
}

/// The value of `content-length` in a header block.
fn content_length(head: &[u8]) -> Option<usize> {
    let text = str::from_utf8(head).ok()?;
    let line = text.lines().find(|line| {
        line.split_once(':').is_some_and(|(name, _)| name.eq_ignore_ascii_case("content-length"))
    })?;
    line.split_once(':')?.1.trim().parse().ok()
}
