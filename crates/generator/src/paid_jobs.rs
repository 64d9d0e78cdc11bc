//! What a miner asks about its generator's paid calls and open jobs, whichever adapters and journals the generator has.

use std::collections::BTreeSet;
use std::time::Duration;

use sn17_teams::model::list_prices::ListPrices;
use sn17_teams::model::paid_job::JobState;
use sn17_teams::model::spending::CallsPerTask;
use sn17_wire::synapse::PromptKind;

use crate::Generator;
use crate::job::{Job, JobOwner, Probe, SentCalls};

impl Generator {
    /// The most paid calls that one object takes.
    pub fn paid_calls(&self, kind: PromptKind) -> u32 {
        self.externals().iter().map(|external| external.paid_calls(kind)).max().unwrap_or(0)
    }

    /// The most paid calls of one attempt at a task, in which a pool may ask each of its generators. None if it is free.
    pub fn calls_per_task(&self) -> Option<CallsPerTask> {
        let calls = |kind| self.externals().iter().map(|external| external.paid_calls(kind)).sum();
        self.is_paid()
            .then(|| CallsPerTask { text: calls(PromptKind::Text), image: calls(PromptKind::Image) })
    }

    /// Empty for a pool, because the network does not learn which member has made a call.
    pub fn list_prices(&self) -> ListPrices {
        if let Self::External(external) = self { external.list_prices() } else { ListPrices::default() }
    }

    /// The time since the last paid request for a task.
    pub fn job_age(&self, task_id: &str) -> Option<Duration> {
        self.jobs().into_iter().filter_map(|job| job.age(task_id)).min()
    }

    /// The paid calls for a task, also of earlier runs, until it is [released](Self::release).
    pub fn sent_calls(&self, task_id: &str) -> SentCalls {
        SentCalls::of(&self.jobs(), task_id)
    }

    /// The paid calls for all tasks since the generator was built.
    pub fn calls_made(&self) -> u32 {
        self.jobs().into_iter().map(Job::calls_made).sum()
    }

    pub fn is_paid(&self) -> bool {
        self.paid_calls(PromptKind::Text) + self.paid_calls(PromptKind::Image) > 0
    }

    /// The lowest daily limit on paid calls among the generator's services. `None` if the generator is free.
    pub fn calls_per_day(&self) -> Option<u32> {
        self.current_jobs().into_iter().filter(|job| job.is_paid()).filter_map(Job::calls_per_day).min()
    }

    /// The paid calls that today's limit still allows to the service that has the fewest left.
    pub fn calls_left(&self) -> Option<u32> {
        self.current_jobs().into_iter().filter_map(Job::calls_left).min()
    }

    /// Cancels and forgets the jobs of all tasks whose ids begin with `prefix`, except for those of the `current` one.
    pub async fn release(&self, prefix: &str, current: Option<&str>) {
        for external in self.externals() {
            external.release(prefix, current).await;
        }
    }

    /// Like [`Self::release`], but keeps every job for which something is paid, and the calls that are reserved for the object
    /// of an image that is being drawn. Also retries unconfirmed cancellations.
    pub async fn release_unpaid(&self, prefix: &str, current: Option<&str>) {
        let paid = self.paid_tasks(prefix);
        let is_gone =
            |task: &str, is_paid_for: bool| task.starts_with(prefix) && !is_paid_for && !paid.contains(task);
        for job in self.jobs() {
            job.release(&is_gone, current).await;
        }
    }

    /// Copies the paid files of a task that is about to be released to where the operator finds them. Returns the parts of a
    /// message that say where the files are.
    pub fn keep_fetched_files(&self, task_id: &str) -> Vec<String> {
        self.jobs().into_iter().flat_map(|job| job.keep_fetched_file(task_id)).collect()
    }

    /// The number of paid jobs that may run at once for one on-demand network. Any member of a pool may get every task.
    pub fn concurrency(&self) -> u32 {
        self.externals().iter().map(|external| external.concurrency).min().unwrap_or(1)
    }

    /// Asks the service whether a task's job is still running. Costs nothing, and changes nothing.
    pub async fn probe(&self, task_id: &str) -> Probe {
        for job in self.jobs() {
            if let Some(probe) = job.probe(task_id).await {
                return probe;
            }
        }
        Probe::default()
    }

    /// The IDs, beginning with `prefix`, of the tasks whose files are being [downloaded](crate::Order::downloads_in_background).
    pub fn downloading_tasks(&self, prefix: &str) -> BTreeSet<String> {
        self.jobs()
            .into_iter()
            .flat_map(Job::downloading_tasks)
            .filter(|task| task.starts_with(prefix))
            .collect()
    }

    /// Waits for the downloads, and writes their files and errors to the journal, where another process finds them.
    pub async fn store_downloads(&self) {
        for job in self.jobs() {
            job.store_downloads().await;
        }
    }

    /// The number of paid jobs that have failed since the last usable file, also before a restart.
    pub fn failures_in_a_row(&self) -> u32 {
        self.current_jobs().into_iter().map(Job::failures_in_a_row).max().unwrap_or(0)
    }

    pub fn set_failures_in_a_row(&self, count: u32) {
        // Other generators may share the journal of an image server.
        for job in self.current_jobs().into_iter().filter(|job| !job.is_intermediate) {
            job.set_failures_in_a_row(count);
        }
    }

    /// The IDs, beginning with `prefix`, of the tasks that have an open paid job.
    pub fn paid_tasks(&self, prefix: &str) -> BTreeSet<String> {
        self.externals().into_iter().flat_map(|external| external.paid_tasks(prefix)).collect()
    }

    /// The IDs, beginning with `prefix`, of the text tasks whose image from the picture server is paid for and on disk.
    pub fn tasks_with_paid_image(&self, prefix: &str) -> BTreeSet<String> {
        self.externals().into_iter().flat_map(|external| external.tasks_with_paid_image(prefix)).collect()
    }

    /// The IDs, beginning with `prefix`, of the tasks whose paid file is still at the service.
    pub fn unfetched_tasks(&self, prefix: &str) -> BTreeSet<String> {
        let jobs = self.jobs().into_iter().flat_map(|job| job.open_tasks(prefix));
        jobs.filter(|(_, state)| *state == JobState::Running).map(|(task, _)| task).collect()
    }

    /// The IDs, beginning with `prefix`, of the tasks that have no open paid job, but a count of failed jobs or a paid image.
    pub fn dormant_tasks(&self, prefix: &str) -> BTreeSet<String> {
        let known: BTreeSet<String> =
            self.jobs().into_iter().flat_map(|job| job.known_tasks(prefix)).collect();
        &known - &self.paid_tasks(prefix)
    }

    /// Forgets the parked tasks whose jobs have all failed, so that no further job is bought for them.
    pub fn forget_failed_jobs(&self, prefix: &str) {
        for job in self.jobs() {
            job.forget_failed(prefix);
        }
    }

    /// Whether a service has yet to confirm the cancellation of a job.
    pub fn is_cancelling(&self) -> bool {
        self.jobs().into_iter().any(Job::is_cancelling)
    }

    /// One text for each open job whose task's ID begins with `prefix`. The text changes whenever the job advances.
    pub fn job_stages(&self, prefix: &str) -> BTreeSet<String> {
        self.jobs().into_iter().flat_map(|job| job.stages(prefix)).collect()
    }

    /// Copies the open jobs of one miner to the journals of another miner that has the same generator. With `replaces`, the
    /// other miner's further jobs are removed. Without it, the other miner's own version of a job stays.
    pub fn copy_jobs(&self, from: JobOwner<'_>, to: JobOwner<'_>, replaces: bool) -> anyhow::Result<()> {
        self.jobs().into_iter().try_for_each(|job| job.copy_jobs(from, to, replaces))
    }
}
