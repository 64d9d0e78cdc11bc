//! An on-demand miner's pause after its generator has failed. `sn17_teams::decisions::retry` decides how long it lasts.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use sn17_core::TaskId;
use sn17_teams::decisions::failure::Failure;
use sn17_teams::decisions::retry::{Backoff, FailureStreak, UNUSABLE_FILES_MAX};
use sn17_teams::model::category::Category;
use sn17_teams::model::pause::Pause;
use sn17_wire::synapse::PromptKind;

use crate::moment::Moment;

/// A failed task returns to the queue only with a pause.
const REPEATED_PAUSE: Duration = Duration::from_secs(1);

/// The failures since the generator's last object.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Setbacks {
    pub(crate) streak: FailureStreak,
    since: Option<Moment>,
    /// When the streak last counted a paid job that has failed or was parked.
    #[serde(default)]
    last_paid_failure: Option<Moment>,
    #[serde(default)]
    last_failed_job: Option<Moment>,
    #[serde(default)]
    last_lost_response: Option<Moment>,
    /// The last pause, and its end.
    pause: Option<(Pause, Moment)>,
    /// Whether the network has yet to learn of the pause. Reporting a pause returns the miner's task to the queue.
    is_unreported: bool,
    /// The task that the generator has failed on, until the network is told.
    pub(crate) failed: Option<(TaskId, Failure)>,
    /// The control request that follows the pause.
    #[serde(skip)]
    pub(crate) control: Option<Control>,
}

/// A request that shows whether the generator works at all.
#[derive(Debug)]
pub(crate) struct Control {
    pub(crate) prompt_kind: PromptKind,
    /// The kind of the failed task. For a text whose image is already paid for, the control prompt is an image.
    pub(crate) task_kind: PromptKind,
    /// What the miner reports meanwhile.
    pub(crate) pause: Pause,
}

impl Setbacks {
    pub(crate) fn note(&mut self, task: TaskId, failure: Failure, pause: Pause) -> Backoff {
        let age = self.since.get_or_insert_with(Moment::now).elapsed();
        let backoff = self.streak.record(task, failure, age);
        if let Failure::JobFailed { .. } | Failure::JobGone = failure {
            self.last_paid_failure = Some(Moment::now());
            self.last_failed_job = self.last_paid_failure;
        }
        if failure == Failure::LostResponse {
            self.last_lost_response = Some(Moment::now());
        }
        self.pause_for(pause, backoff.delay);
        backoff
    }

    /// Forgets the failures. A job that was bought before a response was lost does not show that buying works again, so the lost
    /// responses and their pause then stay. A parked job may have any age.
    pub(crate) fn note_delivery(&mut self, running_since: Option<Moment>, was_parked: bool) {
        let before = std::mem::take(self);
        let may_be_older = if was_parked {
            before.last_lost_response.is_some()
        } else {
            before.precedes_lost_response(running_since)
        };
        if may_be_older {
            self.streak = before.streak.only_lost_responses();
            self.last_lost_response = before.last_lost_response;
            self.pause = before.pause;
        }
    }

    /// Like [`Self::note`]. Jobs that lose the response to their second call in one outage count once.
    pub(crate) fn note_given_up(
        &mut self,
        task: TaskId,
        failure: Failure,
        pause: Pause,
        running_since: Option<Moment>,
    ) {
        let is_same_outage = failure == Failure::LostResponse && self.precedes_lost_response(running_since);
        if !is_same_outage {
            self.note(task, failure, pause);
        }
    }

    /// Whether a job of this age was bought before the last counted job failed. Unlike the time at which a job was first seen
    /// running, the age outlasts parking, and fal's crashed jobs are parked before they count as failed.
    pub(crate) fn precedes_failed_job(&self, age: Option<Duration>) -> bool {
        self.last_failed_job.is_some_and(|failed| age > Some(failed.elapsed()))
    }

    /// Whether a job was already running when the last counted response was lost.
    fn precedes_lost_response(&self, running_since: Option<Moment>) -> bool {
        running_since.is_some_and(|since| Some(since) < self.last_lost_response)
    }

    pub(crate) fn note_parked_job(&mut self, pause: Pause) {
        let delay = self.streak.record_parked_job();
        self.last_paid_failure = Some(Moment::now());
        self.pause_for(pause, delay);
    }

    /// Whether a job was already running at the last paid failure. Jobs that fail together count as one failure, because their
    /// number says nothing about how long the trouble lasts.
    pub(crate) fn is_part_of_last_failure(&self, running_since: Option<Moment>) -> bool {
        running_since.is_some_and(|since| Some(since) < self.last_paid_failure)
    }

    /// Reports a failure with the next pull, without counting the failure.
    pub(crate) fn repeat(&mut self, task: TaskId, failure: Failure, pause: Pause) {
        self.failed = Some((task, failure));
        self.pause_for(pause, REPEATED_PAUSE);
    }

    /// The pause for the next pull's report.
    pub(crate) fn take_pause(&mut self) -> Option<Pause> {
        let is_due = std::mem::take(&mut self.is_unreported) || self.time_left().is_some();
        if is_due {
            return self.pause.as_ref().map(|(pause, _)| pause.clone());
        }
        self.streak.stops_paying().then(|| {
            let cause = format!(
                "the last {UNUSABLE_FILES_MAX} paid files were unusable, so nothing more is bought; correct the generator, and restart the miner"
            );
            pause_of(Category::UnusableOutput, cause)
        })
    }

    pub(crate) fn time_left(&self) -> Option<Duration> {
        let (_, until) = self.pause.as_ref()?;
        Some(until.remaining()).filter(|left| !left.is_zero())
    }

    /// Makes a pause that has just begun last for at least `delay`.
    pub(crate) fn prolong_pause(&mut self, delay: Duration) {
        if let Some((_, until)) = self.pause.as_mut().filter(|_| self.is_unreported) {
            *until = (*until).max(Moment::now() + delay);
        }
    }

    fn pause_for(&mut self, pause: Pause, delay: Duration) {
        if !delay.is_zero() {
            let until = Moment::now() + delay.max(self.time_left().unwrap_or_default());
            self.pause = Some((pause, until));
            self.is_unreported = true;
        }
    }
}

pub(crate) fn pause_of(category: Category, cause: String) -> Pause {
    Pause { cause, category: category.code().to_owned(), ..Pause::default() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_a_newer_job_ends_the_pause_after_lost_responses() {
        let earlier = Moment::now();
        tokio::time::advance(Duration::from_secs(1)).await;
        let mut setbacks = Setbacks::default();
        for task in [TaskId(1), TaskId(2)] {
            setbacks.note(task, Failure::LostResponse, Pause::default());
        }
        setbacks.note_delivery(Some(earlier), false);
        setbacks.note_delivery(None, true);
        assert!(setbacks.time_left().is_some());
        setbacks.note_delivery(Some(Moment::now()), false);
        assert_eq!(setbacks.time_left(), None);
    }

    #[tokio::test(start_paused = true)]
    async fn the_responses_that_one_outage_loses_count_once() {
        let earlier = Some(Moment::now());
        tokio::time::advance(Duration::from_secs(1)).await;
        let mut setbacks = Setbacks::default();
        for task in (1..=8).map(TaskId) {
            setbacks.note_given_up(task, Failure::LostResponse, Pause::default(), earlier);
        }
        assert_eq!(setbacks.time_left(), None);
        setbacks.note_given_up(TaskId(9), Failure::LostResponse, Pause::default(), None);
        assert!(setbacks.time_left().is_some());
    }

    #[tokio::test(start_paused = true)]
    async fn a_job_that_was_bought_after_a_failure_counts_again() {
        let mut setbacks = Setbacks::default();
        assert!(!setbacks.precedes_failed_job(Some(Duration::from_secs(100))));
        setbacks.note(TaskId(1), Failure::JobFailed { count: 1 }, Pause::default());
        tokio::time::advance(Duration::from_secs(10)).await;
        assert!(setbacks.precedes_failed_job(Some(Duration::from_secs(100))));
        assert!(!setbacks.precedes_failed_job(Some(Duration::from_secs(9))));
    }
}
