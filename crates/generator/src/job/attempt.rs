//! One attempt at a job: the changes of its state in the journal, whatever protocol the service speaks.

use std::sync::atomic::Ordering;
use std::time::{Duration, SystemTime};

use reqwest::RequestBuilder;
use sn17_program::exit_gate::{self, Permit};
use sn17_teams::decisions::failure::Failure;
use sn17_teams::decisions::retry::{FAILED_JOBS_MAX, failed_job_delay};
use sn17_teams::model::category::Category;
use sn17_teams::model::paid_job::{self, Action, Demand, JobState, Remaining};
use sn17_wire::v1::Warning;
use tokio::time::Instant;

use super::journal::Journal;
use super::progress::Progress;
use crate::download::RETRY_SECS;
use crate::failure::{
    Diagnosis, StillRunning, Unreachable, earlier_lost_response, invalid_task, lost_response, not_started,
    withdrawn,
};
use crate::order::Order;
use crate::placeholders::Values;
use crate::preset::Step;
use crate::service::{POLL_TIMEOUT, Reply, Service};

pub(crate) struct Attempt<'a, 'o> {
    pub(super) service: &'a Service,
    pub(super) journal: Option<&'a Journal>,
    pub(super) steps: &'a [Step],
    pub(super) order: &'a Order<'o>,
    pub(super) progress: Progress,
    /// The value of `--timeout`.
    pub(crate) timeout: Duration,
    /// Held while the journal says that a paid request has no response yet.
    pub(super) permit: Option<Permit<'static>>,
}

impl Attempt<'_, '_> {
    /// The file that an earlier attempt has fetched. Fails if the job cannot continue.
    pub(crate) fn stored_result(&self) -> anyhow::Result<Option<Vec<u8>>> {
        let action = self.next(self.order.latest())?;
        if action != Action::HandIn && self.remaining() != Remaining::Free {
            self.check_retry_is_due()?;
        }
        for warning in &self.progress.warnings {
            self.order.warn(warning.clone());
        }
        let Some(journal) = self.journal.filter(|_| action == Action::HandIn) else { return Ok(None) };
        // A backup may have the job without its file. The next attempt then downloads the file again.
        let download_again = |_: &anyhow::Error| {
            if self.remaining() == Remaining::Free && journal.lacks_result(&self.progress) {
                journal.discard_result(&self.progress);
            }
        };
        journal.result(&self.progress).inspect_err(download_again).map(Some)
    }

    /// Fails if it is too early to buy another job for a task whose jobs have failed.
    fn check_retry_is_due(&self) -> anyhow::Result<()> {
        let Some(((failed_at, cause), journal)) = self.progress.last_failure.as_ref().zip(self.journal)
        else {
            return Ok(());
        };
        // An earlier stage that is paid for continues.
        if self.progress.step > 0 && !self.steps[self.progress.step].paid {
            return Ok(());
        }
        let count = self.progress.failed_jobs;
        let wait = failed_job_delay(count).saturating_sub(failed_at.elapsed().unwrap_or_default());
        if !wait.is_zero() && !self.has_delivered_since_failure() {
            let minutes = wait.as_secs().div_ceil(60);
            let message = format!(
                "{count} paid jobs have failed; the next starts in {minutes} min, or once another task succeeds: {cause}"
            );
            return Err(not_started(Category::GeneratorError, message));
        }
        journal.check_calls_left(u32::from(self.progress.reserved.count == 0))
    }

    /// Whether the service has delivered a usable file for a job that started after this task's last job failed.
    fn has_delivered_since_failure(&self) -> bool {
        let delivered_at = self.journal.and_then(|journal| journal.last_delivery(&self.progress));
        self.progress.last_failure.as_ref().is_some_and(|(failed_at, _)| delivered_at > Some(*failed_at))
    }

    fn remaining(&self) -> Remaining {
        match self.steps.get(self.progress.step..).unwrap_or_default() {
            _ if self.progress.file_url.is_some() => Remaining::Free,
            [first, ..] if first.paid => Remaining::PaidNext,
            steps if paid_calls(steps) > 0 => Remaining::PaidLater,
            _ => Remaining::Free,
        }
    }

    /// What follows in the job's state. The error is that of a job that cannot go on.
    pub(super) fn next(&self, demand: Demand) -> anyhow::Result<Action> {
        match paid_job::next(self.progress.state, demand, self.remaining()) {
            Action::Cancel => Err(withdrawn()),
            Action::Abandon => Err(earlier_lost_response()),
            action @ (Action::Pay | Action::Continue | Action::HandIn | Action::ConfirmOriginal) => {
                Ok(action)
            }
        }
    }

    /// The values that earlier steps have saved, such as the job's ID.
    pub(crate) const fn saved(&self) -> &Values {
        &self.progress.saved
    }

    /// Ends the current step.
    pub(crate) fn advance(&mut self, saved: Values) {
        self.progress.saved.0.extend(saved.0);
        self.progress.step += 1;
        self.progress.missing = None;
        if self.steps[..self.progress.step].iter().any(|step| step.paid || step.cancel.is_some()) {
            self.progress.state = JobState::Running;
            self.save();
        }
    }

    /// The job's next write stores the warning, so that a resumed job reports it too.
    pub(crate) fn warn(&mut self, warning: Warning) {
        if !self.progress.warnings.contains(&warning) {
            self.progress.warnings.push(warning.clone());
        }
        self.order.warn(warning);
    }

    pub(super) fn save(&mut self) {
        self.journal.inspect(|journal| journal.keep(&self.progress));
        if self.progress.state != JobState::Starting {
            self.permit = None;
        }
    }

    /// Stores the file before anything parses it.
    pub(crate) fn store_result(&self, file: &[u8]) {
        if let Some(journal) = self.journal {
            journal.keep_result(&self.progress, file);
        }
    }

    /// Whether the job is paid for, and a later attempt resumes it after any failure.
    pub(crate) fn can_park(&self) -> bool {
        self.order.is_on_demand() && paid_calls(self.steps) > 0 && self.progress.is_open()
    }

    /// A download URL may expire within minutes, so a job that can be parked asks the service again instead of retrying.
    pub(crate) fn download_retry_secs(&self) -> &'static [u64] {
        if self.can_park() { &[] } else { RETRY_SECS }
    }

    pub(super) fn is_out_of_time(&self) -> bool {
        let Some(parks_at) = self.order.parks_at.filter(|_| paid_calls(self.steps) > 0) else { return false };
        // A restart of the miner does not give a slow job its whole time again.
        Instant::now() >= parks_at || self.progress.age() >= Some(self.timeout)
    }

    /// Fails if the attempt should stop waiting for a job that is still running.
    pub(crate) fn check_time(&self) -> anyhow::Result<()> {
        if !self.is_out_of_time() {
            return Ok(());
        }
        let message = format!("{} is still working on the job", self.service.name);
        Err(Diagnosis::new(message).in_category(Category::Timeout).into())
    }

    pub(super) fn still_running(&self) -> StillRunning {
        StillRunning { age: self.progress.age().unwrap_or_default(), is_downloading: false }
    }

    /// Sends the current step's paid request, which counts unless it has certainly started nothing.
    pub(crate) async fn pay(&mut self, request: RequestBuilder) -> anyhow::Result<Reply> {
        self.next(self.order.confirmed().await?)?;
        let journal = self.journal.expect("a job with a paid step has a journal");
        let before = (self.progress.state, self.progress.paid_at);
        self.permit = Some(exit_gate::permit().await);
        journal.start(&mut self.progress)?;
        // Giving up on this response loses the payment, so the request gets more time than any other.
        let sent = self.service.send(request.timeout((2 * self.timeout).max(POLL_TIMEOUT))).await;
        let is_refused = match &sent {
            Ok(reply) => self.has_started_nothing(reply),
            Err(error) => error.is::<Unreachable>(),
        };
        if !is_refused {
            journal.calls_made.fetch_add(1, Ordering::Relaxed);
            let reply = sent.map_err(lost_response)?;
            self.service.check_status(&reply).map_err(lost_response)?;
            return Ok(reply);
        }
        (self.progress.state, self.progress.paid_at) = before;
        self.progress.reserved.count += 1;
        self.progress.sent -= 1;
        self.save();
        sent
    }

    fn has_started_nothing(&self, reply: &Reply) -> bool {
        match reply.status.as_u16() {
            // Tripo refuses a request with an error code in place of the job's ID.
            200..=299 => self.steps.get(self.progress.step).is_some_and(|step| {
                let has_error_code =
                    step.expect.unmet(&reply.json).is_some_and(|(_, found)| found.is_number());
                has_error_code && Values::default().found_in(&reply.json, &step.save).is_err()
            }),
            // "See other", a timeout or a conflict may be about a job that runs.
            303 | 408 | 409 => false,
            // A proxy may say so after it has passed the request on. The service itself explains it.
            503 => self.service.stated_error(&reply.json).is_some(),
            _ => reply.status.is_redirection() || reply.status.is_client_error(),
        }
    }

    /// Classifies a response to a paid request that has a successful status, but not the expected content.
    pub(crate) fn unexpected_response(&mut self, reply: &Reply, error: anyhow::Error) -> anyhow::Error {
        if self.service.has_error_field(&reply.json) { self.job_failed(error) } else { lost_response(error) }
    }

    /// Records that the service has ended the job without a result. On demand, the next attempt repeats its last paid step.
    pub(crate) fn job_failed(&mut self, error: anyhow::Error) -> anyhow::Error {
        let last_paid = self.steps.iter().take(self.progress.step + 1).rposition(|step| step.paid);
        let Some(last_paid) = last_paid.filter(|_| self.can_park()) else { return error };
        let has_earlier_stage = paid_calls(&self.steps[..last_paid]) > 0;
        let has_evidence = self.has_delivered_since_failure();
        let job = &mut self.progress;
        job.failed_jobs += 1;
        let count = job.failed_jobs;
        // A task with a running job is parked. In the queue, it would be assigned and paid for again and again.
        let is_parked = has_earlier_stage || count >= FAILED_JOBS_MAX;
        job.state = if is_parked { JobState::Running } else { JobState::Reserved };
        job.step = if has_earlier_stage { last_paid } else { 0 };
        job.last_failure = Some((SystemTime::now(), format!("{error:#}")));
        job.result_rejections = 0;
        job.missing = None;
        job.cancel = None;
        self.save();
        if has_evidence {
            return invalid_task(format!(
                "{error:#} ({count} jobs have failed, although other tasks succeed)"
            ));
        }
        Diagnosis::new(error).with(Failure::JobFailed { count }).permanent().into()
    }
}

pub(super) fn paid_calls(steps: &[Step]) -> u32 {
    steps.iter().map(|step| u32::from(step.paid)).sum()
}
