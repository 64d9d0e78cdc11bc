use axum::Router;
use axum::extract::DefaultBodyLimit;
use axum::routing::{any, get, post};
use futures_util::stream;
use h3::client::SendRequest;
use h3_quinn::Connection as QuicStreams;
use quinn::ClientConfig;
use quinn::crypto::rustls::QuicClientConfig;
use rustls::RootCertStore;
use tokio::net::TcpListener;
use tokio::sync::Notify;
use tokio::task::JoinHandle;

use super::*;
use crate::Proxies;

/// A server on loopback, and a client that trusts it and sends early data when it can.
struct World {
    client: Endpoint,
    address: std::net::SocketAddr,
    /// The methods by which `/count` was called.
    counted: mpsc::UnboundedReceiver<Method>,
    /// Resolves when a request to `/wait` was dropped.
    dropped: Arc<Notify>,
    stop: watch::Sender<bool>,
    serving: JoinHandle<()>,
    clock: JoinHandle<()>,
}

/// Replaces the clock by one that only runs while client and server both wait. On a busy machine the test may get no
/// processor for seconds. QUIC would take those for the round-trip time, and its timers would exceed every timeout.
fn start_clock() -> JoinHandle<()> {
    const TICK: Duration = Duration::from_millis(1);
    tokio::time::pause();
    tokio::spawn(async {
        loop {
            // A paused clock jumps to the next timer. This keeps it from overtaking packets that the kernel still has.
            tokio::time::sleep(TICK).await;
            std::thread::sleep(TICK);
        }
    })
}

/// A connection to the server, for several requests.
struct Client {
    requests: SendRequest<h3_quinn::OpenStreams, Bytes>,
    _driving: JoinHandle<()>,
}

/// Tells when it is dropped.
struct Waiting(Arc<Notify>);

impl Drop for Waiting {
    fn drop(&mut self) {
        self.0.notify_one();
    }
}

impl World {
    async fn new() -> Self {
        let clock = start_clock();
        let made = rcgen::generate_simple_self_signed(vec!["localhost".to_owned()]).unwrap();
        let (certificate, key) = (made.cert.der().clone(), made.signing_key.serialize_der());
        #[expect(deprecated, reason = "the process's provider is meant")]
        let tls = rustls::ServerConfig::builder()
            .with_no_client_auth()
            .with_single_cert(vec![certificate.clone()], key.try_into().unwrap())
            .unwrap();
        let (counting, counted) = mpsc::unbounded_channel();
        let beginning = counting.clone();
        let dropped = Arc::new(Notify::new());
        let dropping = Arc::clone(&dropped);
        let router = Router::new()
            .route("/length", post(async |body: Bytes| body.len().to_string()))
            .route(
                "/begun",
                post(async move |request: Request<Body>| {
                    beginning.send(Method::POST).unwrap();
                    request.into_body().collect().await.unwrap().to_bytes().len().to_string()
                }),
            )
            .route(
                "/connection",
                get(async |request: Request<Body>| {
                    format!("{:?}", request.extensions().get::<sn17_http::Connection>())
                }),
            )
            .route("/megabyte", get(async || vec![7; 1 << 20]))
            .route("/refused", post(async || StatusCode::PAYLOAD_TOO_LARGE))
            .route("/count", any(async move |method: Method| counting.send(method).unwrap()))
            .route(
                "/wait",
                get(async move || {
                    let _waiting = Waiting(dropping);
                    std::future::pending::<()>().await;
                }),
            )
            .route("/broken", get(async || Body::from_stream(stream::iter([Ok("begun"), Err("broken")]))))
            .fallback(async || (StatusCode::NOT_FOUND, "no such path"))
            .layer(DefaultBodyLimit::disable());
        let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
        let address = socket.local_addr().unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (stop, stopped) = watch::channel(false);
        let tls = Arc::new(tls);
        let serving = crate::serve(listener, Some(socket), router, tls, Proxies::default(), stopped);
        let serving = tokio::spawn(serving);

        let mut roots = RootCertStore::empty();
        roots.add(certificate).unwrap();
        #[expect(deprecated, reason = "the process's provider is meant")]
        let mut tls = rustls::ClientConfig::builder().with_root_certificates(roots).with_no_client_auth();
        tls.alpn_protocols = vec![b"h3".to_vec()];
        tls.enable_early_data = true;
        let mut client = Endpoint::client("127.0.0.1:0".parse().unwrap()).unwrap();
        let crypto = QuicClientConfig::try_from(tls).unwrap();
        client.set_default_client_config(ClientConfig::new(Arc::new(crypto)));
        Self { client, address, counted, dropped, stop, serving, clock }
    }

    async fn connect(&self) -> Client {
        let connection = self.client.connect(self.address, "localhost").unwrap().await.unwrap();
        let (mut driver, requests) = h3::client::new(QuicStreams::new(connection)).await.unwrap();
        let _driving = tokio::spawn(async move { drop(driver.wait_idle().await) });
        Client { requests, _driving }
    }

    /// Sends a request on a connection of its own. Returns the status and the body of the answer, and whether the
    /// request was early data.
    async fn ask(&self, method: Method, path: &str, body: Bytes) -> (u16, Vec<u8>, bool) {
        let connecting = self.client.connect(self.address, "localhost").unwrap();
        let (connection, is_early) = match connecting.into_0rtt() {
            Ok((connection, _)) => (connection, true),
            Err(connecting) => (connecting.await.unwrap(), false),
        };
        let (mut driver, mut requests) = h3::client::new(QuicStreams::new(connection)).await.unwrap();
        let driving = tokio::spawn(async move { driver.wait_idle().await });
        let request = Request::builder().method(method).uri(format!("https://localhost{path}"));
        let mut stream = requests.send_request(request.body(()).unwrap()).await.unwrap();
        // A server that refuses a request need not read it.
        let _ = stream.send_data(body).await;
        let _ = stream.finish().await;
        let status = stream.recv_response().await.unwrap().status().as_u16();
        let mut answer = Vec::new();
        while let Some(mut data) = stream.recv_data().await.unwrap() {
            answer.extend_from_slice(&data.copy_to_bytes(data.remaining()));
        }
        drop((stream, requests));
        driving.abort();
        (status, answer, is_early)
    }
}

#[tokio::test]
async fn bodies_of_any_size_pass_in_early_data_too() {
    let world = World::new().await;
    let mut early = 0;
    for length in [0, 1, 70_000, 3_500_000, 1, 3_500_000] {
        let (status, answer, is_early) = world.ask(Method::POST, "/length", vec![1; length].into()).await;
        assert_eq!((status, answer), (200, length.to_string().into_bytes()));
        early += usize::from(is_early);
    }
    assert!(early > 0, "no request was early");
    let (_, answer, _) = world.ask(Method::GET, "/megabyte", Bytes::new()).await;
    assert!(answer == vec![7; 1 << 20]);
    let (status, ..) = world.ask(Method::POST, "/refused", vec![1; 3_500_000].into()).await;
    assert_eq!(status, 413);
}

#[tokio::test]
async fn in_1_headers_beyond_the_limit_get_431() {
    let world = World::new().await;
    let connection = world.client.connect(world.address, "localhost").unwrap().await.unwrap();
    // Without its driver, the client never learns the server's limit.
    let (_driver, mut requests) = h3::client::new(QuicStreams::new(connection)).await.unwrap();
    let request =
        Request::get("https://localhost/count").header("x-note", "~".repeat(2 * HEADER_BUFFER_BYTES));
    let mut stream = requests.send_request(request.body(()).unwrap()).await.unwrap();
    assert_eq!(stream.recv_response().await.unwrap().status(), 431);
}

#[tokio::test]
async fn in_1_a_large_frame_is_refused_by_its_declared_length() {
    /// A length of 16 MiB. No payload follows.
    const LENGTH: [u8; 4] = [0x81, 0, 0, 0];
    let world = World::new().await;
    let connection = world.client.connect(world.address, "localhost").unwrap().await.unwrap();
    let (mut request, mut response) = connection.open_bi().await.unwrap();
    request.write_all(&[&[0x1][..], &LENGTH].concat()).await.unwrap();
    assert!(!response.read_to_end(1000).await.unwrap().is_empty(), "there is no response");

    let mut control = connection.open_uni().await.unwrap();
    control.write_all(&[&[0x0, 0x4][..], &LENGTH].concat()).await.unwrap();
    timeout(UNUSED_MAX / 2, connection.closed()).await.expect("the server closes the connection");
}

#[tokio::test]
async fn au_2_a_copy_of_early_data_changes_nothing() {
    let mut world = World::new().await;
    world.ask(Method::GET, "/length", Bytes::new()).await;
    // Packets pass to the server alone, as from somebody who has recorded them.
    let (inner, outer) = (UdpSocket::bind("127.0.0.1:0").unwrap(), UdpSocket::bind("127.0.0.1:0").unwrap());
    let recorded = outer.local_addr().unwrap();
    let server = world.address;
    std::thread::spawn(move || {
        let mut packet = [0; 2048];
        outer.set_read_timeout(Some(Duration::from_secs(600))).unwrap();
        while let Ok(length) = outer.recv(&mut packet) {
            inner.send_to(&packet[..length], server).unwrap();
        }
    });
    let connecting = world.client.connect(recorded, "localhost").unwrap();
    let (connection, _) = connecting.into_0rtt().map_err(drop).expect("a ticket of the first connection");
    let (_driver, mut requests) = h3::client::new(QuicStreams::new(connection)).await.unwrap();
    let mut streams = Vec::new();
    for method in [Method::POST, Method::GET] {
        let request = Request::builder().method(method).uri("https://localhost/count").body(()).unwrap();
        let mut stream = requests.send_request(request).await.unwrap();
        stream.finish().await.unwrap();
        streams.push(stream);
    }
    let counted = timeout(Duration::from_secs(20), world.counted.recv()).await;
    assert_eq!(counted.expect("what only reads is answered"), Some(Method::GET));
    assert!(world.counted.try_recv().is_err(), "nothing else is");
}

#[tokio::test]
async fn in_1_clients_are_served_when_they_must_show_their_addresses_first() {
    let world = World::new().await;
    let mut open = Vec::new();
    while open.len() < CONNECTIONS_UNCHECKED {
        open.push(world.client.connect(world.address, "localhost").unwrap().await.unwrap());
    }
    let (status, ..) = world.ask(Method::POST, "/length", vec![1; 10_000].into()).await;
    assert_eq!(status, 200);
}

#[tokio::test]
async fn many_connections_are_served_at_once() {
    let world = World::new().await;
    let asked = (0..64).map(|length| world.ask(Method::POST, "/length", vec![1; 1000 * length].into()));
    let answers = futures_util::future::join_all(asked).await;
    for (length, (_, answer, _)) in answers.into_iter().enumerate() {
        assert_eq!(answer, (1000 * length).to_string().into_bytes());
    }
}

impl Client {
    /// Sends a request without waiting for the answer.
    async fn send(
        &mut self,
        request: axum::http::request::Builder,
        body: &'static [u8],
    ) -> h3::client::RequestStream<h3_quinn::BidiStream<Bytes>, Bytes> {
        let mut stream = self.requests.send_request(request.body(()).unwrap()).await.unwrap();
        stream.send_data(Bytes::from_static(body)).await.unwrap();
        stream.finish().await.unwrap();
        stream
    }
}

#[tokio::test]
async fn an_answer_to_head_has_headers_only() {
    let world = World::new().await;
    let mut client = world.connect().await;
    let request = Request::head("https://localhost/nothing");
    let mut stream = client.send(request, b"").await;
    let response = stream.recv_response().await.unwrap();
    let headers = response.headers();
    assert_eq!((response.status(), headers[CONTENT_LENGTH].as_bytes()), (StatusCode::NOT_FOUND, &b"12"[..]));
    assert!(httpdate::parse_http_date(headers[DATE].to_str().unwrap()).is_ok());
    assert!(stream.recv_data().await.unwrap().is_none());
}

#[tokio::test]
async fn a_body_must_have_the_length_that_its_headers_say() {
    let world = World::new().await;
    let mut client = world.connect().await;
    for (length, status) in [(4, 400), (5, 200), (6, 400)] {
        let request = Request::post("https://localhost/length").header(CONTENT_LENGTH, length);
        let answer = client.send(request, b"12345").await.recv_response().await.unwrap();
        assert_eq!(answer.status(), status, "{length}");
    }
}

#[tokio::test]
async fn in_1_a_request_ends_when_its_client_gives_it_up() {
    let world = World::new().await;
    let mut client = world.connect().await;
    for _ in 0..2 * STREAMS_MAX {
        let mut stream = client.send(Request::get("https://localhost/wait"), b"").await;
        // The server has begun with it when a later request is answered.
        client.send(Request::get("https://localhost/nothing"), b"").await.recv_response().await.unwrap();
        stream.stop_sending(Code::H3_REQUEST_CANCELLED);
        timeout(Duration::from_secs(20), world.dropped.notified()).await.expect("it ends");
    }
}

#[tokio::test]
async fn a_response_that_breaks_off_does_not_look_whole() {
    let world = World::new().await;
    let mut client = world.connect().await;
    let mut stream = client.send(Request::get("https://localhost/broken"), b"").await;
    let read = async {
        stream.recv_response().await?;
        while stream.recv_data().await?.is_some() {}
        Ok::<_, h3::error::StreamError>(())
    };
    let error = read.await.unwrap_err();
    assert!(error.to_string().contains("H3_INTERNAL_ERROR"), "{error}");
    client.send(Request::get("https://localhost/nothing"), b"").await.recv_response().await.unwrap();
}

#[tokio::test]
async fn a_stop_waits_for_requests_but_not_for_clients_that_stay() {
    let world = World::new().await;
    let mut idle = world.connect().await;
    idle.send(Request::get("https://localhost/nothing"), b"").await.recv_response().await.unwrap();
    let mut busy = world.connect().await;
    let mut stream = busy.send(Request::get("https://localhost/megabyte"), b"").await;
    stream.recv_response().await.unwrap();
    world.stop.send(true).unwrap();
    let mut length = 0;
    while let Some(data) = stream.recv_data().await.unwrap() {
        length += data.remaining();
    }
    assert_eq!(length, 1 << 20);
    timeout(DRAIN_WITHIN / 2, world.serving).await.expect("nobody is waited for").unwrap();
}

#[tokio::test]
async fn in_1_a_connection_without_requests_is_closed() {
    let world = World::new().await;
    let started = Instant::now();
    let connection = world.client.connect(world.address, "localhost").unwrap().await.unwrap();
    world.clock.abort();
    let closed = connection.closed().await;
    assert!(matches!(closed, quinn::ConnectionError::ApplicationClosed(_)), "{closed}");
    assert!((UNUSED_MAX..2 * UNUSED_MAX).contains(&started.elapsed()), "{:?}", started.elapsed());
}

/// The headers of a request to `localhost`, as HTTP/3 sends them. The method is a number of QPACK's static table (RFC 9204).
fn headers(method: u8, path: &str) -> Vec<u8> {
    let length = |text: &str| u8::try_from(text.len()).unwrap();
    let fields = [
        &[0, 0, 0xc0 | method, 0xc0 | 23, 0x50, 9],
        &b"localhost"[..],
        &[0x51, length(path)],
        path.as_bytes(),
    ];
    let fields = fields.concat();
    [&[1, u8::try_from(fields.len()).unwrap()], &fields[..]].concat()
}

#[tokio::test]
async fn a_stop_finishes_the_last_request_and_names_the_next_one() {
    const GET: u8 = 17;
    const POST: u8 = 20;
    let mut world = World::new().await;
    let connection = world.client.connect(world.address, "localhost").unwrap().await.unwrap();
    // A control stream without settings, which stays open.
    let mut settings = connection.open_uni().await.unwrap();
    settings.write_all(&[0, 4, 0]).await.unwrap();
    let (mut counted, _answer) = connection.open_bi().await.unwrap();
    counted.write_all(&headers(GET, "/count")).await.unwrap();
    counted.finish().unwrap();
    world.counted.recv().await.unwrap();
    let (mut sending, mut answer) = connection.open_bi().await.unwrap();
    sending.write_all(&headers(POST, "/begun")).await.unwrap();
    world.counted.recv().await.unwrap();

    world.stop.send(true).unwrap();
    let mut control = loop {
        let mut stream = connection.accept_uni().await.unwrap();
        let mut kind = [0];
        stream.read_exact(&mut kind).await.unwrap();
        if kind == [0] {
            break stream;
        }
    };
    // GOAWAY, with a length of 1. Requests have the numbers 0, 4, 8 and so on.
    let mut told = Vec::new();
    while !told.ends_with(&[7, 1, 8]) {
        told.extend(control.read_chunk(64, true).await.unwrap().expect("it says where it ends").bytes);
        assert!(told.len() < 64, "{told:?}");
    }
    let (mut late, mut refused) = connection.open_bi().await.unwrap();
    let _ = late.write_all(&headers(GET, "/count")).await;
    let error = refused.read_to_end(100).await.unwrap_err().to_string();
    assert!(error.contains(&Code::H3_REQUEST_REJECTED.value().to_string()), "{error}");
    assert!(world.counted.try_recv().is_err(), "nobody has looked at it");

    sending.write_all(&[0, 5, 1, 2, 3, 4, 5]).await.unwrap();
    sending.finish().unwrap();
    let answer = answer.read_to_end(1000).await.unwrap();
    assert!(answer.ends_with(&[0, 1, b'5']), "{answer:?}");
}

#[test]
fn clients_are_told_the_port_that_they_have_used() {
    for (uri, host, port) in [
        ("/", Some("client.example"), 443),
        ("/", Some("client.example:8443"), 8443),
        ("/", Some("[::1]:8443"), 8443),
        ("https://client.example:9443/", None, 9443),
        ("https://client.example/", None, 443),
        ("/", None, 4443),
        ("/", Some("a host"), 4443),
    ] {
        let request = Request::get(uri);
        let request = host.into_iter().fold(request, |request, host| request.header(HOST, host));
        let told = alternative(&request.body(()).unwrap(), 4443).unwrap();
        assert_eq!(told, format!("h3=\":{port}\"; ma=86400"), "{uri} {host:?}");
    }
}

#[tokio::test]
async fn the_router_is_told_that_the_connection_is_encrypted() {
    let (_, told, _) = World::new().await.ask(Method::GET, "/connection", Bytes::new()).await;
    let expected = Some(sn17_http::Connection { is_encrypted: true, is_of_proxy: false });
    assert_eq!(String::from_utf8(told).unwrap(), format!("{expected:?}"));
}
