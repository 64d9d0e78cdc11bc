//! The API `/v1` on every host: the same tasks as those of the original routes.

use reqwest::Method;
use serde_json::{Value, json};
use sn17_splat::{Export, Limits};

use crate::deployed::until;
use crate::host::{Host, on_every_host};
use crate::payload;
use crate::server::{Answer, Server};

on_every_host!(
    a_task_of_v1_goes_through_miners_and_back,
    a_repeated_request_is_one_task_and_a_deleted_task_is_gone,
);

/// A client's request with its key as a bearer's token.
async fn ask(
    server: &Server,
    method: Method,
    path: &str,
    headers: &[(&str, &str)],
    body: Option<Value>,
) -> Answer {
    let mut request = server.ask(method, path);
    for (name, value) in headers {
        request = request.header(*name, *value);
    }
    if let Some(body) = body {
        request = request.json(&body);
    }
    Answer::read(request.send().await.unwrap()).await.unwrap()
}

async fn read(server: &Server, path: &str) -> Answer {
    ask(server, Method::GET, path, &[], None).await
}

async fn create(server: &Server, headers: &[(&str, &str)], body: Value) -> Answer {
    let answer = ask(server, Method::POST, "/v1/tasks", headers, Some(body)).await;
    assert_eq!(answer.status, 202, "{}", answer.text());
    answer
}

async fn a_task_of_v1_goes_through_miners_and_back(host: Host) {
    let policy = json!({ "tasks": { "copies": 2, "first_result_secs": 1 } });
    let server = host.with_clients(2, policy).await;
    let created =
        create(&server, &[], json!({ "prompt": "a marble lighthouse", "results": 1, "seed": 7 })).await;
    let (url, task) = (created.header("location").to_owned(), created.json());
    let id = task["id"].as_str().unwrap().to_owned();
    assert_eq!((&task["status"], &task["wanted_results"]), (&json!("queued"), &json!(1)));
    server.miners_know_of(&[&id]).await;

    let miner = server.miner(1);
    let assigned = miner.task(&server).await;
    assert_eq!(assigned.id, id);
    server.script(&miner, json!({ "score": 0.9 })).await;
    let splat = payload::composed("a red wooden robot", sn17_splat::procedural::Quality::Intact);
    let events = format!("{url}/events");
    let (_, followed) = tokio::join!(miner.submit(&server, &assigned, &splat), read(&server, &events));
    assert_eq!((followed.status, followed.header("content-type")), (200, "text/event-stream"));
    assert!(followed.text().contains("event: task\ndata: {"), "{}", followed.text());

    // Some hosts wait shortly, so that the client asks again.
    let done = loop {
        let task = read(&server, &format!("{url}?wait=10")).await.json();
        if !matches!(task["status"].as_str(), Some("queued" | "running")) {
            break task;
        }
    };
    assert_eq!(done["status"], "succeeded", "{done}");
    let result = &done["results"][0];
    assert_eq!(result["uid"], miner.number);
    let file = read(&server, result["splats"]["spz"].as_str().unwrap()).await;
    assert!(file.body == splat, "the result is the file that the miner sent");
    let part = [("range", "bytes=0-3")];
    let part = ask(&server, Method::GET, result["splats"]["spz"].as_str().unwrap(), &part, None).await;
    assert_eq!((part.status, &part.body[..]), (206, &splat[..4]));
    assert_eq!(server.status(&id).await["status"], "Success", "the original routes show the same task");
    assert_eq!(done["seed"], 7);
    let signed = signed_url(&server, &result["splats"]["spz"]).await;
    let file = without_key(&server, &signed).await;
    assert!(file.body == splat && file.header("access-control-allow-origin") == "*", "{}", file.status);
    is_in_the_operators_history(&server).await;
    let public = shared_and_kept(&server, &url, &splat).await;
    assert_eq!(ask(&server, Method::DELETE, &url, &[], None).await.status, 204);
    assert_eq!(without_key(&server, &signed).await.status, 404, "AU-5");
    assert_eq!(read(&server, &public).await.status, 404);
    assert_eq!(read(&server, "/v1/usage").await.json()["storage"]["used_bytes"], 0);
    assert_eq!(server.get(&format!("/get_result?id={id}")).await.status, 404);
}

/// The path and query of a signed URL. A deployment's public URL may name another front than the test's.
async fn signed_url(server: &Server, file: &Value) -> String {
    let response = ask(server, Method::POST, "/v1/signed-urls", &[], Some(json!({ "file": file }))).await;
    assert_eq!(response.status, 200, "{}", response.text());
    let url = response.json()["url"].as_str().unwrap().to_owned();
    url[url.find("/v1/").unwrap()..].to_owned()
}

async fn without_key(server: &Server, path: &str) -> Answer {
    let request = server.http.get(format!("{}{path}", server.url)).header("origin", "https://shop.example");
    Answer::read(request.send().await.unwrap()).await.unwrap()
}

/// The count is written after the task has ended.
async fn is_in_the_operators_history(server: &Server) {
    let has_success = async || {
        let health = server.operate(Method::GET, "/admin/status", &Value::Null).await.json()["health"].take();
        health["last_hour"]["succeeded"].as_u64() > Some(0) && health["miners_online"].as_u64() > Some(0)
    };
    until("the history has a successful task", has_success).await;
}

/// Shares and keeps a task, fetches its result in every format without a key, and returns the public path.
async fn shared_and_kept(server: &Server, url: &str, splat: &[u8]) -> String {
    for action in ["share", "keep"] {
        let answer = ask(server, Method::POST, &format!("{url}/{action}"), &[], None).await;
        assert_eq!(answer.status, 200, "{action}: {}", answer.text());
    }
    assert!(
        read(server, "/v1/usage").await.json()["storage"]["used_bytes"].as_u64() >= Some(splat.len() as u64)
    );
    let public = read(server, url).await.json()["share"]["url"].as_str().unwrap().to_owned();
    let fetch = async |file: &str| {
        let answer = server.http.get(format!("{}{public}{file}", server.url)).send().await.unwrap();
        Answer::read(answer).await.unwrap()
    };
    for file in ["", "/embed", "/object.html"] {
        assert!(fetch(file).await.text().contains("<title>a marble lighthouse</title>"), "{file}");
    }
    let positions = |file: &[u8]| sn17_splat::decode(file, &Limits::default()).unwrap().positions;
    for file in ["/splat.v2.spz", "/splat.v4.spz"] {
        assert!(positions(&fetch(file).await.body) == positions(splat), "{file}");
    }
    let glb = Export::Glb.convert(splat.to_vec(), &Limits::default()).unwrap();
    assert!(fetch("/splat.glb").await.body == glb, "every host writes the same");
    assert!(fetch("/splat.sog").await.body.starts_with(b"PK"));
    public
}

async fn a_repeated_request_is_one_task_and_a_deleted_task_is_gone(host: Host) {
    let server = host.without_miners(json!({})).await;
    let key = [("idempotency-key", "order-17")];
    let wish = json!({ "prompt": "a brass telescope" });
    let [first, again] = [create(&server, &key, wish.clone()).await, create(&server, &key, wish).await];
    let url = first.header("location");
    assert_eq!(again.header("location"), url);
    let listed = read(&server, "/v1/tasks?limit=1").await.json();
    assert_eq!(listed["tasks"][0]["url"], url, "{listed}");

    let cancelled = ask(&server, Method::POST, &format!("{url}/cancel"), &[], None).await;
    assert_eq!(cancelled.json()["status"], "cancelled");
    assert_eq!(ask(&server, Method::DELETE, url, &[], None).await.status, 204);
    let gone = read(&server, url).await;
    assert_eq!((gone.status, gone.header("content-type")), (404, "application/problem+json"));
    let wrong = ask(&server, Method::POST, "/v1/tasks", &[], Some(json!({ "prompt": "a" }))).await;
    assert_eq!((wrong.status, wrong.json()["errors"][0]["pointer"].as_str()), (422, Some("#/prompt")));
}

/// Not on every host: the shared deployment ends a task a second after its first result, and a choice needs two.
/// `tests/it/on_demand_stack.rs` checks the same on Lambda and the edges, whose tasks wait there.
#[tokio::test]
async fn a_preferred_result_is_downloaded_until_the_choice_is_withdrawn() {
    let policy =
        json!({ "tasks": { "copies": 2, "first_result_secs": 300 }, "miners": { "strong_miners": 0 } });
    let server = Host::Embedded.with_clients(2, policy).await;
    let id = server.add_task("a marble lighthouse").await;
    let miners = [server.miner(1), server.miner(2)];
    let splats = [1, 2].map(|seed| payload::Random::new(seed).bytes(5000));
    let mut tasks = Vec::new();
    for (miner, score) in miners.iter().zip([0.9, 0.7]) {
        tasks.push(miner.task(&server).await);
        server.script(miner, json!({ "score": score })).await;
    }
    for (place, miner) in miners.iter().enumerate() {
        assert_eq!(miner.submit(&server, &tasks[place], &splats[place]).await.message(), "Success");
    }
    server.ended(&id).await;

    let choice = format!("/v1/tasks/{id}/choice");
    let preference = json!({ "verdict": "prefer", "miner": miners[1].address() });
    for (method, body, best) in
        [(Method::POST, Some(preference), &splats[1]), (Method::DELETE, None, &splats[0])]
    {
        let answer = ask(&server, method, &choice, &[], body).await;
        assert_eq!(answer.status, 200, "{}", answer.text());
        assert!(server.get(&format!("/get_result?id={id}")).await.body == *best, "{}", answer.text());
    }
}
