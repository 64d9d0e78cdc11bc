//! What happens to a job's file once it has been downloaded.

use sn17_teams::decisions::failure::{downloads_max, is_error_page};
use sn17_teams::model::category::Category;
use sn17_wire::synapse::ProtocolTask;

use super::Job;
use crate::failure::{Diagnosis, unusable_file};
use crate::kept;
use crate::order::Order;
use crate::placeholders::plain;
use crate::preset::Step;

impl Job {
    /// Keeps a paid file that cannot be parsed. On demand the file is downloaded again a few times before the task ends.
    pub(crate) fn reject_file(
        &self,
        task: &ProtocolTask,
        file: &[u8],
        order: &Order<'_>,
        error: anyhow::Error,
    ) -> anyhow::Error {
        let Some((journal, mut job)) = self.stored(task).filter(|_| self.is_paid()) else { return error };
        job.bad_downloads = job.bad_downloads.saturating_add(1);
        let last_steps = self.steps.lists().map(<[Step]>::last);
        let can_download = job.file_url.is_some() || last_steps.into_iter().flatten().all(|step| !step.paid);
        let retries = can_download && job.bad_downloads < downloads_max(file);
        if order.is_on_demand() && retries && is_error_page(file) {
            journal.discard_result(&job);
            return error;
        }
        let stored = journal.keep_for_operator(&job, file);
        let id = job.saved.0.get("id").map(|id| format!(" (job {})", self.service.quote(plain(id))));
        let message = format!("{error:#}{}; {}", id.unwrap_or_default(), kept::location(&stored));
        // The journal has the only copy of a file that could not be kept, so that job stays open.
        if !order.is_on_demand() || stored.is_ok() && !retries {
            return unusable_file(message);
        }
        if let Ok(path) = stored {
            job.bad_files.insert(path);
            journal.discard_result(&job);
        }
        Diagnosis::new(message).in_category(Category::UnusableOutput).into()
    }

    /// Records the delivery of a file that could be parsed, and removes the copies of earlier bad downloads.
    pub(crate) fn accept_file(&self, task: &ProtocolTask) {
        let Some((journal, job)) = self.stored(task) else { return };
        journal.note_delivery(&job);
        journal.forget_written_off(&job);
        for path in job.bad_files {
            // The operator may have removed the copy already.
            journal.folder.storage.remove(&path);
        }
    }

    pub(crate) fn keep_fetched_file(&self, task_id: &str) -> Vec<String> {
        let Some(journal) = self.journal.as_ref().filter(|_| !self.is_intermediate) else {
            return Vec::new();
        };
        let entries = journal.entries().into_iter().filter(|entry| entry.job.task == task_id);
        entries
            .filter_map(|entry| journal.rescue_result(&entry.job))
            .map(|stored| kept::location(&stored))
            .collect()
    }
}
