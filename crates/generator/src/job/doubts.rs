//! Counts the responses that may mean that a paid job is lost, and ends the job once an outage no longer explains them.

use std::time::SystemTime;

use sn17_teams::decisions::failure::{Absence, Repeated, is_job_gone, is_result_error_final};
use sn17_teams::model::paid_job::JobState;

use super::attempt::{Attempt, paid_calls};
use super::progress::Missing;
use crate::failure::{Diagnosis, job_gone};
use crate::service::Reply;

impl Attempt<'_, '_> {
    /// Fails if a response shows that the job is gone. The refusal of a later stage's paid request can show that too.
    pub(super) fn check_presence(&mut self, reply: &Reply) -> anyhow::Result<()> {
        // A free step before the payment, such as the lookup of a model, does not ask for a job.
        let is_about_job = self.can_park() && paid_calls(&self.steps[..self.progress.step]) > 0;
        let has_started_stage = self.progress.state == JobState::Starting;
        if !is_about_job || has_started_stage {
            return Ok(());
        }
        let Some(absence) = self.service.absence(reply) else {
            self.note_presence();
            return Ok(());
        };
        if !self.is_gone_after(absence) {
            return Ok(());
        }
        let cause = match self.service.check_status(reply) {
            Ok(()) => self.service.failure("reports that the result is deleted"),
            Err(error) => error,
        };
        Err(job_gone(cause))
    }

    /// Notes that the service knows the job, which says nothing about the job's file.
    pub(super) fn note_presence(&mut self) {
        if self.progress.missing.take_if(|missing| missing.absence != Absence::FileNotFound).is_some() {
            self.save();
        }
    }

    /// Classifies the error of a download.
    pub(super) fn download_failed(&mut self, error: anyhow::Error) -> anyhow::Error {
        // Object stores respond to an expired signature with 400 or 403.
        let status = Diagnosis::of(&error).status.map(|status| status.as_u16());
        if matches!(status, Some(400 | 403 | 404 | 410)) { self.file_is_missing(error) } else { error }
    }

    /// Classifies the error of an ended job that has no file.
    pub(super) fn file_is_missing(&mut self, error: anyhow::Error) -> anyhow::Error {
        if self.can_park() && self.is_gone_after(Absence::FileNotFound) { job_gone(error) } else { error }
    }

    /// Counts an error that has come in place of an ended job's result. Returns whether the job counts as failed.
    pub(super) fn has_failed_after(&mut self, error: &Reply) -> bool {
        let job = &mut self.progress;
        let since = job.rejected_since.filter(|_| job.result_rejections > 0).unwrap_or_else(SystemTime::now);
        job.rejected_since = Some(since);
        job.result_rejections += 1;
        self.save();
        let errors =
            Repeated { count: self.progress.result_rejections, lasted: since.elapsed().unwrap_or_default() };
        let works_for_others =
            self.journal.and_then(|journal| journal.last_delivery(&self.progress)) > Some(since);
        let has_failed = is_result_error_final(errors, error.status.is_server_error(), works_for_others);
        if has_failed {
            self.write_off();
        }
        has_failed
    }

    /// Counts a sign of the job's absence. Returns whether the job counts as gone.
    fn is_gone_after(&mut self, absence: Absence) -> bool {
        let earlier = self.progress.missing.filter(|missing| missing.absence == absence);
        let since = earlier.map_or_else(SystemTime::now, |missing| missing.since);
        let count = earlier.map_or(0, |missing| missing.count).saturating_add(1);
        self.progress.missing = Some(Missing { absence, since, count });
        let responses = Repeated { count, lasted: since.elapsed().unwrap_or_default() };
        // A stored job may lack the time of its payment.
        let is_gone = is_job_gone(absence, responses, self.progress.age().unwrap_or(responses.lasted));
        if is_gone {
            // If the job reappears, a retry wants its result.
            self.progress.cancel = None;
        }
        if is_gone && absence != Absence::Stated {
            self.write_off();
        }
        self.save();
        is_gone
    }

    fn write_off(&self) {
        if let Some((journal, request)) = self.journal.zip(self.order.request.as_deref()) {
            journal.write_off(request, &self.progress);
        }
    }
}
