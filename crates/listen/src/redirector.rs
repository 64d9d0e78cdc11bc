//! `sn17 redirector`: a fixed address and port in front of an edge that has neither.
//!
//! The chain publishes a validator's axon as an IP address and a port, and miners send plain HTTP to it, with that address
//! as `Host`. Serverless edges have names, TLS and changing addresses. This program stands at the fixed address and
//! answers everything with `307 Temporary Redirect`, which keeps method, headers and body (RFC 9110, section 15.4.8).
//! It verifies no signatures, and holds no keys, nonces or state: only the edge claims nonces (AU-2).

#![expect(clippy::print_stdout, reason = "a command line talks to its user")]

mod counters;
mod edge;
mod front;

use std::net::SocketAddr;
use std::sync::Arc;

use anyhow::Context as _;
use axum::body::Body;
use axum::http::{HeaderMap, Request, Response, StatusCode, header};
use clap::Args;
use sn17_program::{runtime, stop_signal};
use tokio::net::TcpListener;
use tokio::sync::watch;

use counters::{Counters, OPEN_METRICS};
use edge::Edge;

/// Maximum size of all header names and values together, in bytes. An edge has the same limit.
const HEADER_BYTES_MAX: usize = 16 << 10;

#[derive(Args, Clone, Debug)]
pub struct RedirectorArgs {
    /// The address to listen on for plain HTTP. Miners connect to the IP address and port that the validator publishes
    /// on the chain (its axon).
    #[arg(long, default_value = "0.0.0.0:4443", env = "SN17_LISTEN", value_parser = crate::address::redirector)]
    listen: SocketAddr,
    /// The network's base URL on AWS or an edge, to redirect miners to. Each request's path is appended to this URL.
    #[arg(long, env = "SN17_EDGE_URL")]
    edge: Edge,
    /// Serve Prometheus metrics at `GET /metrics` on this address [default: disabled].
    #[arg(long, env = "SN17_METRICS_LISTEN", value_parser = crate::address::metrics)]
    metrics: Option<SocketAddr>,
}

/// Redirects requests until the process is told to stop, then lets open connections finish.
pub fn run(args: RedirectorArgs) -> anyhow::Result<()> {
    runtime()?.block_on(redirect(args))
}

async fn redirect(args: RedirectorArgs) -> anyhow::Result<()> {
    let RedirectorArgs { listen, edge, metrics } = args;
    let signal = stop_signal();
    let (listener, address) = listen_at(listen)?;
    let mut summary =
        format!("sn17 {}\n  http       http://{address}\n  edge       {edge}\n", env!("CARGO_PKG_VERSION"));
    let (stop, stopped) = watch::channel(false);
    let counters = Arc::new(Counters::default());
    let mut fronts = Vec::new();
    if let Some(metrics) = metrics {
        let (listener, address) = listen_at(metrics)?;
        summary.push_str(&format!("  metrics    http://{address}/metrics\n"));
        let counters = Arc::clone(&counters);
        let told = move |request: &Request<_>| tell(&counters, request.uri().path());
        fronts.push(tokio::spawn(front::serve(listener, told, stopped.clone())));
    }
    let answered = move |request: &Request<_>| answer(&edge, &counters, request);
    fronts.push(tokio::spawn(front::serve(listener, answered, stopped)));
    print!("{summary}");

    signal.await?;
    tracing::info!("stopping: open connections may finish");
    stop.send_replace(true);
    for front in fronts {
        front.await.context("a listener stopped with an error")?;
    }
    Ok(())
}

fn listen_at(address: SocketAddr) -> anyhow::Result<(TcpListener, SocketAddr)> {
    let listener = front::listen(address).with_context(|| format!("cannot listen on {address}"))?;
    let address = listener.local_addr()?;
    Ok((listener, address))
}

/// Answers a request from its target and headers; the body is not read.
fn answer<B>(edge: &Edge, counters: &Counters, request: &Request<B>) -> Response<Body> {
    // A load balancer asks whether this process answers, not whether the edge does.
    if request.uri().path() == "/healthz" {
        return text("text/plain; charset=utf-8", "ok\n");
    }
    let response = if header_bytes(request.headers()) > HEADER_BYTES_MAX {
        let message = format!("headers have more than {HEADER_BYTES_MAX} bytes");
        said(StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE, &message)
    } else {
        match edge.location(request.uri(), request.headers()) {
            Ok(location) => {
                // The message is for clients that do not follow redirects: the miners' SDK shows it as the status
                // message.
                let mut response = said(
                    StatusCode::TEMPORARY_REDIRECT,
                    "this server only redirects: follow the `location` header",
                );
                response.headers_mut().insert(header::LOCATION, location);
                response
            }
            Err(refusal) => said(refusal.status(), &refusal.to_string()),
        }
    };
    let (path, status) = (request.uri().path(), response.status().as_u16());
    counters.answered(path, status);
    tracing::debug!(http.path = path, http.status = status, "answered");
    response
}

/// Answers a request to the metrics listener.
fn tell(counters: &Counters, path: &str) -> Response<Body> {
    if path == "/metrics" {
        text(OPEN_METRICS, counters.render())
    } else {
        said(StatusCode::NOT_FOUND, "only /metrics is here")
    }
}

/// An answer in the form that the miners' SDK reads.
fn said(status: StatusCode, message: &str) -> Response<Body> {
    let mut response = text("application/json", serde_json::json!({ "message": message }).to_string());
    *response.status_mut() = status;
    response
}

fn text(media_type: &'static str, body: impl Into<Body>) -> Response<Body> {
    let mut response = Response::new(body.into());
    response.headers_mut().insert(header::CONTENT_TYPE, header::HeaderValue::from_static(media_type));
    response
}

fn header_bytes(headers: &HeaderMap) -> usize {
    headers.iter().map(|(name, value)| name.as_str().len() + value.len()).sum()
}
