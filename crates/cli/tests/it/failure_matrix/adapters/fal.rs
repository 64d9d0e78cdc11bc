//! fal's queue API.

use serde_json::json;

use super::common::{DOWNLOAD, acknowledge, delete, download_image, error_of, file_url};
use crate::failure_matrix::backend::{Backend, Job};
use crate::failure_matrix::http::{Request, Response};
use crate::failure_matrix::route::{Adapter, Role, Route};
use crate::failure_matrix::subject::Subject;

pub(super) const FAL: Adapter =
    Adapter::new("fal", "--generator fal:owner/model@{url}", ROUTES).with_key("FAL_KEY").for_images();

/// A text takes two paid jobs: the image, and then the object.
pub(crate) const FAL_TEXT: Adapter =
    Adapter::new("fal-text", "--generator fal:owner/model@{url}", TEXT_ROUTES)
        .with_key("FAL_KEY")
        .not_sampled();

const CHECK: Route = Route::new("check", Role::Check, "GET /", acknowledge);
const START: Route = Route::new("start", Role::Paid, "POST /owner/model", start).auth("key");
const POLL: Route =
    Route::new("poll", Role::Poll, "GET /requests/*/status", poll).auth("key").reporting_failure();
const RESULT: Route =
    Route::new("result", Role::Result, "GET /requests/*/response", result).auth("key").reporting_failure();
const CANCEL: Route = Route::new("cancel", Role::Auxiliary, "PUT /*/cancel", delete).auth("key");

const ROUTES: &[Route] = &[CHECK, START, POLL, RESULT, DOWNLOAD, CANCEL];
const TEXT_ROUTES: &[Route] = &[
    CHECK,
    Route::new("draw", Role::Paid, "POST /fal-ai/flux/schnell", draw).auth("key"),
    Route::new("poll-image", Role::Poll, "GET /drawings/*/status", poll).auth("key").reporting_failure(),
    Route::new("image-result", Role::Result, "GET /drawings/*/response", drawn)
        .auth("key")
        .reporting_failure(),
    Route::new("download-image", Role::Download, "GET /images/*.png", download_image),
    START,
    POLL,
    RESULT,
    DOWNLOAD,
    CANCEL,
];

fn start(backend: &mut Backend, request: &Request) -> Option<Response> {
    let job = backend.start(Subject::of_encoded_image(&request.json["image_url"])?);
    Some(queued(request, "requests", job))
}

fn draw(backend: &mut Backend, request: &Request) -> Option<Response> {
    let job = backend.start(Subject::of_text(request.json["prompt"].as_str()?));
    Some(queued(request, "drawings", job))
}

fn queued(request: &Request, folder: &str, job: &Job) -> Response {
    let url = request.url(&format!("/{folder}/{}", job.id));
    Response::json(json!({
        "status_url": format!("{url}/status"),
        "response_url": format!("{url}/response"),
        "cancel_url": format!("{url}/cancel"),
    }))
}

fn drawn(backend: &mut Backend, request: &Request) -> Option<Response> {
    let job = backend.poll(&request.line)?;
    Some(match error_of(job) {
        Some(error) => Response { status: 422, ..Response::json(json!({ "detail": error })) },
        None => {
            Response::json(json!({ "images": [{ "url": request.url(&format!("/images/{}.png", job.id)) }] }))
        }
    })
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
