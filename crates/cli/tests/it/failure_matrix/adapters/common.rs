//! The handlers that several mock APIs share.

use serde_json::json;

use crate::failure_matrix::backend::{Backend, Job, Status};
use crate::failure_matrix::fault::UNKNOWN_ERROR;
use crate::failure_matrix::http::{Request, Response};
use crate::failure_matrix::route::{Role, Route};

pub(super) const DOWNLOAD: Route = Route::new("download", Role::Download, "GET /files/*.spz", download);

pub(super) fn acknowledge(_: &mut Backend, _: &Request) -> Option<Response> {
    Some(Response::json(json!({})))
}

pub(super) fn download(backend: &mut Backend, request: &Request) -> Option<Response> {
    let subject = backend.download(&request.line)?;
    Some(Response::ok(if backend.quirks.has_unusable_files {
        subject.unusable_file()
    } else {
        subject.object()
    }))
}

/// Erases the job and its file without a refund, as Meshy does.
pub(super) fn delete(backend: &mut Backend, request: &Request) -> Option<Response> {
    backend.find(&request.line)?.is_deleted = true;
    acknowledge(backend, request)
}

/// The URL for [`DOWNLOAD`], once the job has succeeded.
pub(super) fn file_url(job: &Job, request: &Request) -> Option<String> {
    (job.status == Status::Succeeded).then(|| request.url(&format!("/files/{}.spz", job.id)))
}

pub(super) fn error_of(job: &Job) -> Option<&'static str> {
    (job.status == Status::Failed).then_some(UNKNOWN_ERROR)
}

pub(super) fn download_image(backend: &mut Backend, request: &Request) -> Option<Response> {
    Some(Response::ok(backend.download(&request.line)?.image()))
}
