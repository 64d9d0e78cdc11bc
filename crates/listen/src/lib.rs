//! Plain HTTP and TLS on one TCP port, HTTP/3 on the UDP port beside it: miners speak plain HTTP/1.1, clients what they
//! like.
//!
//! The [`redirector`] limits its connections in the same way.

pub mod address;
mod frames;
mod http3;
mod kept_timer;
mod leaving;
mod limited_listener;
mod opening;
mod proxies;
pub mod redirector;
mod streams;

use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use axum::Router;
use axum::body::{Body, HttpBody as _};
use axum::http::Request;
use axum::http::header::ALT_SVC;
use futures_util::TryFutureExt as _;
use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::server::conn::auto::Builder;
use hyper_util::server::graceful::GracefulShutdown;
use sn17_http::{Arriving, Connection, InClear, RemoteIp};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio_io_timeout::TimeoutStream;
use tokio_rustls::TlsAcceptor;
use tower::Service as _;

use kept_timer::KeptTimer;
use limited_listener::LimitedListener;
use opening::Opening;
pub use proxies::Proxies;

/// Maximum number of connections, if the system's limit on open files allows it. More wait in the system's backlog.
const CONNECTIONS_MAX: u64 = 8_192;
/// Open files that are reserved for the store and the blobs.
const OTHER_FILES: u64 = 2_048;
/// Requests at once on one connection of HTTP/2 or HTTP/3.
const STREAMS_MAX: u32 = 32;
/// A client that takes nothing of a response for this long is disconnected.
const PAUSE_MAX: Duration = Duration::from_secs(30);
/// A client must send its request's headers within this.
const HEADERS_WITHIN: Duration = Duration::from_secs(10);
/// How long the connection of a trusted proxy may wait for its next request. If the proxy kept it for longer than this server,
/// a request could meet its end, and the client would get 502. nginx and the balancers of AWS keep theirs for 60 s, Traefik for
/// 90, Caddy for 120, and those of Google for 600.
const PROXY_IDLE_MAX: Duration = Duration::from_secs(620);
/// Time that open requests get to finish when the server stops.
const DRAIN_WITHIN: Duration = Duration::from_secs(28);
/// Memory for a request's headers. It is more than the 16 KiB that the router allows, so that the router can refuse
/// larger headers with its own message.
const HEADER_BUFFER_BYTES: usize = 64 << 10;
/// First byte of every TLS connection: a handshake record (RFC 8446, section 5.1).
const TLS_HANDSHAKE: u8 = 0x16;

/// Serves `router` on `listener`, and by HTTP/3 on `quic` if there is such a socket, until `stop` turns true. Then lets
/// open requests finish.
///
/// Returns a boxed future, because an `async fn` is compiled in the crate that awaits it.
pub fn serve(
    listener: TcpListener,
    quic: Option<UdpSocket>,
    router: Router,
    tls: Arc<rustls::ServerConfig>,
    proxies: Proxies,
    stop: watch::Receiver<bool>,
) -> Pin<Box<dyn Future<Output = ()> + Send>> {
    let mut builder = Builder::new(TokioExecutor::new());
    builder.http1().max_buf_size(HEADER_BUFFER_BYTES);
    builder
        .http2()
        .timer(TokioTimer::new())
        .keep_alive_interval(Some(Duration::from_secs(20)))
        .max_concurrent_streams(STREAMS_MAX);
    let http3 = quic.as_ref().and_then(|socket| Some(socket.local_addr().ok()?.port()));
    let acceptor = TlsAcceptor::from(Arc::clone(&tls));
    let server = Arc::new(Server { builder, acceptor, router, proxies, http3 });
    Box::pin(async move {
        let on_udp = async {
            let Some(socket) = quic else { return };
            if let Err(error) = http3::serve(socket, &tls, Arc::clone(&server), stop.clone()).await {
                tracing::error!(%error, "there is no HTTP/3");
            }
        };
        tokio::join!(serve_until(listener, Arc::clone(&server), stop.clone()), on_udp);
    })
}

struct Server {
    builder: Builder<TokioExecutor>,
    acceptor: TlsAcceptor,
    router: Router,
    proxies: Proxies,
    /// The port of HTTP/3, if it is served.
    http3: Option<u16>,
}

impl Server {
    /// How long a connection from this address may wait for a request's headers.
    fn headers_within(&self, peer: IpAddr) -> Duration {
        if self.proxies.trusts(peer) { PROXY_IDLE_MAX } else { HEADERS_WITHIN }
    }
}

async fn serve_until(listener: TcpListener, server: Arc<Server>, mut stop: watch::Receiver<bool>) {
    let connections = LimitedListener::new(listener, connections_max(), server.proxies.clone());
    let graceful = GracefulShutdown::new();
    loop {
        let (stream, peer, place) = tokio::select! {
            connection = connections.next() => connection,
            _ = stop.wait_for(|stop| *stop) => break,
        };
        let (server, watcher) = (Arc::clone(&server), graceful.watcher());
        tokio::spawn(async move {
            if let Err(error) = connection(stream, peer, server, watcher).await {
                tracing::debug!(%peer, error = %error, "connection ended");
            }
            drop(place);
        });
    }
    if tokio::time::timeout(DRAIN_WITHIN, graceful.shutdown()).await.is_err() {
        tracing::warn!("some requests did not finish before the shutdown timeout");
    }
}

/// The maximum number of connections, after raising the system's limit on open files as far as it allows.
fn connections_max() -> usize {
    let files_max = rlimit::increase_nofile_limit(OTHER_FILES + CONNECTIONS_MAX).unwrap_or(OTHER_FILES);
    let connections = connections_within(files_max);
    if connections < CONNECTIONS_MAX {
        tracing::warn!(files_max, connections, "the limit on open files is low; raise `ulimit -n`");
    }
    usize::try_from(connections).unwrap_or(usize::MAX)
}

/// The number of connections that `files_max` open files allow: what the store and the blobs leave, but at least a
/// quarter.
fn connections_within(files_max: u64) -> u64 {
    files_max.saturating_sub(OTHER_FILES).max(files_max / 4).min(CONNECTIONS_MAX)
}

async fn connection(
    stream: TcpStream,
    peer: SocketAddr,
    server: Arc<Server>,
    watcher: hyper_util::server::graceful::Watcher,
) -> anyhow::Result<()> {
    stream.set_nodelay(true)?;
    let headers_within = server.headers_within(peer.ip());
    let mut first = [0_u8; 1];
    let read =
        tokio::time::timeout(headers_within, stream.peek(&mut first)).await.context("nothing was sent")??;
    let mut stream = TimeoutStream::new(stream);
    stream.set_write_timeout(Some(PAUSE_MAX));
    let stream = Box::pin(stream);
    // One type for both, so that the HTTP code is compiled only once.
    let is_encrypted = read == 1 && first == [TLS_HANDSHAKE];
    let stream: Box<dyn Stream> = if is_encrypted {
        let accepted = tokio::time::timeout(HEADERS_WITHIN, server.acceptor.accept(stream)).await;
        Box::new(Opening::new(accepted.context("slow handshake")??, headers_within))
    } else {
        Box::new(Opening::new(stream, headers_within))
    };
    requests(stream, peer, is_encrypted, server, watcher).await
}

/// A connection, encrypted or not.
trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

async fn requests(
    stream: Box<dyn Stream>,
    peer: SocketAddr,
    is_encrypted: bool,
    server: Arc<Server>,
    watcher: hyper_util::server::graceful::Watcher,
) -> anyhow::Result<()> {
    let is_of_proxy = server.proxies.trusts(peer.ip());
    // Only the server itself has the UDP port, not a proxy before it.
    let http3 = server.http3.filter(|_| is_encrypted && !is_of_proxy);
    let shared = Arc::clone(&server);
    let service = service_fn(move |mut request: Request<Incoming>| {
        let sender = shared.proxies.sender(peer.ip(), request.headers());
        let is_in_clear = !is_encrypted && shared.proxies.is_in_clear(peer.ip(), request.headers());
        request.extensions_mut().insert(RemoteIp(Some(sender)));
        request.extensions_mut().insert(Connection { is_encrypted, is_of_proxy });
        if is_in_clear {
            request.extensions_mut().insert(InClear);
        }
        let request = request.map(|body| {
            if body.is_end_stream() {
                return Body::empty();
            }
            Body::new(Arriving::new(body, |duration| Box::pin(tokio::time::sleep(duration))))
        });
        let http3 = http3.and_then(|port| http3::alternative(&request, port));
        // A router is always ready.
        shared.router.clone().call(request).map_ok(move |response| {
            let mut response = leaving::bound(response);
            if let Some(http3) = http3 {
                response.headers_mut().insert(ALT_SVC, http3);
            }
            response
        })
    });
    let mut builder = server.builder.clone();
    builder.http1().timer(KeptTimer::default()).header_read_timeout(server.headers_within(peer.ip()));
    let served = builder.serve_connection(TokioIo::new(stream), service);
    watcher.watch(served.into_owned()).await.map_err(|error| anyhow::anyhow!("{error}"))
}

#[cfg(test)]
mod tests {
    use axum::routing::get;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

    use super::*;

    /// Asks on a connection that is open, and returns whether there was an answer.
    async fn is_answered(client: &mut TcpStream) -> bool {
        let _ = client.write_all(b"GET / HTTP/1.1\r\nhost: localhost\r\n\r\n").await;
        let mut answer = [0; 256];
        client.read(&mut answer).await.is_ok_and(|length| answer[..length].starts_with(b"HTTP/1.1 200 OK"))
    }

    #[tokio::test]
    async fn a_trusted_proxy_ends_its_connections_itself() {
        let made = rcgen::generate_simple_self_signed(vec!["localhost".to_owned()]).unwrap();
        let (certificate, key) = (made.cert.der().clone(), made.signing_key.serialize_der());
        #[expect(deprecated, reason = "the process's provider is meant")]
        let tls = rustls::ServerConfig::builder().with_no_client_auth();
        let tls = Arc::new(tls.with_single_cert(vec![certificate], key.try_into().unwrap()).unwrap());
        for (trusted, idle, is_kept) in [
            (vec!["127.0.0.0/8".parse().unwrap()], PROXY_IDLE_MAX - HEADERS_WITHIN, true),
            (vec!["127.0.0.0/8".parse().unwrap()], PROXY_IDLE_MAX + HEADERS_WITHIN, false),
            (Vec::new(), HEADERS_WITHIN * 2, false),
        ] {
            let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
            let address = listener.local_addr().unwrap();
            let router = Router::new().route("/", get(async || "here"));
            let (_stop, stopped) = watch::channel(false);
            tokio::spawn(serve(listener, None, router, Arc::clone(&tls), Proxies::new(trusted), stopped));
            let mut client = TcpStream::connect(address).await.unwrap();
            assert!(is_answered(&mut client).await);
            tokio::time::pause();
            tokio::time::sleep(idle).await;
            tokio::time::resume();
            assert_eq!(is_answered(&mut client).await, is_kept, "after {idle:?}");
        }
    }

    #[test]
    fn in_1_connections_leave_open_files_to_the_store() {
        let full = OTHER_FILES + CONNECTIONS_MAX;
        for (files_max, connections) in
            [(1_024, 256), (OTHER_FILES, 512), (4_096, 2_048), (full, 8_192), (u64::MAX, 8_192)]
        {
            assert_eq!(connections_within(files_max), connections, "of {files_max} open files");
        }
    }
}
