//! `PullVerdicts`, with which a miner learns its late verdicts and its duels.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::HeaderMap;
use axum::response::Response;
use sn17_core::TaskId;
use sn17_wire::dendrite::VerifiedDendrite;
use sn17_wire::feedback::TASKS_MAX;
use sn17_wire::inputs::TASK_ID_HEADER;

use super::images::registered;
use crate::Server;
use crate::access::Known;
use crate::refusal::Refusal;
use crate::reply::json;

/// `POST /PullVerdicts`.
pub(super) async fn pull_verdicts(
    State(server): State<Arc<Server>>,
    Known(caller): Known<VerifiedDendrite>,
    request: Request,
) -> Result<Response, Refusal> {
    let tasks = task_ids(request.headers()).ok_or_else(|| {
        let message = format!("{TASK_ID_HEADER} must have at most {TASKS_MAX} task ids, separated by commas");
        Refusal::bad_request("task_id", message)
    })?;
    let miner = registered(server.admit(&caller, request).await?)?;
    Ok(json(&server.app.feedback(miner, &tasks).await?))
}

fn task_ids(headers: &HeaderMap) -> Option<Vec<TaskId>> {
    let list = headers.get(TASK_ID_HEADER).map_or(Some(""), |list| list.to_str().ok())?;
    let ids = list.split(',').map(str::trim).filter(|id| !id.is_empty());
    let ids: BTreeSet<TaskId> = ids.map(|id| id.parse().ok()).collect::<Option<_>>()?;
    (ids.len() <= TASKS_MAX).then(|| ids.into_iter().collect())
}
