//! Meshy's current API, and its first API, in which a text takes two paid calls.

use serde_json::json;

use super::common::{DOWNLOAD, acknowledge, delete, error_of, file_url};
use crate::failure_matrix::backend::{Backend, Status};
use crate::failure_matrix::http::{Request, Response};
use crate::failure_matrix::route::{Adapter, Role, Route};
use crate::failure_matrix::subject::Subject;

pub(crate) const MESHY: Adapter =
    Adapter::new("meshy", "--generator meshy@{url}", ROUTES).with_key("MESHY_API_KEY");
/// Only for scenarios, because a task with views needs a generator that has already reported them.
pub(crate) const MESHY_VIEWS: Adapter =
    Adapter::new("meshy", "--generator meshy@{url}", VIEW_ROUTES).with_key("MESHY_API_KEY").for_images();
pub(super) const TWO_STAGE: Adapter =
    Adapter::new("two-stage", "--generator preset:meshy.json@{url}", TWO_STAGE_ROUTES)
        .with_file("meshy.json", include_str!("../../../../../generator/presets/superseded/meshy-v1.json"))
        .with_key("MESHY_API_KEY");

const ROUTES: &[Route] = &[
    Route::new("check", Role::Check, "GET /openapi/v2/balance", acknowledge).auth("bearer"),
    Route::new("start", Role::Paid, "POST /openapi/v2/text-to-3d", start).auth("bearer"),
    Route::new("poll", Role::Poll, "GET /openapi/v2/tasks/*", poll).auth("bearer").reporting_failure(),
    DOWNLOAD,
    Route::new("cancel", Role::Auxiliary, "DELETE /openapi/v2/tasks/*", delete).auth("bearer"),
];
const VIEW_ROUTES: &[Route] = &[
    Route::new("check", Role::Check, "GET /openapi/v2/balance", acknowledge).auth("bearer"),
    Route::new("start", Role::Paid, "POST /openapi/v2/multi-image-to-3d", start_from_views).auth("bearer"),
    Route::new("poll", Role::Poll, "GET /openapi/v2/tasks/*", poll).auth("bearer"),
    DOWNLOAD,
];
const TWO_STAGE_ROUTES: &[Route] = &[
    Route::new("check", Role::Check, "GET /openapi/v1/balance", acknowledge).auth("bearer"),
    Route::new("start-shape", Role::Paid, "POST /openapi/v2/text-to-3d", start_shape).auth("bearer"),
    Route::new("poll-shape", Role::Poll, "GET /openapi/v2/text-to-3d/*", poll_stage)
        .auth("bearer")
        .reporting_failure(),
    Route::new("start-texture", Role::Paid, "POST /openapi/v2/text-to-3d", start_texture)
        .auth("bearer")
        .when(starts_texture),
    Route::new("poll-texture", Role::Poll, "GET /openapi/v2/text-to-3d/*", poll_stage)
        .auth("bearer")
        .reporting_failure()
        .when(polls_texture),
    DOWNLOAD,
    Route::new("cancel", Role::Auxiliary, "DELETE /openapi/v2/text-to-3d/*", delete).auth("bearer"),
];
const STATUS_WORDS: [&str; 3] = ["IN_PROGRESS", "SUCCEEDED", "FAILED"];
const TEXTURE_MODE: &str = "refine";

fn start(backend: &mut Backend, request: &Request) -> Option<Response> {
    let job = backend.start(Subject::of_text(request.json["prompt"].as_str()?));
    Some(Response::json(json!({ "id": job.id })))
}

/// The object follows the second view, and its job's label is the polygon count.
fn start_from_views(backend: &mut Backend, request: &Request) -> Option<Response> {
    let job = backend.start(Subject::of_encoded_image(&request.json["image_urls"][1])?);
    job.label = request.json["target_polycount"].to_string();
    Some(Response::json(json!({ "id": job.id })))
}

fn poll(backend: &mut Backend, request: &Request) -> Option<Response> {
    let job = backend.poll(&request.line)?;
    Some(Response::json(json!({
        "status": job.status_word(STATUS_WORDS),
        "task_error": { "message": error_of(job) },
        "output": { "model_urls": { "glb": file_url(job, request) } },
    })))
}

fn start_shape(backend: &mut Backend, request: &Request) -> Option<Response> {
    let job = backend.start(Subject::of_text(request.json["prompt"].as_str()?));
    Some(Response::json(json!({ "result": job.id })))
}

fn start_texture(backend: &mut Backend, request: &Request) -> Option<Response> {
    let shape = backend.find(request.json["preview_task_id"].as_str()?);
    let subject = shape.filter(|shape| shape.status == Status::Succeeded)?.subject;
    let job = backend.start(subject);
    job.label = TEXTURE_MODE.to_owned();
    Some(Response::json(json!({ "result": job.id })))
}

fn poll_stage(backend: &mut Backend, request: &Request) -> Option<Response> {
    let job = backend.poll(&request.line)?;
    Some(Response::json(json!({
        "status": job.status_word(STATUS_WORDS),
        "task_error": { "message": error_of(job) },
        "model_urls": { "glb": file_url(job, request) },
    })))
}

fn starts_texture(_: &Backend, request: &Request) -> bool {
    request.json["mode"] == TEXTURE_MODE
}

fn polls_texture(backend: &Backend, request: &Request) -> bool {
    backend.jobs.iter().any(|job| job.label == TEXTURE_MODE && request.line.ends_with(&job.id))
}
