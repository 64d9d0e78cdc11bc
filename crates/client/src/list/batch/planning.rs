//! Asks the network what each row needs, and pairs the rows' assets with the folder's journal.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;

use anyhow::Context as _;
use sn17_teams::model::asset::Status;
use sn17_teams::model::batch::api::{FOLDER_BATCHES_MAX, ListRow, PlanRequest, RowDefaults};
use sn17_teams::model::batch::responses::{AssetBody, PlanResponse, PlannedRow, RowAction};
use sn17_teams::model::file_name::stem_of_name;
use sn17_teams::model::id::{AssetId, BatchId};
use sn17_wire::v1::Warning;

use super::adoption::batch_of;
use crate::api::batches::NO_BATCHES;
use crate::list::batch_state::{AssetLink, Batch};
use crate::list::folder::Folder;
use crate::list::item::{Item, State};
use crate::list::journal::Job;
use crate::list::run::{ListRun, Settings};
use crate::list::source::{batch_name, list_tag};
use crate::picture::Source;
use crate::saved::Saved;
use crate::wording::{counted, some_of};

type Assets = BTreeMap<AssetId, AssetBody>;

/// The code of the warning that rows keep objects which were generated with other flags.
const FLAGS_IGNORED: &str = "flags_ignored";
const NO_ASSETS: &str = "the list has no prompt and no image, so it can only change the assets of a batch: select the \
                         batch with --batch, or name a column `prompt` or `image`";

impl ListRun<'_> {
    /// Plans the list in a dry run. Returns false if the list runs without a batch.
    ///
    /// `layout` has the request's fields that only the list's reader knows.
    pub(in crate::list) async fn plan_batch(&mut self, mut layout: PlanRequest) -> anyhow::Result<bool> {
        if !self.has_library() {
            return Ok(false);
        }
        for place in self.review_marked_lines().await? {
            layout.omitted.push(list_row(&self.items[place], &self.settings, &self.folder));
        }
        let mut places = self.places(&State::ToMake);
        if places.is_empty() {
            return Ok(false);
        }
        let mut request = self.plan_request(&places, layout).await?;
        if !self.fit_into_batch(&mut request)? {
            self.allow_without_batch(request).await?;
            return Ok(false);
        }
        let Some(mut plan) = self.api.plan_batch(&request).await? else {
            return Ok(false);
        };
        anyhow::ensure!(plan.batch.is_some() || request.rows.iter().any(ListRow::has_content), NO_ASSETS);
        let mut assets = self.assets_of(&plan).await?;
        if self.spare_rows(&mut places, &mut request, &plan, &assets).await? {
            if places.is_empty() {
                plan.rows.clear();
                plan.estimate = Default::default();
            } else {
                plan = self.api.plan_batch(&request).await?.context(NO_BATCHES)?;
                assets = self.assets_of(&plan).await?;
            }
        }
        self.warn_of_ignored_flags(&plan.ignore_defaults);
        self.batch = Some(Batch { request, places, ..Batch::default() });
        self.apply_plan(plan, assets)?;
        self.note_rowless_tasks().await?;
        Ok(true)
    }

    /// Creates the batch that the dry run has announced, or tells the batch of its sheet. A colleague may have created the same
    /// batch meanwhile.
    pub(super) async fn open_batch(&mut self) -> anyhow::Result<()> {
        let Some(batch) = self.batch.as_mut().filter(|batch| !batch.is_opened && !batch.places.is_empty())
        else {
            return Ok(());
        };
        batch.request.dry_run = false;
        if let Some(summary) = &batch.summary {
            if batch.request.sheet.as_ref().is_some_and(|sheet| !summary.sheets.contains(sheet)) {
                // The confirmed plan stays, so one row is enough.
                let rows = batch.request.rows[..1].to_vec();
                let request =
                    PlanRequest { batch: Some(summary.id), new_batch: false, rows, ..batch.request.clone() };
                self.api.plan_batch(&request).await?;
            }
            batch.is_opened = true;
            return Ok(());
        }
        if !self.items.iter().any(Item::awaits_submission) {
            return Ok(());
        }
        let confirmed_limit = batch.limit;
        let mut plan = self.api.plan_batch(&batch.request).await?.context(NO_BATCHES)?;
        plan.limit = confirmed_limit;
        anyhow::ensure!(plan.batch.is_some(), "the network has not created the batch");
        anyhow::ensure!(
            plan.estimate.at_most.calls <= self.paid_calls_max(),
            "nothing was requested, because the estimate has risen to {}",
            plan.estimate.summary
        );
        let assets = self.assets_of(&plan).await?;
        self.apply_plan(plan, assets)?;
        self.rename_files()
    }

    fn warn_of_ignored_flags(&mut self, names: &[String]) {
        if names.is_empty() {
            return;
        }
        let names: Vec<&str> = names.iter().map(String::as_str).collect();
        let message = format!(
            "--generator, --seed and --option do not apply to the objects of {} ({}); to generate those rows again, use \
             --new-batch with another output folder",
            counted(names.len(), "row"),
            some_of(&names)
        );
        self.notes.push(message.clone());
        self.warnings.push(Warning::new(FLAGS_IGNORED, message));
    }

    async fn plan_request(&self, places: &[usize], layout: PlanRequest) -> anyhow::Result<PlanRequest> {
        let settings = &self.settings;
        let last_run = self.receipts.last_run.as_ref();
        let previous_batch = last_run.map(|last| last.batch).or_else(|| self.batch_of_jobs());
        let partial = self.extends_folders_batch();
        let batch = match (&settings.batch, previous_batch.filter(|_| partial)) {
            (Some(name_or_id), _) => Some(self.api.find_batch(name_or_id).await?.id),
            (None, continued) => continued.filter(|id| self.known_batches.contains(id)),
        };
        Ok(PlanRequest {
            name: batch_name(&self.name),
            rows: places.iter().map(|place| list_row(&self.items[*place], settings, &self.folder)).collect(),
            defaults: RowDefaults {
                results: settings.results,
                seed: settings.seed,
                generators: settings.generators.clone(),
                tags: settings.tags.clone(),
                options: settings.options.clone(),
                queue_secs: settings.queue_secs,
            },
            batch,
            previous_batch,
            new_batch: settings.new_batch,
            folder_batches: self.folder_batches(),
            binding: true,
            receipts: last_run.map(|last| last.receipts.clone()).unwrap_or_default(),
            overwrite: settings.overwrites,
            partial,
            dry_run: true,
            ..layout
        })
    }

    /// A call that repeats an earlier row under another name is a whole list, which renames the row.
    fn extends_folders_batch(&self) -> bool {
        let repeats_earlier_row =
            |item: &Item| item.job.asset.is_some() && item.job.labels.name != item.wish.labels.name;
        self.settings.extends_folder
            && !self.settings.new_batch
            && !self.items.iter().any(repeats_earlier_row)
    }

    /// The batches with the most files in the folder, and those whose lists still wait for their first files.
    fn folder_batches(&self) -> Vec<BatchId> {
        let mut counts: BTreeMap<BatchId, usize> =
            self.receipts.foreign_batches.iter().map(|batch| (*batch, 0)).collect();
        for job in self.items.iter().map(|item| &item.job).chain(&self.rowless) {
            if let Some(batch) = batch_of(job).filter(|_| !job.files.is_empty()) {
                *counts.entry(batch).or_default() += 1;
            }
        }
        let mut batches: Vec<BatchId> = counts.keys().copied().collect();
        batches.sort_by_key(|batch| std::cmp::Reverse(counts[batch]));
        batches.truncate(FOLDER_BATCHES_MAX);
        batches
    }

    /// For a folder without receipts: the batch of most of the files that a list with this name has saved.
    fn batch_of_jobs(&self) -> Option<BatchId> {
        let tag = list_tag(&self.name);
        let names: BTreeSet<&String> =
            self.items.iter().filter_map(|item| item.wish.labels.name.as_ref()).collect();
        // The jobs of unchanged or edited rows are the better evidence.
        let mut counts: BTreeMap<BatchId, (usize, usize)> = BTreeMap::new();
        let paired = self.items.iter().map(|item| (&item.job, true));
        for (job, is_paired) in paired.chain(self.rowless.iter().map(|job| (job, false))) {
            let own = job.asset.filter(|asset| job.is_of_list(&tag) && !self.receipts.is_foreign(*asset));
            if let Some(batch) = own.and_then(|asset| asset.batch) {
                let is_edited = job.labels.name.as_ref().is_some_and(|name| names.contains(name));
                let (listed, all) = counts.entry(batch).or_default();
                *listed += usize::from(is_paired || is_edited);
                *all += 1;
            }
        }
        counts.into_iter().max_by_key(|(_, count)| *count).map(|(batch, _)| batch)
    }

    async fn assets_of(&self, plan: &PlanResponse) -> anyhow::Result<Assets> {
        let Some(batch) = &plan.batch else {
            return Ok(Assets::new());
        };
        Ok(self.api.assets(batch.id, 0).await?.into_iter().map(|asset| (asset.id, asset)).collect())
    }

    /// Changes the request so that the user does not pay for what the folder or a failed task already has. Returns whether the
    /// request has changed.
    ///
    /// The batch cannot adopt a task that has expired or that belongs to another login. Such a row stays outside the batch.
    async fn spare_rows(
        &mut self,
        places: &mut Vec<usize>,
        request: &mut PlanRequest,
        plan: &PlanResponse,
        assets: &Assets,
    ) -> anyhow::Result<bool> {
        let mut has_changed = false;
        let rows = mem::take(&mut request.rows);
        for ((place, mut row), planned) in mem::take(places).into_iter().zip(rows).zip(&plan.rows) {
            let is_in_batch =
                batch_of(&self.items[place].job).is_some_and(|id| self.known_batches.contains(&id));
            if matches!(planned.action, RowAction::New | RowAction::Changed) && !is_in_batch {
                self.review_job(place).await?;
            } else if self.may_retry(&row, planned, assets) {
                let keeps_failure = self.has_refused_result(planned, assets).await?;
                has_changed |= row.keep_failure != keeps_failure;
                row.keep_failure = keeps_failure;
            }
            if self.items[place].state == State::ToMake {
                places.push(place);
                request.rows.push(row);
            } else {
                request.omitted.push(row);
                has_changed = true;
            }
        }
        Ok(has_changed)
    }

    /// Whether the row is retried unless its failed task has a rejected result that the user accepts.
    fn may_retry(&self, row: &ListRow, planned: &PlannedRow, assets: &Assets) -> bool {
        if row.keep_failure {
            self.has_unsaved_failure(planned, assets)
        } else {
            planned.action == RowAction::Retry
        }
    }

    /// Before the plan, a row may be paired with the saved job of an identical row, which says nothing about its own failure.
    fn has_unsaved_failure(&self, planned: &PlannedRow, assets: &Assets) -> bool {
        let asset = planned.asset.and_then(|id| assets.get(&id)).filter(|_| !self.settings.leaves_failures);
        let version = asset.and_then(|asset| asset.version(planned.version?));
        version.is_some_and(|version| {
            matches!(version.status, Status::Failed | Status::Cancelled)
                && self.items.iter().all(|item| item.file_of(&version.task, &self.folder).is_none())
        })
    }

    async fn has_refused_result(&self, planned: &PlannedRow, assets: &Assets) -> anyhow::Result<bool> {
        let asset = planned.asset.and_then(|id| assets.get(&id)).filter(|_| self.settings.takes_refused);
        let Some(version) = asset.and_then(|asset| asset.version(planned.version?)) else {
            return Ok(false);
        };
        Ok(self.api.task_if_any(&version.task).await?.is_some_and(|task| self.settings.has_object(&task)))
    }

    fn apply_plan(&mut self, plan: PlanResponse, mut assets: Assets) -> anyhow::Result<()> {
        let batch = self.batch.as_mut().context("the list has no batch")?;
        anyhow::ensure!(plan.rows.len() == batch.places.len(), "the network's plan does not match the list");
        (batch.run, batch.revision) =
            plan.batch.as_ref().map_or((0, 0), |summary| (summary.run, summary.revision));
        batch.summary = plan.batch;
        batch.may_correct = plan.may_correct;
        batch.unlisted = plan.unlisted;
        batch.dropped = plan.dropped;
        batch.kept_receipts = plan.kept_receipts;
        batch.limit = plan.limit;
        self.estimate = Some(plan.estimate);
        for (place, planned) in batch.places.iter().zip(plan.rows) {
            link(&mut self.items[*place], planned, &mut assets, self.format);
        }
        self.pair_with_assets();
        self.name_files();
        for place in 0..self.items.len() {
            if self.items[place].link.is_some() {
                self.items[place].state = self.known_state(place);
            }
        }
        Ok(())
    }

    /// Gives each row the job that has its asset's files. The row's prompt may have changed since that job was written.
    pub(super) fn pair_with_assets(&mut self) {
        let mut linked: Vec<&mut Item> = self.items.iter_mut().filter(|item| item.link.is_some()).collect();
        let mut jobs: Vec<Option<Job>> =
            linked.iter_mut().map(|item| Some(mem::take(&mut item.job))).collect();
        jobs.extend(mem::take(&mut self.rowless).into_iter().map(Some));
        let mut by_asset = BTreeMap::new();
        let mut by_task = BTreeMap::new();
        // For each batch, the jobs that have a row in this list, minus the jobs that have none.
        let mut majorities: BTreeMap<Option<BatchId>, i32> = BTreeMap::new();
        for (index, job) in jobs.iter().flatten().enumerate() {
            if let Some(asset) = job.asset {
                *majorities.entry(asset.batch).or_default() += if index < linked.len() { 1 } else { -1 };
            }
            by_asset.extend(job.asset.map(|asset| (asset, index)));
            // A job from a download has only the task of its object.
            let task = job.task.as_ref().or(job.object.as_ref().map(|object| &object.task));
            by_task.extend(task.map(|task| (task.clone(), index)));
        }
        let mut found: Vec<Option<Job>> = Vec::new();
        for link in linked.iter().filter_map(|item| item.link.as_ref()) {
            found.push(by_asset.get(&link.id).and_then(|index| jobs[*index].take()));
        }
        for (index, (item, found)) in linked.into_iter().zip(found).enumerate() {
            let Some(link) = &item.link else { continue };
            // The job may belong to no batch, or to a batch that this list has left. Another list keeps its files.
            let mut candidates = Vec::from_iter(link.action.map(|_| index));
            let versions = link.body.iter().flat_map(|asset| asset.versions.iter().rev());
            candidates.extend(versions.filter_map(|version| by_task.get(&version.task)));
            let is_free = |job: &mut Job| {
                job.asset.is_none_or(|asset| {
                    asset.batch != link.id.batch
                        && majorities.get(&asset.batch).is_some_and(|majority| *majority > 0)
                })
            };
            let job = found.or_else(|| candidates.into_iter().find_map(|index| jobs[index].take_if(is_free)));
            item.job = job.unwrap_or_else(|| Job::new(item.wish.fingerprint.clone(), item.line));
        }
        self.rowless = jobs.into_iter().flatten().filter(|job| !job.is_blank()).collect();
    }
}

fn list_row(item: &Item, settings: &Settings, folder: &Folder) -> ListRow {
    let wish = &item.wish;
    let saved = item.job.task.as_ref().and_then(|task| item.file_of(task, folder));
    // The network finds the tasks of its batches itself. A user who moves the list to another batch takes all of them along.
    let names_task = item.job.asset.is_none() || settings.new_batch || settings.batch.is_some();
    // An engine may refer to a file that was saved without a batch, so the asset takes that file's name.
    let adopted =
        item.own_file(folder).or_else(|| item.legacy_file(folder)).filter(|_| item.job.asset.is_none());
    ListRow {
        line: u32::try_from(item.line).unwrap_or(u32::MAX),
        name: wish.labels.name.clone(),
        prompt: wish.prompt.clone(),
        image: if let Some(Source::Web(url)) = &wish.image { Some(url.clone()) } else { None },
        image_sha256: wish.image_sha256.clone(),
        tags: wish.own_tags.clone(),
        seed: wish.seed,
        generators: wish.generators.clone(),
        options: wish.options.clone(),
        mesh: wish.mesh,
        clear: wish.clear.clone(),
        task: item.job.task.clone().filter(|_| names_task && wish.has_content()),
        file: adopted.and_then(|file| Some(file.name.rsplit_once('.')?.0.to_owned())),
        // A saved file of a failed task is a rejected result that the user has accepted.
        keep_failure: settings.leaves_failures || (saved.is_some() && !item.is_outdated),
        remake_deleted: settings.remakes_missing && saved.is_none(),
    }
}

fn link(item: &mut Item, planned: PlannedRow, assets: &mut Assets, format: Saved) {
    let (Some(id), Some(file)) = (planned.asset, planned.file) else {
        item.link = None;
        item.state = State::Failed(planned.message.unwrap_or_else(|| "the row is invalid".to_owned()));
        return;
    };
    let body = assets.remove(&id);
    let unchanged = body.as_ref().filter(|_| planned.submit.is_none());
    item.format = format.with_mesh(unchanged.map_or(planned.mesh.unwrap_or_default(), |asset| asset.mesh));
    if !item.wish.has_content() {
        let version = body.as_ref().and_then(|asset| asset.current_version().or(asset.versions.last()));
        item.subject = version.and_then(|version| version.prompt.clone()).unwrap_or_default();
    }
    // The server's text must not become a path.
    item.stem = stem_of_name(&file);
    item.link = Some(AssetLink {
        action: Some(planned.action),
        version: planned.version,
        message: planned.message,
        submission: planned.submit,
        changes: planned.changes,
        receipt: planned.receipt,
        ..AssetLink::new(id, body)
    });
}
