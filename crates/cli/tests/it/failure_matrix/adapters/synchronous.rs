//! The generators that return the object in response to one request, and a paid image server in front of one.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::json;
use sn17_test_support::services::common::{acknowledge, download_image};
use sn17_test_support::services::{
    Backend, Handled, Request, Response, Role, Route, UNKNOWN_ERROR, name_of_image,
};

use super::Adapter;

pub(crate) const ENDPOINT: Adapter = Adapter::new("endpoint", "--generator {url}", ENDPOINT_ROUTES);
pub(crate) const SEEDLESS_ENDPOINT: Adapter = Adapter { routes: SEEDLESS_ROUTES, ..ENDPOINT };
pub(super) const COMMAND: Adapter =
    Adapter::new("command", "--generator '/bin/bash generate.sh {url} {prompt} {out.spz}'", COMMAND_ROUTES)
        .with_file("generate.sh", include_str!("generate.sh"))
        .failing_at_most("run", 2);
pub(super) const COG: Adapter = Adapter::new("cog", "--generator cog:{url}", COG_ROUTES);
pub(super) const NIM: Adapter = Adapter::new("nim", "--generator nim:{url}", NIM_ROUTES);
pub(super) const HUNYUAN3D: Adapter =
    Adapter::new("hunyuan3d", "--generator hunyuan3d:{url}", &[HUNYUAN3D_CHECK, HUNYUAN3D_GENERATE])
        .for_images();
pub(crate) const PAID_IMAGE: Adapter =
    Adapter::new("paid-image", "--generator hunyuan3d:{url} --image-server {url}/v1", PAID_IMAGE_ROUTES)
        .with_key("SN17_PICTURE_KEY");

const ENDPOINT_CHECK: Route = Route::new("check", Role::Check, "GET /generate/", acknowledge);
const ENDPOINT_ROUTES: &[Route] =
    &[ENDPOINT_CHECK, Route::new("generate", Role::Free, "POST /generate*", generate_from_form)];
const SEEDLESS_ROUTES: &[Route] =
    &[ENDPOINT_CHECK, Route::new("generate", Role::Free, "POST /generate*", generate_without_seed)];
const COMMAND_ROUTES: &[Route] = &[Route::new("run", Role::Free, "POST /run", generate_from_form)];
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

fn generate_without_seed(backend: &mut Backend, request: &Request) -> Handled {
    if String::from_utf8_lossy(&request.body).contains("seed") {
        let detail = json!([{ "loc": ["body", "seed"], "msg": "Extra inputs are not permitted" }]);
        return Ok(Response { status: 422, ..Response::json(json!({ "detail": detail })) });
    }
    generate_from_form(backend, request)
}

fn generate_from_form(backend: &mut Backend, request: &Request) -> Handled {
    Ok(match backend.generate(&String::from_utf8_lossy(&request.body)) {
        Some(object) => Response::ok(object),
        None => Response::error(500, UNKNOWN_ERROR),
    })
}

fn cog_health(_: &mut Backend, _: &Request) -> Handled {
    Ok(Response::json(json!({ "status": "READY" })))
}

fn cog_predict(backend: &mut Backend, request: &Request) -> Handled {
    let Some(object) = backend.generate(request.text("/input/prompt")?) else {
        return Ok(Response::json(json!({ "status": "failed", "error": UNKNOWN_ERROR })));
    };
    let file = format!("data:application/octet-stream;base64,{}", BASE64_STANDARD.encode(object));
    Ok(Response::json(json!({ "status": "succeeded", "output": file })))
}

fn nim_infer(backend: &mut Backend, request: &Request) -> Handled {
    let artifact = match backend.generate(request.text("/prompt")?) {
        Some(object) => {
            json!({ "finishReason": "SUCCESS", "base64": BASE64_STANDARD.encode(object) })
        }
        None => json!({ "finishReason": "ERROR" }),
    };
    Ok(Response::json(json!({ "artifacts": [artifact] })))
}

fn hunyuan3d_generate(backend: &mut Backend, request: &Request) -> Handled {
    let image = BASE64_STANDARD.decode(request.text("/image")?).unwrap_or_default();
    Ok(match backend.generate(&name_of_image(&image).ok_or("the file is damaged")?) {
        Some(object) => Response::ok(object),
        None => Response { status: 404, ..Response::json(json!({ "text": UNKNOWN_ERROR, "error_code": 1 })) },
    })
}

fn draw(backend: &mut Backend, request: &Request) -> Handled {
    let job = backend.run(request.text("/prompt")?).ok_or(UNKNOWN_ERROR)?;
    Ok(Response::json(json!({ "data": [{ "url": request.url(&format!("/images/{}.png", job.id)) }] })))
}
