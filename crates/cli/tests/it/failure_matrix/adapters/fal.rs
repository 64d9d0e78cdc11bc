//! fal's queue API.

use serde_json::json;

use super::common::{DOWNLOAD, acknowledge, delete, error_of, file_url};
use crate::failure_matrix::backend::Backend;
use crate::failure_matrix::http::{Request, Response};
use crate::failure_matrix::route::{Adapter, Role, Route};
use crate::failure_matrix::subject::Subject;

pub(super) const FAL: Adapter =
    Adapter::new("fal", "--generator fal:owner/model@{url}", ROUTES).with_key("FAL_KEY").for_images();

const ROUTES: &[Route] = &[
    Route::new("check", Role::Check, "GET /", acknowledge),
    Route::new("start", Role::Paid, "POST /owner/model", start).auth("key"),
    Route::new("poll", Role::Poll, "GET /requests/*/status", poll).auth("key").reporting_failure(),
    Route::new("result", Role::Result, "GET /requests/*/response", result).auth("key").reporting_failure(),
    DOWNLOAD,
    Route::new("cancel", Role::Auxiliary, "PUT /requests/*/cancel", delete).auth("key"),
];

fn start(backend: &mut Backend, request: &Request) -> Option<Response> {
    let job = backend.start(Subject::of_encoded_image(&request.json["image_url"])?);
    let url = request.url(&format!("/requests/{}", job.id));
    Some(Response::json(json!({
        "status_url": format!("{url}/status"),
        "response_url": format!("{url}/response"),
        "cancel_url": format!("{url}/cancel"),
    })))
}

fn poll(backend: &mut Backend, request: &Request) -> Option<Response> {
    let job = backend.poll(&request.line)?;
    let status = job.status_word(["IN_PROGRESS", "COMPLETED", "COMPLETED"]);
    Some(Response::json(json!({ "status": status, "error": error_of(job) })))
}

fn result(backend: &mut Backend, request: &Request) -> Option<Response> {
    let job = backend.poll(&request.line)?;
    Some(match error_of(job) {
        Some(error) => Response { status: 422, ..Response::json(json!({ "detail": error })) },
        None => Response::json(json!({ "model_mesh": { "url": file_url(job, request)? } })),
    })
}
