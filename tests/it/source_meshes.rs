//! A source mesh from its miner's upload to a resized download. The file is too large for a Lambda function's request or response.

use std::time::{Duration, Instant};

use reqwest::Method;
use serde_json::json;
use sn17_glb::{Document, Target};
use sn17_splat::procedural::{Quality, object};
use sn17_wire::originals::{BYTES_HEADER, TICKET_HEADER};

use crate::host::{Host, on_embedded, on_lambda};
use crate::miner::settled;
use crate::payload;
use crate::server::{Answer, Server, client};

const TEXTURE_BYTES: usize = 7 << 20;
const CHECKED_WITHIN: Duration = Duration::from_secs(300);
const POLL_INTERVAL: Duration = Duration::from_millis(250);

on_embedded!(a_large_source_mesh_is_resized_and_rebuilt_only_for_printing);
on_lambda!(a_large_source_mesh_is_resized_and_rebuilt_only_for_printing);

async fn a_large_source_mesh_is_resized_and_rebuilt_only_for_printing(host: Host) {
    let server = host.with_clients(1, json!({ "tasks": { "copies": 2, "first_result_secs": 1 } })).await;
    let source = sail();
    let id = submit_with_source(&server, &source).await;
    let file = async |name: &str| server.get(&format!("/v1/tasks/{id}/results/1/{name}")).await;

    assert!(file("original.glb").await.body == source);
    let resized = file("original.glb?height=500").await;
    assert_eq!(resized.status, 200, "{}", resized.text());
    let document = Document::parse(&resized.body).unwrap();
    assert_eq!(document.json["nodes"][0]["name"], "Sail");
    assert_eq!(document.json["nodes"][1]["scale"], json!([0.25, 0.25, 0.25]));
    assert_eq!(document.image_file(&document.json["images"][0]).unwrap().len(), TEXTURE_BYTES);

    let printable = file("original.stl?triangles=500").await;
    assert!(printable.header("x-sn17-warning").starts_with("mesh_rebuilt: "), "{}", printable.status);
    assert!((84 + 50 * 100..=84 + 50 * 500).contains(&printable.body.len()));

    let deleted = server.ask(Method::DELETE, &format!("/v1/tasks/{id}")).send().await.unwrap();
    assert_eq!((deleted.status().as_u16(), file("original.glb?height=500").await.status), (204, 404));
}

/// One triangle that is 2 m high, with a padded texture.
fn sail() -> Vec<u8> {
    let mut png = Vec::new();
    image::RgbImage::new(4, 4)
        .write_to(&mut std::io::Cursor::new(&mut png), image::ImageFormat::Png)
        .unwrap();
    png.resize(TEXTURE_BYTES, 0);
    let mut document = Document::default();
    let view = document.add_view(png, Target::Other);
    let positions = document.add_floats(&[[0.0, 0.0, 0.0], [1.0, 0.0, 0.0], [0.0, 2.0, 0.0]]);
    document.push("images", json!({ "bufferView": view, "mimeType": "image/png" }));
    document.push("textures", json!({ "source": 0 }));
    document.push("meshes", json!({ "primitives": [{ "attributes": { "POSITION": positions } }] }));
    document.push("nodes", json!({ "name": "Sail", "mesh": 0 }));
    document.push("scenes", json!({ "nodes": [0] }));
    document.to_glb().unwrap()
}

/// Returns the id of the ended task.
async fn submit_with_source(server: &Server, source: &[u8]) -> String {
    let id = server.add_task("a sail").await;
    let miner = server.miner(1);
    let task = miner.task(server).await;
    let splat = payload::encoded(&object("a red chair", Quality::Intact, 1));
    let ticket = id.repeat(2);
    let submit = async || {
        let mut request = miner.submit_request(server, &task, &splat);
        request.headers.extend([(BYTES_HEADER, source.len().to_string()), (TICKET_HEADER, ticket.clone())]);
        server.synapse(request).await
    };
    assert_eq!(settled(submit).await.message(), "Success");

    let url = format!("{}/originals/{id}", server.url);
    let started = Instant::now();
    loop {
        let asked = client().post(&url).header(TICKET_HEADER, &ticket).header("content-length", 0).send();
        let step = Answer::read(asked.await.unwrap()).await.unwrap().json();
        match step["next"].as_str() {
            Some("done") => break,
            Some("upload") => {
                let upload = match step["url"].as_str() {
                    Some(presigned) => client().put(presigned),
                    None => client().put(&url).header(TICKET_HEADER, &ticket),
                };
                let uploaded =
                    upload.header("if-none-match", "*").body(source.to_vec()).send().await.unwrap();
                assert_eq!(uploaded.status(), 200);
            }
            Some("wait") => tokio::time::sleep(POLL_INTERVAL).await,
            Some(_) | None => panic!("{step}"),
        }
        assert!(started.elapsed() < CHECKED_WITHIN, "the source mesh is never checked");
    }
    assert_eq!(server.ended(&id).await["status"], "Success");
    id
}
