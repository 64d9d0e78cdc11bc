//! What an edge forwards to the stack, and how.

use std::sync::{Arc, Mutex};

use axum::Router;
use axum::body::Body;
use axum::http::{Request, Response};
use futures_util::FutureExt as _;
use serde_json::{Value, json};
use sn17_app::records::ONLY;
use sn17_app::{App, Mode, Switches};
use sn17_http::{HttpOptions, Observer, Upstream};
use tower::ServiceExt as _;

use crate::world::{
    ADMIN_KEY, Answer, FORM, World, endless, form, measured, miner, world_of_app, world_on_demand,
};

const STACK: &str = "https://stack.example";
const JSON: &str = "application/json";
const INSPECTED_BYTES_MAX: usize = 64 << 10;
const STACK_BODY_BYTES_MAX: usize = 6_225_920;

/// A network whose router is an edge in front of `stack`.
struct Edge {
    world: World,
    forwarded: Arc<Mutex<Vec<Request<()>>>>,
}

impl Edge {
    async fn new() -> Self {
        let world = world_of_app(App::with_switches).await;
        let stack = world.router.clone();
        Self::before(world, stack)
    }

    fn before(mut world: World, stack: Router) -> Self {
        let forwarded: Arc<Mutex<Vec<_>>> = Arc::default();
        let log = Arc::clone(&forwarded);
        let upstream = Upstream::new(STACK.parse().unwrap(), move |request| {
            let (parts, body) = request.into_parts();
            log.lock().unwrap().push(Request::from_parts(parts.clone(), ()));
            stack.clone().oneshot(Request::from_parts(parts, body)).map(|sent| Ok(sent.unwrap())).boxed()
        });
        world.router = edge_router(&world, upstream);
        Self { world, forwarded }
    }

    fn take_forwarded(&self) -> Option<Request<()>> {
        self.forwarded.lock().unwrap().pop()
    }

    /// The status, and whether the request went to the stack.
    async fn send(&self, method: &str, path: &str, content_type: &str, body: Vec<u8>) -> (u16, bool) {
        let request = Request::builder().method(method).uri(path).header("x-api-key", &self.world.key);
        let request = request.header("content-type", content_type).header("content-length", body.len());
        let status = self.world.send(request.body(body.into()).unwrap()).await.status;
        (status, self.take_forwarded().is_some())
    }

    async fn post(&self, path: &str, body: &Value) -> (u16, bool) {
        self.send("POST", path, JSON, body.to_string().into()).await
    }

    async fn operate(&self, method: &str, path: &str, key: &str) -> Answer {
        let request = Request::builder().method(method).uri(path).header("x-admin-key", key);
        self.world.send(request.body(Body::empty()).unwrap()).await
    }

    async fn switch(&self, mode: Mode, moderated: bool) {
        self.world.app.update_record(ONLY, move |_| Some(Switches { mode, moderated })).await.unwrap();
        self.world.advance(Switches::CACHE_SECS);
    }
}

fn edge_router(world: &World, upstream: Upstream) -> Router {
    let options = HttpOptions {
        upstream: Some(upstream),
        access_key_hint: Some("WXYZ".to_owned()),
        conversion_bytes_max: Some(1),
        ..HttpOptions::edge(Observer::new(|_| ()))
    };
    sn17_http::router(Arc::clone(&world.app), options)
}

/// JSON followed by spaces.
fn padded(json: &Value, bytes: usize) -> Vec<u8> {
    let mut body = json.to_string().into_bytes();
    body.resize(bytes, b' ');
    body
}

fn wide_png() -> Vec<u8> {
    let mut png = std::io::Cursor::new(Vec::new());
    image::RgbImage::new(2000, 8).write_to(&mut png, image::ImageFormat::Png).unwrap();
    png.into_inner()
}

#[tokio::test]
async fn text_tasks_stay_at_the_edge_and_images_go_to_the_stack() {
    let edge = Edge::new().await;
    let (text, by_url) =
        (json!({ "prompt": "an image" }), json!({ "image": "https://images.example/a.png" }));
    assert_eq!(edge.post("/v1/tasks", &text).await, (202, false));
    assert_eq!(edge.post("/v1/tasks/batch", &json!({ "tasks": [text] })).await, (200, false));
    assert!(edge.post("/v1/tasks", &by_url).await.1);
    assert!(edge.post("/v1/lists", &text).await.1);
    assert_eq!(edge.post("/v1/tasks/batch", &json!({ "tasks": [text, by_url] })).await, (200, true));
    assert_eq!(edge.send("POST", "/add_task", FORM, form(&[("image", &wide_png())])).await, (200, true));
    assert_eq!(edge.send("POST", "/v1/tasks", JSON, b"{".to_vec()).await, (400, false));
}

#[tokio::test]
async fn the_first_task_on_demand_goes_to_the_stack_which_stores_the_librarys_settings() {
    let world = world_on_demand(1, App::with_switches).await;
    let stack = world.router.clone();
    let edge = Edge::before(world, stack);
    for is_forwarded in [true, false] {
        assert_eq!(edge.post("/v1/tasks", &json!({ "prompt": "a red robot" })).await, (202, is_forwarded));
    }
}

#[tokio::test]
async fn a_large_body_is_forwarded_whole_unless_only_an_edge_can_take_it() {
    let edge = Edge::new().await;
    let batch = json!({ "tasks": [{ "prompt": "a red robot" }] });
    for (bytes, is_forwarded) in [
        (INSPECTED_BYTES_MAX, false),
        (INSPECTED_BYTES_MAX + 1, true),
        (STACK_BODY_BYTES_MAX, true),
        (STACK_BODY_BYTES_MAX + 1, false),
    ] {
        let sent = edge.send("POST", "/v1/tasks/batch", JSON, padded(&batch, bytes)).await;
        assert_eq!(sent.1, is_forwarded, "{bytes}");
        assert!(sent.0 == 200 || bytes > STACK_BODY_BYTES_MAX, "{bytes}: {}", sent.0);
    }
}

#[tokio::test]
async fn a_photo_that_lambda_would_refuse_is_refused_at_the_edge() {
    let edge = Edge::new().await;
    let form_bytes_max = STACK_BODY_BYTES_MAX / 4 * 3;
    assert!(edge.send("POST", "/v1/tasks", FORM, vec![0; form_bytes_max]).await.1);
    assert_eq!(edge.send("POST", "/v1/tasks", FORM, vec![0; form_bytes_max + 1]).await, (413, false));
}

#[tokio::test]
async fn a_task_without_a_valid_key_is_not_forwarded() {
    let edge = Edge::new().await;
    let request = Request::post("/v1/tasks").header("content-type", FORM).body(Body::empty());
    assert_eq!(edge.world.send(request.unwrap()).await.status, 401);
    assert!(edge.take_forwarded().is_none());
}

#[tokio::test]
async fn the_stack_moderates_tasks_while_the_edge_serves_the_web_ui() {
    let edge = Edge::new().await;
    edge.switch(Mode::Running, true).await;
    assert_eq!(edge.post("//v1/tasks/", &json!({ "prompt": "a red robot" })).await, (202, true));
    let page = Request::get("/").header("accept", "text/html").body(Body::empty());
    assert_eq!(edge.world.send(page.unwrap()).await.status, 200);
    assert!(edge.take_forwarded().is_none());
}

#[tokio::test]
async fn the_stack_checks_the_admin_key_even_during_a_pause() {
    let edge = Edge::new().await;
    edge.switch(Mode::Paused, false).await;
    assert_eq!(edge.operate("GET", "/admin/dead-letters", ADMIN_KEY).await.json(), json!([]));
    assert_eq!(edge.operate("DELETE", "/admin/keys/ffffffff", ADMIN_KEY).await.status, 404);
    let refused = edge.operate("GET", "/admin/keys", "wrong").await;
    assert_eq!((refused.status, refused.json()), (401, json!({ "message": "wrong or missing admin key" })));
    assert_eq!(refused.header("cache-control"), "private, no-store");
    assert!(!refused.header("x-sn17-stack-request-id").is_empty());
}

#[tokio::test]
async fn writes_that_an_edge_has_no_right_to_go_to_the_stack() {
    let edge = Edge::new().await;
    let task = edge.world.task("a green boat").await;
    for (method, path) in [
        ("POST", "/v1/login".to_owned()),
        ("POST", "/join".to_owned()),
        ("POST", format!("/originals/{task}")),
        ("POST", format!("/v1/tasks/{task}/keep")),
    ] {
        assert!(edge.send(method, &path, JSON, b"{}".to_vec()).await.1, "{method} {path}");
    }
    assert_eq!(edge.send("POST", &format!("/v1/tasks/{task}/cancel"), JSON, Vec::new()).await, (200, false));
    assert_eq!(edge.send("DELETE", &format!("/v1/tasks/{task}"), JSON, Vec::new()).await, (204, true));
}

#[tokio::test]
async fn stored_files_come_from_the_edge_and_large_conversions_and_meshes_from_the_stack() {
    let edge = Edge::new().await;
    let task = edge.world.task("a green boat").await;
    edge.world.deliver(&miner(1), &crate::results::spz(2.0), measured(0.9, false).0).await;
    edge.world.advance(600);
    for (file, is_forwarded) in [("splat.spz", false), ("splat.ply", true)] {
        let path = format!("/v1/tasks/{task}/results/1/{file}");
        assert_eq!(edge.send("GET", &path, JSON, Vec::new()).await, (200, is_forwarded), "{file}");
    }
    let mesh = format!("/v1/tasks/{task}/results/1/mesh.glb?triangles=2000");
    edge.world.get(&mesh).await;
    assert_eq!(edge.take_forwarded().unwrap().uri().to_string(), format!("{STACK}{mesh}"));
}

#[tokio::test]
async fn only_end_to_end_headers_are_forwarded() {
    let edge = Edge::new().await;
    let mut request = Request::get("/admin/keys");
    for name in
        ["host", "cookie", "cf-connecting-ip", "x-forwarded-host", "x-private", "x-admin-key", "range"]
    {
        request = request.header(name, "value");
    }
    let request = request.header("connection", "x-private").header("accept-encoding", "gzip");
    edge.world.send(request.header("content-length", 4).body(Body::from("null")).unwrap()).await;
    let forwarded = edge.take_forwarded().unwrap();
    let mut names: Vec<&str> = forwarded.headers().keys().map(|name| name.as_str()).collect();
    names.sort_unstable();
    assert_eq!(names, ["accept-encoding", "range", "x-admin-key", "x-sn17-edge"]);
    assert_eq!(forwarded.headers()["accept-encoding"], "identity");
}

#[tokio::test]
async fn a_redirect_to_the_bucket_is_passed_on_and_one_to_the_stack_stays_at_the_edge() {
    for (location, expected) in [
        ("https://bucket.example/a?signature=b", "https://bucket.example/a?signature=b"),
        ("https://stack.example.org/a", "https://stack.example.org/a"),
        ("https://stack.example/v1/tasks?a=b", "/v1/tasks?a=b"),
    ] {
        let redirect = move || async move {
            Response::builder().status(302).header("location", location).body(Body::empty()).unwrap()
        };
        let edge = Edge::before(world_of_app(|app| app).await, Router::new().fallback(redirect));
        let response = edge.operate("GET", "/admin/keys", ADMIN_KEY).await;
        assert_eq!((response.status, response.header("location")), (302, expected));
    }
}

#[tokio::test]
async fn a_body_is_forwarded_before_it_has_ended() {
    let edge = Edge::before(world_of_app(|app| app).await, Router::new().fallback(|| async { "early" }));
    let request = Request::put("/admin/metagraph").body(Body::from("[")).unwrap();
    let (parts, start) = request.into_parts();
    let rest = endless(Request::new(Body::empty())).into_body().into_data_stream();
    let body = Body::from_stream(futures_util::StreamExt::chain(start.into_data_stream(), rest));
    assert_eq!(edge.world.send(Request::from_parts(parts, body)).await.text(), "early");
}

#[tokio::test]
async fn an_edge_that_forwards_to_an_edge_reports_the_loop() {
    let Edge { world, .. } = Edge::new().await;
    let other_edge = world.router.clone();
    let response = Edge::before(world, other_edge).operate("GET", "/admin/keys", ADMIN_KEY).await;
    assert!(response.status == 508 && response.text().contains("SN17_STACK_URL"), "{}", response.text());
}

#[tokio::test]
async fn an_unreachable_stack_is_a_temporary_error_and_the_edge_stays_ready() {
    let mut world = world_of_app(|app| app).await;
    let unreachable = Upstream::new(STACK.parse().unwrap(), |_| async { Err("refused".to_owned()) }.boxed());
    world.router = edge_router(&world, unreachable);
    let response = world.get("/admin/keys").await;
    assert_eq!((response.status, response.header("retry-after")), (503, "5"));
    assert_eq!(world.get("/readyz").await.header("x-sn17-access-key"), "WXYZ");
}
