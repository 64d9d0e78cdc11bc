//! Copies open jobs between the journals of two hosts, so that a move pays for nothing twice.

use std::collections::BTreeSet;

use sn17_teams::model::paid_job::JobState;

use super::Job;
use super::calls::Calls;
use super::journal::Journal;
use super::progress::Progress;
use crate::storage::StateFolder;

/// A miner, as its journals know it.
#[derive(Clone, Copy, Debug)]
pub struct JobOwner<'a> {
    pub folder: &'a StateFolder,
    /// The start of the IDs of its tasks.
    pub prefix: &'a str,
}

impl Job {
    pub(crate) fn stages(&self, prefix: &str) -> Vec<String> {
        self.journal.iter().flat_map(|journal| open_jobs(journal, prefix)).map(|job| stage_of(&job)).collect()
    }

    pub(crate) fn copy_jobs(
        &self,
        from: JobOwner<'_>,
        to: JobOwner<'_>,
        replaces: bool,
    ) -> anyhow::Result<()> {
        let Some(own) = &self.journal else { return Ok(()) };
        let name = own.folder.path.file_name().unwrap_or_default();
        let source = Journal::open(from.folder.subfolder(name), own.calls_per_day)?;
        let target = Journal::open(to.folder.subfolder(name), own.calls_per_day)?;
        let mut copied = Vec::new();
        for job in open_jobs(&source, from.prefix) {
            let task = job.task.replacen(from.prefix, to.prefix, 1);
            // The kept files and the reservation belong to the other host.
            let copy =
                Progress { task, bad_files: BTreeSet::new(), reserved: Calls::default(), ..job.clone() };
            let existing = target.load(&copy)?;
            if existing.is_none_or(|existing| replaces && stage_of(&existing) != stage_of(&copy)) {
                let result = (job.state == JobState::Fetched).then(|| source.result(&job).ok()).flatten();
                target.forget(&copy);
                target.import(&copy, result.as_deref())?;
            }
            copied.push(copy.task);
        }
        for entry in target.entries().iter().filter(|_| replaces) {
            if entry.job.task.starts_with(to.prefix) && !copied.contains(&entry.job.task) {
                target.forget(&entry.job);
            }
        }
        Ok(())
    }
}

fn open_jobs(journal: &Journal, prefix: &str) -> Vec<Progress> {
    let jobs = journal.entries().into_iter().map(|entry| entry.job);
    jobs.filter(|job| job.task.starts_with(prefix) && job.is_open()).collect()
}

fn stage_of(job: &Progress) -> String {
    format!("{} {:?} {} {}", job.task, job.state, job.step, job.sent)
}
