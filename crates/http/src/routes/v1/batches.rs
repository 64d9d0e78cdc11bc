//! `/v1/batches`: plans a list, submits its rows, and follows, cancels, retries or deletes its batch.

use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::response::Response;
use serde::de::{DeserializeOwned, IgnoredAny};
use sn17_app::{AppliedRow, Caller};
use sn17_teams::model::batch::api::{
    CancelRequest, LIST_ROWS_MAX, PlanRequest, RetryRequest, RowSubmission, SUBMITTED_ROWS_MAX, SubmitRequest,
};
use sn17_teams::model::batch::responses::{AssetBody, RetryResponse, RowOutcome, SubmitResponse};
#[cfg(feature = "openapi")]
use sn17_teams::model::batch::responses::{AssetPage, BatchPage, BatchSummary, CancelResponse, PlanResponse};
use sn17_teams::model::batch::row::title_of;
use sn17_teams::model::id::BatchId;
use sn17_wire::v1::WrongField;

use super::create::read_task;
use super::{number, paths};
use crate::access::Known;
use crate::body::BodyError;
use crate::listing_query::{self, CURSOR, LIMIT, wrong};
use crate::refusal::Refusal;
use crate::reply::{json, parameter};
use crate::{Holder, Reserved, Server, body};

/// The copies of a request that are in memory while its rows are parsed, validated and planned.
const BODY_COPIES: usize = 6;
/// Maximum number of JSON objects and arrays in a request. A row has up to five, and a prompt may contain brackets.
const CONTAINERS_MAX: usize = 8 * LIST_ROWS_MAX;
/// The memory that a parsed object or array takes, and that each of its values takes.
const CONTAINER_BYTES: usize = 1024;
const VALUE_BYTES: usize = 64;
/// The default and the maximum number of batches on a page.
const PAGE_BATCHES: u64 = 20;
const PAGE_BATCHES_MAX: u64 = 100;
/// Maximum length of a cursor. The cursor becomes part of a record's id, whose length is limited.
const CURSOR_BYTES_MAX: usize = 64;
/// Maximum number of characters of an invalid id that an error repeats.
const SHOWN_CHARS_MAX: usize = 64;

/// Plan a list
///
/// Finds the team's batch for a list, or creates a batch, and says what each row needs and costs. This request creates no task:
/// send the `submit` values of the response to `POST /v1/batches/{batch}/rows`.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = paths::BATCHES, tag = "batches", operation_id = "plan_batch",
    request_body(content = PlanRequest, example = json!({"name": "props", "rows": [{"name": "Chair", "prompt": "a green wooden chair"}]})),
    responses((status = 200, description = "The plan", body = PlanResponse))
))]
pub(super) async fn plan(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, body) = request.into_parts();
    let (request, _memory) = read_body::<PlanRequest>(&server, &caller, &parts, body).await?;
    Ok(json(&Box::pin(server.app.plan_batch(&caller, request)).await?))
}

/// Submit planned rows
///
/// Applies up to 25 rows of a plan, and creates the tasks that the rows need. The request is safe to repeat.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = paths::BATCH_ROWS, tag = "batches", operation_id = "submit_rows",
    request_body(content = SubmitRequest),
    responses((status = 200, description = "An asset or a problem for each row", body = SubmitResponse))
))]
pub(super) async fn submit(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, Refusal> {
    let id = read_batch_id(&id)?;
    let (parts, body) = request.into_parts();
    let (request, mut memory) = read_body::<SubmitRequest>(&server, &caller, &parts, body).await?;
    if !(1..=SUBMITTED_ROWS_MAX).contains(&request.rows.len()) {
        return Err(Refusal::field(WrongField::new(
            "rows",
            format!("must have 1 to {SUBMITTED_ROWS_MAX} rows"),
        )));
    }
    if request.rows.iter().any(|planned| planned.may_generate && !planned.row.has_content()) {
        // One stored image at a time is copied into the request for a new task.
        memory.grow(server.app.policy().tasks.image_bytes_max).map_err(BodyError::NoMemory)?;
    }
    let batch_tags = server.app.begin_submission(&caller, id, &request).await?;
    let submitter =
        Submitter { server: &server, caller: &caller, parts: &parts, request: &request, batch_tags };
    let mut response = SubmitResponse { rows: Vec::new(), retry_after_secs: None };
    for submitted in &request.rows {
        let outcome = Box::pin(submitter.submit(submitted, &mut memory)).await;
        let retry_after_secs = outcome.as_ref().err().and_then(|refusal| refusal.retry_after_secs);
        response.retry_after_secs = response.retry_after_secs.max(retry_after_secs);
        response.rows.push(row_outcome(submitted.row.line, title_of(&submitted.row), outcome));
    }
    if let Ok(name) = server.own_name(&parts) {
        server.app.enter_cluster(&name).await;
    }
    Ok(json(&response))
}

/// List batches
///
/// The batches of the key or its team, latest first.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = paths::BATCHES, tag = "batches", operation_id = "list_batches",
    params(
        ("limit" = Option<u64>, Query, description = "The number of batches on a page", minimum = 1, maximum = 100, example = 20),
        ("cursor" = Option<String>, Query, description = "`next_cursor` of the previous page"),
    ),
    responses((status = 200, description = "A page of batches", body = BatchPage))
))]
pub(super) async fn list(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    request: Request,
) -> Result<Response, Refusal> {
    let (parts, _) = request.into_parts();
    listing_query::check(&parts, &[LIMIT, CURSOR])?;
    let limit = parameter(&parts, "limit")
        .map_or(Ok(PAGE_BATCHES), |text| number("limit", &text, PAGE_BATCHES_MAX))?;
    let limit = usize::try_from(limit).unwrap_or(usize::MAX);
    Ok(json(&server.app.list_batches(&caller, &read_cursor(&parts)?, limit).await?))
}

/// Get a batch's progress
///
/// Poll this route, and read the batch's assets only when `revision` has changed.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = paths::ONE_BATCH, tag = "batches", operation_id = "batch_progress",
    responses((status = 200, description = "The batch", body = BatchSummary))
))]
pub(super) async fn progress(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path(id): Path<String>,
) -> Result<Response, Refusal> {
    Ok(json(&server.app.batch_progress(&caller, read_batch_id(&id)?).await?))
}

/// List a batch's assets
///
/// A page may be empty although `next_cursor` leads to more assets.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = paths::BATCH_ASSETS, tag = "batches", operation_id = "list_assets",
    params(
        ("since" = Option<u64>, Query, description = "Only the assets that have changed after this `revision` of the batch"),
        ("cursor" = Option<String>, Query, description = "`next_cursor` of the previous page"),
    ),
    responses((status = 200, description = "A page of assets", body = AssetPage))
))]
pub(super) async fn assets(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, Refusal> {
    let id = read_batch_id(&id)?;
    let (parts, _) = request.into_parts();
    listing_query::check(&parts, &[("since", &["revision", "after"]), CURSOR])?;
    let since = parameter(&parts, "since").map_or(Ok(0), |text| text.parse());
    let since = since.map_err(|_| wrong("since", "must be a batch's `revision`"))?;
    Ok(json(&server.app.list_assets(&caller, id, since, &read_cursor(&parts)?).await?))
}

/// Cancel a batch
///
/// No further job is started for the batch, and the rows that are still being submitted are rejected. One request is enough: the
/// network finishes the cancellation of a large batch in the background.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = paths::BATCH_CANCEL, tag = "batches", operation_id = "cancel_batch",
    request_body(content = Option<CancelRequest>, example = json!({"running": false})),
    responses((status = 200, description = "The batch, and what the network has yet to update", body = CancelResponse))
))]
pub(super) async fn cancel(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, Refusal> {
    let id = read_batch_id(&id)?;
    let (parts, body) = request.into_parts();
    let (request, _) = read_body::<Option<CancelRequest>>(&server, &caller, &parts, body).await?;
    Ok(json(&Box::pin(server.app.cancel_batch(&caller, id, request.unwrap_or_default().running)).await?))
}

/// Retry a batch
///
/// Adds a version to up to 25 failed or cancelled assets. Repeat the request with `next_cursor` until that is null.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = paths::BATCH_RETRY, tag = "batches", operation_id = "retry_batch",
    request_body(content = Option<RetryRequest>, example = json!({"dry_run": true})),
    responses((status = 200, description = "The estimate, and an asset or a problem for each retry", body = RetryResponse))
))]
pub(super) async fn retry(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, Refusal> {
    let id = read_batch_id(&id)?;
    let (parts, body) = request.into_parts();
    let (request, mut memory) = read_body::<Option<RetryRequest>>(&server, &caller, &parts, body).await?;
    // One task's image at a time is in memory until the new task is stored.
    memory.grow(server.app.policy().tasks.image_bytes_max).map_err(BodyError::NoMemory)?;
    let retried = Box::pin(server.app.retry_batch(&caller, id, &request.unwrap_or_default())).await?;
    let outcomes = retried.assets.into_iter();
    let rows = outcomes
        .map(|(asset, outcome)| row_outcome(asset.position, asset.name, outcome.map_err(Refusal::from)));
    Ok(json(&RetryResponse {
        estimate: retried.estimate,
        rows: rows.collect(),
        next_cursor: retried.next_cursor,
        limit: retried.limit,
    }))
}

/// Delete a batch
///
/// Removes a batch that has no open task, and its assets. The tasks and their files stay in the library.
#[cfg_attr(feature = "openapi", utoipa::path(
    delete, path = paths::ONE_BATCH, tag = "batches", operation_id = "delete_batch",
    responses((status = 204, description = "The batch is deleted"), (status = 422, description = "The batch has open tasks", body = sn17_wire::v1::Problem, content_type = "application/problem+json"))
))]
pub(super) async fn delete(
    State(server): State<Arc<Server>>,
    Known(caller): Known<Caller>,
    Path(id): Path<String>,
) -> Result<Response, Refusal> {
    Box::pin(server.app.delete_batch(&caller, read_batch_id(&id)?)).await?;
    let mut response = Response::new(Body::empty());
    *response.status_mut() = StatusCode::NO_CONTENT;
    Ok(response)
}

/// What the rows of one submission share.
struct Submitter<'a> {
    server: &'a Server,
    caller: &'a Caller,
    parts: &'a Parts,
    request: &'a SubmitRequest,
    batch_tags: Vec<String>,
}

impl Submitter<'_> {
    async fn submit(&self, submitted: &RowSubmission, memory: &mut Reserved) -> Result<AssetBody, Refusal> {
        let app = &self.server.app;
        let row = app.read_submitted_row(self.request, submitted, &self.batch_tags)?;
        // Tried first, so that a repeated row fetches no image and uses no quota.
        let (request, mut task) = match app.apply_row(self.caller, &row).await? {
            AppliedRow::Done(asset) => return Ok(*asset),
            AppliedRow::NeedsTask(request, task) => (request, task),
        };
        if row.row.row.has_content() && row.row.is_image() {
            let missing =
                WrongField::new("image", "the row needs a task: add the image that `image_sha256` names");
            task["image"] = submitted.row.image.clone().ok_or_else(|| Refusal::field(missing))?.into();
        }
        let task =
            read_task(self.server, &self.parts.headers, task, memory, Holder::Key(self.caller.hash)).await?;
        Ok(app.order_row(self.caller, &row, request, task).await?)
    }
}

fn row_outcome(line: u32, name: String, outcome: Result<AssetBody, Refusal>) -> RowOutcome {
    match outcome {
        Ok(asset) => RowOutcome { line, name, asset: Some(asset), problem: None },
        Err(refusal) => RowOutcome { line, name, asset: None, problem: Some(refusal.problem()) },
    }
}

/// An empty body is read as `null`.
async fn read_body<T: DeserializeOwned>(
    server: &Server,
    caller: &Caller,
    parts: &Parts,
    body: Body,
) -> Result<(T, Reserved), Refusal> {
    let mut body = body::read(parts, body, &server.prompts, Holder::Key(caller.hash)).await?;
    if parts.uri.path() == paths::BATCHES && is_list_file(&body.bytes) {
        let advice = "the body is not JSON: send a list file to `POST /v1/lists`, and the rows of that response to this route; curl sends a file with `--data-binary @FILE`";
        return Err(Refusal::bad_request("malformed_body", advice));
    }
    body.share.grow(memory_for(&body.bytes)?).map_err(BodyError::NoMemory)?;
    let parsed = body::parse_with_whole_floats(if body.bytes.is_empty() { b"null" } else { &body.bytes })?;
    Ok((parsed, body.share))
}

/// Whether a body starts like a workbook, a CSV file or a form, and is not JSON.
fn is_list_file(body: &[u8]) -> bool {
    let body = body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(body);
    let starts_like_list =
        body.first().is_some_and(|first| first.is_ascii_alphabetic() || matches!(first, b'-' | b'"'));
    starts_like_list && serde_json::from_slice::<IgnoredAny>(body).is_err()
}

/// The memory for a parsed body. An empty row has three bytes, but takes hundreds once it is parsed (IN-1).
fn memory_for(json: &[u8]) -> Result<usize, Refusal> {
    let count = |marks: &[u8]| json.iter().filter(|byte| marks.contains(byte)).count();
    let containers = count(b"{[");
    if containers > CONTAINERS_MAX {
        return Err(Refusal::too_large(format!(
            "the request has more than {CONTAINERS_MAX} objects and arrays: send at most {LIST_ROWS_MAX} rows"
        )));
    }
    Ok(json.len() * BODY_COPIES + containers * CONTAINER_BYTES + count(b",") * VALUE_BYTES)
}

fn read_batch_id(text: &str) -> Result<BatchId, Refusal> {
    text.parse().map_err(|_| not_a_batch_id(text))
}

fn not_a_batch_id(text: &str) -> Refusal {
    let shown: String = text.chars().take(SHOWN_CHARS_MAX).collect();
    let message =
        format!("{shown:?} is not a batch id: `GET /v1/batches` lists the names and ids of your batches");
    Refusal::not_found("unknown_batch", message)
}

fn read_cursor(parts: &Parts) -> Result<String, Refusal> {
    let cursor = parameter(parts, "cursor").unwrap_or_default();
    if cursor.len() > CURSOR_BYTES_MAX || !cursor.bytes().all(|digit| digit.is_ascii_hexdigit()) {
        return Err(wrong("cursor", "is not a cursor from an earlier response"));
    }
    Ok(cursor.into_owned())
}

#[cfg(test)]
mod tests {
    use super::{SHOWN_CHARS_MAX, not_a_batch_id};

    #[test]
    fn a_long_id_is_shortened() {
        let longest = "é".repeat(SHOWN_CHARS_MAX);
        let refusal = not_a_batch_id(&longest);
        assert_eq!(not_a_batch_id(&format!("{longest}x")), refusal);
        assert_ne!(not_a_batch_id(&"é".repeat(SHOWN_CHARS_MAX - 1)), refusal);
    }
}
