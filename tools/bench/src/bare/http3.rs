//! The baseline's handlers over HTTP/3: as little as `h3` and `quinn` need, without any limit.

use std::net::UdpSocket;
use std::sync::Arc;

use axum::Router;
use axum::body::{Body, Bytes, to_bytes};
use axum::http::Response;
use h3::server::RequestResolver;
use quinn::crypto::rustls::QuicServerConfig;
use quinn::{Endpoint, EndpointConfig, ServerConfig};
use tower::ServiceExt as _;

/// Serves the router until killed.
pub(super) async fn serve(
    socket: UdpSocket,
    mut tls: rustls::ServerConfig,
    router: Router,
) -> anyhow::Result<()> {
    tls.alpn_protocols = vec![b"h3".to_vec()];
    let config = ServerConfig::with_crypto(Arc::new(QuicServerConfig::try_from(tls)?));
    let runtime = Arc::new(quinn::TokioRuntime);
    let endpoint = Endpoint::new(EndpointConfig::default(), Some(config), socket, runtime)?;
    while let Some(incoming) = endpoint.accept().await {
        let router = router.clone();
        tokio::spawn(async move { connection(incoming, router).await.ok() });
    }
    Ok(())
}

async fn connection(incoming: quinn::Incoming, router: Router) -> anyhow::Result<()> {
    let streams = h3_quinn::Connection::new(incoming.await?);
    let mut requests = h3::server::Connection::new(streams).await?;
    while let Some(request) = requests.accept().await? {
        let router = router.clone();
        tokio::spawn(async move { answer(request, router).await.ok() });
    }
    Ok(())
}

/// Answers a request without a body.
async fn answer(request: RequestResolver<h3_quinn::Connection, Bytes>, router: Router) -> anyhow::Result<()> {
    let (request, mut stream) = request.resolve_request().await?;
    let (parts, body) = router.oneshot(request.map(|()| Body::empty())).await?.into_parts();
    stream.send_response(Response::from_parts(parts, ())).await?;
    stream.send_data(to_bytes(body, usize::MAX).await?).await?;
    Ok(stream.finish().await?)
}
