//! The admin route for the network's state at a glance.

use std::sync::Arc;

use axum::extract::State;
use axum::response::Response;
use sn17_app::StatusScope;
use sn17_wire::status::Status;

use crate::Server;
use crate::refusal::Refusal;
use crate::reply::json;
use crate::routes::Route;
use crate::routes::methods::get;

/// The route of the status.
pub(in crate::routes) fn routes() -> Vec<Route> {
    vec![Route::operator("/admin/status", get(status))]
}

/// `GET /admin/status`: what waits, who is there, and the last verdicts.
async fn status(State(server): State<Arc<Server>>) -> Result<Response, Refusal> {
    // Where each request may reach another process, what one of them remembers says nothing about the network.
    let is_alone = server.metrics.counts_requests();
    let scope = if is_alone { StatusScope::Process } else { StatusScope::Network };
    let errors = is_alone.then(|| server.metrics.recent_errors().list(server.app.now()));
    let figures = Status { errors, ..server.app.network_status(scope).await? };
    let status = server.app.full_status(figures).await?;
    Ok(json(&server.app.with_warnings(status).await?))
}
