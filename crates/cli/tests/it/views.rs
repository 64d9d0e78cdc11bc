//! Views, options and generated images, from the API of `serve --generator` to strict stand-ins for five generators.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use bytes::Bytes;
use reqwest::{Client, Method};
use serde_json::{Value, json};
use sn17_splat::procedural::{Quality, object};
use sn17_splat::{SpzDialect, encode_spz};
use sn17_test_support::hosted_generators::{self, KEY};
use sn17_test_support::local_generators;
use sn17_test_support::mock_server::Mock;
use sn17_test_support::strict::{image, posts};
use tokio::runtime::Runtime;

use crate::own_network::{Running, saved_key, serve_with};
use crate::paid_queue::until;
use crate::user::User;

/// The stand-ins name an image after its width.
const WIDTHS: [(&str, u32); 4] = [("front", 101), ("left", 102), ("back", 103), ("right", 104)];
const DRAWN_WIDTH: u32 = 200;

struct Studio {
    _server: Running,
    url: String,
    client: Client,
    meshy: Mock,
    tripo: Mock,
    fal: Mock,
    hunyuan3d: Mock,
    comfyui: Mock,
    runtime: Runtime,
    user: User,
}

impl Studio {
    fn start() -> Self {
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
        let lamp = encode_spz(&object("a lamp", Quality::Intact, 1), SpzDialect::Network, 1).unwrap();
        let meshy = runtime.block_on(hosted_generators::meshy(lamp.clone()));
        let tripo = runtime.block_on(hosted_generators::tripo(lamp.clone()));
        let fal = runtime.block_on(hosted_generators::fal(lamp.clone(), image(DRAWN_WIDTH)));
        let hunyuan3d = runtime.block_on(local_generators::hunyuan3d_2mv(lamp.clone(), None));
        let comfyui = runtime.block_on(local_generators::comfyui(lamp));

        let mut user = User::new();
        user.variables
            .extend(["MESHY_API_KEY", "TRIPO_API_KEY", "FAL_KEY"].map(|name| (name, KEY.to_owned())));
        user.write("flow.json", local_generators::multi_view_workflow().to_string());
        let generators = [
            ("meshy", &meshy),
            ("tripo", &tripo),
            ("fal-hunyuan3d", &fal),
            ("hunyuan3d-2mv", &hunyuan3d),
            ("comfyui:flow.json", &comfyui),
        ];
        let generators = generators.map(|(name, server)| format!("--generator {name}@{}", server.url()));
        let (server, summary) =
            serve_with(&user, &format!("--simulate --rate-limits none {}", generators.join(" ")));
        let url = summary.split_whitespace().skip_while(|word| *word != "http").nth(1).unwrap().to_owned();
        let client = Client::builder().no_proxy().tls_certs_only([]).build().unwrap();
        let studio =
            Self { _server: server, url, client, meshy, tripo, fal, hunyuan3d, comfyui, runtime, user };
        until(|| studio.generators().iter().filter(|generator| generator["views"].is_array()).count() == 5);
        studio
    }

    fn send(&self, method: Method, path: &str, body: Option<&Value>) -> Bytes {
        let mut request =
            self.client.request(method, format!("{}{path}", self.url)).bearer_auth(saved_key(&self.user));
        if let Some(body) = body {
            request = request.json(body);
        }
        self.runtime.block_on(async { request.send().await.unwrap().bytes().await.unwrap() })
    }

    fn get(&self, path: &str) -> Value {
        serde_json::from_slice(&self.send(Method::GET, path, None)).unwrap()
    }

    fn generators(&self) -> Vec<Value> {
        self.get("/v1/generators")["generators"].as_array().unwrap().clone()
    }

    /// Returns the task once it has succeeded.
    fn make(&self, request: &Value) -> Value {
        let created: Value =
            serde_json::from_slice(&self.send(Method::POST, "/v1/tasks", Some(request))).unwrap();
        let path = format!("/v1/tasks/{}", created["id"].as_str().unwrap_or_else(|| panic!("{created}")));
        until(|| {
            let task = self.get(&path);
            // A generator that gets a wrong request pauses, and the task would wait for it.
            assert!(!task.to_string().contains("422 "), "{task}");
            task["status"] != "queued" && task["status"] != "running"
        });
        let task = self.get(&path);
        assert_eq!(task["status"], "succeeded", "{task}");
        task
    }

    /// Returns the request with which the generator's job was started.
    fn request_for(&self, miner: &str, server: &Mock, views: &[&str], options: &Value) -> (String, Value) {
        let given = WIDTHS.into_iter().filter(|(view, _)| views.contains(view));
        let views: Value = given.map(|(view, width)| (view, BASE64_STANDARD.encode(image(width)))).collect();
        self.make(&json!({ "views": views, "options": options, "miners": [miner], "seed": 12_345_678 }));
        posts(server).pop().unwrap()
    }
}

const ALL: &[&str] = &["front", "left", "back", "right"];
const TWO: &[&str] = &["front", "back"];

#[test]
fn each_generator_gets_the_views_in_its_own_order_and_the_options_by_its_own_names() {
    let studio = Studio::start();
    check_meshy(&studio);
    check_tripo(&studio);
    check_fal(&studio);
    check_hunyuan3d(&studio);
    check_comfyui(&studio);
    check_generated_image(&studio);
}

fn check_meshy(studio: &Studio) {
    let (line, body) =
        studio.request_for("meshy", &studio.meshy, ALL, &json!({ "pbr": false, "polycount": 50_000 }));
    assert_eq!(line, "POST /openapi/v2/multi-image-to-3d");
    let expected = json!({
        "image_urls": ["image-101", "image-102", "image-103", "image-104"],
        "texture_model": "meshy-7", "enable_pbr": false, "should_remesh": true, "target_polycount": 50_000,
    });
    assert_eq!(body, expected);
    let (_, body) = studio.request_for("meshy", &studio.meshy, TWO, &json!({}));
    assert_eq!(
        body,
        json!({ "image_urls": ["image-101", "image-103"], "texture_model": "meshy-7", "enable_pbr": true })
    );
}

fn check_tripo(studio: &Studio) {
    let (line, body) =
        studio.request_for("tripo", &studio.tripo, ALL, &json!({ "pbr": true, "polycount": 50_000 }));
    assert_eq!(line, "POST /v3/generation/multiview-to-model");
    assert_eq!(body["inputs"], json!(["image-101", "image-102", "image-103", "image-104"]));
    assert_eq!([&body["pbr"], &body["face_limit"]], [&json!(true), &json!(50_000)]);
    let (_, body) = studio.request_for("tripo", &studio.tripo, TWO, &json!({}));
    assert_eq!(body["inputs"], json!(["image-101", null, "image-103", null]));
}

fn check_fal(studio: &Studio) {
    let (_, body) =
        studio.request_for("fal-hunyuan3d", &studio.fal, ALL, &json!({ "pbr": true, "polycount": 50_000 }));
    let expected = json!({
        "input_image_url": "image-101", "left_image_url": "image-102", "back_image_url": "image-103",
        "right_image_url": "image-104", "enable_pbr": true, "face_count": 50_000,
    });
    assert_eq!(body, expected);
}

fn check_hunyuan3d(studio: &Studio) {
    let (_, body) =
        studio.request_for("hunyuan3d-2mv", &studio.hunyuan3d, ALL, &json!({ "resolution": 384 }));
    let data = body["data"].as_array().unwrap();
    let views: Vec<&Value> = data[2..6].iter().map(|view| &view["path"]).collect();
    assert_eq!(views, ["image-101", "image-103", "image-102", "image-104"]);
    // The steps keep the app's default, the seed fits the app's range, and the app does not replace the seed.
    assert_eq!(json!(data[6..]), json!([30, 5.0, 2_345_677, 384, true, 8000, false]));
}

fn check_comfyui(studio: &Studio) {
    let image_at = |graph: &Value, view: &str| {
        let encoder = graph["views"]["inputs"].get(view)?[0].as_str()?;
        graph[graph[encoder]["inputs"]["image"][0].as_str()?]["inputs"]["image"].as_str().map(str::to_owned)
    };
    for (views, options, resolution) in [(ALL, json!({ "resolution": 384 }), 384), (TWO, json!({}), 256)] {
        let (_, body) = studio.request_for("comfyui", &studio.comfyui, views, &options);
        for (view, width) in WIDTHS {
            assert_eq!(
                image_at(&body["prompt"], view),
                views.contains(&view).then(|| format!("image-{width}"))
            );
        }
        assert_eq!(body["prompt"]["decode"]["inputs"]["octree_resolution"], resolution);
    }
}

fn check_generated_image(studio: &Studio) {
    let task = studio.make(&json!({ "prompt": "a red wooden robot", "miners": ["fal-hunyuan3d"] }));
    let [(drawing, text), (_, modelling)] = &posts(&studio.fal)[..] else {
        panic!("a text takes two paid calls")
    };
    assert_eq!(drawing, "POST /fal-ai/flux/schnell");
    assert!(text["prompt"].as_str().unwrap().starts_with("a red wooden robot."), "{text}");
    assert_eq!(*modelling, json!({ "input_image_url": "image-200" }));
    assert_eq!(task["cost"]["calls"], 2);

    let url = task["generated_images"][task["results"][0]["hotkey"].as_str().unwrap()].as_str().unwrap();
    assert_eq!(studio.send(Method::GET, url, None), image(DRAWN_WIDTH));
    let generators = studio.generators();
    let fal = generators.iter().find(|generator| generator["name"] == "fal-hunyuan3d").unwrap();
    assert_eq!([&fal["text_calls"], &fal["image_calls"]], [2, 1]);
}
