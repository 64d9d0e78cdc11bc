//! The admin route that takes a client's task down.

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::Response;
use sn17_app::{NO_SUCH_TASK, TaskOrPage};

use crate::Server;
use crate::refusal::Refusal;
use crate::reply::json;
use crate::routes::Route;
use crate::routes::methods::delete;

pub(in crate::routes) fn routes() -> Vec<Route> {
    vec![Route::operator("/admin/tasks/{name}", delete(remove))]
}

/// `DELETE /admin/tasks/{name}`: deletes the task that has this id, or a shared page of this name.
async fn remove(State(server): State<Arc<Server>>, Path(name): Path<String>) -> Result<Response, Refusal> {
    let named: TaskOrPage = name.parse().map_err(|words| Refusal::bad_request("task_id", words))?;
    let removed = server.app.take_down(named).await?;
    Ok(json(&removed.ok_or_else(|| Refusal::not_found("unknown_task", NO_SUCH_TASK))?))
}
