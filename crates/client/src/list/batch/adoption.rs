//! Takes over the files and tasks that belong to no batch, because they were made without one or their batch was deleted.

use std::collections::BTreeSet;

use anyhow::Context as _;
use sn17_teams::model::batch::api::{ListRow, RowSubmission, SubmitRequest};
use sn17_teams::model::id::BatchId;

use crate::list::item::State;
use crate::list::journal::Job;
use crate::list::run::ListRun;
use crate::list::source::list_tag;
use crate::wording::counted;

/// Maximum number of a missing batch's tasks that are looked up, in case the first tasks have been deleted too.
const PROBED_TASKS_MAX: usize = 8;

impl ListRun<'_> {
    /// Lets the rows of a later batch take over these jobs' files, instead of saving numbered files beside them.
    pub(in crate::list) async fn release_jobs_of_deleted_batches(&mut self) -> anyhow::Result<()> {
        let batches: BTreeSet<BatchId> = self.rowless.iter().filter_map(batch_of).collect();
        for batch in batches {
            if self.api.has_batch(batch).await? {
                self.known_batches.insert(batch);
            } else if self.is_deleted(batch).await? {
                for job in self.rowless.iter_mut().filter(|job| batch_of(job) == Some(batch)) {
                    job.asset = None;
                }
            }
        }
        Ok(())
    }

    /// The batch of another network or team is not found either, but then neither are the batch's tasks.
    async fn is_deleted(&self, batch: BatchId) -> anyhow::Result<bool> {
        let jobs = self.rowless.iter().filter(|job| batch_of(job) == Some(batch));
        for object in jobs.filter_map(|job| job.object.as_ref()).take(PROBED_TASKS_MAX) {
            if self.api.task_if_any(&object.task).await?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Keeps a row out of the batch if its task has a check box or a bullet in the prompt. The batch cannot adopt that task, and
    /// would replace the row's file. Returns the places of those rows.
    pub(super) async fn review_marked_lines(&mut self) -> anyhow::Result<Vec<usize>> {
        let mut kept_out = Vec::new();
        for place in self.places(&State::ToMake) {
            let item = &self.items[place];
            if item.job.fingerprint != item.wish.fingerprint {
                self.review_job(place).await?;
                kept_out.extend((self.items[place].state != State::ToMake).then_some(place));
            }
        }
        Ok(kept_out)
    }

    pub(in crate::list) fn keep_unscaled_files(&mut self) {
        let mut unscaled = 0;
        for item in &mut self.items {
            unscaled += usize::from(item.keep_unscaled_files(self.format));
        }
        if unscaled > 0 {
            self.notes.push(format!(
                "an earlier release has saved {} without the list's mesh settings; delete a file to export it with those \
                 settings",
                counted(unscaled, "row")
            ));
        }
    }

    /// Adds the row's replaced tasks to its asset. Without these versions, an old copy of the list would look like a correction,
    /// and would be paid for again.
    ///
    /// Must precede the row's own submission, so that the row's own version is the latest. Never creates a task.
    pub(super) async fn adopt_earlier_versions(&mut self, place: usize) -> anyhow::Result<()> {
        let item = &self.items[place];
        // An existing asset may already have later versions, which an adopted task would replace.
        let link = item.link.as_ref().filter(|link| link.body.is_none());
        let Some(planned) = link.and_then(|link| link.submission.clone()) else { return Ok(()) };
        let tag = list_tag(&self.name);
        let is_earlier = |job: &Job| {
            let is_same_row = job.labels.name.is_some() && job.labels.name == item.wish.labels.name;
            let is_unadopted = job.asset.is_none() && !job.is_adopted && !job.has_failed;
            is_same_row && is_unadopted && job.fingerprint != item.wish.fingerprint && job.is_of_list(&tag)
        };
        let mut earlier: Vec<usize> =
            (0..self.rowless.len()).filter(|index| is_earlier(&self.rowless[*index])).collect();
        // An id begins with its task's time.
        earlier.sort_by_key(|index| self.rowless[*index].task.clone());
        for index in earlier {
            if self.adopt(&self.rowless[index], &planned).await? {
                self.rowless[index].is_adopted = true;
                self.rowless[index].write(&self.folder)?;
                // The row now edits an asset, although its plan has shown a new asset.
                let submission = self.items[place].link.as_mut().and_then(|link| link.submission.as_mut());
                submission.into_iter().for_each(|submission| submission.edits = None);
            }
        }
        Ok(())
    }

    /// Returns false if the task is gone. Also skips an image, because the journal does not have the image's SHA-256 hash.
    async fn adopt(&self, job: &Job, planned: &RowSubmission) -> anyhow::Result<bool> {
        let Some(id) = &job.task else { return Ok(false) };
        let Some(prompt) = self.api.task_if_any(id).await?.and_then(|task| task.prompt) else {
            return Ok(false);
        };
        let (seed, generators) = settings_in(&job.fingerprint);
        let row = ListRow {
            line: planned.row.line,
            name: planned.row.name.clone(),
            file: planned.row.file.clone(),
            prompt: Some(prompt),
            seed,
            generators,
            task: Some(id.clone()),
            ..ListRow::default()
        };
        let batch = self.batch.as_ref().context("the list has no batch")?;
        let rows = vec![RowSubmission::new(planned.asset, 0, false, row)];
        let request =
            SubmitRequest { run: batch.run, defaults: batch.request.defaults.clone(), rows, limit: None };
        let batch_id = self.batch_id().context("the list has no batch")?;
        let response = self.api.submit_rows(batch_id, &request).await?;
        Ok(response.rows.iter().any(|outcome| outcome.asset.is_some()))
    }
}

pub(super) fn batch_of(job: &Job) -> Option<BatchId> {
    job.asset?.batch
}

/// The row's own seed and generators, which follow the hash in a fingerprint.
fn settings_in(fingerprint: &str) -> (Option<i64>, Vec<String>) {
    let mut parts = fingerprint.splitn(3, ' ').skip(1);
    let seed = parts.next().and_then(|seed| seed.parse::<i64>().ok()).filter(|seed| *seed != -1);
    let names = parts.next().unwrap_or_default().split(',').filter(|name| !name.is_empty());
    (seed, names.map(str::to_owned).collect())
}
