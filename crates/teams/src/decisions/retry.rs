//! How long an on-demand miner backs off after failures, and when it stops paying.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use sn17_core::TaskId;

use crate::decisions::failure::Failure;

/// The miner stops paying after this many unusable files in a row.
pub const UNUSABLE_FILES_MAX: u32 = 3;
/// After this many failed jobs a task is parked, and [`failed_job_delay`] limits what it can cost.
pub const FAILED_JOBS_MAX: u32 = 3;
/// New tasks wait once this many paid jobs in a row are parked.
const PARKED_IN_A_ROW_MAX: u32 = 3;
/// A server may respond with 503 to one prompt only. After this many attempts, the miner moves on to the next task.
const UNAVAILABLE_ATTEMPTS_MAX: u32 = 6;
const SECOND: Duration = Duration::from_secs(1);
const MINUTE: Duration = Duration::from_secs(60);
const FREE_BACKOFF_MAX: Duration = Duration::from_secs(120);
const PAID_BACKOFF_MAX: Duration = Duration::from_secs(3600);

/// A generator's failures since its last object.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct FailureStreak {
    free_failures: u32,
    /// The failures of each task since the last control request. Not stored, because only hosted generators store their
    /// streak, and they get no control requests.
    #[serde(skip)]
    by_task: BTreeMap<TaskId, u32>,
    unavailable: u32,
    bad_outputs: u32,
    lost_responses: u32,
    failed_jobs: u32,
    parked_jobs: u32,
    unusable_files: u32,
    has_passed_control: bool,
}

/// What follows from one failure.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Backoff {
    /// The time during which the miner takes no new task.
    pub delay: Duration,
    /// Whether the task may have caused the failure.
    pub suspects_task: bool,
    /// Whether only a control request can tell a bad task from a broken generator.
    pub needs_control: bool,
}

impl FailureStreak {
    /// Records a failure. `age` is the time since the first failure of the streak.
    pub fn record(&mut self, task: TaskId, failure: Failure, age: Duration) -> Backoff {
        match failure {
            Failure::Withdrawn | Failure::InvalidTask => Backoff::default(),
            Failure::NotStarted => Backoff { delay: self.next_free_delay(age), ..Backoff::default() },
            Failure::Unavailable => {
                self.unavailable += 1;
                let suspects_task = self.unavailable.is_multiple_of(UNAVAILABLE_ATTEMPTS_MAX);
                Backoff { delay: self.next_free_delay(age), suspects_task, needs_control: false }
            }
            Failure::Uncertain | Failure::Rejected | Failure::BadOutput => {
                let control_after =
                    if failure != Failure::Uncertain || self.has_passed_control { 2 } else { 4 };
                let failures = self.by_task.entry(task).or_default();
                *failures += 1;
                let needs_control = *failures >= control_after;
                let mut delay = self.next_free_delay(age);
                if failure == Failure::BadOutput {
                    // Each attempt is a whole generation, and a URL or a command may wrap a service that charges for it.
                    delay = delay.max(doubled(SECOND, self.bad_outputs).min(PAID_BACKOFF_MAX));
                    self.bad_outputs += 1;
                }
                Backoff { delay, suspects_task: true, needs_control }
            }
            Failure::LostResponse => {
                self.lost_responses += 1;
                Backoff { delay: paid_delay(self.lost_responses, 2), ..Backoff::default() }
            }
            // All failed jobs belong to one task, which is now parked. The next task need not wait.
            Failure::JobFailed { count } if count >= FAILED_JOBS_MAX && self.failed_jobs < count => {
                self.failed_jobs += 1;
                Backoff::default()
            }
            Failure::JobFailed { .. } => {
                self.failed_jobs += 1;
                let delay = paid_delay(self.failed_jobs, 2).max(5 * SECOND);
                Backoff { delay, suspects_task: true, needs_control: false }
            }
            Failure::JobGone => {
                self.failed_jobs += 1;
                Backoff { delay: paid_delay(self.failed_jobs, 2), ..Backoff::default() }
            }
            Failure::UnusableFile => {
                self.unusable_files += 1;
                Backoff::default()
            }
        }
    }

    /// Records that another paid job is parked. Returns the time during which the miner takes no new task.
    pub fn record_parked_job(&mut self) -> Duration {
        self.parked_jobs += 1;
        paid_delay(self.parked_jobs, PARKED_IN_A_ROW_MAX)
    }

    /// The streak after a delivery that does not show whether new requests get their responses.
    #[must_use]
    pub fn only_lost_responses(&self) -> Self {
        Self { lost_responses: self.lost_responses, ..Self::default() }
    }

    pub fn record_control(&mut self, has_passed: bool) {
        self.by_task.clear();
        self.has_passed_control = has_passed;
        if has_passed {
            self.free_failures = 0;
            self.bad_outputs = 0;
        }
    }

    pub const fn stops_paying(&self) -> bool {
        self.unusable_files >= UNUSABLE_FILES_MAX
    }

    /// The delay stays short during a short outage, so that the miner soon notices a recovery.
    fn next_free_delay(&mut self, age: Duration) -> Duration {
        let delay = doubled(SECOND, self.free_failures);
        self.free_failures = self.free_failures.saturating_add(1);
        delay.min((age / 10).clamp(8 * SECOND, FREE_BACKOFF_MAX))
    }
}

/// The time until the next retry of a job that was first parked `age` ago.
pub fn parked_delay(age: Duration) -> Duration {
    (age / 10).clamp(2 * SECOND, FREE_BACKOFF_MAX)
}

/// The time after a task's last failed job until another job is bought for the task, unless the service delivers for another
/// task first. Not every service refunds a failed job, so this allows only nine jobs in a week.
pub fn failed_job_delay(failed_jobs: u32) -> Duration {
    failed_jobs.checked_sub(FAILED_JOBS_MAX).map_or(Duration::ZERO, |beyond| doubled(2 * MINUTE, 2 * beyond))
}

/// No delay below `threshold` failures; then one minute, which doubles with each further failure.
fn paid_delay(failures: u32, threshold: u32) -> Duration {
    match failures.checked_sub(threshold) {
        Some(doublings) => doubled(MINUTE, doublings).min(PAID_BACKOFF_MAX),
        None => Duration::ZERO,
    }
}

fn doubled(time: Duration, doublings: u32) -> Duration {
    time.saturating_mul(2_u32.saturating_pow(doublings))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn backoffs<const N: usize>(failures: [Failure; N], age_secs: u64) -> [Backoff; N] {
        let mut streak = FailureStreak::default();
        failures.map(|failure| streak.record(TaskId(1), failure, Duration::from_secs(age_secs)))
    }

    fn delays<const N: usize>(failures: [Failure; N], age_secs: u64) -> [u64; N] {
        backoffs(failures, age_secs).map(|backoff| backoff.delay.as_secs())
    }

    #[test]
    fn delays_double_up_to_their_limits() {
        assert_eq!(delays([Failure::Uncertain; 5], 0), [1, 2, 4, 8, 8]);
        assert_eq!(delays([Failure::Uncertain; 8], 86_400), [1, 2, 4, 8, 16, 32, 64, 120]);
        assert_eq!(delays([Failure::LostResponse; 8], 0), [0, 60, 120, 240, 480, 960, 1920, 3600]);
    }

    #[test]
    fn failed_jobs_of_one_task_do_not_delay_the_next_task() {
        assert_eq!(delays([1, 2, 3].map(|count| Failure::JobFailed { count }), 0), [5, 60, 0]);
        assert_eq!(
            delays([1, 1, 2, 2, 3].map(|count| Failure::JobFailed { count }), 0),
            [5, 60, 120, 240, 480]
        );
    }

    #[test]
    fn a_task_costs_at_most_nine_failed_jobs_in_a_week() {
        let days_until_job = |job| (1..job).map(failed_job_delay).sum::<Duration>().as_secs() / 86_400;
        assert_eq!([9, 10].map(days_until_job), [1, 7]);
    }

    #[test]
    fn a_generator_whose_files_are_all_unusable_is_retried_once_an_hour() {
        assert_eq!(delays([Failure::BadOutput; 14], 0)[11..], [2048, 3600, 3600]);
    }

    #[test]
    fn a_control_request_follows_repeated_failures_of_one_task() {
        assert_eq!(backoffs([Failure::Rejected; 2], 0).map(|backoff| backoff.needs_control), [false, true]);
        let mut streak = FailureStreak::default();
        assert!((0..9).all(|id| !streak.record(TaskId(id), Failure::Rejected, Duration::ZERO).needs_control));
    }

    #[test]
    fn a_prompt_that_always_gets_503_does_not_block_the_queue() {
        let suspected = backoffs([Failure::Unavailable; 6], 0).map(|backoff| backoff.suspects_task);
        assert_eq!(suspected, [false, false, false, false, false, true]);
    }

    #[test]
    fn the_third_parked_job_in_a_row_delays_new_tasks() {
        let mut streak = FailureStreak::default();
        assert_eq!([(); 4].map(|()| streak.record_parked_job().as_secs()), [0, 0, 60, 120]);
    }
}
