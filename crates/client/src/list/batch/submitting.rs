//! Sends the planned rows to their batch, a few in each request.

use std::collections::BTreeMap;

use anyhow::Context as _;
use sn17_program::terminal::printable;
use sn17_teams::decisions::asset::changes::AssetChange;
use sn17_teams::model::batch::api::{RowSubmission, SUBMITTED_ROWS_MAX, SubmitRequest};
use sn17_teams::model::batch::receipt::Receipt;
use sn17_teams::model::batch::responses::{AssetBody, RowAction, RowOutcome};
use sn17_wire::v1::Problem;

use crate::api::error::CallError;
use crate::list::item::{Item, State};
use crate::list::receipts::LastRun;
use crate::list::run::ListRun;
use crate::picture::frame_of;

/// Maximum size of the images in one request. Lambda accepts 6 MB. A larger image is sent alone.
const IMAGE_BYTES_MAX: usize = 4_000_000;
/// What an image URL counts for. The server downloads each image during the request, so a request has at most five URLs.
const URL_WEIGHT_BYTES: usize = IMAGE_BYTES_MAX / 5;

/// The rows of the next request.
#[derive(Default)]
struct Chunk {
    places: Vec<usize>,
    rows: Vec<RowSubmission>,
    bytes: usize,
}

impl Chunk {
    const fn has_room_for(&self, bytes: usize) -> bool {
        self.rows.is_empty()
            || (self.rows.len() < SUBMITTED_ROWS_MAX && self.bytes + bytes <= IMAGE_BYTES_MAX)
    }
}

fn weight_of(submission: &RowSubmission) -> usize {
    let bytes = submission.row.image.as_ref().map_or(0, String::len);
    let is_url = bytes > 0 && submission.row.image_sha256.is_none();
    if is_url && submission.may_generate { URL_WEIGHT_BYTES } else { bytes }
}

impl ListRun<'_> {
    pub(in crate::list) async fn submit_rows(&mut self) -> anyhow::Result<()> {
        self.open_batch().await?;
        for place in 0..self.items.len() {
            self.adopt_earlier_versions(place).await?;
            self.recover_unanswered(place).await?;
            self.remember(place)?;
        }
        let to_make = self.places(&State::ToMake);
        let outcome = Box::pin(self.send_all()).await;
        let is_accepted = |place: &&usize| self.items[**place].state == State::Open;
        self.tell_accepted(to_make.iter().filter(is_accepted).count());
        outcome
    }

    /// Dropped rows go after the rows that may take over their tasks, and before the generators get new work.
    async fn send_all(&mut self) -> anyhow::Result<()> {
        let pending = (0..self.items.len()).filter(|place| self.items[*place].awaits_submission());
        let (mut ordering, free): (Vec<usize>, _) =
            pending.partition(|place| self.items[*place].state == State::ToMake);
        self.send_chunks(free).await?;
        self.remove_dropped_rows().await?;
        self.write_receipts()?;
        // If a quota ends the submission early, the rows that have failed before are the ones left out.
        ordering.sort_by_key(|place| self.items[*place].job.has_failed);
        self.send_chunks(ordering).await
    }

    async fn remove_dropped_rows(&mut self) -> anyhow::Result<()> {
        let Some(batch) = &mut self.batch else { return Ok(()) };
        // Generators take the first rows first.
        while let Some(row) = batch.dropped.first() {
            let removal = AssetChange { removed: Some(true), ..AssetChange::default() };
            self.api.change_asset(row.asset, &removal).await?;
            batch.dropped.remove(0);
        }
        Ok(())
    }

    /// Records the rows that the network has accepted. The other rows keep their earlier receipts.
    fn write_receipts(&mut self) -> anyhow::Result<()> {
        let (Some(id), Some(batch)) = (self.batch_id(), &self.batch) else { return Ok(()) };
        // A download has no plan, and so no receipts. The next run finds the dropped rows by their receipts.
        if !batch.request.binding || !batch.dropped.is_empty() {
            return Ok(());
        }
        let last =
            self.receipts.last_run.iter().filter(|last| last.batch == id).flat_map(|last| &last.receipts);
        let earlier: BTreeMap<u64, &Receipt> = last.map(|receipt| (receipt.asset, receipt)).collect();
        let mut receipts = Vec::new();
        for link in self.items.iter().filter_map(|item| item.link.as_ref()) {
            let accepted = link.receipt.as_ref().filter(|_| !link.is_pending());
            receipts.extend(accepted.or_else(|| earlier.get(&link.id.key).copied()).cloned());
        }
        receipts.extend(batch.kept_receipts.iter().cloned());
        self.receipts.write(&self.folder, LastRun { batch: id, receipts })
    }

    /// A killed run may have created the row's task outside a batch. Its idempotency key finds that task.
    async fn recover_unanswered(&mut self, place: usize) -> anyhow::Result<()> {
        let item = &self.items[place];
        if item.job.unanswered.is_none() || item.state != State::ToMake || self.pace.hold.is_some() {
            return Ok(());
        }
        self.order_row(place).await?;
        let item = &mut self.items[place];
        let Some(link) = &mut item.link else {
            return Ok(());
        };
        if item.state.has_ended() {
            link.submission = None;
        } else if let Some(submission) = &mut link.submission {
            submission.row.task.clone_from(&item.job.task);
            item.state = State::ToMake;
        }
        Ok(())
    }

    async fn send_chunks(&mut self, places: Vec<usize>) -> anyhow::Result<()> {
        let mut chunk = Chunk::default();
        for place in places {
            if self.is_held(place) {
                break;
            }
            let Some(submission) = self.prepare(place) else {
                continue;
            };
            let bytes = weight_of(&submission);
            if !chunk.has_room_for(bytes) {
                self.send(std::mem::take(&mut chunk)).await?;
            }
            if !self.is_held(place) {
                chunk.places.push(place);
                chunk.rows.push(submission);
                chunk.bytes += bytes;
            }
        }
        self.send(chunk).await
    }

    fn is_held(&self, place: usize) -> bool {
        self.pace.hold.is_some() && self.items[place].state == State::ToMake
    }

    /// The row as it is sent. Fails the row if its image cannot be read.
    fn prepare(&mut self, place: usize) -> Option<RowSubmission> {
        let item = &mut self.items[place];
        let mut submission = item.link.as_ref()?.submission.clone()?;
        let upload =
            item.wish.image.as_ref().filter(|_| submission.may_generate && submission.row.image.is_none());
        match upload.map(|image| image.field(frame_of(Some(&self.account)))).transpose() {
            Ok(Some((image, scaled))) => {
                submission.row.image = Some(image);
                item.job.warnings.request = Vec::from_iter(scaled);
            }
            Ok(None) if submission.may_generate => item.job.warnings.request.clear(),
            Ok(None) => {}
            Err(error) => {
                self.reject(place, sn17_program::failure::describe(&error));
                return None;
            }
        }
        Some(submission)
    }

    async fn send(&mut self, Chunk { places, rows, .. }: Chunk) -> anyhow::Result<()> {
        if rows.is_empty() {
            return Ok(());
        }
        let batch = self.batch.as_ref().context("the list has no batch")?;
        let id = self.batch_id().context("the list has no batch")?;
        let request = SubmitRequest {
            run: batch.run,
            defaults: batch.request.defaults.clone(),
            rows,
            limit: batch.limit,
        };
        // If the batch was cancelled, the next poll of the batch says by whom.
        let response = match self.api.submit_rows(id, &request).await {
            Err(error)
                if places.len() == 1
                    && CallError::of(&error).is_some_and(|call| call.status == Some(413)) =>
            {
                self.reject(places[0], sn17_program::failure::describe(&error));
                return Ok(());
            }
            response => response?,
        };
        anyhow::ensure!(
            response.rows.len() == places.len(),
            "the network's response does not match the rows"
        );
        let mut outcome = Ok(());
        for (place, RowOutcome { asset, problem, .. }) in places.into_iter().zip(response.rows) {
            match (asset, problem) {
                (Some(asset), _) => self.accept(place, asset)?,
                (None, Some(problem)) => {
                    outcome = outcome.and(self.handle(place, problem, response.retry_after_secs));
                }
                (None, None) => self.reject(place, "the network gives no reason".to_owned()),
            }
        }
        self.write_receipts()?;
        outcome
    }

    fn accept(&mut self, place: usize, asset: AssetBody) -> anyhow::Result<()> {
        let item = &mut self.items[place];
        let Some(link) = &mut item.link else {
            return Ok(());
        };
        let Some(submission) = link.submission.take() else {
            return Ok(());
        };
        if submission.may_generate || link.version.is_none() {
            link.version = asset.versions.last().map(|version| version.number);
        }
        if item.state == State::ToMake {
            item.state = State::Open;
            self.pace.note_accepted();
        }
        self.update_asset(place, asset);
        self.remember(place)
    }

    /// Returns an error if the row stays to be sent again, and no hold is the cause.
    fn handle(
        &mut self,
        place: usize,
        problem: Problem,
        retry_after_secs: Option<u64>,
    ) -> anyhow::Result<()> {
        let status = problem.status;
        let may_pass = status == 429 || status >= 500;
        let retry_secs = may_pass.then_some(retry_after_secs.unwrap_or(0));
        let error = CallError { words: problem.detail, status: Some(status), kind: problem.kind, retry_secs };
        if self.pace.hold_back_after(&error) {
            return Ok(());
        }
        if may_pass {
            return Err(error.into());
        }
        self.reject(place, error.to_string());
        Ok(())
    }

    fn reject(&mut self, place: usize, reason: String) {
        let item = &mut self.items[place];
        let Some(link) = &mut item.link else { return };
        let changes_object = link.submission.take().is_some_and(|submission| submission.row.task.is_some());
        link.receipt = None;
        if item.state == State::ToMake || link.body.is_none() || changes_object {
            // The row's new prompt has no version, so the asset's progress is not the row's progress.
            link.version = None;
            link.action = Some(RowAction::Invalid);
            self.settle(place, State::Failed(reason));
        } else {
            eprintln!("row {} keeps its name, tags and settings: {}", item.line, printable(&reason));
        }
    }

    /// Notes in the journal which asset has the row, so that a later run recognises the row's files.
    fn remember(&mut self, place: usize) -> anyhow::Result<()> {
        let item = &mut self.items[place];
        if note_asset(item) { item.job.write(&self.folder) } else { Ok(()) }
    }
}

/// Returns whether the job has changed.
fn note_asset(Item { link, job, wish, .. }: &mut Item) -> bool {
    let Some(link) = link.as_ref().filter(|link| !link.is_pending()) else {
        return false;
    };
    let Some(asset) = &link.body else {
        return false;
    };
    // A download has no row to note, but may have adopted a file that needs no saving.
    if link.action.is_none() && job.asset.is_none() && job.object.is_some() {
        job.asset = Some(link.id);
        return true;
    }
    let Some(version) = link.version.and_then(|number| asset.version(number)) else {
        return false;
    };
    let is_same_asset = job.asset == Some(link.id);
    let is_same_task = job.task.as_ref() == Some(&version.task);
    // The list with the prompts must still recognise its job after a list of settings.
    let keeps_row = !wish.has_content() && !job.fingerprint.is_empty() && is_same_asset;
    let is_same_row = job.fingerprint == wish.fingerprint && job.labels == wish.labels;
    if is_same_asset && is_same_task && (is_same_row || keeps_row) {
        return false;
    }
    job.asset = Some(link.id);
    job.has_failed &= is_same_task;
    job.task = Some(version.task.clone());
    job.unanswered = None;
    if !keeps_row {
        job.fingerprint.clone_from(&wish.fingerprint);
        job.labels.clone_from(&wish.labels);
    }
    for file in &mut job.files {
        file.version = link.version_with(&file.task).map(|version| version.number).or(file.version);
    }
    true
}

#[cfg(test)]
mod tests {
    use sn17_teams::model::batch::api::ListRow;
    use sn17_teams::model::id::AssetId;

    use super::*;

    fn chunk_of(rows: usize, bytes: usize) -> Chunk {
        let asset = AssetId { batch: None, key: 1 };
        let row = RowSubmission::new(asset, 0, true, ListRow::default());
        Chunk { places: Vec::new(), rows: vec![row; rows], bytes }
    }

    #[test]
    fn a_request_is_limited_in_rows_and_bytes_but_takes_any_single_image() {
        assert!(chunk_of(SUBMITTED_ROWS_MAX - 1, 0).has_room_for(0));
        assert!(!chunk_of(SUBMITTED_ROWS_MAX, 0).has_room_for(0));
        assert!(chunk_of(1, 1).has_room_for(IMAGE_BYTES_MAX - 1));
        assert!(!chunk_of(1, 1).has_room_for(IMAGE_BYTES_MAX));
        assert!(chunk_of(0, 0).has_room_for(IMAGE_BYTES_MAX + 1));
    }
}
