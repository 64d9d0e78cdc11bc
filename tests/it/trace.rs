//! A task's way through the log of `sn17 serve`.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use axum::Router;
use axum::routing::any;
use reqwest::Method;
use serde_json::json;
use sn17_splat::procedural::Quality;
use tokio::sync::mpsc;

use crate::payload;
use crate::server::{Answer, Server, Setup};

const LOGGED_WITHIN: Duration = Duration::from_secs(600);
const POLL_EVERY: Duration = Duration::from_millis(100);

/// The fields of a line, without quotes.
type Line = BTreeMap<String, String>;

fn trace(log: &str, id: &str) -> Vec<Line> {
    let fields = |line: &str| -> Line {
        let pairs = line.split(' ').filter_map(|word| word.split_once('='));
        pairs.map(|(name, value)| (name.to_owned(), value.trim_matches('"').to_owned())).collect()
    };
    log.lines().map(fields).filter(|line| line.get("trace_id").is_some_and(|found| found == id)).collect()
}

/// Waits until a task's trace has so many lines of a stage.
async fn until(server: &Server, id: &str, count: usize, stage: &str) {
    let started = Instant::now();
    while trace(&server.log(), id).iter().filter(|line| line["stage"] == stage).count() < count {
        assert!(started.elapsed() < LOGGED_WITHIN, "{count} times `{stage}` is not logged");
        tokio::time::sleep(POLL_EVERY).await;
    }
}

/// A client's server that takes everything and tells of each request.
async fn receiver() -> (String, mpsc::UnboundedReceiver<()>) {
    let (tell, told) = mpsc::unbounded_channel();
    let router = Router::new().fallback(any(async move |_: bytes::Bytes| tell.send(()).unwrap()));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/", listener.local_addr().unwrap());
    tokio::spawn(async move { axum::serve(listener, router).await });
    (url, told)
}

#[tokio::test]
async fn each_stage_of_a_task_is_logged_once_with_its_duration() {
    let policy =
        json!({ "tasks": { "copies": 2, "first_result_secs": 300 }, "miners": { "strong_miners": 0 } });
    let arguments = ["--simulate", "--private-webhooks", "--judge", "built-in"].map(Into::into).to_vec();
    let mut server = Server::start(Setup { miners: 2, policy, arguments, ..Setup::spawned() }).await;
    let (url, mut told) = receiver().await;
    let wish = json!({ "prompt": "a marble lighthouse", "webhook": url, "deliver": { "splat.spz": url } });
    let create = async || {
        let request = server.ask(Method::POST, "/v1/tasks").header("idempotency-key", "order-1").json(&wish);
        Answer::read(request.send().await.unwrap()).await.unwrap().json()["id"].as_str().unwrap().to_owned()
    };

    // Every request comes twice.
    let id = create().await;
    assert_eq!(create().await, id);
    server.advance(20).await;
    let miners = [server.miner(1), server.miner(2)];
    let task = miners[0].task(&server).await;
    for miner in [&miners[0], &miners[1], &miners[1]] {
        assert_eq!(miner.task(&server).await.id, id);
    }
    server.advance(100).await;
    for (miner, made) in miners.iter().zip(["a green robot", "a red rocket"]) {
        server.script(miner, json!({ "score": 0.9 })).await;
        let splat = payload::composed(made, Quality::Intact);
        for _ in 0..2 {
            assert_eq!(miner.submit(&server, &task, &splat).await.message(), "Success");
        }
    }
    until(&server, &id, 2, "delivered").await;
    for action in ["share", "webhook"] {
        let answer = server.ask(Method::POST, &format!("/v1/tasks/{id}/{action}")).send().await.unwrap();
        assert!(answer.status().is_success(), "{action}");
    }
    for _ in ["the file", "the webhook", "the webhook again"] {
        tokio::time::timeout(LOGGED_WITHIN, told.recv()).await.unwrap();
    }
    assert!(server.stop().await);

    let log = server.log();
    let mut lines = trace(&log, &id);
    // Work that a commit starts may log before the commit's own line is written.
    let order = ["created", "assigned", "submitted", "scored", "judged", "ended", "delivered"];
    lines.sort_by_key(|line| order.iter().position(|stage| *stage == line["stage"]));
    let stages: Vec<&str> = lines.iter().map(|line| &*line["stage"]).collect();
    let expected =
        "created assigned assigned submitted submitted scored scored judged ended delivered delivered";
    assert_eq!(stages.join(" "), expected);
    for line in &lines {
        let moved_ms = match &*line["stage"] {
            "assigned" => 20_000,
            "submitted" => 100_000,
            "ended" => 120_000,
            _ => 0,
        };
        assert!(line["duration_ms"].parse::<u64>().unwrap() >= moved_ms, "{line:?}");
        assert_eq!(line.contains_key("queue_ms"), line["stage"] == "scored", "{line:?}");
        assert_eq!(line["kind"], "client");
    }
    assert_eq!(
        [&lines[1]["miner.hotkey"], &lines[2]["miner.hotkey"]],
        miners.map(|miner| miner.address()).each_ref()
    );
    assert!(!log.contains("lighthouse"), "a client's prompt is in no log");
}
