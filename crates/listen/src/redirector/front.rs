//! Connections on which requests are answered from their headers, without reading their bodies.
//!
//! A miner may still be sending a body of 40 MB when it gets the redirect. Closing its connection outright would reset
//! it, and the reset may overtake the answer (RFC 9112, section 9.6). Reading the whole body at full speed would be as
//! bad: aiohttp hands the body to its transport, which goes on sending in the background (seen with 3.14) and takes
//! half of a slow miner's bandwidth from its request to the edge. So only our half of the connection is closed, and the
//! rest of the body is left unread for a while: the TCP receive window closes, and the client stops sending. Then the
//! rest is read and discarded, within limits, for clients that read no answer before they have sent everything.
//!
//! If the client hangs up meanwhile, the connection's place becomes free: Linux reports the end of the stream (FIN) or
//! a reset by `EPOLLRDHUP`, even with unread bytes before it. Only a FIN that the client cannot send yet, because the
//! closed window holds back the bytes before it, goes unnoticed; that connection keeps its place until the time is up.

use std::convert::Infallible;
use std::future::{poll_fn, ready};
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::http::{Request, Response};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, Interest, sink};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::watch;
use tokio_io_timeout::TimeoutStream;

use crate::Proxies;
use crate::limited_listener::LimitedListener;

/// Maximum number of open connections; further ones wait in the system's backlog. Each takes up to 128 KiB in the
/// kernel (Linux doubles the receive buffer) and 40 KiB in this process, so that all together stay within 350 MiB
/// (IN-1).
const CONNECTIONS_MAX: u32 = 2_048;
/// Number of open files needed besides connections.
const OTHER_FILES: u64 = 64;
/// Timeout for a request's headers, and for the next request on the same connection.
const HEADERS_WITHIN: Duration = Duration::from_secs(10);
/// Timeout after which a client that reads nothing of its answer is disconnected.
const TAKEN_WITHIN: Duration = Duration::from_secs(10);
/// Buffer for a request line and its headers. If they are larger, hyper itself answers with 431.
const HEADER_BUFFER_BYTES: usize = 32 << 10;
/// Size of a connection's receive buffer, which limits how much a client can send while nobody reads.
const RECEIVED_BYTES_MAX: u32 = 64 << 10;
/// Pending connections in the system's backlog.
const BACKLOG: u32 = 1_024;
/// How many bytes of a body are discarded without delay: enough for a whole `PullTask`.
const SMALL_BYTES: u64 = 64 << 10;
/// How long the rest of a larger body is left unread: half of the 30 s that the SDK's own loop gives a submission.
const HELD_FOR: Duration = Duration::from_secs(15);
/// How often to check whether a client has hung up, while there are unread bytes from it.
const LOOKED_AFTER_EVERY: Duration = Duration::from_millis(250);
/// Maximum number of bytes discarded after that: the largest body of any route, 48 MiB by the default policy, and some
/// more.
const DISCARDED_BYTES_MAX: u64 = 64 << 20;
/// Time limit for discarding the rest of a body.
const DISCARD_WITHIN: Duration = Duration::from_secs(30);
/// Maximum wait for the next bytes to discard.
const DISCARDED_PIECE_WITHIN: Duration = Duration::from_secs(5);
/// How long open connections may take to finish when the process stops.
const DRAIN_WITHIN: Duration = Duration::from_secs(28);

/// Opens a listener whose connections have small receive buffers.
pub(super) fn listen(address: SocketAddr) -> std::io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    socket.set_reuseaddr(true)?;
    // Accepted connections inherit this size.
    socket.set_recv_buffer_size(RECEIVED_BYTES_MAX)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}

/// Answers requests until `stop` turns true, then lets open connections finish.
pub(super) async fn serve<A>(listener: TcpListener, answer: A, mut stop: watch::Receiver<bool>)
where
    A: Fn(&Request<Incoming>) -> Response<Body> + Send + Sync + 'static,
{
    let answer = Arc::new(answer);
    let connections = connections_max();
    let incoming = LimitedListener::new(listener, connections as usize, Proxies::default());
    loop {
        let (stream, peer, place) = tokio::select! {
            connection = incoming.next() => connection,
            _ = stop.wait_for(|stop| *stop) => break,
        };
        let (answer, stop) = (Arc::clone(&answer), stop.clone());
        tokio::spawn(async move {
            if let Err(error) = connection(stream, &*answer, stop).await {
                tracing::debug!(%peer, error = %error, "connection ended");
            }
            drop(place);
        });
    }
    let places = incoming.close();
    if tokio::time::timeout(DRAIN_WITHIN, places.acquire_many(connections)).await.is_err() {
        tracing::warn!("some connections did not finish before the shutdown timeout");
    }
}

/// Raises the limit on open files as far as the system allows; returns how many connections fit into it.
fn connections_max() -> u32 {
    let wanted = OTHER_FILES + u64::from(CONNECTIONS_MAX);
    let files_max = rlimit::increase_nofile_limit(wanted).unwrap_or(2 * OTHER_FILES);
    let connections = files_max.saturating_sub(OTHER_FILES).max(1);
    let connections = u32::try_from(connections).unwrap_or(CONNECTIONS_MAX).min(CONNECTIONS_MAX);
    if connections < CONNECTIONS_MAX {
        tracing::warn!(files_max, connections, "the limit on open files is low; raise `ulimit -n`");
    }
    connections
}

async fn connection(
    stream: TcpStream,
    answer: &(impl Fn(&Request<Incoming>) -> Response<Body> + Sync),
    mut stop: watch::Receiver<bool>,
) -> anyhow::Result<()> {
    stream.set_nodelay(true)?;
    let mut stream = TimeoutStream::new(stream);
    stream.set_write_timeout(Some(TAKEN_WITHIN));
    // The body is dropped unread. hyper then reads what has already arrived, and ends the connection if more follows. A
    // client that waits for `100 Continue` does not get it.
    let service = service_fn(|request| ready(Ok::<_, Infallible>(answer(&request))));
    let mut served = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(HEADERS_WITHIN)
        .max_buf_size(HEADER_BUFFER_BYTES)
        .serve_connection(TokioIo::new(Box::pin(stream)), service);
    let stopped = async { stop.wait_for(|stop| *stop).await.map(|_| ()) };
    let ended = tokio::select! {
        ended = poll_fn(|context| served.poll_without_shutdown(context)) => Some(ended),
        _ = stopped => None,
    };
    let ended = match ended {
        Some(ended) => ended,
        None => {
            Pin::new(&mut served).graceful_shutdown();
            poll_fn(|context| served.poll_without_shutdown(context)).await
        }
    };
    let stream = served.into_parts().io.into_inner();
    linger(stream, stop).await?;
    Ok(ended?)
}

/// Closes a connection without resetting it while its answer is under way.
async fn linger(
    mut stream: Pin<Box<TimeoutStream<TcpStream>>>,
    mut stop: watch::Receiver<bool>,
) -> std::io::Result<()> {
    stream.shutdown().await?;
    stream.as_mut().set_read_timeout_pinned(Some(DISCARDED_PIECE_WITHIN));
    if discard(&mut stream, SMALL_BYTES).await? < SMALL_BYTES {
        return Ok(());
    }
    tokio::select! {
        () = tokio::time::sleep(HELD_FOR) => (),
        hung_up = hung_up(stream.get_ref()) => hung_up?,
        _ = stop.wait_for(|stop| *stop) => (),
    }
    // Bytes are discarded even if the client has hung up: with unread bytes, our close would send a reset. A timeout
    // counts as success here.
    let discarded = tokio::time::timeout(DISCARD_WITHIN, discard(&mut stream, DISCARDED_BYTES_MAX));
    discarded.await.unwrap_or(Ok(0)).map(|_| ())
}

/// Waits until the client closes or resets the connection, without reading from it. This polls with pauses: the unread
/// bytes make the socket readable all the time.
async fn hung_up(stream: &TcpStream) -> std::io::Result<()> {
    while !stream.ready(Interest::READABLE).await?.is_read_closed() {
        tokio::time::sleep(LOOKED_AFTER_EVERY).await;
    }
    Ok(())
}

/// Reads and discards at most `bytes_max` bytes; returns how many there were.
async fn discard(stream: &mut Pin<Box<TimeoutStream<TcpStream>>>, bytes_max: u64) -> std::io::Result<u64> {
    tokio::io::copy(&mut stream.take(bytes_max), &mut sink()).await
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    /// Timeout for everything that the tests wait for.
    const HAPPENS_WITHIN: Duration = Duration::from_secs(30);

    /// A client that has sent some bytes, and the server's end of its connection.
    async fn pair() -> (TcpStream, TcpStream) {
        let listener = listen(([127, 0, 0, 1], 0).into()).unwrap();
        let mut client = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        client.write_all(b"a part of a body").await.unwrap();
        let (server, _) = listener.accept().await.unwrap();
        server.readable().await.unwrap();
        (client, server)
    }

    #[tokio::test]
    async fn who_hangs_up_is_seen_behind_what_nobody_reads() {
        let (client, mut server) = pair().await;
        let mut watch = Box::pin(hung_up(&server));
        assert!((&mut watch).now_or_never().is_none(), "it is there");
        drop(client);
        tokio::time::timeout(HAPPENS_WITHIN, watch).await.expect("its end is seen").unwrap();
        let mut left = Vec::new();
        server.read_to_end(&mut left).await.unwrap();
        assert_eq!(left, b"a part of a body", "and nothing was taken");
    }

    #[tokio::test]
    async fn who_resets_is_seen_too() {
        let (client, mut server) = pair().await;
        server.write_all(b"an answer").await.unwrap();
        client.readable().await.unwrap();
        // Closing a connection with unread bytes resets it.
        drop(client);
        tokio::time::timeout(HAPPENS_WITHIN, hung_up(&server)).await.expect("its reset is seen").unwrap();
    }
}
