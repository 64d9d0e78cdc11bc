//! ComfyUI, with a free workflow and with a partner node that bills each run.

use serde_json::json;

use super::common::{acknowledge, download, error_of};
use crate::failure_matrix::backend::{Backend, Job, Status};
use crate::failure_matrix::http::{Request, Response};
use crate::failure_matrix::route::{Adapter, HITS_MAX, KEY, Role, Route};
use crate::failure_matrix::subject::Subject;

pub(super) const FREE: Adapter = adapter("comfyui", &routes(Role::Free));
pub(super) const PAID: Adapter = adapter("comfyui-paid", &routes(Role::Paid)).with_key("SN17_COMFY_KEY");

const WORKFLOW: &str = r#"{
    "1": {"class_type": "LoadImage", "inputs": {"image": "example.png"}},
    "2": {"class_type": "TripoImageToModelNode", "inputs": {"image": ["1", 0], "seed": 0}},
    "3": {"class_type": "SaveGLB", "inputs": {"mesh": ["2", 0]}}
}"#;

const fn adapter(name: &'static str, routes: &'static [Route]) -> Adapter {
    Adapter::new(name, "--generator comfyui:workflow.json@{url}", routes)
        .with_file("workflow.json", WORKFLOW)
        .for_images()
}

const fn routes(start_role: Role) -> [Route; 9] {
    // A parked job stays queued, so the miner's checks look like polls and cannot end the outage.
    let queue_hits = if matches!(start_role, Role::Paid) { 7 } else { HITS_MAX };
    [
        Route::new("check", Role::Check, "GET /queue", queue),
        Route::new("node-info", Role::Free, "GET /object_info/*", node_info),
        Route::new("upload", Role::Free, "POST /upload/image", upload),
        Route::new("start", start_role, "POST /prompt", start),
        Route::new("queue", Role::Poll, "GET /queue", queue).when(has_queued_job).failing_at_most(queue_hits),
        Route::new("history", Role::Poll, "GET /history/*", history).reporting_failure(),
        Route::new("download", Role::Download, "GET /view?*", download),
        Route::new("dequeue", Role::Auxiliary, "POST /queue", cancel),
        Route::new("interrupt", Role::Auxiliary, "POST /interrupt", cancel),
    ]
}

fn is_queued(job: &Job) -> bool {
    job.status == Status::Running && !job.is_deleted
}

fn has_queued_job(backend: &Backend, _: &Request) -> bool {
    backend.jobs.iter().any(is_queued)
}

fn queue(backend: &mut Backend, _: &Request) -> Option<Response> {
    let running: Vec<_> =
        backend.jobs.iter().filter(|job| is_queued(job)).map(|job| json!([0, job.id])).collect();
    Some(Response::json(json!({ "queue_running": running, "queue_pending": [] })))
}

fn node_info(_: &mut Backend, request: &Request) -> Option<Response> {
    let class = request.line.rsplit('/').next()?;
    Some(Response::json(
        json!({ class: { "input": { "required": { "seed": ["INT", { "max": u32::MAX }] } } } }),
    ))
}

fn upload(_: &mut Backend, request: &Request) -> Option<Response> {
    Some(Response::json(json!({ "name": Subject::of_image(&request.body)?.text(), "subfolder": "" })))
}

fn start(backend: &mut Backend, request: &Request) -> Option<Response> {
    if backend.bills_request && request.json["extra_data"]["api_key_comfy_org"] != KEY {
        return None;
    }
    let image = request.json["prompt"]["1"]["inputs"]["image"].as_str().filter(|name| !name.is_empty())?;
    let job = backend.start(Subject::of_text(image));
    Some(Response::json(json!({ "prompt_id": job.id, "node_errors": {} })))
}

fn history(backend: &mut Backend, request: &Request) -> Option<Response> {
    let Some(job) = backend.poll(&request.line).filter(|job| job.status != Status::Running) else {
        return Some(Response::json(json!({})));
    };
    let entry = if let Some(error) = error_of(job) {
        let message = json!(["execution_error", { "node_type": "SaveGLB", "exception_message": error }]);
        json!({ "status": { "status_str": "error", "messages": [message] }, "outputs": {} })
    } else {
        let file = json!({ "filename": format!("{}.spz", job.id), "subfolder": "", "type": "output" });
        json!({ "status": { "status_str": "success" }, "outputs": { "3": { "3d": [file] } } })
    };
    Some(Response::json(json!({ &job.id: entry })))
}

/// Has no effect on a job that has ended.
fn cancel(backend: &mut Backend, request: &Request) -> Option<Response> {
    if let Some(job) = backend.find(&request.json.to_string()) {
        job.is_deleted = is_queued(job);
    }
    acknowledge(backend, request)
}
