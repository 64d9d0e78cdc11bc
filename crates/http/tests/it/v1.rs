//! The API `/v1`, over the same tasks as the original routes.

use axum::body::Body;
use axum::http::{Method, Request};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use secrecy::ExposeSecret as _;
use serde_json::{Value, json};
use sn17_app::KeyLimits;
use sn17_splat::{Limits, decode, import};

use crate::results::spz;
use crate::world::{Answer, FORM, World, form, measured, miner, world};

impl World {
    /// A request to `/v1` with the good key and these headers.
    pub(crate) async fn v1(
        &self,
        method: Method,
        path: &str,
        headers: &[(&str, &str)],
        body: impl Into<Body>,
    ) -> Answer {
        let mut request = Request::builder()
            .method(method)
            .uri(path)
            .header("authorization", format!("Bearer {}", self.key));
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        self.send(request.body(body.into()).unwrap()).await
    }

    pub(crate) async fn create(&self, task: &Value, headers: &[(&str, &str)]) -> Answer {
        let headers = [&[("content-type", "application/json")], headers].concat();
        self.v1(Method::POST, "/v1/tasks", &headers, task.to_string()).await
    }

    /// The answer to a GET, which must succeed.
    pub(crate) async fn read_v1(&self, path: &str) -> Answer {
        let answer = self.v1(Method::GET, path, &[], Body::empty()).await;
        assert_eq!(answer.status, 200, "{path}: {}", answer.text());
        answer
    }
}

fn picture() -> Vec<u8> {
    let mut png = std::io::Cursor::new(Vec::new());
    image::RgbImage::from_pixel(8, 8, image::Rgb([200, 10, 10]))
        .write_to(&mut png, image::ImageFormat::Png)
        .unwrap();
    png.into_inner()
}

#[tokio::test]
async fn a_task_is_followed_from_the_line_to_its_files() {
    let world = world().await;
    let first = world.task("a first robot").await;
    let created = world.create(&json!({"prompt": "a red robot", "results": 2}), &[]).await;
    assert_eq!(created.status, 202, "{}", created.text());
    let task = created.json();
    let url = created.header("location").to_owned();
    assert_eq!(task["url"], url);
    assert_eq!((&task["status"], &task["position"]), (&json!("queued"), &json!(2)));
    assert_eq!((&task["prompt"], &task["wanted_results"]), (&json!("a red robot"), &json!(2)));

    world.v1(Method::POST, &format!("/v1/tasks/{first}/cancel"), &[], Body::empty()).await;
    let (id, _) = world.pull(&miner(1)).await;
    assert!(url.ends_with(&id));
    let running = world.read_v1(&url).await.json();
    assert_eq!((&running["status"], &running["miners_at_work"]), (&json!("running"), &json!(1)));
    assert_eq!(running["position"], Value::Null);
    let submit = world.send_synapse(world.submit_request(&miner(1), &id, "a red robot", &spz(1.0)));
    tokio::join!(submit, world.settle_next(measured(0.9, true).0));

    let open = world.read_v1(&url).await.json();
    let result = &open["results"][0];
    assert_eq!(
        (&result["uid"], &result["best"], &result["synthetic"]),
        (&json!(1), &json!(true), &json!(true))
    );
    assert!((result["metrics"]["iqa"].as_f64().unwrap() - 0.9).abs() < 1e-9);
    assert_eq!(result["splats"], Value::Null, "nobody may hand in a copy while the task is open");
    let early = world.v1(Method::GET, &format!("{url}/results/1/splat.spz"), &[], Body::empty()).await;
    assert_eq!((early.status, early.json()["type"].as_str()), (409, Some("/problems/not-ready")));

    world.advance(30);
    let done = world.read_v1(&url).await.json();
    assert_eq!(done["status"], "succeeded");
    let splats = &done["results"][0]["splats"];
    let whole = world.read_v1(splats["spz"].as_str().unwrap()).await;
    assert_eq!(whole.body, spz(1.0));
    assert_eq!(whole.header("x-sn17-synthetic"), "true");
    let by_old_route = world.get(&format!("/get_result?id={id}")).await;
    assert_eq!(by_old_route.body, whole.body, "old and new routes show the same task");

    let expected = decode(&whole.body, &Limits::default()).unwrap();
    for kind in ["ply", "splat"] {
        let file = world.read_v1(splats[kind].as_str().unwrap()).await;
        let found = import(&mut &file.body[..], &Limits::default()).unwrap().splats;
        assert_eq!(found.len(), expected.len(), "{kind}");
        let difference = (found.positions[0][0] - expected.positions[0][0]).abs();
        assert!(difference < 1e-3, "{kind}: {difference}");
        assert!((found.colors[0][0] - expected.colors[0][0]).abs() < 0.02, "{kind}");
    }
    let unpacked = splats["unpacked"].as_str().unwrap();
    let plain = world.read_v1(unpacked).await;
    assert_eq!(plain.header("content-encoding"), "");
    let packed = world.v1(Method::GET, unpacked, &[("accept-encoding", "gzip, zstd")], Body::empty()).await;
    assert_eq!(packed.header("content-encoding"), "zstd");
    assert_eq!(zstd::decode_all(&packed.body[..]).unwrap(), plain.body, "a browser sees the same");
}

#[tokio::test]
async fn files_come_in_parts_and_only_once() {
    let (world, id) = crate::results::succeeded().await;
    let path = format!("/v1/tasks/{id}/results/1/splat.spz");
    let whole = world.read_v1(&path).await;
    let part = world.v1(Method::GET, &path, &[("range", "bytes=5-9")], Body::empty()).await;
    assert_eq!((part.status, &part.body[..]), (206, &whole.body[5..10]));
    assert_eq!(part.header("content-range"), format!("bytes 5-9/{}", whole.body.len()));
    let beyond = world.v1(Method::GET, &path, &[("range", "bytes=999999-")], Body::empty()).await;
    let length = whole.body.len().to_string();
    assert_eq!((beyond.status, beyond.header("content-range")), (416, &*format!("bytes */{length}")));
    let head = world.v1(Method::HEAD, &path, &[("range", "bytes=5-9")], Body::empty()).await;
    assert_eq!((head.status, head.header("content-length")), (200, &*length), "ranges are for GET");
    let known = [("if-none-match", whole.header("etag"))];
    let again = world.v1(Method::GET, &path, &known, Body::empty()).await;
    assert_eq!((again.status, again.body.len()), (304, 0));
    let any = [("if-none-match", "*")];
    assert_eq!(world.v1(Method::GET, &path, &any, Body::empty()).await.status, 304);
    let nothing = format!("/v1/tasks/{id}/image");
    assert_eq!(world.v1(Method::GET, &nothing, &any, Body::empty()).await.status, 404, "made from a text");
}

#[tokio::test]
async fn a_repeated_request_gives_the_same_task() {
    let world = world().await;
    let key = [("idempotency-key", "\"order-17\"")];
    let first = world.create(&json!({"prompt": "a red robot"}), &key).await.json();
    let bare = [("idempotency-key", "order-17")];
    let again = world.create(&json!({"prompt": "a red robot"}), &bare).await;
    assert_eq!((again.status, &again.json()["id"]), (202, &first["id"]));
    let other = world.create(&json!({"prompt": "a blue robot"}), &key).await;
    assert_eq!(
        (other.status, other.json()["type"].as_str()),
        (422, Some("/problems/idempotency-key-reused"))
    );
    assert_eq!(world.create(&json!({"prompt": "a red robot", "results": 1}), &key).await.status, 422);

    let with_picture = json!({"image": STANDARD.encode(picture())});
    let key = [("idempotency-key", "picture")];
    let first = world.create(&with_picture, &key).await;
    assert_eq!(first.status, 202, "{}", first.text());
    assert_eq!(world.create(&with_picture, &key).await.json()["id"], first.json()["id"]);
    // The picture of the first request is still there.
    world.read_v1(first.json()["image"].as_str().unwrap()).await;
    assert_eq!(world.app.ports().ledger.open_tasks().await.unwrap(), 2);
}

/// With the same id, a miner of the first task would be answered from its old submission.
#[tokio::test]
async fn a_key_whose_task_is_gone_makes_a_task_of_its_own() {
    let world = world().await;
    let (key, wish) = ([("idempotency-key", "order-17")], json!({"prompt": "a red robot"}));
    let mut ids = Vec::new();
    for end in ["deleted", "expired", "open"] {
        let task = world.create(&wish, &key).await.json();
        let id = task["id"].as_str().unwrap().to_owned();
        assert!(!ids.contains(&id), "{end}: {id}");
        assert_eq!(world.create(&wish, &key).await.json()["id"], id, "{end}: it can still be repeated");
        let answer = world.deliver(&miner(1), &spz(1.0), measured(0.9, false).0).await;
        assert_eq!(answer.header("bt_header_axon_status_message"), "Success", "{end}");
        world.advance(600);
        world.fire_timers().await;
        if end == "deleted" {
            let url = task["url"].as_str().unwrap();
            assert_eq!(world.v1(Method::DELETE, url, &[], Body::empty()).await.status, 204);
        } else {
            world.advance(24 * 3600);
        }
        ids.push(id);
    }
}

#[tokio::test]
async fn several_tasks_come_in_one_request_and_each_has_its_answer() {
    let world = world().await;
    let wishes = json!({ "tasks": [{ "prompt": "a red robot" }, { "prompt": "a" }, { "prompt": "a teapot", "results": 1 }] });
    let headers = [("content-type", "application/json"), ("idempotency-key", "order")];
    let ask = async || world.v1(Method::POST, "/v1/tasks/batch", &headers, wishes.to_string()).await;
    let answer = ask().await;
    assert_eq!(answer.status, 200, "{}", answer.text());
    let items = answer.json()["items"].clone();
    assert_eq!(
        (&items[0]["task"]["prompt"], &items[2]["task"]["wanted_results"]),
        (&json!("a red robot"), &json!(1))
    );
    assert_eq!((&items[1]["problem"]["status"], &items[1]["task"]), (&json!(422), &Value::Null));
    assert_eq!(ask().await.json()["items"][2]["task"]["id"], items[2]["task"]["id"], "it can be repeated");
    assert_eq!(world.app.ports().ledger.open_tasks().await.unwrap(), 2);
    for body in ["{}", "{\"tasks\": []}"] {
        assert_eq!(world.v1(Method::POST, "/v1/tasks/batch", &headers, body).await.status, 422);
    }
}

#[tokio::test]
async fn limits_hold_from_their_edge_on() {
    let world = world().await;
    let json = [("content-type", "application/json")];
    for (length, status) in [(255, 202), (256, 400)] {
        let key = "k".repeat(length);
        let answer = world.create(&json!({"prompt": "a red robot"}), &[("idempotency-key", &key)]).await;
        assert_eq!(answer.status, status, "a key of {length} bytes");
    }
    for (length, status) in [(2000, 202), (2001, 422)] {
        let webhook = format!("{:x<length$}", "https://client.example/");
        let answer = world.create(&json!({"prompt": "a red robot", "webhook": webhook}), &[]).await;
        assert_eq!(answer.status, status, "a webhook of {length} bytes");
    }
    for (count, status) in [(100, 200), (101, 422)] {
        let wishes = json!({ "tasks": vec![json!({"prompt": "a red robot"}); count] }).to_string();
        let answer = world.v1(Method::POST, "/v1/tasks/batch", &json, wishes).await;
        assert_eq!(answer.status, status, "{count} tasks");
    }
}

#[tokio::test]
async fn a_form_brings_a_picture_and_the_number_of_results() {
    let world = world().await;
    let body = form(&[("image", &picture()), ("results", b"1")]);
    let answer = world.v1(Method::POST, "/v1/tasks", &[("content-type", FORM)], body).await;
    assert_eq!(answer.status, 202, "{}", answer.text());
    let task = answer.json();
    assert_eq!((&task["prompt"], &task["wanted_results"]), (&Value::Null, &json!(1)));
    let shown = world.read_v1(task["image"].as_str().unwrap()).await;
    assert_eq!(image::load_from_memory(&shown.body).unwrap().width(), 8);
}

#[tokio::test]
async fn lists_go_on_page_by_page_and_show_only_own_tasks() {
    let world = world().await;
    let mut ids = Vec::new();
    for number in 0..5 {
        world.advance(1);
        ids.push(world.task(&format!("robot {number}")).await.to_string());
    }
    ids.reverse();
    let (mut found, mut path) = (Vec::new(), "/v1/tasks?limit=2".to_owned());
    loop {
        let answer = world.read_v1(&path).await;
        let page = answer.json();
        found.extend(
            page["tasks"].as_array().unwrap().iter().map(|task| task["id"].as_str().unwrap().to_owned()),
        );
        let Some(cursor) = page["next_cursor"].as_str() else {
            assert_eq!(answer.header("link"), "");
            break;
        };
        path = format!("/v1/tasks?limit=2&cursor={cursor}");
        assert_eq!(answer.header("link"), format!("<{path}>; rel=\"next\""));
    }
    assert_eq!(found, ids);
    let queued = world.read_v1("/v1/tasks?status=queued").await.json();
    assert_eq!(queued["tasks"].as_array().unwrap().len(), 5);
    assert_eq!(world.read_v1("/v1/tasks?status=failed").await.json()["tasks"], json!([]));

    let other = world.app.add_key("another", KeyLimits::default()).await.unwrap().text;
    for path in ["/v1/tasks", &format!("/v1/tasks/{}", ids[0])] {
        let request = Request::get(path).header("x-api-key", &other).body(Body::empty()).unwrap();
        let answer = world.send(request).await;
        assert!(answer.status == 404 || answer.json()["tasks"] == json!([]), "{path}");
    }
}

#[tokio::test]
async fn a_cancelled_task_ends_and_a_deleted_one_leaves_nothing() {
    let world = world().await;
    let url = format!("/v1/tasks/{}", world.task("a red robot").await);
    let cancelled = world.v1(Method::POST, &format!("{url}/cancel"), &[], Body::empty()).await;
    assert_eq!((cancelled.status, cancelled.json()["status"].as_str()), (200, Some("cancelled")));
    let status = world.get(&format!("/get_status?id={}", &url[10..])).await;
    assert_eq!(status.json()["reason"], "cancelled by its client");

    let (world, id) = crate::results::succeeded().await;
    let url = format!("/v1/tasks/{id}");
    let caller = world.app.authenticate(&world.key).await.unwrap().unwrap();
    let task = world.app.task_of(&caller, id.parse().unwrap()).await.unwrap().unwrap();
    let blob = task.results[0].blob.clone();
    assert_eq!(world.v1(Method::DELETE, &url, &[], Body::empty()).await.status, 204);
    assert!(
        world.app.ports().blobs.get(&sn17_app::ports::BlobKey(blob)).await.is_err(),
        "its splat is still there"
    );
    for method in [Method::GET, Method::DELETE] {
        let answer = world.v1(method, &url, &[], Body::empty()).await;
        assert_eq!((answer.status, answer.json()["type"].as_str()), (404, Some("/problems/not-found")));
    }
    assert_eq!(world.read_v1("/v1/tasks").await.json()["tasks"], json!([]));
}

#[tokio::test]
async fn errors_are_problems_that_name_the_field() {
    let world = world().await;
    for (body, status, kind, pointer) in [
        ("{\"prompt\": \"a\"}", 422, "invalid-field", "#/prompt"),
        ("{\"prompt\": \"a robot\", \"results\": 0}", 422, "invalid-field", "#/results"),
        ("{\"text\": \"a robot\"}", 422, "invalid-field", "#/text"),
        ("{\"image\": \"aGVsbG8=\"}", 422, "invalid-field", "#/image"),
        ("{\"prompt\"", 400, "invalid-request", ""),
        ("{}", 400, "invalid-request", ""),
    ] {
        let answer = world.v1(Method::POST, "/v1/tasks", &[("content-type", "application/json")], body).await;
        let problem = answer.json();
        assert_eq!(answer.header("content-type"), "application/problem+json");
        assert_eq!((answer.status, &problem["status"]), (status, &json!(status)), "{body}: {problem}");
        assert_eq!(problem["type"], format!("/problems/{kind}"), "{body}");
        assert_eq!(problem["errors"][0]["pointer"].as_str().unwrap_or_default(), pointer, "{body}");
        let explained = Request::get(problem["type"].as_str().unwrap()).body(Body::empty()).unwrap();
        assert_eq!(world.send(explained).await.status, 200);
    }
    let stranger = world.send(Request::get("/v1/tasks").body(Body::empty()).unwrap()).await;
    assert_eq!((stranger.status, stranger.header("www-authenticate")), (401, "Bearer realm=\"sn17\""));
    for path in ["/v1/tasks?limit=0", "/v1/tasks?cursor=x", "/v1/tasks?status=done", "/v1/nothing"] {
        let answer = world.v1(Method::GET, path, &[], Body::empty()).await;
        assert!(matches!(answer.status, 404 | 422), "{path}: {}", answer.text());
        assert_eq!(answer.header("content-type"), "application/problem+json", "{path}");
    }
}

#[tokio::test]
async fn usage_and_headers_show_what_is_left_of_the_key() {
    let mut world = world().await;
    let limits = KeyLimits { hourly: Some(2), daily: Some(0) };
    world.key = world.app.add_key("a client", limits).await.unwrap().text;
    let answer = world.create(&json!({"prompt": "a red robot"}), &[]).await;
    assert_eq!(answer.header("ratelimit-policy"), "\"hour\";q=2;w=3600");
    assert!(answer.header("ratelimit").starts_with("\"hour\";r=1;t="), "{}", answer.header("ratelimit"));
    let usage = world.read_v1("/v1/usage").await.json();
    assert_eq!(usage["key"]["owner"], "a client");
    assert_eq!((&usage["limits"][0]["used"], &usage["limits"][1]["limit"]), (&json!(1), &Value::Null));
    world.create(&json!({"prompt": "a red robot"}), &[]).await;
    let refused = world.create(&json!({"prompt": "a red robot"}), &[]).await;
    assert_eq!((refused.status, refused.json()["type"].as_str()), (429, Some("/problems/quota-exceeded")));
    assert_ne!(refused.header("retry-after"), "");
}

/// The events of a stream: id and task.
fn events(text: &str) -> Vec<(String, Value)> {
    let field =
        |event: &str, name: &str| event.lines().find_map(|line| Some(line.strip_prefix(name)?.to_owned()));
    let event =
        |event: &str| Some((field(event, "id: ")?, serde_json::from_str(&field(event, "data: ")?).ok()?));
    text.split("\n\n").filter_map(event).collect()
}

#[tokio::test]
async fn events_tell_each_change_and_go_on_where_they_ended() {
    let (world, id) = crate::results::succeeded().await;
    let path = format!("/v1/tasks/{id}/events");
    let answer = world.read_v1(&path).await;
    assert_eq!(answer.header("content-type"), "text/event-stream");
    let told = events(answer.text());
    assert_eq!(told.len(), 1, "{}", answer.text());
    assert_eq!(told[0].1, world.read_v1(&format!("/v1/tasks/{id}")).await.json());
    let again = world.v1(Method::GET, &path, &[("last-event-id", &told[0].0)], Body::empty()).await;
    assert_eq!(again.status, 204);

    let url = format!("/v1/tasks/{}", world.task("a red robot").await);
    let path = format!("{url}/events");
    let follow = world.v1(Method::GET, &path, &[], Body::empty());
    let cancel = async {
        // The stream has begun once it is among the followers, which the first poll does.
        tokio::task::yield_now().await;
        world.v1(Method::POST, &format!("{url}/cancel"), &[], Body::empty()).await
    };
    let (followed, _) = tokio::join!(follow, cancel);
    let told: Vec<Value> =
        events(followed.text()).into_iter().map(|(_, task)| task["status"].clone()).collect();
    assert_eq!(told, [json!("queued"), json!("cancelled")]);
}

#[tokio::test]
async fn a_waiting_request_is_answered_at_the_end_of_the_task() {
    let world = world().await;
    let url = format!("/v1/tasks/{}", world.task("a red robot").await);
    let wait = world.v1(Method::GET, &url, &[("prefer", "wait=20")], Body::empty());
    let cancel = async {
        tokio::task::yield_now().await;
        world.v1(Method::POST, &format!("{url}/cancel"), &[], Body::empty()).await
    };
    let (answer, _) = tokio::join!(wait, cancel);
    assert_eq!(answer.json()["status"], "cancelled");
    assert_eq!(answer.header("preference-applied"), "wait=20");
}

#[tokio::test]
async fn nobody_waits_for_a_host_that_stops() {
    let world = world().await;
    let url = format!("/v1/tasks/{}", world.task("a red robot").await);
    let events = format!("{url}/events");
    let stop = async {
        tokio::task::yield_now().await;
        world.app.leave();
    };
    let wait = world.v1(Method::GET, &url, &[("prefer", "wait=20")], Body::empty());
    let follow = world.v1(Method::GET, &events, &[], Body::empty());
    let (waited, followed, ()) = tokio::join!(wait, follow, stop);
    assert_eq!(waited.json()["status"], "queued");
    assert_eq!(followed.text().matches("event: task").count(), 1);
    let later = world.v1(Method::GET, &url, &[("prefer", "wait=20")], Body::empty()).await;
    assert_eq!(later.json()["status"], "queued");
}

#[tokio::test]
async fn au_1_nobody_follows_a_task_with_a_revoked_key() {
    let world = world().await;
    let url = format!("/v1/tasks/{}", world.task("a red robot").await);
    let events = format!("{url}/events");
    let revoke = async {
        tokio::task::yield_now().await;
        assert_eq!(world.app.revoke_keys(&world.key).await.unwrap().revoked, 1);
        // The task changes, which both would learn with a good key.
        world.pull(&miner(1)).await;
    };
    let wait = world.v1(Method::GET, &url, &[("prefer", "wait=20")], Body::empty());
    let follow = world.v1(Method::GET, &events, &[], Body::empty());
    let (waited, followed, ()) = tokio::join!(wait, follow, revoke);
    assert_eq!(waited.status, 401, "{}", waited.text());
    assert_eq!(followed.text().matches("event: task").count(), 1, "{}", followed.text());
    assert_eq!(world.v1(Method::GET, &events, &[], Body::empty()).await.status, 401);
}

/// A client's server that is away at first.
#[derive(Default)]
struct Server {
    messages: std::sync::Mutex<Vec<sn17_app::WebhookMessage>>,
}

#[async_trait::async_trait]
impl sn17_app::Webhooks for Server {
    fn check(&self, url: &str) -> Result<(), String> {
        if url.contains("client.example") { Ok(()) } else { Err("it leads nowhere".to_owned()) }
    }

    async fn send(&self, message: &sn17_app::WebhookMessage) -> sn17_app::WebhookOutcome {
        let mut messages = self.messages.lock().unwrap();
        messages.push(message.clone());
        if messages.len() < 3 { Err("it is away".to_owned()) } else { Ok(204) }.into()
    }

    async fn upload(&self, url: &str, _: sn17_app::Upload) -> sn17_app::WebhookOutcome {
        panic!("nothing goes to {url}")
    }
}

#[tokio::test]
async fn a_webhook_is_tried_until_it_is_taken() {
    let server = std::sync::Arc::new(Server::default());
    let world = crate::world::world_with_webhooks(std::sync::Arc::clone(&server) as _).await;
    let wrong =
        world.create(&json!({"prompt": "a red robot", "webhook": "https://elsewhere.example"}), &[]).await;
    assert_eq!((wrong.status, wrong.json()["errors"][0]["pointer"].as_str()), (422, Some("#/webhook")));
    let task = json!({"prompt": "a red robot", "webhook": "https://client.example/ended"});
    let url = world.create(&task, &[]).await.json()["url"].as_str().unwrap().to_owned();
    world.v1(Method::POST, &format!("{url}/cancel"), &[], Body::empty()).await;
    for pause in [0, 5, 300, 1800] {
        world.advance(pause);
        world.fire_timers().await;
    }
    let messages = server.messages.lock().unwrap().clone();
    assert_eq!(messages.len(), 3, "{messages:?}");
    let parts = |message: &sn17_app::WebhookMessage| {
        [message.url.as_str(), &message.id, message.secret.expose_secret(), &message.body].map(str::to_owned)
    };
    assert!(
        messages.iter().all(|message| parts(message) == parts(&messages[0])),
        "each try is the same message"
    );
    let body: Value = serde_json::from_str(&messages[0].body).unwrap();
    assert_eq!((&body["type"], &body["data"]["url"]), (&json!("task.cancelled"), &json!(url)));
    let usage = world.read_v1("/v1/usage").await.json();
    assert_eq!(usage["webhook_secret"], messages[0].secret.expose_secret());
    assert!(messages[0].secret.expose_secret().starts_with("whsec_"));
}
