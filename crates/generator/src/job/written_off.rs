//! Paid jobs that the miner has given up without the service's clear word. A retry asks for such a job before it pays (OD-10).

use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use serde::Serialize;
use sn17_teams::decisions::failure::SHORT_OUTAGE;
use sn17_teams::decisions::warnings::SEED_IGNORED;
use sn17_teams::model::category::Category;
use sn17_teams::model::paid_job::JobState;
use sn17_wire::synapse::ProtocolTask;
use sn17_wire::v1::Warning;

use super::Job;
use super::journal::Journal;
use super::progress::Progress;
use super::responses::{check_reply, is_job_error, is_running};
use crate::download;
use crate::failure::{is_permanent, not_started};
use crate::prompt::short_hash;
use crate::service::POLL_TIMEOUT;

/// A stack keeps files with this extension out of the generator's record, which is written often.
const WRITTEN_OFF: &str = "written-off";
/// The file with the start of the last wait for a job that did not answer.
const WAITING_SINCE: &str = "waiting-since.json";
/// Jobs that never answer pause the generator at most this often. A job that answers resets the timer.
const WAIT_EVERY: Duration = Duration::from_secs(900);
const KEPT_FOR: Duration = Duration::from_secs(7 * 24 * 3600);
/// An outage buys fewer jobs than this, because the miner pauses after a few failures.
const JOBS_MAX: usize = 128;

/// What a service still has of a job.
enum Found {
    Job,
    File(Vec<u8>),
    Nothing,
    /// The service or the file's host has an outage.
    NoAnswer(anyhow::Error),
}

impl Journal {
    pub(super) fn write_off(&self, request: &str, job: &Progress) {
        let file =
            self.folder.path.join(format!("{request}-{}", short_hash(&job.task))).with_extension(WRITTEN_OFF);
        if let Err(error) = self.write_json(&file, job) {
            tracing::warn!("a retry will not look for a job that is already paid for: {error:#}");
        }
    }

    /// Notes that a job has not answered. Returns whether its retry should wait. The wait pauses the generator, so all jobs
    /// share one timer.
    fn awaits_answer(&self) -> bool {
        let file = self.folder.path.join(WAITING_SINCE);
        let since = self.read::<SystemTime>(&file).ok().flatten();
        match since.and_then(|since| since.elapsed().ok()).filter(|waited| *waited < WAIT_EVERY) {
            Some(waited) => waited < SHORT_OUTAGE,
            // Without the record, the wait would never end.
            None => self.write_json(&file, &SystemTime::now()).is_ok(),
        }
    }

    fn write_json(&self, file: &Path, value: &impl Serialize) -> anyhow::Result<()> {
        self.folder.storage.write(file, &serde_json::to_vec(value)?)
    }

    /// A job that has delivered after all must not be delivered again.
    pub(super) fn forget_written_off(&self, job: &Progress) {
        let end = format!("-{}.{WRITTEN_OFF}", short_hash(&job.task));
        for file in self.folder.files().iter().filter(|file| name_of(file).ends_with(&end)) {
            self.folder.storage.remove(file);
        }
    }

    /// The newest first. Also removes the jobs that are too old or too many.
    fn written_off(&self, request: &str) -> Vec<PathBuf> {
        let storage = &self.folder.storage;
        let age_of = |file: &Path| storage.written_at(file).and_then(|time| time.elapsed().ok());
        let mut files = self.folder.files();
        files.retain(|file| file.extension().is_some_and(|extension| extension == WRITTEN_OFF));
        files.sort_by_cached_key(|file| age_of(file));
        let kept = files.partition_point(|file| age_of(file) <= Some(KEPT_FOR)).min(JOBS_MAX);
        files.drain(kept..).for_each(|file| storage.remove(&file));
        files.retain(|file| name_of(file).starts_with(request));
        files
    }
}

impl Job {
    /// Whether the task has a job that its next attempt continues, as opposed to none or only failed jobs.
    pub(crate) fn has_live_job(&self, task: &ProtocolTask) -> bool {
        self.stored(task).is_some_and(|(_, job)| job.state != JobState::Reserved && !job.awaits_retry())
    }

    /// Gives the task a job that was written off for an equal request, if the service has that job after all. Fails during a
    /// short outage, so that the task is not paid for yet.
    pub(crate) async fn take_over(&self, task: &ProtocolTask, request: &str) -> anyhow::Result<()> {
        let Some(journal) = &self.journal else { return Ok(()) };
        for file in journal.written_off(request) {
            let Ok(Some(earlier)) = journal.read::<Progress>(&file) else { continue };
            let result = match self.look_for(&earlier).await {
                Found::Job => None,
                Found::File(result) => Some(result),
                Found::Nothing => continue,
                Found::NoAnswer(error) if journal.awaits_answer() => {
                    let message = format!(
                        "an earlier paid job may still have the result, but cannot be fetched now: {error:#}"
                    );
                    return Err(not_started(Category::Unreachable, message));
                }
                Found::NoAnswer(error) => {
                    tracing::warn!(
                        "buying another job, because an earlier paid job cannot be fetched: {error:#}"
                    );
                    continue;
                }
            };
            let mut own = self.stored(task).map_or_else(|| Progress::new(task), |(_, own)| own);
            journal.unreserve(&mut own);
            let job = continuation(own, earlier);
            journal.keep(&job);
            if let Some(result) = result {
                journal.keep_result(&job, &result);
            }
            journal.folder.storage.remove(&file);
            // The next outage gets a whole wait.
            journal.folder.storage.remove(&journal.folder.path.join(WAITING_SINCE));
            tracing::info!(
                "{} has a job that is already paid for, so no other job is bought",
                self.service.name
            );
            break;
        }
        Ok(())
    }

    async fn look_for(&self, job: &Progress) -> Found {
        if let Some(url) = &job.file_url {
            return self.look_for_file(url).await;
        }
        let Some(step) = self.next_step(job).filter(|step| !step.paid) else { return Found::Nothing };
        let Some(reply) = self.send_poll(step, job, POLL_TIMEOUT).await else {
            return Found::NoAnswer(self.service.failure("does not respond"));
        };
        match self.service.check_status(&reply) {
            // A crashed job responds with its error for ever.
            Err(error) if reply.is_transient() && !is_job_error(step, &reply) => {
                return Found::NoAnswer(error);
            }
            Ok(()) if self.service.absence(&reply).is_none() => {}
            Ok(()) | Err(_) => return Found::Nothing,
        }
        let has_succeeded = check_reply(&self.service, step, &reply).is_ok();
        if is_running(step, &reply) || has_succeeded && step.file.is_empty() {
            return Found::Job;
        }
        match download::find(&self.service, &reply.json, &step.file) {
            Ok(address) if has_succeeded => self.look_for_file(address).await,
            Ok(_) | Err(_) => Found::Nothing,
        }
    }

    /// The file is downloaded at once, because a job that lists a dead URL would fail every retry.
    async fn look_for_file(&self, address: &str) -> Found {
        match download::fetch(&self.service, address, &[]).await {
            Ok(file) => Found::File(file),
            Err(error) if is_permanent(&error) => Found::Nothing,
            Err(error) => Found::NoAnswer(error),
        }
    }
}

/// The earlier job, as a job of the task of `own`. The task's bill has only the calls that were made for that task.
fn continuation(own: Progress, earlier: Progress) -> Progress {
    let mut warnings = earlier.warnings;
    if earlier.seed != own.seed {
        warnings.push(Warning::new(
            SEED_IGNORED,
            "the object comes from an earlier paid job, which had another seed",
        ));
    }
    Progress {
        task: own.task,
        seed: own.seed,
        sent: own.sent,
        failed_jobs: own.failed_jobs,
        state: JobState::Running,
        step: earlier.step,
        saved: earlier.saved,
        file_url: earlier.file_url,
        paid_at: earlier.paid_at,
        pipeline: earlier.pipeline,
        warnings,
        ..Progress::default()
    }
}

fn name_of(file: &Path) -> &str {
    file.file_name().and_then(|name| name.to_str()).unwrap_or_default()
}
