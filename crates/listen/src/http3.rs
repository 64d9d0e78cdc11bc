//! HTTP/3: the same router over QUIC, on the UDP port beside the TCP port.

use std::convert::Infallible;
use std::io;
use std::net::UdpSocket;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::{Duration, SystemTime};

use anyhow::Context as _;
use axum::body::{Body, Bytes, HttpBody};
use axum::http::header::{CONTENT_LENGTH, DATE, HOST};
use axum::http::uri::Authority;
use axum::http::{HeaderValue, Method, Request, Response, StatusCode};
use bytes::Buf as _;
use futures_util::FutureExt as _;
use futures_util::future::Shared;
use h3::error::Code;
use h3::server::{RequestResolver, RequestStream};
use http_body::Frame;
use http_body_util::BodyExt as _;
use quinn::crypto::rustls::QuicServerConfig;
use quinn::{Connection, Endpoint, EndpointConfig, ServerConfig, TransportConfig, VarInt, ZeroRttAccepted};
use sn17_http::{Arriving, FairUse, RemoteIp};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{Instant, timeout};
use tower::ServiceExt as _;

use crate::frames::CheckedFrames;
use crate::streams::{Receiving, Sending, Streams, Taken, number};
use crate::{DRAIN_WITHIN, HEADER_BUFFER_BYTES, HEADERS_WITHIN, PAUSE_MAX, STREAMS_MAX, Server, leaving};

/// Maximum number of connections. They need no files, but memory for what has arrived and is not read yet.
const CONNECTIONS_MAX: usize = 4_096;
/// Number of connections from which a client must show that its address is its own before it gets another one, which costs
/// it a round trip.
const CONNECTIONS_UNCHECKED: usize = CONNECTIONS_MAX / 8;
/// Bytes of one request that may arrive before they are read. At a round trip of 100 ms, a miner sends 5 MB a second.
const REQUEST_WINDOW_BYTES: u32 = 512 << 10;
/// The same for all requests of a connection, and for what is sent and not confirmed yet.
const CONNECTION_WINDOW_BYTES: u32 = 1 << 20;
/// A client that has not been heard of for this long is gone.
const SILENT_MAX_MS: u32 = 60_000;
/// How often a silent client is asked whether it is still there. So it can wait for an answer for longer than its own limit
/// on silence, which may be 30 s.
const ASKED_EVERY: Duration = Duration::from_secs(15);
/// A connection without a request is closed after this time, or up to twice as long.
const UNUSED_MAX: Duration = Duration::from_secs(60);
/// How long a request's end may wait until the client has received the whole response.
const LINGER: Duration = Duration::from_secs(3);
/// The port of an address that names none.
const HTTPS_PORT: u16 = 443;
/// Time to tell the clients that are left that the server has stopped.
const CLOSED_WITHIN: Duration = Duration::from_secs(1);

/// Serves the router until `stop` turns true, then lets open requests finish.
///
/// # Errors
/// If the certificate cannot be used for QUIC, or the socket not at all.
pub(crate) async fn serve(
    socket: UdpSocket,
    tls: &rustls::ServerConfig,
    server: Arc<Server>,
    mut stop: watch::Receiver<bool>,
) -> anyhow::Result<()> {
    let runtime = Arc::new(quinn::TokioRuntime);
    let endpoint = Endpoint::new(EndpointConfig::default(), Some(config(tls)?), socket, runtime)?;
    let connections = FairUse::new(CONNECTIONS_MAX);
    loop {
        let incoming = tokio::select! {
            incoming = endpoint.accept() => incoming,
            _ = stop.wait_for(|stop| *stop) => break,
        };
        let Some(incoming) = incoming else { break };
        let peer = incoming.remote_address();
        if !incoming.remote_address_validated() && connections.used() >= CONNECTIONS_UNCHECKED {
            // This fails only for an address that was checked.
            let _ = incoming.retry();
            continue;
        }
        let Ok(share) = connections.take(server.proxies.holder(peer.ip()), 1) else {
            tracing::debug!(%peer, "too many QUIC connections");
            incoming.refuse();
            continue;
        };
        let (server, stop) = (Arc::clone(&server), stop.clone());
        tokio::spawn(async move {
            if let Err(error) = connection(incoming, server, stop).await {
                tracing::debug!(%peer, %error, "QUIC connection ended");
            }
            drop(share);
        });
    }
    let ended = async {
        loop {
            tokio::select! {
                // Without an answer, a new client would wait for one.
                Some(incoming) = endpoint.accept() => incoming.refuse(),
                () = endpoint.wait_idle() => break,
            }
        }
    };
    if timeout(DRAIN_WITHIN, ended).await.is_err() {
        tracing::warn!("some requests over HTTP/3 did not finish before the shutdown timeout");
        endpoint.close(number(Code::H3_NO_ERROR.value()), b"the server has stopped");
        let _ = timeout(CLOSED_WITHIN, endpoint.wait_idle()).await;
    }
    Ok(())
}

fn config(tls: &rustls::ServerConfig) -> anyhow::Result<ServerConfig> {
    let mut tls = tls.clone();
    tls.alpn_protocols = vec![b"h3".to_vec()];
    // QUIC knows only this value, and 0 for none (RFC 9001, section 4.6.1).
    tls.max_early_data_size = u32::MAX;
    let crypto = QuicServerConfig::try_from(tls).context("the TLS settings do not allow QUIC")?;
    let mut transport = TransportConfig::default();
    transport
        .max_concurrent_bidi_streams(STREAMS_MAX.into())
        .stream_receive_window(REQUEST_WINDOW_BYTES.into())
        .receive_window(CONNECTION_WINDOW_BYTES.into())
        .send_window(CONNECTION_WINDOW_BYTES.into())
        .max_idle_timeout(Some(VarInt::from_u32(SILENT_MAX_MS).into()))
        .keep_alive_interval(Some(ASKED_EVERY));
    let mut config = ServerConfig::with_crypto(Arc::new(crypto));
    config.transport_config(Arc::new(transport));
    Ok(config)
}

/// Resolves when the handshake is complete. What arrives before may be a copy that somebody else has recorded.
type Confirmed = Shared<ZeroRttAccepted>;

async fn connection(
    incoming: quinn::Incoming,
    server: Arc<Server>,
    mut stop: watch::Receiver<bool>,
) -> anyhow::Result<()> {
    let mut connecting = incoming.accept()?;
    // A client's first message may take several packets. Until all are there, its limits are unknown, and a stream opened
    // before would wait for ever.
    timeout(HEADERS_WITHIN, connecting.handshake_data())
        .await
        .context("timeout before the client's first message")??;
    // A server's connection can always be used before the handshake is complete.
    let early = connecting.into_0rtt();
    let (connection, confirmed) = early.map_err(|_| anyhow::anyhow!("no early data on a server"))?;
    let confirmed = confirmed.shared();
    let mut builder = h3::server::builder();
    // A frame without meaning after the last one hides the end of a response from aioquic 1.2.0.
    builder.max_field_section_size(HEADER_BUFFER_BYTES as u64).send_grease(false);
    let (streams, last) = Streams::new(connection.clone());
    let mut requests = builder.build(streams).await?;
    // Each open request has a sender of this channel, so it ends with the last of them.
    let (open, mut all_ended) = mpsc::channel::<Infallible>(1);
    let mut open = Some(open);
    let mut unused = tokio::time::interval_at(Instant::now() + UNUSED_MAX, UNUSED_MAX);
    let mut is_used = false;
    loop {
        let request = tokio::select! {
            request = requests.accept() => request?,
            () = told(&mut stop), if open.is_some() => {
                last.refuse_others();
                // This names the first request that is not served. Clients send that one again, and wait for the others.
                requests.shutdown(1).await?;
                open = None;
                continue;
            }
            _ = all_ended.recv(), if open.is_none() => break,
            _ = unused.tick() => {
                let is_waiting = open.as_ref().is_none_or(|open| open.strong_count() > 1);
                if std::mem::take(&mut is_used) || is_waiting {
                    continue;
                }
                break;
            }
        };
        let (Some(request), Some(open), Some(taken)) = (request, open.clone(), last.take()) else { break };
        is_used = true;
        let (connection, confirmed, server) = (connection.clone(), confirmed.clone(), Arc::clone(&server));
        tokio::spawn(async move {
            let peer = connection.remote_address();
            if let Err(error) = answer(request, taken, &connection, confirmed, &server).await {
                tracing::debug!(%peer, error = format!("{error:#}"), "a request over HTTP/3 ended early");
            }
            drop(open);
        });
    }
    // This tells the client that the connection is closed.
    drop(requests);
    Ok(())
}

/// Waits until the server stops.
async fn told(stop: &mut watch::Receiver<bool>) {
    // An error means that nobody can tell any more.
    let _ = stop.wait_for(|stop| *stop).await;
}

async fn answer(
    request: RequestResolver<Streams, Bytes>,
    mut taken: Taken,
    connection: &Connection,
    confirmed: Confirmed,
    server: &Server,
) -> anyhow::Result<()> {
    let resolved = timeout(HEADERS_WITHIN, request.resolve_request()).await;
    let (request, stream) = resolved.context("timeout while reading the headers")??;
    if ![Method::GET, Method::HEAD, Method::OPTIONS].contains(request.method()) {
        // This resolves as well when the connection ends without a handshake.
        timeout(HEADERS_WITHIN, confirmed).await.context("timeout in the handshake")?;
        if let Some(error) = connection.close_reason() {
            return Err(error.into());
        }
    }
    let (method, uri) = (request.method().clone(), request.uri().clone());
    let (mut sending, receiving) = stream.split();
    let (give_back, unread) = oneshot::channel();
    let missing = request.headers().get(CONTENT_LENGTH);
    let missing = missing.and_then(|length| length.to_str().ok()?.parse().ok());
    let body = Received { stream: Some(receiving), give_back: Some(give_back), missing };
    let body = Arriving::new(body, |duration| Box::pin(tokio::time::sleep(duration)));
    let mut request: Request<Body> = request.map(|()| Body::new(body));
    let sender = server.proxies.sender(connection.remote_address().ip(), request.headers());
    request.extensions_mut().insert(RemoteIp(Some(sender)));
    let is_of_proxy = server.proxies.trusts(connection.remote_address().ip());
    request.extensions_mut().insert(sn17_http::Connection { is_encrypted: true, is_of_proxy });
    let served = async {
        let Ok(response) = server.router.clone().oneshot(request).await;
        let (sent, ()) = tokio::join!(send(response, method == Method::HEAD, &mut sending), discard(unread));
        sent
    };
    let served = tokio::select! {
        served = served => served,
        // It ends well only after the last byte was sent.
        Err(error) = &mut taken => Err(error.into()),
    };
    if served.is_err() {
        // Ending the stream as usual would make the client believe that this was all.
        sending.stop_stream(Code::H3_INTERNAL_ERROR);
    } else {
        // A client that has received nothing by then is gone.
        let _ = timeout(LINGER, taken).await;
    }
    served.with_context(|| format!("{method} {}", uri.path()))
}

/// Sends a response. Adds what hyper adds for the other versions of HTTP.
async fn send(response: Response<Body>, is_head: bool, sending: &mut Answering) -> anyhow::Result<()> {
    let (mut parts, mut body) = leaving::bound(response).into_parts();
    let has_length = !parts.status.is_informational()
        && ![StatusCode::NO_CONTENT, StatusCode::NOT_MODIFIED].contains(&parts.status);
    // The body of an answer to HEAD may have been left out before.
    if let Some(length) = body.size_hint().exact().filter(|length| has_length && (*length > 0 || !is_head)) {
        parts.headers.entry(CONTENT_LENGTH).or_insert_with(|| length.into());
    }
    let now = httpdate::fmt_http_date(SystemTime::now());
    parts.headers.entry(DATE).or_insert(HeaderValue::try_from(now)?);
    sending.send_response(Response::from_parts(parts, ())).await?;
    while !is_head && let Some(frame) = body.frame().await {
        let frame = frame.map_err(|error| anyhow::anyhow!(error).context("the response was interrupted"))?;
        if let Ok(data) = frame.into_data() {
            timeout(PAUSE_MAX, sending.send_data(data)).await.context("the client reads nothing")??;
        }
    }
    Ok(sending.finish().await?)
}

/// Reads what a handler has left of a request's body, its end at least. Otherwise QUIC would tell the client to stop sending,
/// and aioquic 1.2.0, which the original's validators use, then ignores the response.
async fn discard(unread: oneshot::Receiver<BodyStream>) {
    let read = async {
        let Ok(mut stream) = unread.await else { return };
        while let Ok(Some(_)) = stream.recv_data().await {}
    };
    // A client that goes on for longer has had its answer.
    let _ = timeout(PAUSE_MAX, read).await;
}

/// The part of a stream that takes the response.
type Answering = RequestStream<Sending, Bytes>;
/// The part of a stream that brings a request's body.
type BodyStream = RequestStream<CheckedFrames<Receiving>, Bytes>;

/// The body of a request, as it arrives. What is not read of it is given back.
struct Received {
    stream: Option<BodyStream>,
    give_back: Option<oneshot::Sender<BodyStream>>,
    /// How much is still to come by the headers, if they say so.
    missing: Option<u64>,
}

impl HttpBody for Received {
    type Data = Bytes;
    type Error = io::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<io::Result<Frame<Bytes>>>> {
        let Some(stream) = &mut self.stream else { return Poll::Ready(None) };
        let data = ready!(stream.poll_recv_data(context)).map_err(io::Error::other)?;
        let data = data.map(|mut data| data.copy_to_bytes(data.remaining()));
        if let Some(missing) = self.missing {
            let left = missing.checked_sub(data.as_ref().map_or(0, |data| data.len() as u64));
            // Another length than the announced one is a fault of the client, or the end of a request that was cut.
            if left.is_none_or(|left| data.is_none() && left > 0) {
                return Poll::Ready(Some(Err(io::ErrorKind::UnexpectedEof.into())));
            }
            self.missing = left;
        }
        Poll::Ready(data.map(|data| Ok(Frame::data(data))))
    }
}

impl Drop for Received {
    fn drop(&mut self) {
        if let (Some(stream), Some(give_back)) = (self.stream.take(), self.give_back.take()) {
            // Nobody takes it if the connection has ended.
            let _ = give_back.send(stream);
        }
    }
}

/// The `alt-svc` header that tells the sender of a request over TLS about HTTP/3. The port is the one that the client has used,
/// since a container's may be published as another one; `own_port` if the request does not say it.
pub(crate) fn alternative<B>(request: &Request<B>, own_port: u16) -> Option<HeaderValue> {
    let host = || request.headers().get(HOST)?.to_str().ok()?.parse().ok();
    let authority: Option<Authority> = request.uri().authority().cloned().or_else(host);
    let port = authority.map_or(own_port, |authority| authority.port_u16().unwrap_or(HTTPS_PORT));
    HeaderValue::try_from(format!("h3=\":{port}\"; ma=86400")).ok()
}

#[cfg(test)]
mod tests;
