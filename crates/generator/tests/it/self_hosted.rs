//! Gradio behind a proxy or a login, ComfyUI's partly refused workflows, and answers that are archives.

use std::io::{Cursor, Write as _};

use serde_json::{Value, json};
use sn17_generator::{Generator, GeneratorArgs, Made};
use sn17_test_support::mock_server::{Asked, Mock, answer};

use crate::service::{POLL, Service, reply, task};

pub(crate) const TRIANGLE: &[u8] = b"v 0 0 0\nv 1 0 0\nv 0 1 0\nf 1 2 3\n";

async fn made_by(name: &str, key: Option<&str>) -> Result<Made, String> {
    let environment = |variable: &str| key.filter(|_| variable == "SN17_COMFY_KEY").map(str::to_owned);
    let jobs = tempfile::tempdir().unwrap();
    let args = GeneratorArgs { paid_jobs: Some(jobs.path().into()), ..GeneratorArgs::default() };
    let generator = Generator::named_in(name, &args, &environment).unwrap();
    generator.make(&task("a")).await.map(Option::unwrap).map_err(|error| format!("{error:#}"))
}

/// TRELLIS's app below `/gen`, which wants a login and takes itself to be at another address.
fn gradio(asked: &Asked) -> Vec<u8> {
    let Some((_, route)) = asked.line.split_once(" /gen/") else { return answer(404, "", b"") };
    let functions = ["start_session", "text_to_3d", "extract_glb"].map(|name| json!({ "api_name": name }));
    let file = json!({ "url": "http://inner.invalid:7860/gradio_api/file=/tmp/a.obj" });
    let ended = json!({ "msg": "process_completed", "success": true, "output": { "data": [file, file] } });
    match route {
        "login" if asked.has("username=ann&password=a%40b") => {
            answer(200, "set-cookie: token=t; Path=/\r\n", b"{}")
        }
        "login" => answer(400, "", b"{}"),
        _ if !asked.headers.contains("cookie: token=t\r\n") => answer(401, "", b"{}"),
        "config" => reply(200, &json!({ "api_prefix": "/gradio_api", "dependencies": functions })),
        "gradio_api/file=/tmp/a.obj" => answer(200, "", TRIANGLE),
        _ if route.contains("heartbeat") => Vec::new(),
        _ if route.contains("queue/data") => answer(200, "", format!("data: {ended}\n\n").as_bytes()),
        _ => reply(200, &json!({ "event_id": "1" })),
    }
}

#[tokio::test]
async fn gradio_works_below_a_path_behind_a_login_and_without_its_heartbeat() {
    let app = Mock::start(gradio).await;
    let as_user =
        async |user: &str| made_by(&format!("trellis-text:http://{user}{}/gen", app.address), None).await;
    as_user("ann:a%40b@").await.unwrap();
    assert!(as_user("").await.unwrap_err().contains("NAME:PASSWORD@ before the host"));
    let said = as_user("ann:made-up@").await.unwrap_err();
    assert!(said.contains("rejected the name or the password") && !said.contains("made-up"), "{said}");
}

/// It cannot run node 4, and so leaves out the output `dropped`. Node 3 previews a file in the temporary folder.
async fn comfyui(dropped: &'static str) -> Mock {
    Mock::start(move |asked| {
        let errors = [json!({ "message": "Value not in list", "details": "weights: absent.safetensors" })];
        let node_errors =
            json!({ "4": { "class_type": "Paint", "errors": errors, "dependent_outputs": [dropped] } });
        match asked.line.as_str() {
            "POST /prompt" => reply(200, &json!({ "prompt_id": "1", "node_errors": node_errors })),
            "GET /history/1" => {
                reply(200, &json!({ "1": { "outputs": { "3": { "result": ["a.obj", null] } } } }))
            }
            "GET /view?filename=a.obj&subfolder=&type=temp" => answer(200, "", TRIANGLE),
            line if line.starts_with("GET /view") => answer(404, "", b""),
            _ => reply(200, &json!({})),
        }
    })
    .await
}

#[tokio::test]
async fn a_workflow_fails_if_comfyui_drops_the_stage_that_makes_its_object() {
    let node = |class: &str| json!({ "class_type": class, "inputs": { "text": "{prompt}" } });
    let graph = json!({ "3": node("Preview3D"), "4": node("Paint"), "5": node("SaveGLB"), "6": node("PreviewImage") });
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, graph.to_string()).unwrap();
    let named =
        |server: &Mock, node: &str| format!("comfyui:{}{node}@{}", file.path().display(), server.url());

    let without_mesh = comfyui("5").await;
    assert!(made_by(&named(&without_mesh, ""), None).await.unwrap_err().contains("absent.safetensors"));
    made_by(&named(&without_mesh, "#3"), None).await.unwrap();

    let without_picture = comfyui("6").await;
    made_by(&named(&without_picture, ""), Some("made-up-partner-key")).await.unwrap();
    let queued: Value = serde_json::from_slice(&without_picture.asked()[0].body).unwrap();
    assert!(queued["client_id"].is_string());
    assert_eq!(queued["extra_data"]["api_key_comfy_org"], "made-up-partner-key");
}

#[tokio::test]
async fn an_archive_is_opened_but_a_plain_file_beside_it_comes_first() {
    let mut archive = zip::ZipWriter::new(Cursor::new(Vec::new()));
    archive.start_file("out/a.obj", zip::write::SimpleFileOptions::default()).unwrap();
    archive.write_all(TRIANGLE).unwrap();
    let archive = archive.finish().unwrap().into_inner();
    let files = Mock::start(move |asked| {
        answer(200, "", if asked.line.contains(".zip") { &archive } else { TRIANGLE })
    })
    .await;
    let [packed, plain] = ["a.zip", "a.obj"].map(|name| format!("{}/{name}", files.url()));

    let service = Service::start().await;
    for (id, listed, fetched) in
        [("a", json!([packed]), "GET /a.zip"), ("b", json!([packed, plain]), "GET /a.obj")]
    {
        service.answers(POLL, reply(200, &json!({ "state": "done", "file": listed })));
        assert!(service.generator().make(&task(id)).await.unwrap().is_some());
        assert_eq!(files.asked()[0].line, fetched);
    }
}

#[tokio::test]
async fn a_seed_stays_within_the_range_of_its_node() {
    let server = Mock::start(|asked| match asked.line.as_str() {
        "GET /object_info/Make%203D" => {
            let inputs = json!({ "optional": { "Seed": ["INT", { "max": 65_535 }] } });
            reply(200, &json!({ "Make 3D": { "input": inputs } }))
        }
        "POST /prompt" => reply(200, &json!({ "prompt_id": "1" })),
        "GET /history/1" => reply(200, &json!({ "1": { "outputs": { "1": { "result": ["a.obj"] } } } })),
        line if line.starts_with("GET /view") => answer(200, "", TRIANGLE),
        _ => reply(200, &json!({})),
    })
    .await;
    let graph = json!({ "1": { "class_type": "Make 3D", "inputs": { "prompt": "a fox", "Seed": 7 } } });
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, graph.to_string()).unwrap();
    let name = format!("comfyui:{}@{}", file.path().display(), server.url());
    let generator = Generator::named_in(&name, &GeneratorArgs::default(), &|_| None).unwrap();

    for (seed, sent) in [(65_535, 65_535), (65_536, 0)] {
        let mut task = task("a");
        task.seed = Some(seed);
        generator.make(&task).await.unwrap();
        let queued = server.asked().into_iter().find(|asked| asked.line == "POST /prompt").unwrap();
        let queued: Value = serde_json::from_slice(&queued.body).unwrap();
        assert_eq!(queued["prompt"]["1"]["inputs"]["Seed"], sent);
    }
}
