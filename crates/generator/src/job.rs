//! The adapter for services that take JSON: it sends a preset's requests one after the other.

mod calls;
mod journal;
mod progress;
mod run;

use std::collections::BTreeMap;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail};
use parking_lot::Mutex;
use sn17_core::on_demand::attendance::Pause;
use sn17_core::on_demand::paid_job::JobState;
use sn17_wire::synapse::{PromptKind, ProtocolTask};

use crate::failure::{AccountTrouble, Retired};
use crate::order::Order;
use crate::placeholders::Values;
use crate::preset::{Request, Step, Steps};
use crate::prompt::short_hash;
use crate::service::{POLL_TIMEOUT, Service, Unreachable, host_of};
use journal::{Entry, Journal};
use progress::Progress;
use run::{Run, check_reply, paid_calls};

/// After a wrong key or an empty account, checks fail for so long. Otherwise a miner would take one task after the other, and
/// skip each.
const ACCOUNT_PAUSE: Duration = Duration::from_secs(60);
/// The same after an answer that a route or a model is retired, which seldom changes.
const RETIRED_PAUSE: Duration = Duration::from_secs(900);

#[derive(Debug)]
pub(crate) struct Job {
    pub(crate) service: Service,
    pub(crate) steps: Steps<Step>,
    /// The placeholders that are the same for all tasks.
    constants: Values,
    journal: Option<Journal>,
    /// Until when checks fail, and why.
    trouble: Mutex<Option<(Instant, String)>>,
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
        let journals: BTreeMap<_, _> = journals.map(|journal| (&journal.folder, journal)).collect();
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
        journals: Option<&Path>,
        calls_per_day: u32,
    ) -> anyhow::Result<Self> {
        let open_journal = || {
            let journals = journals.context(
                "there is no home folder to keep track of paid jobs in; name one with --paid-jobs",
            )?;
            let first_requests = [&steps.text, &steps.picture].map(|steps| Some(&steps.first()?.request));
            let base = &service.base;
            let identity = serde_json::json!([base.port(), base.path(), constants, first_requests]);
            Journal::open(
                journals.join(format!("{}-{}", host_of(base), short_hash(identity.to_string()))),
                calls_per_day,
            )
        };
        let needs_journal =
            steps.text.iter().chain(&steps.picture).any(|step| step.paid || step.cancel.is_some());
        let journal = needs_journal.then(open_journal).transpose()?;
        Ok(Self { service, steps, constants, journal, trouble: Mutex::default() })
    }

    pub(crate) fn paid_calls(&self, kind: PromptKind) -> u32 {
        self.steps.of(kind).map_or(0, paid_calls)
    }

    /// `None` if it has no limit.
    pub(crate) fn calls_left(&self) -> Option<u32> {
        self.journal.as_ref().map(|journal| journal.calls_left().unwrap_or(0))
    }

    /// Why the day's limit allows no job of this kind, if it does not.
    pub(crate) fn shortage(&self, kind: PromptKind) -> Option<Pause> {
        let needed = Some(self.paid_calls(kind)).filter(|needed| *needed > 0)?;
        self.journal.as_ref()?.shortage(needed)
    }

    /// The id of a task that begins with `prefix`, and that a job was started for.
    pub(crate) fn open_task(&self, prefix: &str) -> Option<String> {
        let mut jobs = self.journal.iter().flat_map(Journal::entries).map(|entry| entry.job);
        jobs.find(|job| job.task.starts_with(prefix) && job.is_open()).map(|job| job.task)
    }

    /// Fails if the day's limit does not allow a job of every kind.
    pub(crate) fn check_limit(&self) -> anyhow::Result<()> {
        let Some(journal) = &self.journal else { return Ok(()) };
        let needed = self.paid_calls(PromptKind::Text).max(self.paid_calls(PromptKind::Image));
        journal.check_calls_left(needed.min(journal.calls_per_day.max(1))).context(self.service.name.clone())
    }

    /// Fails if the service cannot be used now.
    pub(crate) async fn check(&self) -> anyhow::Result<()> {
        if let Some((_, trouble)) = self.trouble.lock().as_ref().filter(|(until, _)| Instant::now() < *until)
        {
            bail!("{trouble}");
        }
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
        let steps = self.steps.of(task.kind)?;
        let is_new = !self.is_noted(task);
        let progress = self.resumed_or_reserved(task, task.kind)?;
        let finished = async {
            Run::new(&self.service, self.journal.as_ref(), steps, &self.constants, task, progress, order)?
                .finish()
                .await
        };
        finished.await.inspect_err(|error| {
            if error.is::<AccountTrouble>() || error.is::<Retired>() {
                let pause = if error.is::<Retired>() { RETIRED_PAUSE } else { ACCOUNT_PAUSE };
                *self.trouble.lock() = Some((Instant::now() + pause, format!("{error:#}")));
            }
            if is_new {
                self.drop_reservation(task);
            }
        })
    }

    /// Reserves the calls of a job of this kind, for a task that must go to the picture server first.
    pub(crate) fn reserve(&self, task: &ProtocolTask, kind: PromptKind) -> anyhow::Result<()> {
        self.resumed_or_reserved(task, kind).map(drop)
    }

    /// Forgets the job of this task if it has started nothing.
    pub(crate) fn drop_reservation(&self, task: &ProtocolTask) {
        let Some(journal) = &self.journal else { return };
        if let Ok(Some(mut job)) = journal.load(&Progress::new(task))
            && job.state == JobState::Reserved
        {
            journal.cancel(&mut job);
            journal.forget(&job);
        }
    }

    fn is_noted(&self, task: &ProtocolTask) -> bool {
        self.journal.as_ref().is_some_and(|journal| matches!(journal.load(&Progress::new(task)), Ok(Some(_))))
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
            Some(stored) => return Ok(stored),
            None => {}
        }
        if needed > 0 {
            journal.reserve(&mut job, needed).context(self.service.name.clone())?;
        }
        Ok(job)
    }

    /// Cancels and forgets the jobs of the tasks that are gone. One that cannot be cancelled now is tried again next time.
    pub(crate) async fn release(&self, is_gone: &(dyn Fn(&str) -> bool + Sync)) {
        let Some(journal) = &self.journal else { return };
        for Entry { mut job, is_abandoned } in journal.entries() {
            if !is_abandoned && !is_gone(&job.task) {
                continue;
            }
            let is_first_try = job.state != JobState::Cancelling;
            let request = job.cancel.clone().filter(|_| !is_abandoned && job.state != JobState::Fetched);
            if is_first_try && (request.is_some() || job.reserved.count > 0) {
                journal.cancel(&mut job);
            }
            if let Some(request) = request
                && let Err(error) = self.cancel(&request).await
            {
                if is_first_try {
                    tracing::warn!("a job whose task is gone cannot be cancelled yet: {error:#}");
                }
                continue;
            }
            journal.forget(&job);
        }
    }

    async fn cancel(&self, request: &Request) -> anyhow::Result<()> {
        // An address of another origin is never asked.
        let Ok(request) = self.service.request(request) else { return Ok(()) };
        let reply = self.service.send(request.header("content-length", 0).timeout(POLL_TIMEOUT)).await?;
        if reply.status.is_success() {
            tracing::info!("cancelled a job of {}, since its task is gone", self.service.name);
        }
        let may_work_later =
            reply.status.is_server_error() || matches!(reply.status.as_u16(), 401..=403 | 408 | 429);
        if may_work_later {
            return self.service.check_status(&reply);
        }
        // The job has ended, or is past the point where it could be cancelled.
        if let Err(refusal) = self.service.check_status(&reply) {
            tracing::warn!(
                "a job whose task is gone cannot be cancelled, and may be charged for: {refusal:#}"
            );
        }
        Ok(())
    }
}
