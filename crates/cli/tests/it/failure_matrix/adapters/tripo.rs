//! Tripo's API.

use serde_json::json;

use super::common::{DOWNLOAD, error_of, file_url};
use crate::failure_matrix::backend::Backend;
use crate::failure_matrix::http::{Request, Response};
use crate::failure_matrix::route::{Adapter, Role, Route};
use crate::failure_matrix::subject::Subject;

pub(super) const TRIPO: Adapter =
    Adapter::new("tripo", "--generator tripo@{url}", ROUTES).with_key("TRIPO_API_KEY").for_images();

const ROUTES: &[Route] = &[
    Route::new("check", Role::Check, "GET /v3/account/balance", balance).auth("bearer"),
    Route::new("upload", Role::Free, "POST /v3/files", upload).auth("bearer"),
    Route::new("start", Role::Paid, "POST /v3/generation/image-to-model", start).auth("bearer"),
    Route::new("poll", Role::Poll, "GET /v3/tasks/*", poll).auth("bearer").reporting_failure(),
    DOWNLOAD,
];

fn balance(_: &mut Backend, _: &Request) -> Option<Response> {
    Some(Response::json(json!({ "code": 0, "data": { "balance": 1000 } })))
}

fn upload(_: &mut Backend, request: &Request) -> Option<Response> {
    let token = Subject::of_image(&request.body)?.text();
    Some(Response::json(json!({ "code": 0, "data": { "file_token": token } })))
}

fn start(backend: &mut Backend, request: &Request) -> Option<Response> {
    let job = backend.start(Subject::of_text(request.json["input"].as_str()?));
    Some(Response::json(json!({ "code": 0, "data": { "task_id": job.id } })))
}

fn poll(backend: &mut Backend, request: &Request) -> Option<Response> {
    let job = backend.poll(&request.line)?;
    let data = json!({
        "status": job.status_word(["running", "success", "failed"]),
        "error_msg": error_of(job),
        "output": { "model_url": file_url(job, request) },
    });
    Some(Response::json(json!({ "code": 0, "data": data })))
}
