//! The function's models, which are loaded for the first job that needs them and stay loaded between invocations.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Instant;

use anyhow::Context as _;
use async_trait::async_trait;
use sn17_app::{App, Judge, JudgeError, JudgeKind, Question, Scored, Scorer, ScoringJob};
use sn17_core::UnixMs;
use sn17_core::judging::Answer;
use sn17_core::settle::Finding;
use sn17_jobs::{BuiltInJudge, ChildArgs, DeviceArgs, ScoringProcess};
use tokio::sync::Mutex;

use super::bucket;

/// Seconds after which models that could not be loaded are tried again, and for which jobs are put off.
pub const AGAIN_SECS: u64 = 60;
/// The message of the log line that an alarm of the template counts.
pub const NO_MODELS: &str = "the scoring function has no models";
const ADVICE: &str = "Run `sn17-aws deploy`, which uploads them. Submissions and duels wait meanwhile.";

/// A scorer and the built-in judge over one scoring process, whose models come from the bucket.
#[derive(Debug)]
pub struct Models {
    app: Arc<App>,
    prefix: String,
    program: PathBuf,
    child: ChildArgs,
    state: Mutex<State>,
}

#[derive(Debug)]
enum State {
    /// Not loaded, and not to be tried before this time: each try may download all models.
    Absent(UnixMs),
    Loaded(Arc<ScoringProcess>),
}

impl Models {
    /// The models at `prefix` of the app's blobs, which are copied to `folder` when they are first needed.
    pub fn new(app: Arc<App>, prefix: &str, folder: PathBuf, program: PathBuf, devices: DeviceArgs) -> Self {
        let child = ChildArgs { models: folder, splats_max: app.policy().submissions.splats_max, devices };
        let prefix = prefix.trim_matches('/').to_owned();
        Self { app, prefix, program, child, state: Mutex::new(State::Absent(UnixMs(0))) }
    }

    /// Ends the scoring process. The files stay on the disk for the next one.
    pub(super) async fn unload(&self) {
        *self.state.lock().await = State::Absent(UnixMs(0));
    }

    /// The scoring process; none if the models cannot be loaded, which is logged.
    async fn process(&self) -> Option<Arc<ScoringProcess>> {
        let mut state = self.state.lock().await;
        match &*state {
            State::Loaded(process) if process.get_ready().await.is_ok() => return Some(Arc::clone(process)),
            State::Absent(until) if self.app.now() < *until => return None,
            State::Loaded(_) | State::Absent(_) => {}
        }
        let loaded = self.load().await.inspect_err(|error| {
            tracing::error!(error = format!("{error:#}"), advice = ADVICE, "{NO_MODELS}");
        });
        let process = loaded.ok().map(Arc::new);
        *state = process.clone().map_or(State::Absent(self.app.now().plus_secs(AGAIN_SECS)), State::Loaded);
        process
    }

    async fn load(&self) -> anyhow::Result<ScoringProcess> {
        let begun = Instant::now();
        let folder = &self.child.models;
        bucket::fetch(&*self.app.ports().blobs, &self.prefix, folder).await?;
        let fetched = begun.elapsed();
        let process = ScoringProcess::of_program(self.program.clone(), self.child.clone());
        let started = process.start().await;
        if started.is_err() {
            // The files that were kept may be those of an earlier upload.
            let _ = tokio::fs::remove_dir_all(folder).await;
        }
        let ready = started.context("the scoring process does not start, as the log line before says")?;
        tracing::info!(
            models.version = ready.model_version,
            models.synthetic = ready.synthetic,
            fetch_secs = fetched.as_secs_f64(),
            load_secs = begun.elapsed().saturating_sub(fetched).as_secs_f64(),
            "models loaded"
        );
        Ok(process)
    }
}

#[async_trait]
impl Scorer for Models {
    async fn get_ready(&self) -> Result<(), u64> {
        self.process().await.map(drop).ok_or(AGAIN_SECS)
    }

    fn outage_secs(&self) -> Option<u64> {
        // Another job holds the lock only while that job checks or loads the models.
        match &*self.state.try_lock().ok()? {
            State::Absent(until) => (self.app.now() < *until).then_some(AGAIN_SECS),
            State::Loaded(process) => process.outage_secs(),
        }
    }

    async fn check_source_mesh(&self, glb: &[u8], splat: &[u8]) -> Result<(), String> {
        self.process().await.ok_or(NO_MODELS)?.check_source_mesh(glb, splat).await
    }

    async fn score(&self, job: ScoringJob) -> Scored {
        match self.process().await {
            Some(process) => process.score(job).await,
            None => Finding::Failed { reason: NO_MODELS.to_owned() }.into(),
        }
    }
}

#[async_trait]
impl Judge for Models {
    async fn ask(&self, question: &Question) -> Result<Answer, JudgeError> {
        let later = || JudgeError::Throttled { retry_after_secs: AGAIN_SECS, reason: NO_MODELS.to_owned() };
        let process = self.process().await.ok_or_else(later)?;
        BuiltInJudge::new(process, *self.app.policy()).ask(question).await
    }

    fn kind(&self) -> JudgeKind {
        JudgeKind::BuiltIn
    }
}
