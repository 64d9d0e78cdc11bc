//! Paid jobs that the miner has given up without the service's clear word. A retry asks for such a job before it pays (OD-10).

use std::path::{Path, PathBuf};
use std::time::Duration;

use sn17_core::on_demand::paid_job::JobState;
use sn17_teams::decisions::warnings::SEED_IGNORED;
use sn17_wire::synapse::ProtocolTask;
use sn17_wire::v1::Warning;

use super::Job;
use super::journal::Journal;
use super::progress::Progress;
use super::run::{check_reply, is_running};
use crate::download;
use crate::prompt::short_hash;
use crate::service::POLL_TIMEOUT;

/// A stack keeps files with this extension out of the generator's record, which is written often.
const WRITTEN_OFF: &str = "written-off";
const KEPT_FOR: Duration = Duration::from_secs(7 * 24 * 3600);
/// An outage buys fewer jobs than this, because the miner pauses after a few failures.
const JOBS_MAX: usize = 128;

/// What a service still has of a job.
enum Found {
    Job,
    File(Vec<u8>),
}

impl Journal {
    pub(super) fn write_off(&self, request: &str, job: &Progress) {
        let file =
            self.folder.path.join(format!("{request}-{}", short_hash(&job.task))).with_extension(WRITTEN_OFF);
        let written = serde_json::to_vec(job)
            .map_err(Into::into)
            .and_then(|json| self.folder.storage.write(&file, &json));
        if let Err(error) = written {
            tracing::warn!("a retry will not look for a job that is already paid for: {error:#}");
        }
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

    /// Gives the task a job that was written off for an equal request, if the service has that job after all.
    pub(crate) async fn take_over(&self, task: &ProtocolTask, request: &str) {
        let Some(journal) = &self.journal else { return };
        for file in journal.written_off(request) {
            let Ok(Some(earlier)) = journal.read::<Progress>(&file) else { continue };
            let Some(found) = self.look_for(&earlier).await else { continue };
            let mut own = self.stored(task).map_or_else(|| Progress::new(task), |(_, own)| own);
            journal.unreserve(&mut own);
            let job = continuation(own, earlier);
            journal.keep(&job);
            if let Found::File(result) = found {
                journal.keep_result(&job, &result);
            }
            journal.folder.storage.remove(&file);
            tracing::info!(
                "{} has a job that is already paid for, so no other job is bought",
                self.service.name
            );
            return;
        }
    }

    /// Asks once. The file is downloaded now, because a job that lists a dead URL would fail every retry.
    async fn look_for(&self, job: &Progress) -> Option<Found> {
        if let Some(url) = &job.file_url {
            return download::fetch(&self.service, url, &[]).await.ok().map(Found::File);
        }
        let steps = self.steps_of(job)?;
        let step = steps.get(job.step).filter(|step| !step.paid)?;
        let reply = self.send_poll(step, job, POLL_TIMEOUT).await?;
        if !reply.status.is_success() || self.service.absence(&reply).is_some() {
            return None;
        }
        if is_running(step, &reply) {
            return Some(Found::Job);
        }
        check_reply(&self.service, step, &reply).ok()?;
        if step.file.is_empty() {
            return Some(Found::Job);
        }
        let address = download::find(&self.service, &reply.json, &step.file).ok()?;
        download::fetch(&self.service, address, &[]).await.ok().map(Found::File)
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
