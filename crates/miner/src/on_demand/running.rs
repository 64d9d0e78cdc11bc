//! Watches the jobs that are running at their service, and says how many may run (`docs/design/generators.md`).

use std::time::Duration;

use futures_util::future::join_all;
use sn17_core::TaskId;
use sn17_generator::Probe;
use sn17_teams::decisions::stack_generator::schedule::poll_delay;
use sn17_teams::model::concurrency::{self, FAILURES_IN_A_ROW_MAX, THROTTLED_FOR};
use tokio::time::Instant;

use super::network::Network;
use super::shift::{Memory, Shift};
use crate::open_jobs::Room;

/// The longest time between two probes of a job, on a host that does not pay for them.
const FREE_PROBE_GAP_MAX: Duration = Duration::from_secs(2);
/// How often the miner looks whether a download has ended, which takes no request.
pub(super) const DOWNLOAD_CHECK_GAP: Duration = Duration::from_millis(200);

impl<N: Network> Shift<'_, N> {
    pub(super) fn is_concurrent(&self) -> bool {
        self.generator.concurrency() > 1
    }

    /// Whether an attempt ends while the service is still working.
    pub(super) fn is_stepwise(&self) -> bool {
        N::IS_STEPWISE || self.is_concurrent()
    }

    pub(crate) fn room(&self, memory: &Memory) -> Room {
        if !self.is_concurrent() {
            return Room { limit: 1, can_switch: false };
        }
        let configured = self.generator.concurrency().min(memory.submissions_left.unwrap_or(u32::MAX));
        let limit =
            concurrency::limit(configured, memory.jobs.throttled_to(), self.generator.failures_in_a_row());
        Room { limit, can_switch: true }
    }

    /// The time until the next probe of a job that began `age` ago.
    pub(super) fn probe_delay(age: Duration, retry_after: Duration) -> Duration {
        let usual = if N::IS_STEPWISE { poll_delay(age) } else { poll_delay(age).min(FREE_PROBE_GAP_MAX) };
        usual.max(retry_after)
    }

    pub(super) async fn probe_due_jobs(&self, memory: &mut Memory) {
        let due = memory.jobs.due_for_probe();
        let own_ids = Vec::from_iter(due.iter().map(|task| self.own_id(*task)));
        let probes = join_all(own_ids.iter().map(|own_id| self.generator.probe(own_id))).await;
        for (task, Probe { running_for, retry_after }) in due.into_iter().zip(probes) {
            match running_for {
                Some(age) => memory.jobs.probe_in(task, Self::probe_delay(age, retry_after)),
                None => memory.jobs.resume_in(task, retry_after),
            }
        }
        for task in self.downloading_tasks() {
            memory.jobs.resume_in(task, DOWNLOAD_CHECK_GAP);
        }
    }

    pub(crate) fn downloading_tasks(&self) -> Vec<TaskId> {
        self.task_ids(&self.generator.downloading_tasks(self.prefix))
    }

    /// Waits for `rest`, or until a running job needs an attempt.
    pub(crate) async fn watch_jobs(&self, memory: &mut Memory, rest: Duration) {
        let end = Instant::now() + rest;
        while !memory.jobs.has_resumable_job() && Instant::now() < end {
            let next_due = memory.jobs.next_running_due_in().map_or(end, |delay| Instant::now() + delay);
            tokio::time::sleep_until(next_due.min(end)).await;
            self.probe_due_jobs(memory).await;
        }
    }

    /// Lowers the concurrency after a response with status 429. Returns false if no other job is running, so that fewer jobs
    /// cannot help.
    pub(super) fn throttle(&self, task: TaskId, retry_after: Duration, memory: &mut Memory) -> bool {
        let accepted = memory.jobs.running_beside(task);
        if accepted == 0 || !self.is_concurrent() {
            return false;
        }
        if memory.throttle_logged.replace(accepted) != Some(accepted) {
            tracing::info!(
                "the service responds with status 429, so the concurrency is lowered to {accepted}"
            );
        }
        memory.jobs.throttle(accepted, THROTTLED_FOR.max(retry_after));
        true
    }

    pub(super) fn note_paid_failure(&self) {
        let failures = self.generator.failures_in_a_row();
        if self.generator.concurrency() == 1 || failures >= FAILURES_IN_A_ROW_MAX {
            return;
        }
        self.generator.set_failures_in_a_row(failures + 1);
        if failures + 1 == FAILURES_IN_A_ROW_MAX {
            tracing::warn!(
                "{FAILURES_IN_A_ROW_MAX} paid jobs in a row have failed; running one job at a time until one succeeds"
            );
        }
    }

    pub(super) fn note_usable_file(&self) {
        if self.generator.failures_in_a_row() > 0 {
            self.generator.set_failures_in_a_row(0);
        }
    }
}
