//! Each container image at its work, started as a runtime starts it: with its own command, user, libraries and models.

use bytes::Bytes;
use serde_json::{Value, json};
use sn17_core::glicko::Outcome;
use sn17_splat::procedural::Quality;
use sn17_test_support::judge_server::{ModelServer, greener};

use crate::container::Container;
use crate::deployment::DeployedHost;
use crate::duelists::{judged, picture};
use crate::host::Host;
use crate::scoring::verdict;
use crate::server::client;
use crate::{binary, payload};

const PROMPT: &str = "a red wooden robot";
/// TCP port 9 is the discard service (RFC 863), which nobody runs.
const NOBODY: &str = "http://127.0.0.1:9";
/// The device of Mesa's Vulkan driver for CPUs.
const SOFTWARE_DRIVER: &str = "llvmpipe";
/// cuDNN and Vulkan are loaded by name when they are first needed. The script fails if the loader does not know them.
/// The scorer never loads the wheel's provider for `TensorRT`.
const LIST_GPU_LIBRARIES: &str = r#"set -e; cd /opt/onnxruntime; ldd ./libonnxruntime.so ./*_shared.so ./*_cuda.so
for name in libcudnn.so.9 libvulkan.so.1 libEGL.so.1; do ldd "$(/sbin/ldconfig -p | sed -n "s/.*$name .* => //p")"; done"#;

#[tokio::test]
#[ignore = "needs an image and a deployment; `cargo xtask ci images` runs it"]
async fn the_scorer_scores_and_judges_with_the_models_that_it_has() {
    let log = score_and_judge(Container::of("sn17-scorer"), &[]).await;
    assert_eq!(ready_line(&log)["models.graphs"], "integer");
}

/// The code paths of a GPU worker, as far as a machine without a GPU can run them.
#[tokio::test]
#[ignore = "needs an image and a deployment; `cargo xtask ci images` runs it"]
async fn the_scorer_scores_and_judges_with_software_vulkan_and_the_float_graphs() {
    let scorer = Container::of("sn17-scorer");
    scorer.install("libvulkan1 mesa-vulkan-drivers");
    let report = scorer.exec(&["scorer", "devices", "--json", "--renderer=wgpu", "--graphs=float"]);
    println!("{report}");
    let report: Value = serde_json::from_str(&report).unwrap();
    assert!(report["graphics"]["renderer"].as_str().unwrap().contains(SOFTWARE_DRIVER), "{report}");
    assert_eq!([&report["timing"]["model_version"], &report["timing"]["graphs"]], ["open-7", "float"]);

    let host = Host::deployed(DeployedHost::Lambda).await;
    let variables = host.deployment().unwrap().outputs.worker.scorer();
    let log = scorer.fails(&[&variables[..], &[("SN17_REQUIRE_GPU", "true".to_owned())]].concat());
    assert!(log.contains("computes on the CPU"), "a software driver is no GPU: {log}");

    let devices = [("SN17_RENDERER", "wgpu".to_owned()), ("SN17_GRAPHS", "float".to_owned())];
    let ready = ready_line(&score_and_judge(scorer, &devices).await);
    assert!(ready["renderer.device"].as_str().unwrap().contains(SOFTWARE_DRIVER), "{ready}");
    assert_eq!(ready["models.graphs"], "float");
}

/// Only NVIDIA's driver, which the host lends to the container, may be missing.
#[test]
#[ignore = "needs an image; `cargo xtask ci images` runs it"]
fn the_gpu_image_loads_its_libraries_and_runs_the_models() {
    let scorer = Container::of("sn17-scorer-gpu");
    let linked = scorer.exec(&["sh", "-c", LIST_GPU_LIBRARIES]);
    let mut missing = linked.lines().filter(|line| line.contains("not found"));
    assert!(missing.all(|line| line.contains("libcuda.so.1")), "{linked}");
    assert!(linked.contains("libcublasLt.so.13 => /") && linked.contains("libcudart.so.13 => /"), "{linked}");

    let report = scorer.exec(&["scorer", "devices", "--json", "--graphs=float"]);
    println!("{report}");
    let report: Value = serde_json::from_str(&report).unwrap();
    assert!(report["onnx_runtime"]["no_cuda"].as_str().unwrap().starts_with("NVIDIA's driver"), "{report}");
    assert_eq!([&report["timing"]["model_version"], &report["timing"]["graphs"]], ["open-7", "float"]);
}

/// The log line in which the scoring process names its devices.
fn ready_line(log: &str) -> Value {
    let line = log.lines().find(|line| line.contains("ready to render and score"));
    serde_json::from_str(line.unwrap_or_else(|| panic!("no process got ready: {log}"))).unwrap()
}

/// Has the container score a task and judge a duel from the deployment's queues. Returns its log.
async fn score_and_judge(mut scorer: Container, variables: &[(&str, String)]) -> String {
    let host = Host::deployed(DeployedHost::Lambda).await;
    let server = host.with_clients(1, json!({})).await;
    let deployment = server.deployment();
    let _paused = deployment.pause_worker().await;
    assert!(!scorer.is_healthy(), "nothing runs yet");
    let own = [("SN17_JUDGE", "built-in".to_owned()), ("HF_ENDPOINT", NOBODY.to_owned())];
    scorer.start(&[&deployment.outputs.worker.scorer()[..], &own, variables].concat());
    scorer.until_healthy().await;

    let id = server.add_task(PROMPT).await;
    let miner = server.miner(1);
    let task = miner.task(&server).await;
    assert_eq!(task.id, id);
    let answer = verdict(&server, &miner, &task, &payload::composed(PROMPT, Quality::Intact)).await;
    assert_eq!(answer.message(), "Success", "{}", answer.text());
    assert_ne!(answer.header("x-sn17-synthetic"), "true");
    let score = answer.json()["feedback"]["task_fidelity_score"].as_f64().unwrap();
    assert!((0.6..=1.0).contains(&score), "{score}");

    let (outcome, why) = judged(deployment, PROMPT, ["a blue bottle", PROMPT].map(grid)).await;
    assert_eq!(outcome, Outcome::Right, "{why}");
    assert!(why.starts_with("according to the scoring models") && !why.contains("synthetic"), "{why}");
    println!("score {score:.3}; the duel: {why}");
    let log = scorer.log();
    scorer.stop().await;
    log
}

/// The picture that a judge sees of an object.
fn grid(prompt: &str) -> Bytes {
    let folder = tempfile::tempdir().unwrap();
    let [splat, png] = ["object.spz", "grid.png"].map(|name| folder.path().join(name));
    std::fs::write(&splat, payload::composed(prompt, Quality::Intact)).unwrap();
    binary::stdout(&["render", splat.to_str().unwrap(), "--grid", "-o", png.to_str().unwrap()]);
    std::fs::read(png).unwrap().into()
}

#[tokio::test]
#[ignore = "needs an image and a deployment; `cargo xtask ci images` runs it"]
async fn the_duelist_has_a_duel_judged() {
    let mut duelist = Container::of("sn17-duelist");
    let host = Host::deployed(DeployedHost::Lambda).await;
    // Alone, since the scorer takes from the same queue.
    let server = host.with_clients(0, json!({})).await;
    let deployment = server.deployment();
    let judge = ModelServer::start(([127, 0, 0, 1], 0).into(), None, greener).await.unwrap();
    assert!(!duelist.is_healthy(), "nothing runs yet");
    duelist.start(&[&deployment.outputs.worker.duelist()[..], &[("SN17_JUDGE_URL", judge.url())]].concat());
    duelist.until_healthy().await;

    let (outcome, why) = judged(deployment, "a green chair", [200, 40].map(picture)).await;
    assert_eq!(outcome, Outcome::Left, "it is greener: {why}");
    assert!(!judge.received().is_empty());
    duelist.stop().await;
}

#[tokio::test]
#[ignore = "needs an image; `cargo xtask ci images` runs it"]
async fn the_network_becomes_ready_and_takes_a_task() {
    let mut network = Container::of("sn17");
    // Made-up models save a download, and run on the image's ONNX Runtime all the same.
    network
        .start(&[("SN17_LISTEN", "127.0.0.1:0".to_owned()), (binary::MODELS.0, binary::MODELS.1.to_owned())]);
    let url = network.url().await;
    network.until_healthy().await;
    assert_eq!(client().get(format!("{url}/readyz")).send().await.unwrap().status(), 200);

    let key = network.exec(&["sn17", "keys", "add", "--owner", "me"]);
    let task =
        client().post(format!("{url}/add_task")).header("x-api-key", key).json(&json!({ "prompt": PROMPT }));
    assert_eq!(task.send().await.unwrap().status(), 200);
    network.stop().await;
}

#[tokio::test]
#[ignore = "needs an image; `cargo xtask ci images` runs it"]
async fn the_front_redirects_to_its_edge() {
    let mut front = Container::of("sn17-front");
    front.start(&[("SN17_EDGE_URL", "https://edge.example.org".to_owned())]);
    let url = front.url().await;
    assert_eq!(client().get(format!("{url}/healthz")).send().await.unwrap().status(), 200);
    let still = sn17_outbound::client_builder().no_proxy().redirect(reqwest::redirect::Policy::none());
    let answer = still.build().unwrap().post(format!("{url}/PullTask")).send().await.unwrap();
    assert_eq!(answer.status(), 307);
    assert_eq!(answer.headers()["location"], "https://edge.example.org/PullTask");
    front.stop().await;
}
