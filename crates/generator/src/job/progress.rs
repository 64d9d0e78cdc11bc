//! How far a job has come, as it is written to disk.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use reqwest::StatusCode;
use serde::{Deserialize, Serialize};
use sn17_teams::decisions::failure::Absence;
use sn17_teams::model::category::Category;
use sn17_teams::model::paid_job::JobState;
use sn17_wire::synapse::ProtocolTask;
use sn17_wire::v1::Warning;

use super::calls::Calls;
use crate::failure::Diagnosis;
use crate::placeholders::Values;
use crate::preset::Request;

/// The job for a task and seed.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub(super) struct Progress {
    pub(super) task: String,
    pub(super) seed: Option<u32>,
    #[serde(default = "running")]
    pub(super) state: JobState,
    /// The index of the next step.
    pub(super) step: usize,
    pub(super) saved: Values,
    /// Its calls that are counted and not sent yet.
    #[serde(default)]
    pub(super) reserved: Calls,
    /// Its paid calls that were sent and not refused.
    #[serde(default)]
    pub(super) sent: u32,
    /// Set while a job runs at the service.
    pub(super) cancel: Option<Request>,
    /// The URL of the result, if only the response to a paid request names it.
    #[serde(default)]
    pub(super) file_url: Option<String>,
    /// The number of paid jobs for this task that the service has reported as failed.
    #[serde(default)]
    pub(super) failed_jobs: u32,
    /// When the last of those jobs failed, and the service's message.
    #[serde(default)]
    pub(super) last_failure: Option<(SystemTime, String)>,
    /// When the last paid request was sent.
    #[serde(default)]
    pub(super) paid_at: Option<SystemTime>,
    /// How often the service has responded with status 422 or the step's `job_error` since it last returned the result.
    #[serde(default)]
    pub(super) result_rejections: u32,
    /// When the first of those responses arrived.
    #[serde(default)]
    pub(super) rejected_since: Option<SystemTime>,
    /// The latest signs in a row that the service no longer has the job.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) missing: Option<Missing>,
    /// The error of a download that has ended after its attempt, for the next attempt.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) failed_download: Option<FailedDownload>,
    /// The number of downloads that could not be parsed.
    #[serde(default)]
    pub(super) bad_downloads: u32,
    /// The prompt kind or the workflow. Only a delivery from the same pipeline shows that the service works for this job.
    #[serde(default)]
    pub(super) pipeline: String,
    /// Where those downloads are kept.
    #[serde(default)]
    pub(super) bad_files: BTreeSet<PathBuf>,
    #[serde(default)]
    pub(super) warnings: Vec<Warning>,
    /// A stored job may have these two fields in place of a state.
    #[serde(default, skip_serializing)]
    pub(super) is_sent: bool,
    #[serde(default, skip_serializing)]
    pub(super) is_released: bool,
}

#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub(super) struct Missing {
    pub(super) absence: Absence,
    pub(super) since: SystemTime,
    pub(super) count: u32,
}

/// A download's error, as the journal stores it.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(super) struct FailedDownload {
    message: String,
    category: String,
    status: Option<u16>,
}

const fn running() -> JobState {
    JobState::Running
}

impl Progress {
    pub(super) fn new(task: &ProtocolTask) -> Self {
        Self { task: task.id.clone(), seed: task.seed, ..Self::default() }
    }

    /// Derives the state of a job that was stored without one.
    pub(super) fn upgraded(self, has_result: bool) -> Self {
        let state = if self.is_released {
            JobState::Cancelling
        } else if has_result {
            JobState::Fetched
        } else if self.is_sent {
            JobState::Starting
        } else {
            self.state
        };
        Self { state, is_sent: false, is_released: false, ..self }
    }

    /// A task that waits in the queue after a failed job holds none of the day's calls.
    pub(super) fn needs_reservation(&self) -> bool {
        self.state == JobState::Reserved && self.reserved.count == 0
    }

    /// The time since the last paid request.
    pub(super) fn age(&self) -> Option<Duration> {
        self.paid_at?.elapsed().ok()
    }

    /// Whether the task's last paid job has failed, and no other job has been bought since.
    pub(super) fn awaits_retry(&self) -> bool {
        self.last_failure.as_ref().is_some_and(|(failed_at, _)| Some(*failed_at) >= self.paid_at)
    }

    /// Whether the service has been asked for anything that its task still waits for.
    pub(super) const fn is_open(&self) -> bool {
        matches!(self.state, JobState::Starting | JobState::Running | JobState::Fetched)
    }
}

impl FailedDownload {
    pub(super) fn of(error: &anyhow::Error) -> Self {
        let Diagnosis { category, status, .. } = Diagnosis::of(error);
        Self {
            message: format!("{error:#}"),
            category: category.code().to_owned(),
            status: status.map(|status| status.as_u16()),
        }
    }

    pub(super) fn into_error(self) -> anyhow::Error {
        let mut diagnosis = Diagnosis::new(self.message).in_category(Category::from_code(&self.category));
        diagnosis.status = self.status.and_then(|status| StatusCode::from_u16(status).ok());
        diagnosis.into()
    }
}
