//! `sn17 miner` with generators as people have them: rented, for pictures only, with meshes or with large results.

use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::json;
use sn17_splat::{Limits, Splats, decode};
use sn17_test_support::mock_server::{Mock, answer};
use tempfile::TempDir;
use tokio::process::Command;
use tokio::sync::Notify;

use crate::binary;
use crate::host::{Host, on_embedded, on_lambda};
use crate::payload::{self, Random};
use crate::programs::{healthy, registered_key, validator};
use crate::server::Server;

const TIMEOUT: Duration = Duration::from_secs(600);
/// Its tip points along z.
const PYRAMID: &str =
    "v 0 0 4\nv -1 -1 0\nv 1 -1 0\nv 1 1 0\nv -1 1 0\nf 1 2 3\nf 1 3 4\nf 1 4 5\nf 1 5 2\nf 2 3 4 5";

on_embedded!(a_paid_job_is_cancelled_with_its_task, a_large_result_is_made_to_fit);
on_lambda!(a_paid_job_is_cancelled_with_its_task);

/// A registered miner that stops after one submission, and its working folder.
async fn miner(server: &Server) -> (Command, TempDir) {
    let folder = tempfile::tempdir().unwrap();
    let hotkey = registered_key(server, folder.path(), server.free_uid()).await;
    healthy(&hotkey, &validator(server)).await;
    let mut miner = Command::new(binary::path());
    miner.args([
        "miner",
        "--no-score",
        "--submissions",
        "1",
        "--hotkey",
        &hotkey,
        "--validator",
        &validator(server),
    ]);
    miner.current_dir(&folder).stderr(Stdio::piped()).kill_on_drop(true);
    (miner, folder)
}

/// What it has logged.
async fn mine(miner: &mut Command) -> String {
    let ended = tokio::time::timeout(TIMEOUT, miner.output()).await.unwrap().unwrap();
    let log = String::from_utf8([ended.stdout, ended.stderr].concat()).unwrap();
    assert!(ended.status.success(), "{log}");
    log
}

/// fal behind a picture server. Its job runs until it is told to be done.
struct Rented {
    fal: Mock,
    pictures: Mock,
    polled: Arc<Notify>,
    is_done: Arc<AtomicBool>,
}

impl Rented {
    async fn start(miner: &mut Command) -> Self {
        let picture =
            json!({ "data": [{ "b64_json": BASE64_STANDARD.encode(payload::picture()) }] }).to_string();
        let pictures = Mock::start(move |_| answer(200, "", picture.as_bytes())).await;
        let (polled, is_done) = (Arc::new(Notify::new()), Arc::new(AtomicBool::new(false)));
        let (poll, done) = (Arc::clone(&polled), Arc::clone(&is_done));
        let fal = Mock::start(move |asked| {
            let body = match asked.line.as_str() {
                "POST /a/b" => json!({ "status_url": "/status", "response_url": "/result", "cancel_url": "/cancel" }),
                "GET /status" => {
                    poll.notify_one();
                    json!({ "status": if done.load(Ordering::SeqCst) { "COMPLETED" } else { "IN_PROGRESS" } })
                }
                _ => json!({ "model_mesh": { "url": format!("data:;base64,{}", BASE64_STANDARD.encode(PYRAMID)) } }),
            };
            answer(200, "", body.to_string().as_bytes())
        })
        .await;
        miner.args(["--generator", &format!("fal:a/b@{}", fal.url()), "--image-server", &pictures.url()]);
        miner.args(["--up", "z", "--calls-per-day", "1", "--paid-jobs", "jobs"]).env("FAL_KEY", "made-up");
        Self { fal, pictures, polled, is_done }
    }

    async fn runs(&self) {
        tokio::time::timeout(TIMEOUT, self.polled.notified()).await.unwrap();
    }

    /// The requests that start or cancel a job.
    fn orders(&self) -> Vec<String> {
        self.fal.asked().into_iter().map(|asked| asked.line).filter(|line| !line.starts_with("GET")).collect()
    }
}

async fn a_paid_job_is_cancelled_with_its_task(host: Host) {
    let server = host.with_clients(0, json!({})).await;
    let (mut miner, _folder) = miner(&server).await;
    let rented = Rented::start(&mut miner).await;
    let id = server.add_task("a marble pyramid").await;
    let cancel = async {
        rented.runs().await;
        server.post(&format!("/v1/tasks/{id}/cancel"), &json!({})).await
    };
    let (log, _) = tokio::join!(mine(&mut miner), cancel);
    assert_eq!(rented.orders(), ["POST /a/b", "PUT /cancel"], "{log}");
}

#[tokio::test]
async fn a_text_becomes_an_upright_object_for_one_payment_despite_a_kill() {
    let server = Server::simulating_with(0, json!({ "tasks": { "first_result_secs": 0 } })).await;
    let (mut miner, _folder) = miner(&server).await;
    let rented = Rented::start(&mut miner).await;

    let id = server.add_task("a marble pyramid").await;
    let mut first = miner.spawn().unwrap();
    rented.runs().await;
    first.kill().await.unwrap();
    rented.is_done.store(true, Ordering::SeqCst);
    let log = mine(&mut miner).await;

    assert_eq!(server.ended(&id).await["status"], "Success", "{log}");
    assert!(rented.pictures.asked().iter().any(|asked| asked.has("a marble pyramid")));
    assert_eq!(rented.orders(), ["POST /a/b"]);
    let result = decode(&server.get(&format!("/get_result?id={id}")).await.body, &Limits::default()).unwrap();
    let [x, y, z] = result.positions.into_iter().max_by(|a, b| a[1].total_cmp(&b[1])).unwrap();
    assert!(y > 0.48 && x.hypot(z) < 0.02, "the highest point is {x}, {y}, {z}");
}

/// Only a host without a bucket needs this. `large_splats` tests that a result reaches Lambda whole.
async fn a_large_result_is_made_to_fit(host: Host) {
    const SPLATS: usize = 380_000;
    let server = host.with_clients(0, json!({ "submissions": { "body_bytes_max": 6_225_920 } })).await;
    let mut random = Random::new(17);
    let mut numbers = |middle: f32| -> Vec<[f32; 3]> {
        (0..SPLATS).map(|_| [0; 3].map(|_| middle + random.below(2000) as f32 / 1000.0 - 1.0)).collect()
    };
    let (positions, scales, colors) = (numbers(0.0), numbers(-6.0), numbers(0.0));
    let rotations = numbers(0.0).into_iter().map(|[x, y, z]| [0.5, x, y, z]).collect();
    let cloud =
        Splats { positions, scales, colors, rotations, opacities: vec![2.0; SPLATS], ..Splats::default() };
    let (mut miner, folder) = miner(&server).await;
    std::fs::write(folder.path().join("cloud.spz"), payload::encoded(&cloud)).unwrap();

    let log = mine(miner.args(["--splats", "."])).await;
    assert!(log.contains("thinned an object") && log.contains(" Success"), "{log}");
    assert!(!log.contains("too large") && !log.contains("empty result"), "{log}");
}
