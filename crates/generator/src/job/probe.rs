//! Asks a service whether a job is still running. A probe needs only the journal, so the miner need not hold the job's task.

use std::time::Duration;

use serde_json::json;
use sn17_teams::model::paid_job::JobState;

use super::Job;
use super::progress::Progress;
use super::responses::is_running;
use super::run::filled;
use crate::placeholders::{Values, names_in};
use crate::preset::Step;
use crate::service::Reply;

/// No heartbeat accompanies a probe. The attempt that follows a probe's timeout waits longer.
const PROBE_TIMEOUT: Duration = Duration::from_secs(5);

/// What a service says of a job.
#[derive(Clone, Copy, Debug, Default)]
pub struct Probe {
    /// The job's age. `None` if only an attempt can tell what follows, as after the job's end or any error.
    pub running_for: Option<Duration>,
    pub retry_after: Duration,
}

impl Job {
    /// `None` if the task has no job here that is waiting in a poll step.
    pub(crate) async fn probe(&self, task_id: &str) -> Option<Probe> {
        let mut jobs = self.journal.as_ref()?.entries().into_iter().map(|entry| entry.job);
        let job = jobs.find(|job| job.task == task_id && job.state == JobState::Running)?;
        let age = job.age().filter(|age| *age < self.timeout)?;
        let step = self.next_step(&job).filter(|step| step.repeat_while.is_some())?;
        let Some(reply) = self.send_poll(step, &job, PROBE_TIMEOUT).await else {
            return Some(Probe::default());
        };
        let is_still_running = reply.status.is_success() && is_running(step, &reply);
        Some(Probe { running_for: is_still_running.then_some(age), retry_after: reply.retry_after })
    }

    /// Whether the task's job has been started, and no remaining step sends an image.
    pub(crate) fn has_sent_images(&self, task_id: &str) -> bool {
        let mut jobs = self.journal.iter().flat_map(super::Journal::entries).map(|entry| entry.job);
        let Some(job) = jobs.find(|job| job.task == task_id && job.is_open()) else { return false };
        let remaining = self.steps_of(&job).and_then(|steps| steps.get(job.step..));
        let has_values = |step: &Step| step.upload.is_none() && can_fill(step, &self.values_of(&job));
        job.step > 0 && remaining.is_some_and(|steps| steps.iter().all(|step| !step.paid && has_values(step)))
    }

    pub(super) fn next_step(&self, job: &Progress) -> Option<&Step> {
        self.steps_of(job)?.get(job.step)
    }

    /// `None` for a ComfyUI workflow, and for a stored job that does not name its pipeline.
    fn steps_of(&self, job: &Progress) -> Option<&[Step]> {
        match job.pipeline.as_str() {
            "text" => Some(&self.steps.text),
            "views" if !self.steps.views.is_empty() => Some(&self.steps.views),
            "image" | "views" => Some(&self.steps.picture),
            _ => None,
        }
    }

    fn values_of(&self, job: &Progress) -> Values {
        Values(self.constants.0.clone().into_iter().chain(job.saved.0.clone()).collect())
    }

    pub(super) async fn send_poll(&self, step: &Step, job: &Progress, timeout: Duration) -> Option<Reply> {
        let values = Some(self.values_of(job)).filter(|values| can_fill(step, values))?;
        let mut request = self.service.request(&filled(&step.request, &values)).ok()?;
        if let Some(body) = &step.json {
            request = request.json(&values.fill(body));
        }
        self.service.send(request.timeout(timeout)).await.ok()
    }
}

/// False if the step's request has a placeholder of the task, such as the prompt.
fn can_fill(step: &Step, values: &Values) -> bool {
    names_in(&json!([step.request.address, step.json])).all(|name| values.0.contains_key(name))
}
