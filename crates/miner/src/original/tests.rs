//! What leaves a miner whose generator writes its workflow into a mesh.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};
use sn17_generator::{Generator, GeneratorArgs, StateFolder};
use sn17_test_support::mock_server::{Asked, Mock, answer};
use sn17_wire::originals::BYTES_HEADER;
use sn17_wire::sr25519::Keypair;
use sn17_wire::synapse::Axon;

use super::*;
use crate::work::{Options, mine};

const KEY: &str = "made-up-secret-4711";

/// A GLB of one triangle, with these members at the top of its JSON.
fn triangle(members: &Value) -> Vec<u8> {
    let corners = [0.0_f32, 0.0, 0.0, 1.0, 0.0, 0.0, 0.0, 1.0, 0.0].map(f32::to_le_bytes);
    let uri =
        format!("data:application/octet-stream;base64,{}", BASE64_STANDARD.encode(corners.as_flattened()));
    let mut document = json!({
        "asset": { "version": "2.0" },
        "meshes": [{ "primitives": [{ "attributes": { "POSITION": 0 } }] }],
        "accessors": [{ "bufferView": 0, "componentType": 5126, "count": 3, "type": "VEC3" }],
        "bufferViews": [{ "buffer": 0, "byteLength": 36 }],
        "buffers": [{ "byteLength": 36, "uri": uri }],
    });
    document.as_object_mut().unwrap().extend(members.as_object().unwrap().clone());
    let mut text = document.to_string().into_bytes();
    text.resize(text.len().next_multiple_of(4), b' ');
    let length = |bytes: usize| u32::try_from(bytes).unwrap().to_le_bytes();
    [&b"glTF\x02\0\0\0"[..], &length(20 + text.len()), &length(text.len()), b"JSON", &text].concat()
}

/// A network on demand with one task, which takes a mesh if one is announced.
async fn validator() -> Mock {
    let is_uploaded = AtomicBool::new(false);
    Mock::start(move |asked| {
        let mut headers =
            "content-type: application/json\r\nbt_header_axon_status_code: 200\r\nx-sn17-absent-after: 3600\r\n"
                .to_owned();
        if asked.headers.contains(BYTES_HEADER) {
            headers += &format!("{TICKET_HEADER}: 1\r\n");
        }
        let body = match asked.line.as_str() {
            "POST /PullTask" => json!({ "task": { "type": "text", "id": "0197c0de-5000-70af-9ce6-0302e76e41a8", "prompt": "a sail" } }),
            "POST /SubmitResults" => json!({ "results": "", "signature": "", "submit_time": 1 }),
            "POST /originals/0197c0de-5000-70af-9ce6-0302e76e41a8" if is_uploaded.load(Ordering::Relaxed) => json!(Next::Done),
            "POST /originals/0197c0de-5000-70af-9ce6-0302e76e41a8" => json!(Next::Upload { url: None }),
            "PUT /originals/0197c0de-5000-70af-9ce6-0302e76e41a8" => {
                is_uploaded.store(true, Ordering::Relaxed);
                json!({})
            }
            _ => return answer(404, "", b""),
        };
        answer(200, &headers, body.to_string().as_bytes())
    })
    .await
}

/// All that a miner sends for one task if its generator answers with this file.
async fn sent_for(file: Vec<u8>) -> Vec<Asked> {
    let server = Mock::start(move |_| answer(200, "", &file)).await;
    let state = tempfile::tempdir().unwrap();
    let args = GeneratorArgs { paid_jobs: Some(state.path().to_owned()), ..GeneratorArgs::default() };
    let generator = Generator::all_of(&[server.url()], &args).unwrap();
    let validator = validator().await;
    let keypair = Keypair::from_mini_secret(&[1; 32]);
    let axon = Axon { ip: "127.0.0.1".to_owned(), port: validator.address.port(), hotkey: keypair.hotkey() };
    let link = Link::new(axon, Arc::new(keypair)).unwrap();
    let options = Options { submissions_max: Some(1), report: Arc::new(|_, _| ()) };
    Box::pin(mine(link, Arc::new(generator), options)).await;
    validator.asked()
}

fn request<'a>(sent: &'a [Asked], line: &str) -> Option<&'a Asked> {
    sent.iter().find(|asked| asked.line == line)
}

#[tokio::test]
async fn a_mesh_is_announced_and_sent_without_its_workflow() {
    let workflow = json!({ "2": { "inputs": { "api_key": KEY } } }).to_string();
    let as_comfyui_saves_it = json!({ "asset": { "version": "2.0", "extras": { "prompt": workflow } } });
    let sent = sent_for(triangle(&as_comfyui_saves_it)).await;

    let plain = triangle(&json!({}));
    assert_eq!(request(&sent, "PUT /originals/0197c0de-5000-70af-9ce6-0302e76e41a8").unwrap().body, plain);
    let announcement = format!("{BYTES_HEADER}: {}\r\n", plain.len());
    assert!(request(&sent, "POST /SubmitResults").unwrap().headers.contains(&announcement));
}

#[tokio::test]
async fn of_a_mesh_that_cannot_be_cleaned_only_the_splat_is_sent() {
    let unknown =
        json!({ "extensionsRequired": ["OWN_graph"], "extensions": { "OWN_graph": { "key": KEY } } });
    let sent = sent_for(triangle(&unknown)).await;

    let submission = request(&sent, "POST /SubmitResults").unwrap();
    assert!(submission.body.len() > 10_000, "the result is empty");
    assert!(!submission.headers.contains(BYTES_HEADER));
    assert!(request(&sent, "PUT /originals/0197c0de-5000-70af-9ce6-0302e76e41a8").is_none());
}

#[tokio::test]
async fn a_mesh_is_deleted_only_if_the_network_reports_its_task_as_deleted() {
    let json = r#"{"message": "no"}"#;
    for (status, body, is_kept) in
        [(410, json, false), (410, "<h1>Gone</h1>", true), (403, json, true), (422, json, true)]
    {
        let server = Mock::start(move |_| answer(status, "", body.as_bytes())).await;
        let keypair = Keypair::from_mini_secret(&[1; 32]);
        let axon = Axon { ip: "127.0.0.1".to_owned(), port: server.address.port(), hotkey: keypair.hotkey() };
        let link = Link::new(axon, Arc::new(keypair)).unwrap();
        let folder = tempfile::tempdir().unwrap();
        let outbox = Outbox::open(Some(StateFolder::on_disk(folder.path())));
        let original = outbox.store("1", b"mesh".to_vec());
        outbox.submitted(original.clone(), None);

        let error = step(&link, &outbox, &original).await.unwrap_err();
        let mut schedule = Schedule { began: Instant::now() - SUBMITTED_WITHIN, ..Schedule::new() };
        for _ in 0..REFUSALS_MAX {
            after_failure(&outbox, &original, &mut schedule, &error, &|_| ());
        }
        assert!(outbox.waiting().is_empty());
        assert_eq!(folder.path().join("refused/1.glb").exists(), is_kept, "{status} {body}");
    }
}
