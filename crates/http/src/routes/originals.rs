//! `/originals/{task}`, where a miner sends its generator's own mesh.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::response::Response;
use sn17_app::{NoMesh, SourceMeshError};
use sn17_core::TaskId;
use sn17_wire::originals::{BYTES_MAX, Next, TICKET_HEADER};

use super::Route;
use super::methods::post;
use crate::options::Routes;
use crate::refusal::Refusal;
use crate::reply::json;
use crate::{Holder, Server};

/// The transport's buffer, and what a blob store buffers before it writes.
const UPLOAD_MEMORY_BYTES: usize = 4 << 20;

pub(super) fn routes() -> Vec<Route> {
    vec![Route::public("/originals/{task}", post(next).put(upload)).with_body(BYTES_MAX)]
}

async fn next(
    State(server): State<Arc<Server>>,
    Path(task): Path<String>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, _) = request.into_parts();
    // An edge has no access to the scoring queue. This one has no stack to forward to either.
    if server.options.routes == Routes::Edge {
        return Err(Refusal::bad_request("no_meshes", NoMesh::NotMadeHere.words()));
    }
    let (task, ticket) = credentials(&task, &parts)?;
    Ok(json(&server.app.next_for_source_mesh(task, ticket).await?))
}

async fn upload(
    State(server): State<Arc<Server>>,
    Path(task): Path<String>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, body) = request.into_parts();
    let (task, ticket) = credentials(&task, &parts)?;
    let reserve = |hotkey| server.uploads.take(Holder::Miner(hotkey), UPLOAD_MEMORY_BYTES).ok();
    server.app.receive_source_mesh(task, ticket, body.into_data_stream(), reserve).await?;
    Ok(json(&Next::Wait))
}

fn credentials<'a>(task: &str, parts: &'a Parts) -> Result<(TaskId, &'a str), SourceMeshError> {
    let ticket = parts.headers.get(TICKET_HEADER).and_then(|ticket| ticket.to_str().ok());
    task.parse().ok().zip(ticket).ok_or(SourceMeshError::Ticket)
}

impl From<SourceMeshError> for Refusal {
    fn from(error: SourceMeshError) -> Self {
        let (status, reason) = match error {
            SourceMeshError::Port(error) => return error.into(),
            SourceMeshError::Ticket => (StatusCode::FORBIDDEN, "ticket"),
            SourceMeshError::TaskGone => (StatusCode::GONE, "unknown_task"),
            SourceMeshError::Refused(_) => (StatusCode::UNPROCESSABLE_ENTITY, "original_refused"),
            SourceMeshError::NotExpected => (StatusCode::CONFLICT, "original_not_expected"),
            SourceMeshError::Length(_) => (StatusCode::BAD_REQUEST, "original_length"),
        };
        Self::new(status, reason, error.to_string())
    }
}
