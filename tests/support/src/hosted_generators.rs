//! Strict stand-ins for hosted generators. Every job succeeds at once with `object`.

use serde_json::{Value, json};

use crate::mock_server::{Asked, Mock, answer};
use crate::strict::Field::{Any, Boolean, Image, Integer, OneOf, Text};
use crate::strict::{Checked, Field, check, form_body, json_body, ok, own_url, require, start};

/// The only API key that the stand-ins accept.
pub const KEY: &str = "made-up-for-loopback";
const SEED: (&str, Field) = ("seed", Integer(0..=i32::MAX as i64));

/// Serves `fal-ai/flux/schnell`, which draws `image`, `fal-ai/trellis` and `fal-ai/hunyuan3d-v3/image-to-3d`.
pub async fn fal(object: Vec<u8>, image: Vec<u8>) -> Mock {
    with_key("key", object, move |asked| match asked.line.as_str() {
        "GET /files/image" => Ok(answer(200, "", &image)),
        _ => fal_queue(asked),
    })
    .await
}

pub async fn meshy(object: Vec<u8>) -> Mock {
    with_key("bearer", object, meshy_api).await
}

pub async fn tripo(object: Vec<u8>) -> Mock {
    with_key("bearer", object, tripo_api).await
}

/// Files need no key.
async fn with_key(
    scheme: &'static str,
    object: Vec<u8>,
    respond: impl Fn(&Asked) -> Checked + Send + Sync + 'static,
) -> Mock {
    start(move |asked| {
        let has_key = asked.headers.contains(&format!("authorization: {scheme} {KEY}\r\n"));
        match asked.line.as_str() {
            "GET /files/object" => Ok(answer(200, "", &object)),
            line if has_key || line.starts_with("GET /files/") => respond(asked),
            _ => Ok(answer(401, "", br#"{"detail": "invalid key"}"#)),
        }
    })
    .await
}

fn not_found() -> Vec<u8> {
    answer(404, "", br#"{"detail": "not found"}"#)
}

fn fal_queue(asked: &Asked) -> Checked {
    let file = |name: &str| json!({ "url": own_url(asked, &format!("/files/{name}")) });
    Ok(match asked.line.as_str() {
        "POST /fal-ai/flux/schnell" => {
            check(
                &json_body(asked)?,
                &[("prompt", Text)],
                &[SEED, ("image_size", OneOf(&["square", "square_hd"]))],
            )?;
            fal_job(asked, "flux")
        }
        "POST /fal-ai/trellis" => {
            // The preset for any model sends the image under both usual names, and fal ignores an unknown field.
            check(&json_body(asked)?, &[("image_url", Image)], &[SEED, ("input_image_url", Image)])?;
            fal_job(asked, "trellis")
        }
        "POST /fal-ai/hunyuan3d-v3/image-to-3d" => {
            let optional = [
                ("left_image_url", Image),
                ("back_image_url", Image),
                ("right_image_url", Image),
                ("enable_pbr", Boolean),
                ("face_count", Integer(40_000..=1_500_000)),
            ];
            check(&json_body(asked)?, &[("input_image_url", Image)], &optional)?;
            fal_job(asked, "hunyuan3d")
        }
        "GET /requests/flux" => ok(&json!({ "images": [file("image")], "has_nsfw_concepts": [false] })),
        "GET /requests/trellis" => ok(&json!({ "model_mesh": file("object") })),
        "GET /requests/hunyuan3d" => ok(&json!({ "model_glb": file("object"), "thumbnail": file("image") })),
        line if line.starts_with("GET /requests/") && line.ends_with("/status") => {
            ok(&json!({ "status": "COMPLETED" }))
        }
        _ => not_found(),
    })
}

fn fal_job(asked: &Asked, id: &str) -> Vec<u8> {
    let url = own_url(asked, &format!("/requests/{id}"));
    ok(&json!({
        "request_id": id,
        "status_url": format!("{url}/status"),
        "cancel_url": format!("{url}/cancel"),
        "response_url": url,
    }))
}

fn meshy_api(asked: &Asked) -> Checked {
    let input = match asked.line.as_str() {
        "GET /openapi/v2/balance" => return Ok(ok(&json!({ "balance": 100 }))),
        "GET /openapi/v2/tasks/1" => {
            let output = json!({ "model_urls": { "glb": own_url(asked, "/files/object") } });
            return Ok(ok(&json!({ "status": "SUCCEEDED", "output": output })));
        }
        "POST /openapi/v2/text-to-3d" => ("prompt", Text),
        "POST /openapi/v2/image-to-3d" => ("image_url", Image),
        "POST /openapi/v2/multi-image-to-3d" => ("image_urls", Any),
        _ => return Ok(not_found()),
    };
    let optional = [
        ("texture_model", OneOf(&["meshy-7"])),
        ("target_formats", Any),
        ("enable_pbr", Boolean),
        ("should_remesh", Boolean),
        ("target_polycount", Integer(100..=300_000)),
        ("topology", OneOf(&["triangle", "quad"])),
    ];
    let body = json_body(asked)?;
    check(&body, &[input], &optional)?;
    if let Some(images) = body.get("image_urls") {
        let are_valid = |images: &Vec<Value>| {
            (1..=4).contains(&images.len()) && images.iter().all(|url| Image.allows(url))
        };
        require(images.as_array().is_some_and(are_valid), "image_urls must be one to four images")?;
    }
    let is_remeshed =
        body["target_polycount"].is_null() && body["topology"].is_null() || body["should_remesh"] == true;
    require(is_remeshed, "target_polycount and topology have no effect without should_remesh")?;
    Ok(ok(&json!({ "id": "1" })))
}

fn tripo_api(asked: &Asked) -> Checked {
    let data = |data: Value| Ok(ok(&json!({ "code": 0, "data": data })));
    let input = match asked.line.as_str() {
        "GET /v3/account/balance" => return data(json!({ "balance": 100 })),
        "GET /v3/tasks/1" => {
            return data(
                json!({ "status": "success", "output": { "model_url": own_url(asked, "/files/object") } }),
            );
        }
        "POST /v3/files" => {
            let form = form_body(asked)?;
            check(&form, &[("file", Text)], &[])?;
            return data(json!({ "file_token": form["file"] }));
        }
        "POST /v3/generation/text-to-model" => ("prompt", Text),
        "POST /v3/generation/image-to-model" => ("input", Text),
        "POST /v3/generation/multiview-to-model" => ("inputs", Any),
        _ => return Ok(not_found()),
    };
    let optional = [
        ("model_seed", SEED.1),
        ("pbr", Boolean),
        ("face_limit", Integer(1..=2_000_000)),
        ("geometry_quality", OneOf(&["standard", "detailed"])),
        ("texture_quality", OneOf(&["standard", "detailed"])),
    ];
    let body = json_body(asked)?;
    check(&body, &[input, ("model", Text)], &optional)?;
    if let Some(inputs) = body.get("inputs") {
        let is_token = |input: &Value| input.as_str().is_some_and(|token| token.starts_with("image-"));
        let inputs =
            inputs.as_array().filter(|inputs| inputs.len() == 4).ok_or("inputs must have four places")?;
        let are_valid = is_token(&inputs[0]) && inputs.iter().all(|input| input.is_null() || is_token(input));
        require(are_valid, "inputs must be file tokens, and all but the front may be null")?;
    }
    data(json!({ "task_id": "1" }))
}
