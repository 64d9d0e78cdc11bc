//! One run of a list into its output folder: what is left to do, and what that can cost.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use serde_json::Value;
use sn17_program::terminal::printable;
use sn17_teams::model::batch::api::{ListRow, PlanRequest};
use sn17_teams::model::batch::estimate::Estimate;
use sn17_teams::model::id::BatchId;
use sn17_wire::labels::read_tags;
use sn17_wire::v1::{TaskReply, Usage, Warning};
use tokio::sync::Mutex;

use super::batch_state::{AssetLink, Batch};
use super::choices::changed_tasks;
use super::folder::Folder;
use super::item::{self, Item, State};
use super::journal::{self, Job, Request};
use super::pace::Pace;
use super::receipts::Receipts;
use super::row::Locate;
use super::source::{List, list_tag};
use crate::api::batches::shorten_retries;
use crate::api::error::CallError;
use crate::api::{Api, OWN_CLOCK, warning};
use crate::miner_start::MinerStart;
use crate::saved::Saved;
use crate::warnings::INPUT_IGNORED;
use crate::wording::{counted, estimate_lines};

pub(super) const MISSING: &str = "its task has expired, was deleted, or is on another network or key: check the login, or generate it again with --remake-missing";

/// The settings for all rows. A row's own seed, generators and options take precedence.
#[derive(Clone, Debug, Default)]
pub(crate) struct Settings {
    pub(crate) results: Option<u8>,
    pub(crate) seed: Option<i64>,
    pub(crate) generators: Vec<String>,
    pub(crate) tags: Vec<String>,
    pub(crate) options: BTreeMap<String, Value>,
    pub(crate) queue_secs: Option<u64>,
    /// The name or id of the batch that the list continues. By default, the network finds the batch.
    pub(crate) batch: Option<String>,
    pub(crate) new_batch: bool,
    /// Whether the list's outdated values replace newer values.
    pub(crate) overwrites: bool,
    /// Whether the rows are additions to the folder's batch, however little they have in common with that batch.
    pub(crate) extends_folder: bool,
    /// Whether to outlast pauses, outages, quotas and a full library.
    pub(crate) waits: bool,
    /// Whether to save only what is ready, without waiting for open tasks.
    pub(crate) skips_open: bool,
    /// Whether a download keeps the format of the folder's files, because the user has requested no format.
    pub(crate) keeps_format: bool,
    pub(crate) takes_refused: bool,
    pub(crate) remakes_missing: bool,
    /// Whether rows that have failed in an earlier run stay failed.
    pub(crate) leaves_failures: bool,
    /// Locked while an object is downloaded and written, so that a caller with a deadline can let that finish.
    pub(crate) saving: Arc<Mutex<()>>,
    /// Set if the network runs only as long as `make` commands use it.
    pub(crate) miner_start: Option<MinerStart>,
}

pub(crate) struct ListRun<'a> {
    pub(super) api: &'a Api,
    pub(super) name: String,
    pub(super) settings: Settings,
    /// The format before a row's own mesh settings are applied.
    pub(super) format: Saved,
    pub(super) folder: Folder,
    pub(super) items: Vec<Item>,
    /// The jobs of other lists, and of rows that were edited or removed.
    pub(super) rowless: Vec<Job>,
    pub(super) receipts: Receipts,
    /// The batches in the journal that the network has for this login.
    pub(super) known_batches: BTreeSet<BatchId>,
    pub(super) account: Usage,
    /// `None` if the network has no batches.
    pub(super) batch: Option<Batch>,
    /// `None` if the batch is downloaded without a list.
    pub(super) estimate: Option<Estimate>,
    /// Why no generator could work in the last round.
    pub(crate) blocked_by: Option<String>,
    /// The parts of the list that were skipped, and the user's files that were moved.
    pub(super) warnings: Vec<Warning>,
    /// Sentences for the announcement.
    pub(super) notes: Vec<String>,
    pub(super) pace: Pace,
}

impl Settings {
    pub(super) fn request_for(&self, item: &Item) -> Request {
        let own = &item.wish.generators;
        item.job.unanswered.clone().unwrap_or_else(|| Request {
            results: self.results,
            seed: item.wish.seed.or(self.seed),
            generators: if own.is_empty() { self.generators.clone() } else { own.clone() },
        })
    }

    /// Whether a task has something to save. A failed task may have received a late result.
    pub(super) fn has_object(&self, task: &TaskReply) -> bool {
        let has_refused = self.takes_refused && !task.refused.is_empty();
        has_refused || !task.results.is_empty()
    }
}

impl<'a> ListRun<'a> {
    /// Finds out what is left to do. Creates no task, no batch and no folder.
    pub(crate) async fn plan(
        api: &'a Api,
        list: List,
        locate: Locate<'_>,
        out: &Path,
        format: Saved,
        settings: Settings,
    ) -> anyhow::Result<Self> {
        let own_tag = list_tag(&list.name);
        let tags = read_tags([&own_tag].into_iter().chain(&settings.tags).map(String::as_str));
        let tags = tags.map_err(|error| anyhow::anyhow!("the list {error}"))?;
        let from_base = |file: &Path| locate(&list.base.join(file));
        let mut items: Vec<Item> =
            list.rows.iter().map(|row| Item::new(row, &tags, &from_base, format)).collect();

        let mut omitted = list.omitted;
        // The list reader does not know which images are missing.
        let failed = list
            .rows
            .iter()
            .zip(&items)
            .filter(|(row, item)| row.problem.is_none() && item.state.has_ended());
        omitted.extend(failed.map(|(row, _)| ListRow { name: Some(row.title()), ..ListRow::default() }));

        let mut run = Self::open(api, list.name, out, format, settings).await?;
        anyhow::ensure!(run.has_library() || run.settings.queue_secs.is_none(), OWN_CLOCK);
        run.receipts = Receipts::read(&run.folder, &run.name, list.sheet.as_deref())?;
        run.rowless = item::pair(&mut items, std::mem::take(&mut run.rowless), &own_tag, &run.receipts);
        run.items = items;
        run.warnings = list.notes.iter().map(|note| Warning::new(INPUT_IGNORED, note)).collect();
        run.notes = list.notes;
        run.keep_unscaled_files();
        run.note_changed_votes().await?;
        let List { sheet, other_sheets, keeps_images, .. } = list;
        let layout = PlanRequest { sheet, other_sheets, omitted, keeps_images, ..PlanRequest::default() };
        if !Box::pin(run.plan_batch(layout)).await? {
            Box::pin(run.plan_unbatched()).await?;
        }
        run.note_retried_rejections().await?;
        Ok(run)
    }

    /// A run without rows.
    pub(super) async fn open(
        api: &'a Api,
        name: String,
        out: &Path,
        format: Saved,
        settings: Settings,
    ) -> anyhow::Result<Self> {
        let folder = Folder::open(out)?;
        let mut run = Self {
            api,
            name,
            settings,
            format,
            items: Vec::new(),
            rowless: journal::read(&folder)?,
            receipts: Receipts::default(),
            known_batches: BTreeSet::new(),
            folder,
            account: api.account().await?,
            batch: None,
            estimate: None,
            blocked_by: None,
            warnings: Vec::new(),
            notes: Vec::new(),
            pace: Pace::default(),
        };
        run.release_jobs_of_deleted_batches().await?;
        Ok(run)
    }

    /// Creates and locks the folder. From here on, the run may be dropped or killed at any point.
    pub(crate) fn begin(&mut self) -> anyhow::Result<()> {
        self.folder.claim()
    }

    /// Works until every row is saved or has failed. The error says why some rows are left.
    pub(crate) async fn work(&mut self) -> anyhow::Result<()> {
        self.rename_files()?;
        self.relabel().await?;
        Box::pin(self.save_rejected_results()).await;
        let outcome = Box::pin(self.run_rounds()).await;
        if outcome.is_ok() {
            Box::pin(self.finish_rejected_results()).await;
        }
        if !outcome.as_ref().is_err_and(CallError::may_pass)
            && let Err(error) = self.refresh_warnings().await
        {
            eprintln!("the warnings of saved rows may be out of date: {}", printable(&error.to_string()));
        }
        outcome
    }

    /// Whether the network takes labels, and lets tasks wait for days.
    pub(super) const fn has_library(&self) -> bool {
        self.account.library.is_some()
    }

    /// The indexes of the rows in this state.
    pub(super) fn places(&self, state: &State) -> Vec<usize> {
        (0..self.items.len()).filter(|place| self.items[*place].state == *state).collect()
    }

    pub(crate) fn paid_calls_max(&self) -> u64 {
        self.estimate.as_ref().map_or(0, |estimate| estimate.at_most.calls)
    }

    /// Shortens the allowance for retries, so that the run makes at most `calls`. Returns false if the first attempts need more.
    pub(crate) fn limit_paid_calls(&mut self, calls: u64) -> bool {
        let excess = self.paid_calls_max().saturating_sub(calls);
        let Some(limit) = self.batch.as_mut().and_then(|batch| batch.limit.as_mut()) else {
            return excess == 0;
        };
        shorten_retries(limit, excess)
    }

    pub(crate) fn pays_several_for_a_row(&self) -> bool {
        self.estimate.as_ref().is_some_and(|estimate| estimate.pays_several)
    }

    /// A vote that confirms the best result changes no asset, but does change the reports.
    pub(super) async fn note_changed_votes(&mut self) -> anyhow::Result<()> {
        let changed = changed_tasks(self.api, &self.items).await?;
        for item in &mut self.items {
            item.is_outdated = item.job.object.as_ref().is_some_and(|object| changed.contains(&object.task));
        }
        if !changed.is_empty() {
            self.notes.push(format!("votes have changed for {}", counted(changed.len(), "row")));
        }
        Ok(())
    }

    /// What the user should know before any task is created.
    pub(crate) fn announcement(&self) -> Vec<String> {
        let mut lines = self.estimate.as_ref().map(|estimate| estimate.warnings.clone()).unwrap_or_default();
        lines.iter_mut().for_each(|line| *line = crate::warnings::line(line));
        lines.extend(self.notes.iter().cloned());
        lines.extend(self.row_lines());
        lines.extend(warning(&self.account));
        lines.extend(self.batch_lines());
        lines.push(format!("{}: {}", self.name, self.tally()));

        let to_make = self.places(&State::ToMake).len();
        for limit in &self.account.limits {
            let left = limit.limit.map(|most| most.saturating_sub(limit.used.unwrap_or(0)));
            if let Some(left) = left.filter(|left| to_make > *left as usize) {
                lines.push(format!(
                    "the key's quota allows {} this {}",
                    counted(left, "more task"),
                    limit.name
                ));
            }
        }
        if to_make == 0 {
            lines.push("no new tasks are needed".to_owned());
        } else {
            lines.extend(self.estimate.iter().flat_map(estimate_lines));
        }
        lines
    }

    /// The rows that have failed, and the rows that repeat an earlier row.
    fn row_lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        let mut seen = BTreeSet::new();
        let mut repeats = Vec::new();
        for item in &self.items {
            if let State::Failed(reason) = &item.state {
                lines.push(format!("row {} cannot be generated: {reason}", item.line));
            } else if !seen.insert(&item.wish.fingerprint) && item.state == State::ToMake {
                repeats.push(item.line);
            }
        }
        if let Some(first) = repeats.first() {
            let rows = counted(repeats.len(), "row");
            lines.push(format!(
                "generated again, although an earlier row is identical: {rows}, from row {first}"
            ));
        }
        lines
    }

    /// Such as `40 rows, 12 saved, 28 to make`.
    pub(super) fn tally(&self) -> String {
        let [saved, open, to_make] =
            [State::Saved, State::Open, State::ToMake].map(|state| self.places(&state).len());
        let failed = self.items.len() - saved - open - to_make;
        let is_finished =
            |item: &&Item| item.state == State::Open && item.link.as_ref().is_some_and(AssetLink::is_done);
        let finished = self.items.iter().filter(is_finished).count();
        let mut parts = vec![counted(self.items.len(), "row")];
        for (count, state) in [
            (saved, "saved"),
            (finished, "to download"),
            (open - finished, "open"),
            (to_make, "to make"),
            (failed, "failed"),
        ] {
            parts.extend((count > 0).then(|| format!("{count} {state}")));
        }
        parts.join(", ")
    }
}
