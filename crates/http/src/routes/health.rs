//! Routes for operators and monitoring.

use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::HeaderValue;
use axum::http::header::CONTENT_TYPE;
use axum::response::Response;
use sn17_app::PublicUrl;
use sn17_app::ports::PortErrorKind;
use sn17_core::TaskId;
use sn17_core::ledger::{LoadSpec, QueueName};
use sn17_core::state::Key;

use super::methods::get;
use super::{Route, page};
use crate::gzip::add_vary;
use crate::metrics::Gauges;
use crate::refusal::{Refusal, TEXT};
use crate::{Server, health_metrics};

/// Seconds after which to ask again whether results can be stored.
const DISK_RETRY_SECS: u64 = 60;

const NAME: &str = "sn17: text and images to 3D\n";
const FOR_PEOPLE: &str = "sn17: text and images to 3D

Open this URL in a browser to generate objects and see the miners. From a shell, with an API key from the operator:

    curl -H \"Authorization: Bearer $KEY\" -H \"Content-Type: application/json\" \\
         -d '{\"prompt\": \"a red wooden robot\"}' HOST/v1/tasks

The whole API: HOST/openapi.json
";

/// The routes that every host has.
pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::anyone("/", get(index)),
        Route::anyone("/healthz", get(healthz)),
        Route::anyone("/readyz", get(readyz)),
    ]
}

pub(super) fn metrics_routes() -> Vec<Route> {
    vec![Route::anyone("/metrics", get(metrics))]
}

/// `GET /`: the page for browsers, and for others what this is.
async fn index(State(server): State<Arc<Server>>, request: Request) -> Response {
    let (parts, _) = request.into_parts();
    let has_page = server.options.routes.has_clients();
    let mut response = if has_page && page::is_wanted(&parts.headers) {
        page::answer(&parts, &server).await
    } else if has_page {
        let url = server.public_url(&parts);
        text(FOR_PEOPLE.replace("HOST", url.as_ref().map_or("HOST", PublicUrl::as_str)))
    } else {
        text(NAME)
    };
    add_vary(response.headers_mut(), "accept");
    response
}

/// `GET /healthz`: the process answers.
async fn healthz() -> Response {
    text("ok\n")
}

/// `GET /readyz`: the ledger answers too, and results can be stored.
async fn readyz(State(server): State<Arc<Server>>) -> Result<Response, Refusal> {
    // Any read will do, but not a count, which may come from memory.
    let load = LoadSpec::keys([Key::Task(TaskId(0))]);
    server.app.ports().ledger.read(server.app.now(), load).await?;
    let Err(error) = server.app.ports().blobs.check_room().await else { return Ok(text("ready\n")) };
    tracing::error!(%error, "submissions are not accepted");
    let words = if error.kind == PortErrorKind::Throttled {
        "the disk is full, so submissions are not accepted"
    } else {
        "images and results cannot be stored; see the log"
    };
    Err(Refusal::busy("disk", words, DISK_RETRY_SECS))
}

/// `GET /metrics`: the ledger's gauges, and this process's counters unless the host counts requests itself.
async fn metrics(State(server): State<Arc<Server>>) -> Result<Response, Refusal> {
    let ports = server.app.ports();
    let judge_backlog = if server.metrics.counts_requests() {
        ports.queue.backlog(QueueName::Judging).await?
    } else {
        // On other hosts the queue belongs to the platform, which counts its messages itself.
        0
    };
    let gauges = Gauges {
        open_tasks: ports.ledger.open_tasks().await?,
        upload_bytes: server.uploads.used() as u64,
        judge_backlog,
    };
    let (last_hour, measured) = server.app.last_hour().await?;
    let (media_type, text) =
        server.metrics.render(gauges, &health_metrics::registry_of(&last_hour, measured));
    let mut response = Response::new(Body::from(text));
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
    Ok(response)
}

fn text(words: impl Into<Body>) -> Response {
    let mut response = Response::new(words.into());
    response.headers_mut().insert(CONTENT_TYPE, TEXT);
    response
}
