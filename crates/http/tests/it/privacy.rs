//! A generator's own words reach only the task's team and the operator.

use axum::body::Body;
use axum::http::{Method, Request};
use futures_util::{FutureExt as _, StreamExt as _};
use serde_json::{Value, json};
use sn17_app::records::Records as _;
use sn17_http::RemoteIp;
use sn17_wire::report::REPORT_HEADER;
use tower::ServiceExt as _;

use crate::choice::address;
use crate::on_demand::{PROMPT, ask, deliver, present, pull, task};
use crate::routes::paths_of;
use crate::teams::{add_key, operate, text};
use crate::world::{IP, World, measured, miner};

/// The part of the marker `zqxwombat` that survives each way of quoting.
const MARKER: &str = "zqxwom";
const SECRET_PROMPT: &str = "a \"zqxwombat\" statue";
const MESSAGE: &str =
    r#"'a "zqxwombat" statue', a "zqxwom..., A "ZQXWOMBAT", {"prompt":"a \"zqxwombat\""}, a%20%22zqxwombat"#;

fn has_marker(text: &str) -> bool {
    text.to_lowercase().contains(MARKER)
}

/// `m1` holds a task with the marker. Another team has a shared task and a waiting task.
struct Scene {
    world: World,
    secret: String,
    other_key: String,
    other_task: String,
    shared_page: String,
}

impl Scene {
    async fn new() -> Self {
        let mut world = present(1).await;
        let own_key = add_key(&world, "ann", Some("red")).await;
        let other_key = add_key(&world, "bob", Some("blue")).await;
        world.key.clone_from(&other_key);
        let shared = ask(&world, 1).await;
        deliver(&world, 1, &pull(&world, 1).await.unwrap(), 0.9).await;
        let shared_page = text(&world.act(Method::POST, &shared, "/share", "").await.json()["url"]);

        world.key.clone_from(&own_key);
        let request =
            json!({ "prompt": SECRET_PROMPT, "name": "zqxwombat", "tags": ["zqxwombat"], "results": 1 });
        let secret = text(&world.ask_for(&request).await["id"]);
        assert_eq!(pull(&world, 1).await.unwrap(), secret);
        world.advance(1);
        world.key.clone_from(&other_key);
        let other_task = text(&world.ask_for(&json!({ "prompt": PROMPT, "queue_secs": 10 })).await["id"]);
        world.key = own_key;
        Self { world, secret, other_key, other_task, shared_page }
    }

    /// Every path of the router, with each id that the other team has or could guess.
    fn urls(&self) -> Vec<String> {
        let share_name = self.shared_page.rsplit('/').next().unwrap();
        let mut urls = vec![format!("/oembed?url={}", self.shared_page), format!("/v1/tasks?q={MARKER}")];
        for path in paths_of(&self.world.router) {
            for id in [&self.secret, &self.other_task, &address(1), share_name] {
                urls.push(path.replacen('*', id, 1).replace('*', "1"));
                urls.push(format!("{}?id={id}", path.replace('*', "1")));
            }
        }
        urls.sort();
        urls.dedup();
        urls
    }

    /// The headers and the body. An event stream is read until it has sent the task.
    async fn read(&self, url: &str, key: Option<&str>) -> String {
        let mut request = Request::get(url).header("host", "net.example").extension(RemoteIp(Some(IP)));
        if let Some(key) = key {
            request = request.header("x-api-key", key);
        }
        let response = self.world.router.clone().oneshot(request.body(Body::empty()).unwrap()).await.unwrap();
        assert_ne!(response.status(), 429, "{url}");
        let mut seen = format!("{:?}", response.headers());
        let is_stream = seen.contains("text/event-stream");
        let mut body = response.into_body().into_data_stream();
        loop {
            let chunk = if is_stream && seen.contains(PROMPT) {
                body.next().now_or_never().flatten()
            } else {
                body.next().await
            };
            let Some(chunk) = chunk else { return seen };
            seen += &String::from_utf8_lossy(&chunk.unwrap());
        }
    }

    /// Checks while the other team's task waits, and after its wait has ended.
    async fn assert_no_leak(&self, case: &Value) {
        for secs in [0, 15] {
            self.world.advance(secs);
            self.world.app.sweep().await.unwrap();
            let mut own_prompts = 0;
            for url in self.urls() {
                for key in [None, Some(self.other_key.as_str())] {
                    let response = self.read(&url, key).await;
                    assert!(!has_marker(&response), "after {case}, {url} has {response}");
                    own_prompts += usize::from(response.contains(PROMPT));
                }
            }
            assert!(own_prompts >= 4, "the other team's task, list, events and shared page are read");
        }
    }

    async fn owner_reads_message(&self) -> bool {
        let task = task(&self.world, &self.secret).await;
        has_marker(&json!([task["waiting"], task["failure"]]).to_string())
    }
}

#[tokio::test]
async fn tm_1_no_pull_shows_a_marker_to_another_team_or_the_public() {
    let cases = [
        (json!({ "pause": { "cause": MESSAGE, "category": "busy", "task": "ID" } }), true),
        (json!({ "pause": { "cause": MESSAGE, "category": MESSAGE, "task": "ID" }, "failed": "ID" }), true),
        (json!({ "pause": { "cause": MESSAGE }, "failed": "ID" }), true),
        (json!({ "pause": { "cause": MESSAGE }, "keeps": "ID" }), true),
        (json!({ "pause": { "cause": MESSAGE, "only": "image" } }), false),
        (json!({ "pause": { "cause": MESSAGE, "is_backlog": true } }), false),
        (json!({ "pause": { "cause": format!("20 of 20 paid calls used {MESSAGE}") } }), false),
        (json!({ "pause": { "cause": "zqxwombat of 20 paid calls used" } }), false),
        (json!({ "parked": ["ID"], "keeps": "ID", "parked_because": MESSAGE, "error": MESSAGE }), true),
    ];
    for (case, reaches_owner) in cases {
        let scene = Scene::new().await;
        let report = serde_json::from_str(&case.to_string().replace("ID", &scene.secret)).unwrap();
        assert_eq!(scene.world.report(1, &report).await.status, 200);
        assert_eq!(scene.owner_reads_message().await, reaches_owner, "{case}");
        for path in ["miners", "status"].into_iter().filter(|_| !case["pause"].is_null()) {
            assert!(
                has_marker(operate(&scene.world, Method::GET, path, &Value::Null).await.text()),
                "{case}"
            );
        }
        scene.assert_no_leak(&case).await;
    }
}

#[tokio::test]
async fn tm_1_a_message_does_not_follow_the_miner_to_another_teams_task() {
    let scene = Scene::new().await;
    let Scene { world, secret, other_task, .. } = &scene;
    let parking = json!({ "parked": [secret], "keeps": secret, "parked_because": MESSAGE });
    assert_eq!(world.report(1, &parking).await.json()["task"]["id"], *other_task);
    let pause = json!({ "cause": MESSAGE, "task": secret });
    world.report(1, &json!({ "parked": [secret], "pause": pause, "failed": other_task })).await;
    let both = json!({ "parked": [secret, other_task], "keeps": secret, "parked_because": MESSAGE });
    world.report(1, &both).await;
    scene.assert_no_leak(&both).await;
}

#[tokio::test]
async fn tm_1_no_submission_shows_a_marker_to_another_team_or_the_public() {
    for quality in [None, Some(0.1), Some(0.9)] {
        let scene = Scene::new().await;
        let object: &[u8] = if quality.is_some() { &[1] } else { &[] };
        let mut request = scene.world.submit_request(&miner(1), &scene.secret, SECRET_PROMPT, object);
        let report = json!({ "error": MESSAGE, "warnings": [{ "code": "zqxwombat", "message": MESSAGE }] });
        request.headers.push((REPORT_HEADER, report.to_string()));
        assert_eq!(scene.world.send_synapse(request).await.status, 200);
        match quality {
            Some(quality) => scene.world.settle_next(measured(quality, false).0).await,
            None => assert!(scene.owner_reads_message().await),
        }
        scene.assert_no_leak(&report).await;
    }
}

#[tokio::test]
async fn a_released_miners_message_stays_with_its_task_until_the_task_is_deleted() {
    let Scene { world, secret, .. } = Scene::new().await;
    world.report(1, &json!({ "pause": { "cause": MESSAGE }, "failed": secret })).await;
    world.report(1, &json!({ "pause": { "cause": MESSAGE } })).await;
    ask(&world, 1).await;
    for task in world.get("/v1/tasks").await.json()["tasks"].as_array().unwrap() {
        assert_eq!(task["waiting"]["miners"][0]["cause"], MESSAGE);
    }
    world.act(Method::DELETE, &secret, "", "").await;
    for kind in ["presence", "generator-errors"] {
        let records = world.store.list_records(world.app.now(), kind).await.unwrap();
        assert!(!has_marker(&format!("{records:?}")), "{records:?}");
    }
}

#[tokio::test]
async fn every_key_reads_the_causes_that_sn17_writes_itself() {
    let world = present(1).await;
    for cause in [
        "20 of 20 paid calls used",
        "2 of 3 paid calls used, and the next object takes 2",
        "an object takes 2 paid calls, and --calls-per-day allows 1",
        "16 of its meshes wait for the network to score and check them",
    ] {
        world.report(1, &json!({ "pause": { "cause": cause } })).await;
        assert_eq!(world.get("/v1/generators").await.json()["generators"][0]["cause"], cause);
    }
}
