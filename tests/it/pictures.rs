//! Photos and pictures by URL, on the hosts that take them.

use axum::Router;
use axum::routing::get;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use reqwest::Method;
use reqwest::multipart::{Form, Part};
use serde_json::{Value, json};
use sn17_wire::v1::Problem;
use tokio::net::TcpListener;

use crate::host::{Host, on_embedded, on_lambda};
use crate::payload;
use crate::server::{Answer, Server, Setup};

on_embedded!(photos_are_scaled_down_however_they_come, addresses_are_checked_when_a_task_is_made);
on_lambda!(
    photos_are_scaled_down_however_they_come,
    addresses_are_checked_when_a_task_is_made,
    a_photo_too_large_for_the_platform_is_refused_with_advice
);

/// The largest photo that is promised on Lambda, whose 6 MiB count it in base64.
const SENT_BYTES: usize = 4_600_000;

/// A network that may call this machine, as every deployment to the emulator may.
async fn network(host: Host) -> Server {
    match host {
        Host::Embedded => {
            let arguments = vec!["--simulate".into(), "--private-webhooks".into()];
            Server::start(Setup { arguments, policy: json!({}), ..Setup::default() }).await
        }
        Host::Deployed(_) => host.without_miners(json!({})).await,
    }
}

/// A file of this size with 1280 × 320 pixels.
fn photo(bytes: usize) -> Vec<u8> {
    let mut file = std::io::Cursor::new(Vec::new());
    image::DynamicImage::new_rgb8(1280, 320).write_to(&mut file, image::ImageFormat::Jpeg).unwrap();
    // Cameras too put things behind the picture.
    let mut file = file.into_inner();
    file.resize(bytes, 0xaa);
    file
}

/// Starts a web server with a photo that no request to Lambda could hold, and a text.
async fn web() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let files = Router::new().route("/photo.jpg", get(async || photo(7 << 20))).route("/page", get("<html>"));
    tokio::spawn(axum::serve(listener, files).into_future());
    url
}

async fn send(request: reqwest::RequestBuilder) -> Answer {
    Answer::read(request.send().await.unwrap()).await.unwrap()
}

fn create(server: &Server, task: &Value) -> reqwest::RequestBuilder {
    server.ask(Method::POST, "/v1/tasks").json(task)
}

async fn photos_are_scaled_down_however_they_come(host: Host) {
    let server = network(host).await;
    let form = Form::new().part("image", Part::bytes(photo(SENT_BYTES)).file_name("photo.jpg"));
    for request in [
        server.ask(Method::POST, "/v1/tasks").multipart(form),
        create(&server, &json!({ "image": STANDARD.encode(photo(SENT_BYTES)) })),
        create(&server, &json!({ "image": format!("{}/photo.jpg", web().await) })),
    ] {
        let made = send(request).await;
        assert_eq!(made.status, 202, "{}", made.text());
        let task = made.json();
        let kept = send(server.ask(Method::GET, task["image"].as_str().unwrap())).await;
        assert_eq!(image::load_from_memory(&kept.body).unwrap().to_rgb8().dimensions(), (1024, 256));
        assert_eq!(send(server.ask(Method::DELETE, task["url"].as_str().unwrap())).await.status, 204);
    }
}

async fn addresses_are_checked_when_a_task_is_made(host: Host) {
    let (server, web) = (network(host).await, web().await);
    let as_user = web.replace("http://", "http://me@");
    let picture = STANDARD.encode(payload::picture());
    for (task, words) in [
        (json!({ "image": format!("{web}/gone.jpg") }), "the server responded with status 404"),
        (json!({ "image": format!("{web}/page") }), "is text, not an image"),
        (json!({ "image": as_user }), "it must not contain a user"),
        (json!({ "image": picture, "webhook": as_user }), "it must not contain a user"),
        (json!({ "image": picture, "deliver": { "splat.glb": as_user } }), "it must not contain a user"),
    ] {
        let refused = send(create(&server, &task)).await;
        assert!(refused.status == 422 && refused.text().contains(words), "{}", refused.text());
    }
}

async fn a_photo_too_large_for_the_platform_is_refused_with_advice(host: Host) {
    let server = network(host).await;
    let file = photo(4_700_000);
    for request in [
        create(&server, &json!({ "image": STANDARD.encode(&file) })),
        server.ask(Method::POST, "/v1/tasks").multipart(Form::new().part("image", Part::bytes(file))),
    ] {
        let refused = send(request).await;
        assert_eq!(refused.status, 413, "{}", refused.text());
        let problem: Problem = serde_json::from_value(refused.json()).unwrap();
        assert!(
            problem.detail.ends_with("scale the image down, or send its URL to /v1/tasks"),
            "{problem:?}"
        );
        assert_eq!(problem.kind, "/problems/too-large");
        assert_eq!(refused.headers["content-type"], "application/problem+json");
        assert_eq!(refused.headers["access-control-allow-origin"], "*");
    }
}
