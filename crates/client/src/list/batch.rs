//! Runs a list as a batch on the network, which knows what the team has ordered and paid for.

mod adoption;
mod announcement;
mod following;
mod oversized;
mod planning;
mod progress;
mod question;
mod submitting;

use std::collections::BTreeMap;
use std::path::Path;

use sn17_teams::model::batch::responses::{AssetBody, BatchSummary};
use sn17_teams::model::id::BatchId;

use super::batch_state::{AssetLink, Batch};
use super::item::{Item, inherit_files};
use super::run::{ListRun, Settings};
use super::source::list_tag;
use crate::api::Api;
use crate::saved::Saved;

impl<'a> ListRun<'a> {
    /// A run that saves a batch's current versions without the list. Such a run never creates a task.
    pub(crate) async fn of_batch(
        api: &'a Api,
        summary: BatchSummary,
        out: &Path,
        format: Saved,
        settings: Settings,
    ) -> anyhow::Result<Self> {
        let mut run = Self::open(api, summary.name.clone(), out, format, settings).await?;
        for asset in api.assets(summary.id, 0).await? {
            if asset.removed {
                run.note_removed(&asset);
            } else {
                let mut item = Item::of_asset(&asset, &summary.name, format);
                item.link = Some(AssetLink::new(asset.id, Some(asset)));
                run.items.push(item);
            }
        }
        run.batch = Some(Batch {
            revision: summary.revision,
            run: summary.run,
            summary: Some(summary),
            ..Batch::default()
        });
        run.pair_with_assets();
        inherit_files(&mut run.items, &run.rowless, &list_tag(&run.name));
        if run.settings.keeps_format {
            run.use_recorded_format();
        }
        run.keep_unscaled_files();
        run.note_changed_votes().await?;
        run.name_files();
        for place in 0..run.items.len() {
            run.items[place].state = run.known_state(place);
        }
        Ok(run)
    }

    /// Takes the format in which most of the batch's files were last saved.
    fn use_recorded_format(&mut self) {
        let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
        for file in self.items.iter().filter_map(|item| item.job.files.last()) {
            let format = if file.requested_format.is_empty() { &file.format } else { &file.requested_format };
            *counts.entry(format.as_str()).or_default() += 1;
        }
        let commonest = counts.into_iter().max_by_key(|(_, count)| *count);
        let Some(format) = commonest.and_then(|(description, _)| Saved::described_by(description)) else {
            return;
        };
        self.format = format;
        for item in &mut self.items {
            if let Some(asset) = item.link.as_ref().and_then(|link| link.body.as_ref()) {
                item.format = format.with_mesh(asset.mesh);
            }
        }
    }

    fn note_removed(&mut self, asset: &AssetBody) {
        let files = self.rowless.iter().filter(|job| job.asset == Some(asset.id)).flat_map(|job| &job.files);
        for file in files.filter(|file| self.folder.has(&file.name)) {
            self.notes.push(format!(
                "{} was removed from the batch; {} stays in the folder",
                asset.name, file.name
            ));
        }
    }

    /// `None` on a network without batches, and before a new batch is created.
    pub(crate) fn batch_id(&self) -> Option<BatchId> {
        Some(self.batch_summary()?.id)
    }

    pub(super) fn batch_summary(&self) -> Option<&BatchSummary> {
        self.batch.as_ref()?.summary.as_ref()
    }

    /// Sentences about files and votes, for a run without an announcement.
    pub(crate) fn notes(&self) -> &[String] {
        &self.notes
    }
}
