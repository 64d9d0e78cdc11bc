//! A Gradio app with one function, which takes an image.

use serde_json::json;

use super::common::{acknowledge, download};
use crate::failure_matrix::backend::Backend;
use crate::failure_matrix::http::{Request, Response};
use crate::failure_matrix::route::{Adapter, Role, Route};
use crate::failure_matrix::subject::Subject;

pub(super) const GRADIO: Adapter =
    Adapter::new("gradio", "--generator triposplat:{url}", ROUTES).for_images();

const ROUTES: &[Route] = &[
    Route::new("check", Role::Check, "GET /config", config),
    Route::new("upload", Role::Free, "POST /gradio_api/upload", upload),
    Route::new("start", Role::Free, "POST /gradio_api/queue/join", join),
    Route::new("events", Role::Free, "GET /gradio_api/queue/data?*", events).reporting_failure(),
    Route::new("download", Role::Download, "GET /gradio_api/file=*", download),
    Route::new("heartbeat", Role::Auxiliary, "GET /gradio_api/heartbeat/*", acknowledge),
    Route::new("cancel", Role::Auxiliary, "POST /gradio_api/cancel", acknowledge),
];

fn config(_: &mut Backend, _: &Request) -> Option<Response> {
    let function = json!({ "id": 0, "api_name": "generate", "inputs": [1, 2] });
    Some(Response::json(json!({ "api_prefix": "/gradio_api", "dependencies": [function] })))
}

fn upload(_: &mut Backend, request: &Request) -> Option<Response> {
    Some(Response::json(json!([Subject::of_image(&request.body)?.text()])))
}

fn join(backend: &mut Backend, request: &Request) -> Option<Response> {
    let session = request.json["session_hash"].as_str()?;
    let job = backend.start(Subject::of_text(request.json["data"][0]["path"].as_str()?));
    job.label = session.to_owned();
    Some(Response::json(json!({ "event_id": job.id })))
}

fn events(backend: &mut Backend, request: &Request) -> Option<Response> {
    let id = backend.jobs.iter().rfind(|job| request.line.ends_with(&job.label))?.id.clone();
    let success = backend.finish(&id).is_some();
    let file = json!({ "url": request.url(&format!("/gradio_api/file={id}.spz")) });
    // Gradio hides an exception's text unless the app sets `show_error`.
    let output = if success { json!({ "data": [null, null, file] }) } else { json!({ "error": null }) };
    let started = json!({ "msg": "process_starts", "event_id": id });
    let completed =
        json!({ "msg": "process_completed", "event_id": id, "success": success, "output": output });
    Some(Response::ok(format!("data: {started}\n\ndata: {completed}\n\n")))
}
