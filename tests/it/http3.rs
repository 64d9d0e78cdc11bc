//! Requests over HTTP/3 for tests that speak HTTP/1.1, if `SN17_OVER_HTTP3` is set.

use std::error::Error;
use std::io;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::extract::Request;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use bytes::Buf as _;
use futures_util::{StreamExt as _, stream};
use h3::error::Code;
use quinn::crypto::rustls::QuicClientConfig;
use quinn::{ClientConfig, Endpoint};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use tokio::net::TcpListener;

/// The environment variable that sends all requests this way.
const VARIABLE: &str = "SN17_OVER_HTTP3";

type Failure = Box<dyn Error + Send + Sync>;

/// Where requests for the network at `url` are to be sent, whose data folder has its certificate.
pub(crate) async fn entrance(url: &str, data: &Path) -> String {
    if std::env::var_os(VARIABLE).is_none() {
        return url.to_owned();
    }
    let to: SocketAddr = url.strip_prefix("http://").unwrap().parse().unwrap();
    let mut roots = rustls::RootCertStore::empty();
    roots.add(CertificateDer::from_pem_file(data.join("tls/certificate.pem")).unwrap()).unwrap();
    #[expect(deprecated, reason = "the process's provider is meant")]
    let mut tls = rustls::ClientConfig::builder().with_root_certificates(roots).with_no_client_auth();
    tls.alpn_protocols = vec![b"h3".to_vec()];
    let mut endpoint = Endpoint::client("127.0.0.1:0".parse().unwrap()).unwrap();
    endpoint.set_default_client_config(ClientConfig::new(Arc::new(QuicClientConfig::try_from(tls).unwrap())));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let entrance = format!("http://{}", listener.local_addr().unwrap());
    let router = Router::new().fallback(move |request: Request| {
        let endpoint = endpoint.clone();
        async move {
            let answer = pass_on(&endpoint, to, request).await;
            answer.unwrap_or_else(|error| (StatusCode::BAD_GATEWAY, error.to_string()).into_response())
        }
    });
    tokio::spawn(async move { axum::serve(listener, router).await });
    entrance
}

/// Sends a request on a connection of its own, as the original's validators do.
async fn pass_on(endpoint: &Endpoint, to: SocketAddr, request: Request) -> Result<Response, Failure> {
    let connection = endpoint.connect(to, "localhost")?.await?;
    let (mut driver, mut requests) = h3::client::new(h3_quinn::Connection::new(connection)).await?;
    tokio::spawn(async move { driver.wait_idle().await });
    let (mut parts, body) = request.into_parts();
    let path = parts.uri.path_and_query().map_or("/", |path| path.as_str());
    parts.uri = format!("https://{to}{path}").parse()?;
    parts.version = axum::http::Version::HTTP_3;
    without_connection(&mut parts.headers);
    let stream = requests.send_request(Request::from_parts(parts, ())).await?;
    let (mut sending, mut receiving) = stream.split();
    tokio::spawn(async move {
        let mut body = body.into_data_stream();
        while let Some(piece) = body.next().await {
            let Ok(piece) = piece else { return sending.stop_stream(Code::H3_REQUEST_CANCELLED) };
            if sending.send_data(piece).await.is_err() {
                return;
            }
        }
        // A server that has answered need not read the rest.
        let _ = sending.finish().await;
    });
    let (mut parts, ()) = receiving.recv_response().await?.into_parts();
    parts.version = axum::http::Version::HTTP_11;
    let pieces = stream::unfold((receiving, requests), |(mut receiving, requests)| async move {
        let piece = match receiving.recv_data().await {
            Ok(Some(mut data)) => Ok(data.copy_to_bytes(data.remaining())),
            Ok(None) => return None,
            Err(error) => Err(io::Error::other(error)),
        };
        Some((piece, (receiving, requests)))
    });
    Ok(Response::from_parts(parts, Body::from_stream(pieces)))
}

/// HTTP/3 has no headers about the connection.
fn without_connection(headers: &mut HeaderMap) {
    for name in [header::HOST, header::CONNECTION, header::TRANSFER_ENCODING] {
        headers.remove(name);
    }
}
