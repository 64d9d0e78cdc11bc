//! The function, over a network in memory and with the real scoring process.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

use sn17_app::ports::BlobKey;
use sn17_core::ledger::QueueName;
use sn17_core::state::SubmissionState;
use sn17_gpu_workers::function::{AGAIN_SECS, Function, Models, NO_MODELS};
use sn17_jobs::{DeviceArgs, Message, RendererChoice};
use sn17_models::{open, synthetic};
use sn17_score::manifest::{FILE_NAME, Manifest};
use sn17_splat::procedural::Quality;
use tempfile::TempDir;

use crate::program::{PROGRAM, require_runtime, spz};
use crate::world::{FOREVER, World};

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/function");
/// What the template's queue hides a message for, before the function says otherwise.
const PLATFORM_LEASE_SECS: u32 = 180;

struct Lambda {
    world: World,
    function: Function,
    prefix: String,
    folder: TempDir,
}

impl Lambda {
    /// A function that expects models of this version, with one submission in its queue.
    async fn new(version: &str, program: &Path) -> Self {
        require_runtime();
        let (world, folder, prefix) =
            (World::new(), tempfile::tempdir().unwrap(), format!("models/{version}"));
        synthetic::write(&folder.path().join("set")).unwrap();
        world.submit_splat(1, spz(Quality::Intact).into()).await;
        let devices = DeviceArgs { renderer: RendererChoice::Cpu, render_secs: 900, ..DeviceArgs::default() };
        let models = Models::new(
            Arc::clone(&world.app),
            &prefix,
            folder.path().join("tmp"),
            program.to_owned(),
            devices,
        );
        let function = Function::new(Arc::clone(&world.app), Arc::new(models), None);
        Self { world, function, prefix, folder }
    }

    async fn usual() -> Self {
        Self::new(synthetic::VERSION, Path::new(PROGRAM)).await
    }

    fn set(&self) -> PathBuf {
        self.folder.path().join("set")
    }

    fn key(&self, name: &str) -> BlobKey {
        BlobKey(format!("{}/{name}", self.prefix))
    }

    async fn upload(&self) {
        let manifest = Manifest::read(&self.set()).unwrap();
        for name in manifest.files().iter().map(|file| file.name.as_str()).chain([FILE_NAME]) {
            self.world.put(&self.key(name), fs::read(self.set().join(name)).unwrap().into()).await;
        }
    }

    /// Does as Lambda does with the next message; how often that has been delivered, and what became of it.
    async fn invoke_within(&self, within: Duration) -> (u32, Message) {
        let queue = &self.world.app.ports().queue;
        let deliveries = queue.receive(QueueName::Scoring, 1, PLATFORM_LEASE_SECS, 0).await.unwrap();
        let message = self.function.work_on(&deliveries[0], within).await.unwrap();
        if message == Message::Finished {
            queue.ack(&deliveries[0].receipt).await.unwrap();
        }
        (deliveries[0].receive_count, message)
    }

    async fn invoke(&self) -> (u32, Message) {
        self.invoke_within(FOREVER).await
    }

    /// Checks that the submission is neither scored nor has used up an attempt, and goes to the time of its next one.
    async fn is_put_off(&self) {
        assert_eq!(self.invoke().await, (1, Message::Finished));
        assert!(!self.world.is_settled(1).await && self.world.receive().await.is_empty());
        self.world.clock.advance(AGAIN_SECS);
    }

    async fn is_scored(&self, number: u8) {
        let state = self.world.state(number).await;
        let is_measured = matches!(
            state,
            SubmissionState::Accepted(_) | SubmissionState::Rejected { verdict: Some(_), .. }
        );
        assert!(is_measured, "{state:?}");
    }
}

#[tokio::test]
async fn a_submission_waits_until_the_models_are_whole_and_then_they_stay_loaded() {
    let lambda = Lambda::usual().await;
    let blobs = &lambda.world.app.ports().blobs;
    // More often than a submission has attempts.
    for _ in 0..4 {
        lambda.is_put_off().await;
    }
    lambda.upload().await;
    blobs.delete(&lambda.key("iqa.onnx")).await.unwrap();
    lambda.is_put_off().await;
    lambda.world.put(&lambda.key("iqa.onnx"), "half a file".into()).await;
    lambda.is_put_off().await;
    lambda.upload().await;
    assert_eq!(lambda.invoke().await, (1, Message::Finished));
    lambda.is_scored(1).await;

    blobs.delete(&lambda.key(FILE_NAME)).await.unwrap();
    lambda.world.submit_splat(2, spz(Quality::Noisy).into()).await;
    assert_eq!(lambda.invoke().await, (1, Message::Finished));
    lambda.is_scored(2).await;
    assert_eq!(lambda.world.backlog().await, 0);
}

#[tokio::test]
async fn synthetic_models_do_not_take_the_place_of_the_open_set() {
    let lambda = Lambda::new(open::VERSION, Path::new(PROGRAM)).await;
    lambda.upload().await;
    lambda.is_put_off().await;
}

#[tokio::test]
async fn a_job_without_time_is_returned_and_done_by_the_next_invocation() {
    let lambda = Lambda::usual().await;
    lambda.upload().await;
    assert_eq!(lambda.invoke_within(Duration::ZERO).await, (1, Message::Returned));
    lambda.world.clock.advance(4);
    assert_eq!(lambda.invoke().await, (2, Message::Finished));
    lambda.is_scored(1).await;
}

#[tokio::test]
async fn the_job_of_a_function_that_is_stopped_comes_again_after_the_policys_lease() {
    let lambda = Lambda::usual().await;
    lambda.upload().await;
    let models = lambda.folder.path().join("tmp");
    let has_begun = async {
        while !models.exists() {
            tokio::task::yield_now().await;
        }
    };
    tokio::select! {
        ended = lambda.invoke() => panic!("{ended:?} before it could be stopped"),
        () = has_begun => {}
    }
    lambda.world.clock.advance(lambda.world.app.policy().submissions.visibility_secs.into());
    assert_eq!(lambda.invoke().await, (2, Message::Finished));
    lambda.is_scored(1).await;
}

#[tokio::test]
async fn sb_4_a_splat_that_kills_the_scoring_process_three_times_is_a_failure_of_ours() {
    let folder = tempfile::tempdir().unwrap();
    let program = folder.path().join("scorer");
    // The real process, which is killed as soon as a job arrives.
    let script = format!("#!/bin/sh\n{{ head -c 1 >/dev/null; kill -KILL 0; }} | '{PROGRAM}' \"$@\"\n");
    write_program(&program, &script);
    let lambda = Lambda::new(synthetic::VERSION, &program).await;
    lambda.upload().await;
    for attempt in 1..=3 {
        assert!(!lambda.world.is_settled(1).await);
        assert_eq!(lambda.invoke().await, (attempt, Message::Returned));
        lambda.world.clock.advance(12);
    }
    let state = lambda.world.state(1).await;
    assert!(matches!(state, SubmissionState::Failed { .. }), "{state:?}");
    assert!(lambda.world.receive().await.is_empty());
    assert_eq!(lambda.world.app.dead_letters().await.unwrap().len(), 1);
}

fn write_program(path: &Path, script: &str) {
    fs::write(path, script).unwrap();
    fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
}

#[test]
fn the_bootstrap_starts_the_function_or_says_how_to_build_it() {
    let folder = tempfile::tempdir().unwrap();
    let bootstrap = folder.path().join("bootstrap");
    fs::copy(Path::new(FOLDER).join("bootstrap"), &bootstrap).unwrap();
    let start = || {
        let mut command = Command::new("/bin/sh");
        let output =
            command.arg(&bootstrap).env_clear().env("SN17_MODELS_PREFIX", "models/a").output().unwrap();
        assert_eq!(output.status.code(), Some(1));
        String::from_utf8(output.stderr).unwrap()
    };
    assert!(start().contains("cargo xtask aws build"));
    fs::create_dir(folder.path().join("built")).unwrap();
    std::os::unix::fs::symlink(PROGRAM, folder.path().join("built/scorer")).unwrap();
    assert!(start().contains("SN17_TABLE is not set"));
}

#[test]
fn the_template_knows_the_models_and_the_line_that_says_that_they_are_missing() {
    let template = fs::read_to_string(Path::new(FOLDER).join("../../template.yaml")).unwrap();
    assert!(template.contains(&format!("{{ $.message = \"{NO_MODELS}\" }}")));
    assert!(template.contains(&format!("SN17_MODELS_PREFIX: models/{}\n", open::VERSION)));
    assert!(template.contains(&format!("SN17_MODELS_VERSION: !If [HasScorer, {},", open::VERSION)));
    let disk = template.split("EphemeralStorage: { Size: ").nth(1).unwrap();
    let disk_mb: u64 = disk.split(' ').next().unwrap().parse().unwrap();
    assert!(disk_mb << 20 > open::BYTES * 5 / 4, "{disk_mb} MB");
}
