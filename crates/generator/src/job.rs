//! The adapter for services that take JSON: it sends a preset's requests one after the other.

mod attempt;
mod calls;
mod cancellation;
mod doubts;
mod downloads;
mod handover;
mod journal;
mod paid_files;
mod probe;
mod progress;
mod responses;
mod run;
mod setup;
mod written_off;

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail};
use parking_lot::Mutex;
use sn17_teams::model::category::Category;
use sn17_teams::model::list_prices::CallPrice;
use sn17_teams::model::paid_job::JobState;
use sn17_teams::model::pause::Pause;
use sn17_teams::model::spending::MicroUsd;
use sn17_wire::synapse::{PromptKind, ProtocolTask};

use crate::args::GeneratorArgs;
use crate::failure::{Diagnosis, Unreachable};
use crate::key::Environment;
use crate::order::Order;
use crate::parameters::Parameters;
use crate::placeholders::{Values, plain};
use crate::preset::{Request, Step, Steps};
use crate::prompt::short_hash;
use crate::service::{POLL_TIMEOUT, Service, host_of};
use crate::storage::StateFolder;
use attempt::paid_calls;
use downloads::Downloads;
use journal::{Entry, Journal};
use progress::Progress;
use responses::check_reply;
use run::Run;

pub(crate) use attempt::Attempt;
pub use handover::JobOwner;
pub use probe::Probe;
pub(crate) use setup::{Setup, has_paid_jobs};

/// After a wrong key or an empty account, a miner in a competition waits so long. Otherwise it would take one task after the
/// other, and skip each.
const ACCOUNT_PAUSE: Duration = Duration::from_secs(60);
/// The same after an answer that a route or a model is retired, which seldom changes.
const RETIRED_PAUSE: Duration = Duration::from_secs(900);

#[derive(Debug)]
pub(crate) struct Job {
    pub(crate) service: Service,
    pub(crate) steps: Steps<Step>,
    /// The placeholders that are the same for all tasks.
    constants: Values,
    pub(crate) parameters: Parameters,
    /// The paid calls of the preset's `text_to_image` steps, which count against this job's daily limit.
    text_to_image_calls: u32,
    journal: Option<Journal>,
    downloads: Downloads,
    timeout: Duration,
    /// Whether its files are only the input of another generator, and so worthless without their tasks.
    pub(crate) is_intermediate: bool,
    /// The ComfyUI workflows of one server share a journal, but each workflow can fail independently.
    pub(crate) workflow_hash: Option<String>,
    /// Until when checks fail, and why.
    trouble: Mutex<Option<(Instant, String)>>,
}

/// The options that all jobs of a generator share.
#[derive(Debug)]
pub(crate) struct JobOptions {
    journals: Option<StateFolder>,
    /// False in a stack, which keeps a generator's previous definition instead.
    records_setups: bool,
    calls_per_day: u32,
    timeout: Duration,
}

impl JobOptions {
    pub(crate) fn new(args: &GeneratorArgs, environment: Environment<'_>, timeout: Duration) -> Self {
        Self {
            journals: args.journals(environment),
            records_setups: args.state_folder.is_none(),
            calls_per_day: args.calls_per_day,
            timeout,
        }
    }

    /// A built-in preset whose folder changes must still finish its open jobs: see [`crate::earlier`] and [`crate::migrate`].
    pub(crate) fn journal_folder(
        &self,
        service: &Service,
        steps: &Steps<Step>,
        constants: &Values,
    ) -> Option<StateFolder> {
        let first_requests = [&steps.text, &steps.picture].map(|steps| Some(&steps.first()?.request));
        let base = &service.base;
        let identity = serde_json::json!([base.port(), base.path(), constants, first_requests]);
        Some(self.journals.as_ref()?.subfolder(format!(
            "{}-{}",
            host_of(base),
            short_hash(identity.to_string())
        )))
    }
}

/// The paid calls for a task that services have not refused.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SentCalls {
    pub answered: u32,
    /// Also those that are under way, or whose answer was lost.
    pub all: u32,
}

impl SentCalls {
    pub(crate) fn of(jobs: &[&Job], task_id: &str) -> Self {
        // Generators of a pool may share a journal, as that of their picture server.
        let journals = jobs.iter().filter_map(|job| job.journal.as_ref());
        let journals: BTreeMap<_, _> = journals.map(|journal| (&journal.folder.path, journal)).collect();
        let mut calls = Self::default();
        for Entry { job, .. } in journals.into_values().flat_map(Journal::entries) {
            if job.task == task_id {
                calls.all += job.sent;
                calls.answered += job.sent.saturating_sub(u32::from(job.state == JobState::Starting));
            }
        }
        calls
    }
}

impl Job {
    pub(crate) fn new(
        service: Service,
        steps: Steps<Step>,
        constants: Values,
        options: &JobOptions,
    ) -> anyhow::Result<Self> {
        let open_journal = || {
            let folder = options.journal_folder(&service, &steps, &constants).context(
                "there is no home folder to keep track of paid jobs in; name one with --paid-jobs",
            )?;
            Journal::open(folder, options.calls_per_day)
        };
        let needs_journal =
            steps.lists().into_iter().flatten().any(|step| step.paid || step.cancel.is_some());
        let journal = needs_journal.then(open_journal).transpose()?;
        Ok(Self { constants, ..Self::with_journal(service, steps, journal, options) })
    }

    fn with_journal(
        service: Service,
        steps: Steps<Step>,
        journal: Option<Journal>,
        options: &JobOptions,
    ) -> Self {
        Self {
            service,
            steps,
            constants: Values::default(),
            parameters: Parameters::default(),
            text_to_image_calls: 0,
            journal,
            downloads: Downloads::default(),
            timeout: options.timeout,
            is_intermediate: false,
            workflow_hash: None,
            trouble: Mutex::default(),
        }
    }

    /// The job that makes this job's image from a text, at the same service. It has its own journal, so that neither job is
    /// paid for again when the other fails.
    pub(crate) fn add_text_to_image(
        &mut self,
        text: Vec<Step>,
        options: &JobOptions,
    ) -> anyhow::Result<Self> {
        let steps = Steps { check: None, text, picture: Vec::new(), views: Vec::new() };
        let mut job = Self::new(self.service.clone(), steps, self.constants.clone(), options)?;
        job.is_intermediate = true;
        if let Some((journal, own)) = job.journal.as_mut().zip(self.journal.as_ref()) {
            journal.calls_folder.clone_from(&own.calls_folder);
            self.text_to_image_calls = paid_calls(&job.steps.text);
        }
        Ok(job)
    }

    pub(crate) fn paid_calls(&self, kind: PromptKind) -> u32 {
        let with_views = if kind == PromptKind::Image { paid_calls(&self.steps.views) } else { 0 };
        self.steps.of(kind).map_or(0, paid_calls).max(with_views)
    }

    pub(crate) fn list_prices(&self, kind: PromptKind, draws_image: bool) -> Vec<CallPrice> {
        let paid = self.steps.of(kind).into_iter().flatten().filter(|step| step.paid);
        let prices = paid.map(|step| step.price.and_then(|usd| MicroUsd::price(usd).ok()));
        prices.map(|micro_usd| CallPrice { micro_usd, draws_image }).collect()
    }

    /// The calls that an object takes from this job's daily limit.
    fn counted_calls(&self, kind: PromptKind) -> u32 {
        if kind == PromptKind::Text && self.text_to_image_calls > 0 {
            return self.text_to_image_calls + self.paid_calls(PromptKind::Image);
        }
        self.paid_calls(kind)
    }

    pub(crate) fn is_paid(&self) -> bool {
        self.paid_calls(PromptKind::Text) + self.paid_calls(PromptKind::Image) > 0
    }

    /// `None` if it has no limit.
    pub(crate) fn calls_left(&self) -> Option<u32> {
        self.journal.as_ref().map(|journal| journal.calls_left().unwrap_or(0))
    }

    /// `None` if the service has no limit.
    pub(crate) fn calls_per_day(&self) -> Option<u32> {
        self.journal.as_ref().map(|journal| journal.calls_per_day)
    }

    pub(crate) fn calls_made(&self) -> u32 {
        self.journal.as_ref().map_or(0, |journal| journal.calls_made.load(Ordering::Relaxed))
    }

    pub(crate) fn failures_in_a_row(&self) -> u32 {
        self.journal.as_ref().map_or(0, Journal::failures_in_a_row)
    }

    pub(crate) fn set_failures_in_a_row(&self, count: u32) {
        self.journal.iter().for_each(|journal| journal.set_failures_in_a_row(count));
    }

    /// Why the day's limit allows no job of this kind, if it does not.
    pub(crate) fn shortage(&self, kind: PromptKind) -> Option<Pause> {
        let needed = Some(self.counted_calls(kind)).filter(|needed| *needed > 0)?;
        self.journal.as_ref()?.shortage(needed)
    }

    /// The tasks whose IDs begin with `prefix` and that a job was started for, each with the job's state.
    pub(crate) fn open_tasks(&self, prefix: &str) -> Vec<(String, JobState)> {
        let jobs = self.journal.iter().flat_map(Journal::entries).map(|entry| entry.job);
        jobs.filter(|job| job.task.starts_with(prefix) && job.is_open())
            .map(|job| (job.task, job.state))
            .collect()
    }

    /// The time since the task's last paid request, also if its job has failed since.
    pub(crate) fn age(&self, task_id: &str) -> Option<Duration> {
        let mut jobs = self.journal.iter().flat_map(Journal::entries).map(|entry| entry.job);
        jobs.find(|job| job.task == task_id)?.age()
    }

    pub(crate) fn has_open_task(&self, prefix: &str) -> bool {
        !self.open_tasks(prefix).is_empty()
    }

    /// Whether the task has a job, or a stage of a job, that is paid for and has not failed.
    pub(crate) fn can_resume(&self, task: &ProtocolTask) -> bool {
        self.stored(task).is_some_and(|(_, job)| job.is_open() && (job.step > 0 || !job.awaits_retry()))
    }

    /// Whether the task's job was started with an image, which may have been drawn from the task's text.
    pub(crate) fn is_from_image(&self, task: &ProtocolTask) -> bool {
        let has_image = |job: Progress| matches!(&*job.pipeline, "image" | "views");
        self.steps.text.is_empty() || self.stored(task).is_some_and(|(_, job)| has_image(job))
    }

    /// The tasks whose IDs begin with `prefix` and whose job is not being cancelled.
    pub(crate) fn known_tasks(&self, prefix: &str) -> Vec<String> {
        let jobs = self.journal.iter().flat_map(Journal::entries).map(|entry| entry.job);
        jobs.filter(|job| job.task.starts_with(prefix) && job.state != JobState::Cancelling)
            .map(|job| job.task)
            .collect()
    }

    pub(crate) fn forget_failed(&self, prefix: &str) {
        let Some(journal) = &self.journal else { return };
        for Entry { job, .. } in journal.entries() {
            let has_nothing_paid = job.state == JobState::Running && job.step == 0 && job.file_url.is_none();
            if job.task.starts_with(prefix) && job.failed_jobs > 0 && has_nothing_paid {
                journal.forget(&job);
            }
        }
    }

    pub(crate) fn is_cancelling(&self) -> bool {
        self.journal.iter().flat_map(Journal::entries).any(|entry| entry.job.state == JobState::Cancelling)
    }

    /// The service's IDs of the running jobs that [`Generator::release`](crate::Generator::release) is about to forget.
    pub(crate) fn running_ids(&self, prefix: &str, current: Option<&str>) -> Vec<String> {
        let jobs = self.journal.iter().flat_map(Journal::entries).map(|entry| entry.job);
        let released = jobs.filter(|job| job.task.starts_with(prefix) && current != Some(&job.task));
        let running = released.filter(|job| job.state == JobState::Running && job.step > 0);
        running.filter_map(|job| job.saved.0.get("id").map(plain)).collect()
    }

    /// The task with the seed of its open job, if there is such a job.
    pub(crate) fn as_started(&self, task: &ProtocolTask) -> Option<ProtocolTask> {
        let mut jobs = self.journal.iter().flat_map(Journal::entries).map(|entry| entry.job);
        let job = jobs.find(|job| job.task == task.id && job.is_open())?;
        Some(ProtocolTask { seed: job.seed, ..task.clone() })
    }

    /// Fails if the day's limit does not allow a job of every kind, or the service has just refused the account.
    pub(crate) fn check_limit(&self) -> anyhow::Result<()> {
        if let Some((_, trouble)) = self.trouble.lock().as_ref().filter(|(until, _)| Instant::now() < *until)
        {
            bail!("{trouble}");
        }
        let Some(journal) = &self.journal else { return Ok(()) };
        let needed = self.counted_calls(PromptKind::Text).max(self.counted_calls(PromptKind::Image));
        journal.check_calls_left(needed.min(journal.calls_per_day.max(1))).context(self.service.name.clone())
    }

    /// Fails if the service cannot be used now.
    pub(crate) async fn check(&self) -> anyhow::Result<()> {
        let check = self.steps.check.as_ref();
        let request =
            check.map_or_else(|| Request::get("/"), |check| run::filled(&check.request, &self.constants));
        let sent = self.service.send(self.service.request(&request)?.timeout(POLL_TIMEOUT)).await;
        if let (Ok(reply), Some(_)) = (&sent, check)
            && let Some(retired) = self.service.retirement(reply, "")
        {
            return Err(retired);
        }
        match (sent, check) {
            // A proxy may pass on only the routes that make objects.
            (Ok(reply), Some(check)) if !matches!(reply.status.as_u16(), 404 | 405) => {
                check_reply(&self.service, check, &reply)
            }
            (Ok(reply), _) if matches!(reply.status.as_u16(), 502..=504) => self.service.check_status(&reply),
            (Ok(_), _) => Ok(()),
            // A server that makes one object at a time answers nothing else meanwhile.
            (Err(error), None)
                if !error.is::<Unreachable>()
                    && error.downcast_ref().is_some_and(reqwest::Error::is_timeout) =>
            {
                Ok(())
            }
            (Err(error), _) => Err(error),
        }
    }

    /// Goes on with the job for this task and seed if there is one, and starts one otherwise.
    pub(crate) async fn generate(&self, task: &ProtocolTask, order: &Order<'_>) -> anyhow::Result<Vec<u8>> {
        let attempt = self.begin(task, order)?;
        let finished = async { Run::new(attempt, self, task)?.finish().await };
        finished.await.inspect_err(|error| self.note_failure(task, error))
    }

    pub(crate) fn begin<'a, 'o>(
        &'a self,
        task: &ProtocolTask,
        order: &'a Order<'o>,
    ) -> anyhow::Result<Attempt<'a, 'o>> {
        let steps = self.steps.for_task(task.kind, &order.inputs)?;
        let mut progress = self.resumed_or_reserved(task, task.kind)?;
        let has_paid_stage = steps.iter().take(progress.step).any(|step| step.paid);
        let restarts = progress.state == JobState::Running
            && progress.failed_jobs > 0
            && !has_paid_stage
            && progress.file_url.is_none();
        if progress.state == JobState::Reserved || restarts {
            // Until something is started, beginning anew is better than resuming with an upload that has expired.
            progress.step = 0;
            progress.saved = Values::default();
            progress.warnings.clear();
        }
        let kind = match task.kind {
            PromptKind::Text => "text",
            PromptKind::Image if order.inputs.views.is_empty() => "image",
            PromptKind::Image => "views",
        };
        self.workflow_hash.as_deref().unwrap_or(kind).clone_into(&mut progress.pipeline);
        Ok(Attempt {
            service: &self.service,
            journal: self.journal.as_ref(),
            steps,
            order,
            progress,
            timeout: self.timeout,
            permit: None,
        })
    }

    pub(crate) fn note_failure(&self, task: &ProtocolTask, error: &anyhow::Error) {
        let category = Diagnosis::of(error).category;
        if matches!(category, Category::AccessDenied | Category::OutOfCredit | Category::Retired) {
            let pause = if category == Category::Retired { RETIRED_PAUSE } else { ACCOUNT_PAUSE };
            *self.trouble.lock() = Some((Instant::now() + pause, format!("{error:#}")));
        }
        self.drop_reservation(task);
    }

    /// Reserves the calls of a job of this kind, for a task that must go to the picture server first.
    pub(crate) fn reserve(&self, task: &ProtocolTask, kind: PromptKind) -> anyhow::Result<()> {
        self.resumed_or_reserved(task, kind).map(drop)
    }

    /// Returns the calls of a job that has not started to the day's limit. The count of the task's failed jobs stays.
    pub(crate) fn drop_reservation(&self, task: &ProtocolTask) {
        if let Some((journal, mut job)) = self.stored(task)
            && job.state == JobState::Reserved
        {
            journal.unreserve(&mut job);
            if job.sent == 0 {
                journal.forget(&job);
            }
        }
    }

    fn stored(&self, task: &ProtocolTask) -> Option<(&Journal, Progress)> {
        let journal = self.journal.as_ref()?;
        Some((journal, journal.load(&Progress::new(task)).ok()??))
    }

    fn resumed_or_reserved(&self, task: &ProtocolTask, kind: PromptKind) -> anyhow::Result<Progress> {
        let mut job = Progress::new(task);
        let needed = self.paid_calls(kind);
        if needed == 0 {
            job.state = JobState::Running;
        }
        let Some(journal) = &self.journal else { return Ok(job) };
        match journal.load(&job)? {
            // Its task has come back, and the service has not cancelled the job.
            Some(mut stored) if stored.state == JobState::Cancelling && stored.cancel.is_some() => {
                stored.state = JobState::Running;
                return Ok(stored);
            }
            Some(stored) if stored.state == JobState::Cancelling => journal.forget(&stored),
            Some(stored) if !stored.needs_reservation() => return Ok(stored),
            Some(_) | None => {}
        }
        if needed > 0 {
            journal.reserve(&mut job, needed).context(self.service.name.clone())?;
        }
        Ok(job)
    }

    /// Cancels and forgets the jobs that `is_gone` selects by their task's ID, and by whether anything is paid for them.
    /// A job that cannot be cancelled now is tried again next time.
    pub(crate) async fn release(&self, is_gone: &(dyn Fn(&str, bool) -> bool + Sync), current: Option<&str>) {
        let Some(journal) = &self.journal else { return };
        for Entry { mut job, is_abandoned } in journal.entries() {
            let is_first_try = job.state != JobState::Cancelling;
            // A stored job may lack the count of its calls.
            let is_paid_for = is_first_try && (job.sent > 0 || self.is_paid() && job.is_open());
            if current == Some(&job.task) || !is_abandoned && !is_gone(&job.task, is_paid_for) {
                continue;
            }
            if is_abandoned && !self.is_intermediate && matches!(journal.rescue_result(&job), Some(Err(_))) {
                continue;
            }
            self.downloads.abort(&job.task);
            let request = job.cancel.clone().filter(|_| !is_abandoned && job.state != JobState::Fetched);
            if is_first_try && (request.is_some() || job.reserved.count > 0) {
                journal.cancel(&mut job);
            }
            if let Some(request) = request
                && let Err(error) =
                    cancellation::cancel(&self.service, &self.steps, &self.constants, &job, &request).await
            {
                if is_first_try {
                    tracing::warn!("a job whose task is gone cannot be cancelled yet: {error:#}");
                }
                continue;
            }
            journal.forget(&job);
        }
    }
}
