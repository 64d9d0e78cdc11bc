//! `POST /v1/tasks/batch`.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;
use serde_json::Value;
use sn17_app::{AddTask, Caller};
use sn17_wire::client::read_json;
#[cfg(feature = "openapi")]
use sn17_wire::v1::BatchBody;
use sn17_wire::v1::{BatchItem, BatchReply, WrongField};

use super::create::{accept, idempotency_key, read_task};
use super::task_response::summary_of;
use super::unknown_task;
use crate::access::Known;
use crate::refusal::Refusal;
use crate::reply::json;
use crate::{Holder, Server, body};

/// Maximum number of tasks in one request.
const TASKS_MAX: usize = 100;

/// Create several tasks
///
/// Each task is accepted or rejected separately. The response has a task or a problem for each, in the same order. With
/// `Idempotency-Key`, the whole request is safe to repeat.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = super::paths::BATCH, tag = "tasks", operation_id = "batch",
    params(
        ("idempotency-key" = Option<String>, Header, description = "Makes the request safe to repeat, as for a single task", min_length = 1, max_length = 255),
    ),
    request_body(content = BatchBody, example = json!({"tasks": [{"prompt": "a red wooden robot"}, {"prompt": "a blue teapot", "results": 1}]})),
    responses((status = 200, description = "A task or a problem for each", body = BatchReply))
))]
pub(super) async fn batch(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, body) = request.into_parts();
    let name = idempotency_key(&parts.headers)?;
    let holder = Holder::Key(caller.hash);
    let mut body = body::read(&parts, body, &server.prompts, holder).await?;
    let tasks = read_tasks(&body.bytes)?;
    let mut items = Vec::with_capacity(tasks.len());
    for (index, task) in tasks.into_iter().enumerate() {
        let accepted = async {
            let task = read_task(&server, &parts.headers, task, &mut body.share, holder).await?;
            let idempotency_key = name.as_ref().map(|name| format!("{name}#{index}"));
            let id = accept(&server, &caller, AddTask { idempotency_key, ..task }).await?;
            server.app.task_details(&caller, id).await?.ok_or_else(unknown_task)
        };
        items.push(match accepted.await {
            Ok(details) => BatchItem { task: Some(summary_of(&details)), problem: None },
            Err(refusal) => BatchItem { task: None, problem: Some(refusal.problem()) },
        });
    }
    if let Ok(name) = server.own_name(&parts) {
        server.app.enter_cluster(&name).await;
    }
    Ok(json(&BatchReply { items }))
}

fn read_tasks(body: &[u8]) -> Result<Vec<Value>, Refusal> {
    let mut body: Value = read_json(body)?;
    let tasks = match body.get_mut("tasks").map(Value::take) {
        Some(Value::Array(tasks)) if (1..=TASKS_MAX).contains(&tasks.len()) => tasks,
        Some(_) | None => {
            let detail = format!(
                r#"must be a list of 1 to {TASKS_MAX} tasks: send a body such as {{"tasks": [{{"prompt": "a red robot"}}]}}"#
            );
            return Err(Refusal::field(WrongField::new("tasks", detail)));
        }
    };
    Ok(tasks)
}
