//! What each list last submitted from an output folder. The network reads the receipts to tell a revert from an old copy of a list.

use std::collections::BTreeSet;
use std::io::ErrorKind;

use anyhow::Context as _;
use serde::{Deserialize, Serialize};
use sn17_environment::file::{TextFile, WRITTEN_BYTES_MAX};
use sn17_teams::decisions::batch::pairing::plain_list_name;
use sn17_teams::model::batch::receipt::Receipt;
use sn17_teams::model::id::{AssetId, BatchId, hex_hash};

use super::folder::Folder;

const PREFIX: &str = "list-";

/// The content of one list's file in the journal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct LastRun {
    pub(super) batch: BatchId,
    /// In the order of the rows.
    pub(super) receipts: Vec<Receipt>,
}

#[derive(Debug, Default)]
pub(super) struct Receipts {
    file: String,
    /// `None` if the list has not used a batch here, or if the stored receipts lack this field.
    pub(super) last_run: Option<LastRun>,
    /// The assets that only other lists or sheets have submitted from this folder.
    foreign: BTreeSet<AssetId>,
    /// The batches that only other lists or sheets have last used from this folder.
    pub(super) foreign_batches: BTreeSet<BatchId>,
}

impl LastRun {
    fn assets(&self) -> impl Iterator<Item = AssetId> {
        self.receipts.iter().map(|receipt| AssetId { batch: Some(self.batch), key: receipt.asset })
    }
}

impl Receipts {
    pub(super) fn read(folder: &Folder, list_name: &str, sheet: Option<&str>) -> anyhow::Result<Self> {
        let name = hex_hash(&[plain_list_name(list_name).as_bytes(), sheet.unwrap_or_default().as_bytes()]);
        let mut receipts = Self { file: format!("{PREFIX}{name}.json"), ..Self::default() };
        let entries = match std::fs::read_dir(folder.own()) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(receipts),
            entries => entries.with_context(|| format!("cannot read {}", folder.own().display()))?,
        };
        for entry in entries {
            let path = entry?.path();
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            if !name.starts_with(PREFIX) || path.extension().is_none_or(|extension| extension != "json") {
                continue;
            }
            let run: LastRun = TextFile::read(&path, WRITTEN_BYTES_MAX)
                .and_then(|text| text.json())
                .with_context(|| format!("{} is damaged; restore or delete the file", path.display()))?;
            if name == receipts.file {
                receipts.last_run = Some(run);
            } else {
                receipts.foreign.extend(run.assets());
                receipts.foreign_batches.insert(run.batch);
            }
        }
        if let Some(own) = &receipts.last_run {
            receipts.foreign = &receipts.foreign - &own.assets().collect();
            receipts.foreign_batches.remove(&own.batch);
        }
        Ok(receipts)
    }

    pub(super) fn is_foreign(&self, asset: AssetId) -> bool {
        self.foreign.contains(&asset)
    }

    /// Includes the assets that another list has dropped.
    pub(super) fn is_in_foreign_batch(&self, asset: AssetId) -> bool {
        asset.batch.is_some_and(|batch| self.foreign_batches.contains(&batch))
    }

    pub(super) fn write(&mut self, folder: &Folder, run: LastRun) -> anyhow::Result<()> {
        if self.last_run.as_ref() != Some(&run) {
            folder.write_own(&self.file, &serde_json::to_vec_pretty(&run)?)?;
            self.last_run = Some(run);
        }
        Ok(())
    }
}
