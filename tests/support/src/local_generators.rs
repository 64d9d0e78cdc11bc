//! Strict stand-ins for generators that users run themselves. Every job succeeds at once with `object`.

use serde_json::{Value, json};

use crate::mock_server::{Asked, Mock, answer};
use crate::strict::Field::{Any, Boolean, Integer, OneOf, Text};
use crate::strict::{Checked, check, form_body, json_body, ok, own_url, require, start};

pub async fn trellis_cpp(object: Vec<u8>) -> Mock {
    start(move |asked| match asked.line.as_str() {
        "GET /health" => Ok(answer(200, "", b"ok")),
        "POST /generate" => {
            let form = form_body(asked)?;
            check(
                &form,
                &[("image", Text)],
                &[("seed", Text), ("resolution", OneOf(&["512", "1024", "1536"]))],
            )?;
            require(
                form["seed"].as_str().is_none_or(|seed| seed.parse::<i32>().is_ok()),
                "seed must be a number",
            )?;
            Ok(answer(200, "", &object))
        }
        _ => Ok(answer(404, "", b"")),
    })
    .await
}

/// The Gradio app of `Hunyuan3D-2mv`. With an `error`, every call fails with that message.
pub async fn hunyuan3d_2mv(object: Vec<u8>, error: Option<&'static str>) -> Mock {
    start(move |asked| {
        Ok(match asked.line.split('?').next().unwrap_or_default() {
            "GET /config" => hunyuan3d_config(),
            "POST /gradio_api/upload" => ok(&json!([form_body(asked)?["files"]])),
            "POST /gradio_api/queue/join" => hunyuan3d_join(asked)?,
            "GET /gradio_api/queue/data" => {
                let file =
                    |name| json!({ "value": { "url": own_url(asked, &format!("/gradio_api/file={name}")) } });
                let files = [file("white_mesh.glb"), file("textured_mesh.glb")];
                let output = json!({ "data": files, "error": error });
                let event =
                    json!({ "msg": "process_completed", "success": error.is_none(), "output": output });
                answer(200, "", format!("data: {event}\n\n").as_bytes())
            }
            "GET /gradio_api/file=textured_mesh.glb" => answer(200, "", &object),
            _ => answer(404, "", b""),
        })
    })
    .await
}

fn hunyuan3d_config() -> Vec<u8> {
    let defaults = json!([null, null, null, null, null, null, 30, 5.0, 1234, 256, true, 8000, true]);
    let components = defaults.as_array().into_iter().flatten().enumerate();
    let components: Vec<Value> =
        components.map(|(id, value)| json!({ "id": id, "props": { "value": value } })).collect();
    let function =
        json!({ "id": 3, "api_name": "generation_all", "inputs": Vec::from_iter(0..components.len()) });
    ok(&json!({ "api_prefix": "/gradio_api", "dependencies": [function], "components": components }))
}

fn hunyuan3d_join(asked: &Asked) -> Checked {
    let body = json_body(asked)?;
    check(&body, &[("fn_index", Integer(3..=3)), ("session_hash", Text), ("data", Any)], &[])?;
    let data = body["data"].as_array().filter(|data| data.len() == 13).ok_or("the function has 13 inputs")?;
    let is_file = |view: &Value| view["path"].is_string() && view["meta"]["_type"] == "gradio.FileData";
    require(is_file(&data[2]), "the front view is required")?;
    require(data[3..6].iter().all(|view| view.is_null() || is_file(view)), "a view must be a file")?;
    for (index, field) in
        [(6, Integer(1..=100)), (8, Integer(0..=10_000_000)), (9, Integer(16..=512)), (12, Boolean)]
    {
        require(field.allows(&data[index]), &format!("input {index} is out of range"))?;
    }
    Ok(ok(&json!({ "event_id": "1" })))
}

pub async fn comfyui(object: Vec<u8>) -> Mock {
    start(move |asked| {
        Ok(match asked.line.split('?').next().unwrap_or_default() {
            "GET /queue" => ok(&json!({ "queue_running": [], "queue_pending": [] })),
            "POST /upload/image" => ok(&json!({ "name": form_body(asked)?["image"], "subfolder": "", "type": "input" })),
            "POST /prompt" => {
                check_workflow(&json_body(asked)?["prompt"])?;
                ok(&json!({ "prompt_id": "1", "node_errors": {} }))
            }
            "GET /history/1" => {
                let file = json!({ "filename": "object.glb", "subfolder": "", "type": "output" });
                ok(&json!({ "1": { "status": { "status_str": "success" }, "outputs": { "save": { "3d": [file] } } } }))
            }
            "GET /view" => answer(200, "", &object),
            _ => answer(404, "", b""),
        })
    })
    .await
}

fn check_workflow(graph: &Value) -> Result<(), String> {
    for (id, node) in graph.as_object().ok_or("the workflow must be an object")? {
        let is_uploaded = node["inputs"]["image"].as_str().is_some_and(|name| name.starts_with("image-"));
        require(
            node["class_type"] != "LoadImage" || is_uploaded,
            &format!("node {id} loads no uploaded image"),
        )?;
        let inputs = node["inputs"].as_object().into_iter().flat_map(|inputs| inputs.values());
        for source in inputs.filter_map(|input| input[0].as_str()) {
            require(graph[source].is_object(), &format!("node {id} needs the missing node {source}"))?;
        }
    }
    Ok(())
}

/// A workflow as ComfyUI exports it, with one loader for each view of Hunyuan's multi-view node.
pub fn multi_view_workflow() -> Value {
    let mut graph = json!({
        "views": { "class_type": "Hunyuan3Dv2ConditioningMultiView", "inputs": {} },
        "sample": { "class_type": "KSampler", "inputs": { "positive": ["views", 0], "seed": 1 } },
        "decode": { "class_type": "VAEDecodeHunyuan3D", "inputs": { "samples": ["sample", 0], "octree_resolution": 256 } },
        "save": { "class_type": "SaveGLB", "inputs": { "mesh": ["decode", 0] } },
    });
    for (number, view) in ["right", "front", "back", "left"].into_iter().enumerate() {
        let [load, encode] = ["load", "encode"].map(|role| format!("{role}{number}"));
        graph[&load] = json!({ "class_type": "LoadImage", "inputs": { "image": "example.png" } });
        graph[&encode] = json!({ "class_type": "CLIPVisionEncode", "inputs": { "image": [load, 0] } });
        graph["views"]["inputs"][view] = json!([encode, 0]);
    }
    graph
}
