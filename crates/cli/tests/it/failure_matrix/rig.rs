//! One case's network, miner and mock service, and the assertions about them.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use parking_lot::Mutex;
use serde_json::{Value, json};
use sn17_app::ports::BlobKey;
use sn17_teams::model::stack_generator::{FILES_FOLDER, PRESETS_FOLDER};
use sn17_test_support::harness::{Process, User};
use sn17_test_support::services::{Fault, KEY, MockService, Received, Status};
use tokio::runtime::Runtime;

use super::adapters::{Adapter, paid_calls};
use super::function::{self, Deployment, Function};
use super::network::{Network, miner_hotkey};
use super::outage::Outage;
use super::quirks::Quirks;
use super::subject::Subject;
use crate::user::new_user;

/// Only guards against a case that hangs.
const PATIENCE: Duration = Duration::from_secs(300);
/// Many cases run at once, and none needs huge pages or a thread for each core.
const SMALL_PROCESSES: [(&str, &str); 3] =
    [("MIMALLOC_ALLOW_THP", "0"), ("TOKIO_WORKER_THREADS", "2"), ("RAYON_NUM_THREADS", "2")];
const MINER_LOG: &str = "miner.log";
const REPORT_LINES: usize = 40;

const PAID_JOBS: &str = ".local/state/sn17/paid-jobs";
/// The adapters that a stack's function can run.
const HOSTED: [&str; 6] = ["meshy", "two-stage", "tripo", "fal", "fal-text", "replicate"];

/// What runs the generator.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Host {
    Miner,
    Function,
}

impl Host {
    pub(super) fn runs(self, adapter: &Adapter) -> bool {
        self == Self::Miner || HOSTED.contains(&adapter.name)
    }

    /// The start of the names of this host's cases.
    pub(super) const fn prefix(self) -> &'static str {
        match self {
            Self::Miner => "",
            Self::Function => "function/",
        }
    }
}

/// Fields are dropped in this order, so the processes end before their folder is removed.
pub(super) struct Rig {
    /// The miner's `--timeout`. By default no case reaches it.
    pub(super) timeout: Duration,
    /// Further fields of the function's definition of the generator.
    pub(super) definition: Value,
    host: Host,
    miner: Option<Process>,
    function: Option<Function>,
    network: Network,
    adapter: &'static Adapter,
    pub(super) service: MockService,
    pub(super) quirks: Arc<Mutex<Quirks>>,
    /// The URL path of each task.
    tasks: BTreeMap<Subject, String>,
    runtime: Runtime,
    pub(super) user: User,
}

impl Rig {
    /// Starts the network and the service, and registers a miner that does not run yet.
    pub(super) fn new(adapter: &'static Adapter, host: Host) -> Self {
        let mut user = new_user();
        for (name, value) in SMALL_PROCESSES.into_iter().chain(adapter.key_variable.zip(Some(KEY))) {
            user.set_variable(name, value);
        }
        if let Some((name, content)) = adapter.file {
            user.write(name, content);
        }
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
        let network = Network::start(&user, runtime.handle().clone(), host == Host::Function);
        // Otherwise each HTTP client of the miner parses all of the system's certificates.
        user.set_variable("SSL_CERT_FILE", "data/tls/certificate.pem");
        let service = MockService::start(adapter.routes, Vec::new());
        Self {
            timeout: 2 * PATIENCE,
            definition: json!({}),
            host,
            miner: None,
            function: None,
            network,
            adapter,
            quirks: Quirks::install(&service),
            service,
            tasks: BTreeMap::new(),
            runtime,
            user,
        }
    }

    /// Sets an option of the generator on either host, before the miner starts.
    pub(super) fn set_limit(&mut self, name: &str, value: usize) {
        self.definition[name] = value.into();
        self.user.set_variable(&format!("SN17_{}", name.to_uppercase()), value.to_string());
    }

    pub(super) fn start_outage(&self, step: usize, fault: Fault) {
        let mut outage = Outage::new(self.adapter, step, fault);
        self.service.set_faults(move |route, _| outage.intercept(route));
    }

    pub(super) fn has_injected_fault(&self) -> bool {
        self.service.requests().iter().any(|request| request.fault.is_some())
    }

    pub(super) fn failed_jobs(&self) -> usize {
        self.service.jobs().iter().filter(|job| job.status == Status::Failed).count()
    }

    /// The number of calls that are billed for a subject.
    pub(super) fn bill(&self, subject: Subject) -> usize {
        self.service.jobs().iter().filter(|job| job.is_billed() && Subject::of_job(job) == subject).count()
    }

    pub(super) fn function(&self) -> &Function {
        self.function.as_ref().expect("the function runs")
    }

    fn options(&self) -> String {
        self.adapter.options.replace("{url}", &self.service.url())
    }

    fn start_function(&mut self) -> Result<()> {
        let app = self.network.app();
        let mut definition = self.definition.clone();
        // The name of a preset in the bucket has no extension.
        definition["generator"] =
            self.options().trim_start_matches("--generator ").replace(".json", "").into();
        definition["name"] = function::NAME.into();
        definition["timeout"] = self.timeout.as_secs().into();
        if let Some((name, content)) = self.adapter.file {
            let blobs = &app.ports().blobs;
            self.runtime.block_on(async {
                let upload = blobs.begin(&BlobKey(format!("{PRESETS_FOLDER}/{name}"))).await?;
                blobs.part(&upload, content.into()).await?;
                blobs.finish(&upload).await
            })?;
        }
        let keys =
            self.adapter.key_variable.iter().map(|name| ((*name).to_owned(), KEY.to_owned())).collect();
        let deployment = Deployment { generators: vec![definition], keys, version: 1 };
        self.function = Some(Function::start(&app, self.runtime.handle().clone(), deployment));
        Ok(())
    }

    /// Restarts the network as `sn17 serve --generator`.
    pub(super) fn move_to_serve(&mut self) {
        self.function = None;
        self.host = Host::Miner;
        let options = format!("{} --name {}", self.options(), function::NAME);
        self.network.serve_in_child(&self.user, &options);
    }

    pub(super) fn move_to_function(&mut self) -> Result<()> {
        self.host = Host::Function;
        self.network.serve_here(&self.user);
        self.start_function()
    }

    pub(super) fn remove_miner(&self) -> Result<()> {
        let output = self.user.run(&format!("miners remove {}", function::NAME));
        ensure!(output.status.success(), "the miner cannot be removed: {output:?}");
        Ok(())
    }

    /// The generator as clients see it.
    pub(super) fn generator(&self) -> Result<Value> {
        Ok(self.network.client().get("/v1/generators")?["generators"][0].clone())
    }

    /// The journal and the kept files, by the path that messages show.
    pub(super) fn miner_files(&self) -> BTreeMap<String, Vec<u8>> {
        let Some(function) = &self.function else {
            return self
                .user
                .files(PAID_JOBS)
                .into_iter()
                .map(|(path, file)| (path.display().to_string(), file))
                .collect();
        };
        let folder = self.user.path("data/blobs");
        let blobs = self.user.files(folder.join(FILES_FOLDER)).into_iter();
        let blobs = blobs.map(|(path, file)| {
            (format!("s3://bucket/{}", path.strip_prefix(&folder).unwrap().display()), file)
        });
        let texts = function
            .state()
            .files
            .into_iter()
            .filter_map(|(path, file)| Some((path, file.text?.into_bytes())));
        blobs.chain(texts).collect()
    }

    pub(super) fn start_miner(&mut self) -> Result<()> {
        if self.host == Host::Function {
            return self.start_function();
        }
        self.start_miner_process()
    }

    pub(super) fn stop_miner_process(&mut self) {
        self.miner = None;
    }

    /// Lets the key that `sn17 miner` uses sign for the miner again.
    pub(super) fn give_miner_its_key(&self) -> Result<()> {
        let output = self.user.run(&format!("miners add {} {} --again", function::NAME, miner_hotkey()));
        ensure!(output.status.success(), "the key cannot be replaced: {output:?}");
        Ok(())
    }

    pub(super) fn start_miner_process(&mut self) -> Result<()> {
        let options = self.options();
        let (identity, timeout) = (&self.network.miner_options, self.timeout.as_secs());
        let line = format!("miner {identity} {options} --timeout {timeout} --no-score");
        let log = File::options().create(true).append(true).open(self.user.path(MINER_LOG))?;
        self.miner =
            Some(Process::start_uncaptured(self.user.command(&line).stdout(log.try_clone()?).stderr(log)));
        Ok(())
    }

    pub(super) fn kill_and_restart_miner(&mut self) -> Result<()> {
        if let Some(function) = &self.function {
            function.time_out();
            return Ok(());
        }
        self.miner = None;
        self.start_miner()
    }

    /// Sends `SIGTERM` while the service holds a response back. The miner must wait only for the response to a paid request.
    pub(super) fn stop_and_restart_miner(&mut self, is_paid_request: bool) -> Result<()> {
        self.miner.as_ref().context("the miner is no process")?.signal("TERM");
        if is_paid_request {
            self.wait_until("the miner waits for the response", |rig| {
                Ok(rig.user.read_text(MINER_LOG).contains("waiting for the response to a paid request"))
            })?;
            self.service.release_response();
        }
        let status = self.miner.take().map(|mut miner| miner.wait());
        ensure!(status.is_some_and(|status| status.success()), "the miner has ended with {status:?}");
        self.service.release_response();
        self.start_miner()
    }

    /// For a miner that keeps sending paid requests. A kill could interrupt one, and rightly fail its task.
    pub(super) fn restart_between_paid_requests(&mut self) -> Result<()> {
        self.redeploy();
        if self.function.is_some() { Ok(()) } else { self.stop_and_restart_miner(false) }
    }

    /// Makes a function forget its schedules and backoffs, as a miner's restart does.
    pub(super) fn redeploy(&self) {
        self.function.iter().for_each(|function| function.redeploy(|_| ()));
    }

    pub(super) fn add_task(&mut self) -> Result<Subject> {
        self.add_task_for(self.next_subject()?)
    }

    /// A retry, if the subject already has a task. The new task replaces that task in the rig.
    pub(super) fn add_task_for(&mut self, subject: Subject) -> Result<Subject> {
        let body = if self.adapter.takes_images {
            json!({ "image": BASE64_STANDARD.encode(subject.image()), "results": 1 })
        } else {
            json!({ "prompt": subject.text(), "results": 1 })
        };
        self.create_task(subject, &body)
    }

    /// Only the front view shows the subject.
    pub(super) fn add_task_with_views(&mut self, options: &Value) -> Result<Subject> {
        let subject = self.next_subject()?;
        let [front, back] = [subject, Subject::CONTROL].map(|shown| BASE64_STANDARD.encode(shown.image()));
        self.create_task(subject, &json!({ "views": { "front": front, "back": back }, "options": options }))
    }

    pub(super) fn download(&self, path: &str) -> Result<Vec<u8>> {
        self.network.client().download(path)
    }

    fn next_subject(&self) -> Result<Subject> {
        Ok(Subject(u8::try_from(self.tasks.len() + 1)?))
    }

    fn create_task(&mut self, subject: Subject, body: &Value) -> Result<Subject> {
        let task = self.network.client().post("/v1/tasks", body)?;
        self.tasks
            .insert(subject, format!("/v1/tasks/{}", task["id"].as_str().context("the task has no id")?));
        self.function.iter().for_each(Function::wake);
        Ok(subject)
    }

    pub(super) fn task(&self, subject: Subject) -> Result<Value> {
        self.network.client().get(&self.tasks[&subject])
    }

    pub(super) fn cancel(&self, subject: Subject) -> Result<()> {
        self.network.client().post(&format!("{}/cancel", self.tasks[&subject]), &json!({})).map(drop)
    }

    pub(super) fn wait_until(
        &mut self,
        event: &str,
        has_happened: impl Fn(&Self) -> Result<bool>,
    ) -> Result<()> {
        let start = Instant::now();
        while !has_happened(self)? {
            let exit = self.miner.as_mut().and_then(Process::exit_status);
            ensure!(exit.is_none(), "the miner has exited: {exit:?}");
            ensure!(start.elapsed() < PATIENCE, "timed out waiting until {event}");
            std::thread::sleep(Duration::from_millis(200));
        }
        Ok(())
    }

    /// Waits until the task has succeeded with its own object, and checks that the object was paid for once.
    pub(super) fn expect_delivery(&mut self, subject: Subject) -> Result<()> {
        self.expect_object(subject)?;
        self.expect_paid_once(subject)
    }

    pub(super) fn expect_object(&mut self, subject: Subject) -> Result<()> {
        let task = self.expect_end(subject, "succeeded")?;
        let path = task["results"][0]["splats"]["spz"].as_str().context("the task has no splat")?;
        let delivered = Subject::of_object(&self.network.client().download(path)?)?;
        ensure!(delivered == subject, "{subject:?} got the object of {delivered:?}");
        Ok(())
    }

    pub(super) fn expect_paid_once(&mut self, subject: Subject) -> Result<()> {
        self.expect_bill(subject, paid_calls(self.adapter.routes))
    }

    /// Waits until the task has failed, and checks that its message contains `words`.
    pub(super) fn expect_failure(&mut self, subject: Subject, words: &str) -> Result<()> {
        let failure = self.expect_end(subject, "failed")?["failure"].to_string();
        ensure!(failure.contains(words), "the failure of {subject:?} lacks {words:?}");
        Ok(())
    }

    pub(super) fn expect_end(&mut self, subject: Subject, status: &str) -> Result<Value> {
        let path = format!("{}?wait=10", self.tasks[&subject]);
        self.wait_until(&format!("{subject:?} ends"), |rig| Ok(!is_open(&rig.network.client().get(&path)?)))?;
        let task = self.task(subject)?;
        ensure!(task["status"] == status, "{subject:?} has the status {}, expected {status}", task["status"]);
        Ok(task)
    }

    /// Checks the service's bill for a task, and that the task reports no fewer calls.
    pub(super) fn expect_bill(&mut self, subject: Subject, calls: usize) -> Result<()> {
        let billed = self.bill(subject);
        ensure!(billed == calls, "{billed} calls are billed for {subject:?}, expected {calls}");
        self.wait_until(&format!("{subject:?} reports {calls} paid calls"), |rig| {
            Ok(rig.task(subject)?["cost"]["calls"].as_u64().unwrap_or(0) >= calls as u64)
        })
    }

    /// Checks what must hold at the end of every case.
    pub(super) fn check_invariants(&self) -> Result<()> {
        let mut violations = self.service.requests();
        violations.retain(|request| request.role.is_none() || request.status == Some(401));
        ensure!(violations.is_empty(), "the miner sent invalid requests: {violations:?}");
        ensure!(self.bill(Subject::CONTROL) == 0, "the miner paid for a prompt that belongs to no task");
        let jobs = self.service.jobs();
        for job in jobs.iter().filter(|job| job.is_billed()) {
            ensure!(!job.is_deleted, "the miner deleted the paid job {}", job.id);
            let subject = Subject::of_job(job);
            let expired =
                jobs.iter().filter(|job| job.has_expired && Subject::of_job(job) == subject).count();
            ensure!(
                self.bill(subject) - expired <= paid_calls(self.adapter.routes),
                "{subject:?} was paid twice"
            );
        }
        Ok(())
    }

    /// The tasks, the jobs and the logs, for a case that has failed.
    pub(super) fn report(&self) -> String {
        let tasks = self.tasks.keys().map(|subject| self.describe_task(*subject)).collect();
        let miner_log = match &self.function {
            Some(function) => format!("{:?}\n{}", function.state(), function.log().join("\n")),
            None => fs::read_to_string(self.user.path(MINER_LOG)).unwrap_or_default(),
        };
        [
            section("tasks", tasks),
            section("jobs", self.service.jobs().iter().map(|job| format!("{job:?}")).collect()),
            section("requests", self.service.requests().iter().map(describe_request).collect()),
            section("miner log", miner_log.lines().map(str::to_owned).collect()),
        ]
        .concat()
    }

    fn describe_task(&self, subject: Subject) -> String {
        match self.task(subject) {
            Ok(task) => format!(
                "{subject:?}: {}, failure {}, waiting {}, cost {}",
                task["status"], task["failure"], task["waiting"]["reason"], task["cost"]
            ),
            Err(error) => format!("{subject:?}: {error:#}"),
        }
    }
}

fn describe_request(Received { time, line, status, fault, .. }: &Received) -> String {
    let outcome = fault.map_or_else(|| status.unwrap().to_string(), |fault| format!("FAULT {fault}"));
    format!("{:6.1} s  {line} -> {outcome}", time.as_secs_f32())
}

fn is_open(task: &Value) -> bool {
    task["status"] == "queued" || task["status"] == "running"
}

/// Shows the first and the last lines of a long section.
fn section(title: &str, mut lines: Vec<String>) -> String {
    if lines.len() > REPORT_LINES {
        let omitted = REPORT_LINES / 2..lines.len() - REPORT_LINES / 2;
        lines.splice(omitted.clone(), [format!("({} lines omitted)", omitted.len())]);
    }
    format!("  {title}:\n    {}\n", lines.join("\n    "))
}
