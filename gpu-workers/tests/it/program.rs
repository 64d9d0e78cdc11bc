//! The program as cargo builds it.

use std::fs::File;
use std::process::{Child, Command, Output};
use std::time::{Duration, Instant};

use bytes::Bytes;
use sn17_app::{LoadedPrompt, Scorer as _, ScoringJob};
use sn17_core::scoring::MetricRules;
use sn17_core::settle::Finding;
use sn17_core::{Hotkey, TaskId};
use sn17_jobs::{ChildArgs, DeviceArgs, RendererChoice, ScoringProcess};
use sn17_models::synthetic;
use sn17_score::runtime;
use sn17_splat::SpzDialect;
use sn17_splat::procedural::{Quality, object};

pub(crate) const PROGRAM: &str = env!("CARGO_BIN_EXE_scorer");
/// Loading models twice and stopping take seconds.
const ENDS_WITHIN: Duration = Duration::from_secs(120);
/// TCP port 9 is the discard service (RFC 863), which nobody runs: every request is refused.
const UNREACHABLE_NETWORK: [(&str, &str); 9] = [
    ("SN17_STACK_RELEASE", env!("CARGO_PKG_VERSION")),
    ("SN17_TABLE", "sn17-test"),
    ("SN17_BUCKET", "sn17-test"),
    ("SN17_SCORING_QUEUE_URL", "http://127.0.0.1:9/000000000000/scoring"),
    ("SN17_VALIDATOR_HOTKEY", "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY"),
    ("AWS_ENDPOINT_URL", "http://127.0.0.1:9"),
    ("AWS_REGION", "eu-central-1"),
    ("AWS_ACCESS_KEY_ID", "nobody"),
    ("AWS_SECRET_ACCESS_KEY", "nothing"),
];

fn run(arguments: &[&str]) -> Output {
    Command::new(PROGRAM).args(arguments).env_clear().output().unwrap()
}

#[test]
fn it_says_everything_that_its_environment_lacks() {
    let output = run(&[]);
    assert_eq!(output.status.code(), Some(1));
    let log = String::from_utf8(output.stderr).unwrap();
    for name in ["SN17_TABLE", "SN17_BUCKET", "SN17_SCORING_QUEUE_URL", "SN17_VALIDATOR_HOTKEY"] {
        assert!(log.contains(name), "{name} in {log}");
    }
    assert!(log.starts_with('{') && log.lines().count() == 1, "one line of JSON: {log}");
}

#[test]
fn its_health_is_told_by_the_exit_code() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("heartbeat");
    let healthy = || run(&["healthy", "--heartbeat", file.to_str().unwrap()]).status.code();
    assert_eq!(healthy(), Some(1), "it has not begun");
    std::fs::write(&file, "").unwrap();
    assert_eq!(healthy(), Some(0));
}

#[test]
fn it_says_why_it_cannot_get_the_models() {
    let folder = tempfile::tempdir().unwrap();
    let cache = folder.path().join("a file");
    std::fs::write(&cache, "").unwrap();
    let mut command = Command::new(PROGRAM);
    command
        .arg("get-models")
        .env_clear()
        .env("XDG_CACHE_HOME", &cache)
        .env("HF_ENDPOINT", "http://127.0.0.1:9");
    let output = command.output().unwrap();
    let log = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.code() == Some(1) && log.contains("a file"), "{}: {log}", output.status);
}

/// A worker that does not outlive its test.
pub(crate) struct Worker(pub(crate) Child);

impl Drop for Worker {
    fn drop(&mut self) {
        // It has ended already if all went well.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// The library of ONNX Runtime. Ends the test where it cannot be had.
pub(crate) fn require_runtime() -> std::path::PathBuf {
    runtime::ensure_library().unwrap_or_else(|error| panic!("cannot run here: {error}"))
}

/// A process that scores with synthetic models, and their folder.
pub(crate) fn scoring_process(splats_max: usize) -> (ScoringProcess, tempfile::TempDir) {
    require_runtime();
    let models = tempfile::tempdir().unwrap();
    synthetic::write(models.path()).unwrap();
    // The largest submissions take a busy test machine longer than a scorer has by default.
    let devices = DeviceArgs { renderer: RendererChoice::Cpu, render_secs: 900, ..DeviceArgs::default() };
    let child = ChildArgs { models: models.path().to_owned(), splats_max, devices };
    (ScoringProcess::of_program(PROGRAM.into(), child), models)
}

/// A submission of a client's task.
pub(crate) fn job(splat: Vec<u8>, wants_pictures: bool) -> ScoringJob {
    ScoringJob {
        task: TaskId(1),
        hotkey: Hotkey([1; 32]),
        splat: Bytes::from(splat),
        prompt: LoadedPrompt::Text("a red wooden robot".to_owned()),
        rules: MetricRules::default(),
        wants_pictures,
        wants_likeness: wants_pictures,
        wants_neutral: wants_pictures,
        looks_for_tricks: true,
    }
}

pub(crate) fn spz(quality: Quality) -> Vec<u8> {
    let splats = object("a red wooden robot", quality, 17);
    sn17_splat::encode_spz(&splats, SpzDialect::Network, 1).unwrap()
}

#[tokio::test]
async fn its_child_scores_a_splat() {
    let (process, _models) = scoring_process(100_000);
    assert!(process.start().await.unwrap().synthetic);
    let spz = spz(Quality::Intact);
    for wants_pictures in [true, false] {
        let scored = process.score(job(spz.clone(), wants_pictures)).await;
        let Finding::Measured { metrics, synthetic: true, likeness, .. } = scored.finding else {
            panic!("{:?}", scored.finding)
        };
        assert!(metrics.iqa > 0.0, "{metrics:?}");
        assert_eq!([likeness.is_some(), scored.previews.is_some()], [wants_pictures; 2]);
        assert!(scored.thumbnail.is_some_and(|webp| webp.starts_with(b"RIFF")));
        if let Some(previews) = scored.previews {
            for png in [previews.front, previews.grid, previews.neutral] {
                assert!(png.starts_with(b"\x89PNG"));
            }
            assert!(previews.turntable.starts_with(b"RIFF"));
        }
    }
    let answer = process.score(job(b"no splat".to_vec(), true)).await.finding;
    assert!(matches!(answer, Finding::Invalid { .. }), "{answer:?}");
}

#[tokio::test]
async fn a_child_that_cannot_start_is_not_ready_until_its_models_return() {
    let (process, models) = scoring_process(100_000);
    std::fs::remove_dir_all(&models).unwrap();
    assert!(process.check_source_mesh(b"glb", b"splat").await.is_err());
    assert_eq!(process.outage_secs(), Some(10));
    assert_eq!(process.get_ready().await, Err(10));
    std::fs::create_dir(&models).unwrap();
    synthetic::write(models.path()).unwrap();
    assert_eq!(process.get_ready().await, Ok(()));
    assert_eq!(process.outage_secs(), None);
}

#[tokio::test]
async fn its_child_answers_jobs_in_flight_each_with_its_own() {
    let (process, _models) = scoring_process(100_000);
    let scored = |splat: Vec<u8>| process.score(job(splat, false));
    let (intact, noisy) = (spz(Quality::Intact), spz(Quality::Noisy));
    let alone = [scored(intact.clone()).await, scored(noisy.clone()).await];
    for scored in &alone {
        assert!(matches!(scored.finding, Finding::Measured { .. }), "{scored:?}");
    }
    assert_ne!(alone[0], alone[1]);
    let (first, second, none, again) =
        tokio::join!(scored(intact.clone()), scored(noisy), scored(b"no splat".to_vec()), scored(intact));
    assert_eq!([first, second], alone);
    assert!(matches!(none.finding, Finding::Invalid { .. }));
    assert_eq!(again, alone[0]);
}

#[tokio::test]
async fn a_splat_that_ends_the_child_fails_no_other_job() {
    use std::os::unix::fs::PermissionsExt as _;

    require_runtime();
    let folder = tempfile::tempdir().unwrap();
    synthetic::write(folder.path()).unwrap();
    // Each job is two lines: its header and its splat. The real process ends when its input does.
    let filter = r#"while read -r header && read -r splat && [ "$splat" != poison ]; do printf '%s\n' "$header" "$splat"; done"#;
    let program = folder.path().join("fragile");
    std::fs::write(&program, format!("#!/bin/sh\n{filter} | '{PROGRAM}' \"$@\"\n")).unwrap();
    std::fs::set_permissions(&program, std::fs::Permissions::from_mode(0o755)).unwrap();
    let devices = DeviceArgs { renderer: RendererChoice::Cpu, ..DeviceArgs::default() };
    let child = ChildArgs { models: folder.path().to_owned(), splats_max: 1, devices };
    let process = ScoringProcess::of_program(program, child);
    let scored = |splat: &str| {
        process.score(ScoringJob { prompt: LoadedPrompt::Text(String::new()), ..job(splat.into(), false) })
    };

    let (poison, other) = tokio::join!(biased; scored("poison\n"), scored("harmless\n"));

    assert!(matches!(poison.finding, Finding::Failed { .. }), "{poison:?}");
    assert!(matches!(other.finding, Finding::Invalid { .. }), "{other:?}");
}

#[test]
fn it_takes_one_to_eight_submissions_in_flight() {
    for (in_flight, is_taken) in [("0", false), ("1", true), ("8", true), ("9", false)] {
        // What its environment lacks is said after what is wrong with its arguments, and by another code.
        let code = run(&["--in-flight", in_flight]).status.code();
        assert_eq!(code, Some(if is_taken { 1 } else { 2 }), "{in_flight}");
    }
}

#[test]
fn sigterm_ends_it_well_even_while_the_queue_does_not_answer() {
    let library = require_runtime();
    let folder = tempfile::tempdir().unwrap();
    synthetic::write(folder.path()).unwrap();
    let (heartbeat, log) = (folder.path().join("heartbeat"), folder.path().join("log"));
    let worker = Command::new(PROGRAM)
        .args(["--processes", "2", "--drain-secs", "20"])
        .env_clear()
        .env(runtime::PATH_VARIABLE, library)
        .env("SN17_MODELS", folder.path())
        .env("SN17_HEARTBEAT", &heartbeat)
        .envs(UNREACHABLE_NETWORK)
        .stderr(File::create(&log).unwrap())
        .spawn()
        .unwrap();
    let mut worker = Worker(worker);
    let begun = Instant::now();
    while !heartbeat.exists() && worker.0.try_wait().unwrap().is_none() {
        assert!(begun.elapsed() < ENDS_WITHIN, "{}", std::fs::read_to_string(&log).unwrap());
        std::thread::sleep(Duration::from_millis(20));
    }
    let pid = worker.0.id().to_string();
    assert!(Command::new("kill").args(["-TERM", &pid]).status().unwrap().success());
    let status = loop {
        if let Some(status) = worker.0.try_wait().unwrap() {
            break status;
        }
        assert!(begun.elapsed() < ENDS_WITHIN, "it does not end");
        std::thread::sleep(Duration::from_millis(20));
    };
    let log = std::fs::read_to_string(&log).unwrap();
    assert_eq!(status.code(), Some(0), "{log}");
    assert!(log.contains("stopped: no jobs are running"), "{log}");
}

/// The network is unreachable, so another error would show that the worker has gone past the check.
#[test]
fn a_worker_without_its_gpu_exits_with_the_cause() {
    let library = require_runtime();
    for (variable, value, cause) in
        [("SN17_PROVIDER", "cuda", "cannot run on CUDA"), ("SN17_REQUIRE_GPU", "true", "--renderer gpu")]
    {
        let mut command = Command::new(PROGRAM);
        command.env_clear().envs(UNREACHABLE_NETWORK).env(runtime::PATH_VARIABLE, &library);
        // Hides a GPU that this machine may have.
        command.env("VK_DRIVER_FILES", "/nowhere").env("CUDA_VISIBLE_DEVICES", "");
        command.env(variable, value);
        for output in [command.output().unwrap(), command.args(["devices", "--no-timing"]).output().unwrap()]
        {
            let log = String::from_utf8(output.stderr).unwrap();
            assert!(output.status.code() == Some(1) && log.contains(cause), "{}: {log}", output.status);
        }
    }
}
