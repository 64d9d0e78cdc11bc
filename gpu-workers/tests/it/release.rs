//! A worker of another release than its stack stops.

use std::fs::{self, File};
use std::net::Ipv4Addr;
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::routing::post;
use axum::{Json, Router};
use parking_lot::Mutex;
use serde_json::{Value, json};
use sn17_aws::stack_settings::RELEASE;
use tokio::net::TcpListener;

use crate::program::Worker;
use crate::world::in_time;

const LATER: &str = "99.0.0";
const RECEIVE: &str = "ReceiveMessage";

/// A mock of a stack's table and queues. The stack is upgraded as soon as a worker asks for work.
struct Stack {
    release: &'static str,
    operations: Mutex<Vec<String>>,
}

async fn respond(
    State(stack): State<Arc<Stack>>,
    headers: HeaderMap,
    body: String,
) -> (StatusCode, Json<Value>) {
    let operation = headers["x-amz-target"].to_str().unwrap().rsplit('.').next().unwrap();
    let mut operations = stack.operations.lock();
    operations.push(operation.to_owned());
    if !body.contains("X#settings") {
        return (StatusCode::BAD_REQUEST, Json(json!({ "__type": "AccessDeniedException" })));
    }
    let release = if operations.iter().any(|operation| operation == RECEIVE) { LATER } else { stack.release };
    let settings = json!({ "release": release }).to_string();
    (StatusCode::OK, Json(json!({ "Item": { "v": { "S": settings } } })))
}

/// Runs a duelist until it has stopped because of the later release. Returns the operations that it has requested.
async fn run_until_refused(published: &'static str, arguments: &[&str]) -> Vec<String> {
    let stack = Arc::new(Stack { release: published, operations: Mutex::default() });
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let router = Router::new().route("/", post(respond)).with_state(Arc::clone(&stack));
    tokio::spawn(axum::serve(listener, router).into_future());

    let folder = tempfile::tempdir().unwrap();
    let log = folder.path().join("log");
    let mut command = Command::new(env!("CARGO_BIN_EXE_duelist"));
    command.args(arguments).env_clear().stderr(File::create(&log).unwrap()).envs([
        ("SN17_TABLE", "sn17-test"),
        ("SN17_BUCKET", "sn17-test"),
        ("SN17_JUDGING_QUEUE_URL", &format!("{url}/000000000000/judging")),
        ("SN17_JUDGE_URL", &format!("{url}/v1")),
        ("SN17_VALIDATOR_HOTKEY", "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY"),
        ("AWS_ENDPOINT_URL", &url),
        ("AWS_REGION", "eu-central-1"),
        ("AWS_ACCESS_KEY_ID", "nobody"),
        ("AWS_SECRET_ACCESS_KEY", "nothing"),
    ]);
    let mut worker = Worker(command.spawn().unwrap());
    let status = in_time(async {
        loop {
            if let Some(status) = worker.0.try_wait().unwrap() {
                return status;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    })
    .await;

    let log = fs::read_to_string(log).unwrap();
    let expected = format!("this worker runs sn17 {RELEASE}, but its stack runs sn17 {LATER}");
    assert!(status.code() == Some(1) && log.contains(&expected), "{status}: {log}");
    stack.operations.lock().clone()
}

#[tokio::test]
async fn the_stacks_own_container_goes_by_its_template() {
    assert_eq!(run_until_refused(RELEASE, &["--stack-release", LATER]).await, [""; 0]);
}

#[tokio::test]
async fn a_worker_elsewhere_reads_the_release_before_anything_else() {
    assert_eq!(run_until_refused(LATER, &[]).await, ["GetItem"]);
}

#[tokio::test]
async fn a_worker_elsewhere_stops_when_its_stack_is_upgraded() {
    assert!(run_until_refused(RELEASE, &[]).await.iter().any(|operation| operation == RECEIVE));
}
