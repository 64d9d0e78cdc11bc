//! A built-in preset with the mock of its service.

use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};
use sn17_generator::{Diagnosis, Generator, GeneratorArgs, Inputs, Order};
use sn17_splat::procedural::{Quality, object};
use sn17_teams::decisions::failure::Failure;
use sn17_test_support::services::common::Cause;
use sn17_test_support::services::{KEY, MockService, Route, Status, image};
use sn17_wire::synapse::{PromptKind, ProtocolTask};
use tempfile::TempDir;
use tokio::time::Instant;

use crate::service::task;

pub(crate) struct Hosted {
    name: &'static str,
    pub(crate) server: MockService,
    pub(crate) jobs: TempDir,
}

impl Hosted {
    pub(crate) fn start(name: &'static str, routes: &'static [Route]) -> Self {
        let lamp = sn17_import::encode_for_network(&object("a lamp", Quality::Intact, 1)).unwrap();
        Self { name, server: MockService::start(routes, lamp), jobs: tempfile::tempdir().unwrap() }
    }

    pub(crate) fn fail_first_job(&self, cause: Cause) {
        self.server.set_failure_cause(cause);
        self.server.set_status(|job| if job.number == 0 { Status::Failed } else { Status::Succeeded });
    }

    /// Edits the journal as if the service had first rejected a result so many seconds ago.
    pub(crate) fn backdate_rejections(&self, secs: u64) {
        self.backdate("/rejected_since", secs);
    }

    /// Sets a time in each job of the journal that has this time.
    pub(crate) fn backdate(&self, pointer: &str, secs: u64) {
        for file in self.journal_files() {
            if file.extension().is_some_and(|extension| extension == "job") {
                let mut job: Value = serde_json::from_slice(&std::fs::read(&file).unwrap()).unwrap();
                if let Some(time) = job.pointer_mut(pointer) {
                    *time = json!(SystemTime::now() - Duration::from_secs(secs));
                }
                std::fs::write(file, job.to_string()).unwrap();
            }
        }
    }

    /// Edits the journal as if a retry had begun to wait for a written-off job so many seconds ago.
    pub(crate) fn backdate_wait(&self, secs: u64) {
        let file = self.journal_files().find(|file| file.ends_with("waiting-since.json")).unwrap();
        std::fs::write(file, json!(SystemTime::now() - Duration::from_secs(secs)).to_string()).unwrap();
    }

    pub(crate) fn journal_files(&self) -> impl Iterator<Item = PathBuf> {
        let folders = std::fs::read_dir(self.jobs.path()).unwrap().map(|entry| entry.unwrap().path());
        let entries = folders.filter_map(|folder| std::fs::read_dir(folder).ok()).flatten();
        entries.map(|entry| entry.unwrap().path())
    }

    /// As after a restart.
    pub(crate) fn generator(&self) -> Generator {
        self.named(self.name)
    }

    pub(crate) fn named(&self, name: &str) -> Generator {
        let args = GeneratorArgs { paid_jobs: Some(self.jobs.path().into()), ..GeneratorArgs::default() };
        let name = format!("{name}@{}", self.server.url());
        Generator::named_in(&name, &args, &|_| Some(KEY.to_owned())).unwrap()
    }

    pub(crate) async fn attempt(&self, task: &ProtocolTask, inputs: Inputs) -> Result<(), Diagnosis> {
        let order = Order { inputs, ..stepwise() };
        self.generator().make_for(task, &order).await.map(drop).map_err(|error| Diagnosis::of(&error))
    }

    pub(crate) async fn failure(&self, task: &ProtocolTask) -> Failure {
        self.attempt(task, Inputs::default()).await.unwrap_err().failure
    }

    /// The line and the body of the only paid request.
    pub(crate) fn purchase(&self) -> (String, Value) {
        let [request] = &self.server.paid_requests()[..] else { panic!("exactly one request is paid for") };
        (request.line.clone(), request.body.clone())
    }
}

pub(crate) fn stepwise() -> Order<'static> {
    let parks_at = Some(Instant::now() + Duration::from_secs(600));
    Order { parks_at, is_stepwise: true, ..Order::default() }
}

pub(crate) fn image_task() -> ProtocolTask {
    let prompt = BASE64_STANDARD.encode(image(70));
    ProtocolTask { kind: PromptKind::Image, prompt, seed: Some(7), ..task("a") }
}
