//! Replicate's API.

use serde_json::json;

use super::common::{DOWNLOAD, acknowledge, delete, error_of, file_url};
use crate::failure_matrix::backend::Backend;
use crate::failure_matrix::http::{Request, Response};
use crate::failure_matrix::route::{Adapter, Role, Route};
use crate::failure_matrix::subject::Subject;

pub(super) const REPLICATE: Adapter =
    Adapter::new("replicate", "--generator replicate:owner/model@{url}", ROUTES)
        .with_key("REPLICATE_API_TOKEN")
        .for_images();

const ROUTES: &[Route] = &[
    Route::new("check", Role::Check, "GET /v1/account", acknowledge).auth("bearer"),
    Route::new("version", Role::Free, "GET /v1/models/owner/model", version).auth("bearer"),
    Route::new("upload", Role::Free, "POST /v1/files", upload).auth("bearer"),
    Route::new("start", Role::Paid, "POST /v1/predictions", start).auth("bearer"),
    Route::new("poll", Role::Poll, "GET /v1/predictions/*", poll).auth("bearer").reporting_failure(),
    DOWNLOAD,
    Route::new("cancel", Role::Auxiliary, "POST /v1/predictions/*/cancel", delete).auth("bearer"),
];
const VERSION: &str = "5c7d5dc6";

fn version(_: &mut Backend, _: &Request) -> Option<Response> {
    Some(Response::json(json!({ "latest_version": { "id": VERSION } })))
}

fn upload(_: &mut Backend, request: &Request) -> Option<Response> {
    let url = request.url(&format!("/v1/files/{}", Subject::of_image(&request.body)?.text()));
    Some(Response::json(json!({ "urls": { "get": url } })))
}

fn start(backend: &mut Backend, request: &Request) -> Option<Response> {
    if request.json["version"] != VERSION {
        return None;
    }
    let job = backend.start(Subject::of_text(request.json["input"]["image"].as_str()?));
    Some(Response::json(json!({ "id": job.id, "status": "starting", "error": null })))
}

fn poll(backend: &mut Backend, request: &Request) -> Option<Response> {
    let job = backend.poll(&request.line)?;
    Some(Response::json(json!({
        "status": job.status_word(["processing", "succeeded", "failed"]),
        "error": error_of(job),
        "output": { "gaussian_ply": file_url(job, request) },
    })))
}
