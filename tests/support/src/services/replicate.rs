//! Replicate's API, with the made-up model `owner/model`.

use serde_json::json;

use super::common::{DOWNLOAD, acknowledge, delete, file_url};
use super::strict::require;
use super::{Backend, Handled, Request, Response, Role, Route};

pub const API: &[Route] = &[
    Route::new("check", Role::Check, "GET /v1/account", acknowledge).auth("bearer"),
    Route::new("version", Role::Free, "GET /v1/models/owner/model", version).auth("bearer"),
    Route::new("upload", Role::Free, "POST /v1/files", upload).auth("bearer"),
    Route::new("start", Role::Paid, "POST /v1/predictions", start).auth("bearer"),
    Route::new("poll", Role::Poll, "GET /v1/predictions/*", poll).auth("bearer").reporting_failure(),
    DOWNLOAD,
    Route::new("cancel", Role::Auxiliary, "POST /v1/predictions/*/cancel", delete).auth("bearer"),
];
const VERSION: &str = "5c7d5dc6";
const WITH_MESH: &str = "mesh";

fn version(_: &mut Backend, _: &Request) -> Handled {
    Ok(Response::json(json!({ "latest_version": { "id": VERSION } })))
}

fn upload(_: &mut Backend, request: &Request) -> Handled {
    let url = request.url(&format!("/v1/files/{}", request.text("/content")?));
    Ok(Response::json(json!({ "urls": { "get": url } })))
}

fn start(backend: &mut Backend, request: &Request) -> Handled {
    require(request.json["version"] == VERSION, "unknown version")?;
    let image = request.text("/input/image")?.strip_prefix(&request.url("/v1/files/"));
    // Like firtoz/trellis, the model makes a mesh only on request.
    let label = if request.json["input"]["generate_model"] == true { WITH_MESH } else { "" };
    let job = backend.start(image.ok_or("the file was not uploaded")?, label);
    Ok(Response::json(json!({ "id": job.id, "status": "starting", "error": null })))
}

fn poll(backend: &mut Backend, request: &Request) -> Handled {
    if backend.jobs.iter().any(|job| job.has_expired && job.is_named_in(&request.line)) {
        return Ok(Response::json(
            json!({ "status": "succeeded", "error": null, "output": null, "data_removed": true }),
        ));
    }
    let job = backend.poll(&request.line)?;
    let mesh = file_url(job, request).filter(|_| job.label == WITH_MESH);
    Ok(Response::json(json!({
        "status": job.status_word(["processing", "succeeded", "failed"]),
        "error": job.error(),
        "output": { "gaussian_ply": file_url(job, request), "model_file": mesh },
    })))
}
