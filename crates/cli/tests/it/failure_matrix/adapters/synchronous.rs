//! The generators that return the object in response to one request, and a paid image server in front of one.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::json;

use super::common::{acknowledge, download_image};
use crate::failure_matrix::backend::Backend;
use crate::failure_matrix::fault::UNKNOWN_ERROR;
use crate::failure_matrix::http::{Request, Response};
use crate::failure_matrix::route::{Adapter, Role, Route};
use crate::failure_matrix::subject::Subject;

pub(crate) const ENDPOINT: Adapter = Adapter::new("endpoint", "--generator {url}", ENDPOINT_ROUTES);
pub(super) const COMMAND: Adapter =
    Adapter::new("command", "--generator '/bin/bash generate.sh {url} {prompt} {out.spz}'", COMMAND_ROUTES)
        .with_file("generate.sh", include_str!("generate.sh"));
pub(super) const COG: Adapter = Adapter::new("cog", "--generator cog:{url}", COG_ROUTES);
pub(super) const NIM: Adapter = Adapter::new("nim", "--generator nim:{url}", NIM_ROUTES);
pub(super) const HUNYUAN3D: Adapter =
    Adapter::new("hunyuan3d", "--generator hunyuan3d:{url}", &[HUNYUAN3D_CHECK, HUNYUAN3D_GENERATE])
        .for_images();
pub(crate) const PAID_IMAGE: Adapter =
    Adapter::new("paid-image", "--generator hunyuan3d:{url} --picture-server {url}/v1", PAID_IMAGE_ROUTES)
        .with_key("SN17_PICTURE_KEY");

const ENDPOINT_ROUTES: &[Route] = &[
    Route::new("check", Role::Check, "GET /generate/", acknowledge),
    Route::new("generate", Role::Free, "POST /generate*", generate_from_form),
];
const COMMAND_ROUTES: &[Route] =
    &[Route::new("run", Role::Free, "POST /run", generate_from_form).failing_at_most(2)];
const COG_ROUTES: &[Route] = &[
    Route::new("check", Role::Check, "GET /health-check", cog_health),
    Route::new("generate", Role::Free, "POST /predictions", cog_predict).reporting_failure(),
];
const NIM_ROUTES: &[Route] = &[
    Route::new("check", Role::Check, "GET /v1/health/ready", acknowledge),
    Route::new("generate", Role::Free, "POST /v1/infer", nim_infer).reporting_failure(),
];
const HUNYUAN3D_CHECK: Route = Route::new("check", Role::Check, "GET /", acknowledge);
const HUNYUAN3D_GENERATE: Route =
    Route::new("generate", Role::Free, "POST /generate", hunyuan3d_generate).reporting_failure();
const PAID_IMAGE_ROUTES: &[Route] = &[
    HUNYUAN3D_CHECK,
    Route::new("check-images", Role::Check, "GET /v1/", acknowledge),
    Route::new("draw", Role::Paid, "POST /v1/images/generations", draw).auth("bearer"),
    Route::new("download", Role::Download, "GET /images/*.png", download_image),
    HUNYUAN3D_GENERATE,
];

fn generate_from_form(backend: &mut Backend, request: &Request) -> Option<Response> {
    let form = String::from_utf8_lossy(&request.body);
    if backend.quirks.refuses_seed && form.contains("seed") {
        let detail = json!([{ "loc": ["body", "seed"], "msg": "Extra inputs are not permitted" }]);
        return Some(Response { status: 422, ..Response::json(json!({ "detail": detail })) });
    }
    Some(match backend.run(Subject::of_text(&form)) {
        Some(job) => Response::ok(job.subject.object()),
        None => Response::error(500, UNKNOWN_ERROR),
    })
}

fn cog_health(_: &mut Backend, _: &Request) -> Option<Response> {
    Some(Response::json(json!({ "status": "READY" })))
}

fn cog_predict(backend: &mut Backend, request: &Request) -> Option<Response> {
    let Some(job) = backend.run(Subject::of_text(request.json["input"]["prompt"].as_str()?)) else {
        return Some(Response::json(json!({ "status": "failed", "error": UNKNOWN_ERROR })));
    };
    let file =
        format!("data:application/octet-stream;base64,{}", BASE64_STANDARD.encode(job.subject.object()));
    Some(Response::json(json!({ "status": "succeeded", "output": file })))
}

fn nim_infer(backend: &mut Backend, request: &Request) -> Option<Response> {
    let artifact = match backend.run(Subject::of_text(request.json["prompt"].as_str()?)) {
        Some(job) => {
            json!({ "finishReason": "SUCCESS", "base64": BASE64_STANDARD.encode(job.subject.object()) })
        }
        None => json!({ "finishReason": "ERROR" }),
    };
    Some(Response::json(json!({ "artifacts": [artifact] })))
}

fn hunyuan3d_generate(backend: &mut Backend, request: &Request) -> Option<Response> {
    Some(match backend.run(Subject::of_encoded_image(&request.json["image"])?) {
        Some(job) => Response::ok(job.subject.object()),
        None => Response { status: 404, ..Response::json(json!({ "text": UNKNOWN_ERROR, "error_code": 1 })) },
    })
}

fn draw(backend: &mut Backend, request: &Request) -> Option<Response> {
    let job = backend.run(Subject::of_text(request.json["prompt"].as_str()?))?;
    Some(Response::json(json!({ "data": [{ "url": request.url(&format!("/images/{}.png", job.id)) }] })))
}
