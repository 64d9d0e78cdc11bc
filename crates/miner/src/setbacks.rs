//! How long a miner on demand pauses after its generator has failed.

use std::time::Duration;

use sn17_core::TaskId;
use tokio::time::Instant;

/// The first pause. It doubles with each setback in a row.
const PAUSE_FIRST: Duration = Duration::from_secs(1);
/// The longest one is short, so that a generator that is back is soon used.
const PAUSE_MAX: Duration = Duration::from_secs(8);
/// Each paid request without an answer costs a task and a call. From the second in a row, the pause is so long, and doubles.
const LOST_PAUSE_FIRST: Duration = Duration::from_secs(60);
const LOST_PAUSE_MAX: Duration = Duration::from_secs(900);
/// A job that is paid for is given up if it fails for so long although its service passes the check.
const JOB_PATIENCE: Duration = Duration::from_secs(900);

/// The setbacks since the generator's last object.
#[derive(Debug, Default)]
pub(crate) struct Setbacks {
    /// The cause of the pause, and its end.
    pause: Option<(String, Instant)>,
    /// The task that the generator has failed on, until the network is told.
    failed: Option<TaskId>,
    in_a_row: u32,
    lost_answers: u32,
    job_failing_since: Option<Instant>,
}

impl Setbacks {
    pub(crate) fn note_unavailable(&mut self, cause: String) {
        self.pause_for(cause, doubled(PAUSE_FIRST, self.in_a_row).min(PAUSE_MAX));
        self.in_a_row = self.in_a_row.saturating_add(1);
    }

    /// The network decides whether the task or the generator is to blame.
    pub(crate) fn note_failure(&mut self, cause: String, task: Option<TaskId>) {
        self.note_unavailable(cause);
        self.failed = task;
    }

    /// Returns whether the job is worth another try.
    pub(crate) fn note_failure_of_job(&mut self, cause: String) -> bool {
        if self.job_failing_since.get_or_insert_with(Instant::now).elapsed() >= JOB_PATIENCE {
            self.job_failing_since = None;
            return false;
        }
        self.note_unavailable(cause);
        true
    }

    /// The whole service is down, which is no fault of a job.
    pub(crate) const fn note_outage(&mut self) {
        self.job_failing_since = None;
    }

    pub(crate) fn note_lost_answer(&mut self, cause: String) {
        if let Some(doublings) = self.lost_answers.checked_sub(1) {
            self.pause_for(cause, doubled(LOST_PAUSE_FIRST, doublings).min(LOST_PAUSE_MAX));
        }
        self.lost_answers = self.lost_answers.saturating_add(1);
    }

    /// None once the pause is over, and the network knows of the failure.
    pub(crate) fn cause(&self) -> Option<String> {
        let is_due = self.time_left().is_some() || self.has_failed();
        self.pause.as_ref().filter(|_| is_due).map(|(cause, _)| cause.clone())
    }

    pub(crate) fn time_left(&self) -> Option<Duration> {
        let (_, until) = self.pause.as_ref()?;
        until.checked_duration_since(Instant::now()).filter(|left| !left.is_zero())
    }

    pub(crate) const fn has_failed(&self) -> bool {
        self.failed.is_some()
    }

    pub(crate) const fn take_failed(&mut self) -> Option<TaskId> {
        self.failed.take()
    }

    fn pause_for(&mut self, cause: String, time: Duration) {
        self.pause = Some((cause, Instant::now() + time));
    }
}

fn doubled(time: Duration, doublings: u32) -> Duration {
    time.saturating_mul(2_u32.saturating_pow(doublings))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pauses_secs<const N: usize>(note: impl Fn(&mut Setbacks, String)) -> [u64; N] {
        let mut setbacks = Setbacks::default();
        [(); N].map(|()| {
            note(&mut setbacks, String::new());
            setbacks.time_left().unwrap_or_default().as_secs()
        })
    }

    #[tokio::test(start_paused = true)]
    async fn pauses_double_up_to_their_limits() {
        assert_eq!(pauses_secs(Setbacks::note_unavailable), [1, 2, 4, 8, 8]);
        assert_eq!(pauses_secs(Setbacks::note_lost_answer), [0, 60, 120, 240, 480, 900, 900]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_paid_job_outlasts_any_outage_but_not_its_own_failures() {
        let mut setbacks = Setbacks::default();
        assert!(setbacks.note_failure_of_job(String::new()));
        tokio::time::advance(JOB_PATIENCE).await;
        setbacks.note_outage();
        assert!(setbacks.note_failure_of_job(String::new()));
        tokio::time::advance(JOB_PATIENCE).await;
        assert!(!setbacks.note_failure_of_job(String::new()));
    }
}
