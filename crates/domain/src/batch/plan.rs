//! Pairs the rows of a list with the assets of a batch, and says what each row needs.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use sn17_core::TaskId;

use crate::asset::id::{AssetId, BatchId, Fingerprint, short_hash};
use crate::asset::model::Asset;
use crate::batch::api::{RowDefaults, RowSubmission};
use crate::batch::responses::{PlannedRow, RowAction};
use crate::batch::row::ValidRow;
use crate::batch::submission;
use crate::file_name::{folded, numbered};

/// The plan for one valid row.
#[derive(Clone, Debug)]
pub struct RowPlan<'a> {
    pub row: &'a ValidRow,
    /// `None` if the row gets a new asset.
    pub asset: Option<&'a Asset>,
    pub id: AssetId,
    pub file: String,
    pub action: RowAction,
    /// The existing task that a `Reused` row gets.
    pub task: Option<TaskId>,
}

/// Returns one plan for each row, in the same order.
pub fn plan<'a>(batch: BatchId, rows: &[&'a ValidRow], assets: &'a [Asset]) -> Vec<RowPlan<'a>> {
    let paired = pair(rows, assets);
    let files = assign_files(rows, &paired, assets);
    let mut spare = spare_tasks(rows, &paired, assets);
    let mut keys: BTreeSet<u64> = assets.iter().map(|asset| asset.id.key).collect();
    let mut plans = Vec::new();
    for ((row, asset), file) in rows.iter().copied().zip(paired).zip(files) {
        let id = asset.map_or_else(|| new_id(batch, &file, &mut keys), |asset| asset.id);
        let action = asset.map_or(RowAction::New, |asset| row.action_for(asset));
        let mut plan = RowPlan { row, asset, id, file, action, task: None };
        if action.generates() {
            plan.reuse(spare.get_mut(&row.fingerprint).and_then(Vec::pop));
        }
        plans.push(plan);
    }
    plans
}

/// The names of the assets that no row has claimed.
pub fn unlisted(plans: &[RowPlan<'_>], assets: &[Asset]) -> Vec<String> {
    let claimed: BTreeSet<AssetId> = plans.iter().map(|plan| plan.id).collect();
    let mut left: Vec<&Asset> =
        assets.iter().filter(|asset| !asset.is_removed && !claimed.contains(&asset.id)).collect();
    left.sort_by_key(|asset| asset.position);
    left.into_iter().map(|asset| asset.name.clone()).collect()
}

impl RowPlan<'_> {
    /// Gives the row an existing task instead of a new task, unless the row's asset already has that task.
    pub fn reuse(&mut self, task: Option<TaskId>) {
        if task.is_some_and(|task| !self.asset.is_some_and(|asset| asset.has_task(task))) {
            self.action = RowAction::Reused;
            self.task = task;
        }
    }

    pub fn describe(&self, defaults: &RowDefaults) -> PlannedRow {
        let mut row = self.row.row.clone();
        row.task = self.task.map(|task| task.to_string());
        row.file = Some(self.file.clone());
        let last_version = self.asset.map_or(0, Asset::last_number);
        let may_generate = self.action.generates();
        let needs_submission =
            may_generate || self.action == RowAction::Reused || self.changes_labels(defaults);
        let own_version = self.asset.and_then(|asset| asset.versions_with(&self.row.fingerprint).next_back());
        let keeps_name = self.asset.filter(|asset| asset.had_name(&self.row.title));
        PlannedRow {
            line: row.line,
            action: self.action,
            name: keeps_name.map_or(&self.row.title, |asset| &asset.name).clone(),
            asset: Some(self.id),
            file: Some(self.file.clone()),
            version: own_version.map(|version| version.number),
            message: self.message(defaults),
            submit: needs_submission.then_some(RowSubmission {
                asset: self.id,
                last_version,
                may_generate,
                row,
            }),
        }
    }

    fn changes_labels(&self, defaults: &RowDefaults) -> bool {
        let Some(asset) = self.asset.filter(|_| self.action != RowAction::Deleted) else { return false };
        let mut updated = asset.clone();
        submission::copy_row(&mut updated, self.row, &self.file, &defaults.tags);
        updated != *asset
    }

    fn message(&self, defaults: &RowDefaults) -> Option<String> {
        let has_wishes = !defaults.options.is_empty() || !defaults.generators.is_empty();
        if self.action == RowAction::Reused && has_wishes && self.row.adopted_task.is_none() {
            let advice = "the team already has this object, so the requested generators and options do not apply; \
                          give the row a seed to generate another object";
            return Some(advice.to_owned());
        }
        let asset = self.asset?;
        let latest = asset.latest();
        if self.action == RowAction::Superseded {
            let latest = latest?;
            let prompt = latest.prompt.as_ref().map(|prompt| format!(": {prompt}")).unwrap_or_default();
            if !latest.is_promising() {
                return Some(format!(
                    "version {}, which {} requested, has no object and is repeated by a retry of the batch{prompt}",
                    latest.number, latest.created_by
                ));
            }
            return Some(format!(
                "the asset now uses version {}, which {} requested{prompt}",
                latest.number, latest.created_by
            ));
        }
        if self.action == RowAction::Deleted {
            return Some("the row's task was deleted, or is in the trash".to_owned());
        }
        if latest.is_some_and(|latest| latest.is_awaited) {
            return Some("a paid job may still deliver this row, so the row is not retried yet".to_owned());
        }
        if asset.current().is_some_and(|current| current.is_cut_short) && !self.action.generates() {
            let advice = "the row was cancelled before all of its generators had delivered; add a version to get \
                          each generator's result";
            return Some(advice.to_owned());
        }
        asset.had_name(&self.row.title).then(|| format!("the asset has been renamed to {}", asset.name))
    }
}

/// The assets that no row has claimed yet, indexed for the passes of [`pair`].
struct Unclaimed<'a> {
    by_name: BTreeMap<String, Vec<&'a Asset>>,
    by_former_name: BTreeMap<String, Vec<&'a Asset>>,
    by_fingerprint: BTreeMap<&'a Fingerprint, Vec<&'a Asset>>,
    claimed: BTreeSet<AssetId>,
}

/// The ways in which a row finds its asset, from the most to the least certain.
#[derive(Clone, Copy)]
enum Pass {
    Unchanged,
    /// The row is from a copy of the list that is older than a rename.
    FormerName,
    Edited,
    Renamed,
    /// Both: the row is from an older copy of the list, and was edited there.
    EditedUnderFormerName,
}

fn pair<'a>(rows: &[&ValidRow], assets: &'a [Asset]) -> Vec<Option<&'a Asset>> {
    let mut unclaimed = Unclaimed::new(assets);
    let mut paired = vec![None; rows.len()];
    for pass in [Pass::Unchanged, Pass::FormerName, Pass::Edited, Pass::Renamed, Pass::EditedUnderFormerName]
    {
        for (row, asset) in rows.iter().zip(&mut paired).filter(|(_, asset)| asset.is_none()) {
            *asset = unclaimed.claim(row, pass);
        }
    }
    paired
}

impl<'a> Unclaimed<'a> {
    fn new(assets: &'a [Asset]) -> Self {
        let mut index = Self {
            by_name: BTreeMap::new(),
            by_former_name: BTreeMap::new(),
            by_fingerprint: BTreeMap::new(),
            claimed: BTreeSet::new(),
        };
        let mut in_order: Vec<&Asset> = assets.iter().collect();
        in_order.sort_by_key(|asset| (asset.is_removed, asset.position));
        for asset in in_order {
            index.by_name.entry(folded(&asset.name)).or_default().push(asset);
            for former in &asset.former_names {
                index.by_former_name.entry(folded(former)).or_default().push(asset);
            }
            // A row may be renamed together with copying a colleague's correction into the list, or undoing a failed edit.
            let versions = asset.latest().into_iter().chain(asset.current());
            let fingerprints: BTreeSet<&Fingerprint> =
                versions.map(|version| &version.fingerprint).chain([&asset.listed]).collect();
            for fingerprint in fingerprints {
                index.by_fingerprint.entry(fingerprint).or_default().push(asset);
            }
        }
        index
    }

    fn claim(&mut self, row: &ValidRow, pass: Pass) -> Option<&'a Asset> {
        let name = folded(&row.title);
        let (candidates, needs_fingerprint) = match pass {
            Pass::Unchanged => (self.by_name.get(&name), true),
            Pass::FormerName => (self.by_former_name.get(&name), true),
            Pass::Edited => (self.by_name.get(&name), false),
            Pass::Renamed => (self.by_fingerprint.get(&row.fingerprint), true),
            Pass::EditedUnderFormerName => (self.by_former_name.get(&name), false),
        };
        let fits = |asset: &&Asset| {
            !self.claimed.contains(&asset.id)
                && (!needs_fingerprint || asset.versions_with(&row.fingerprint).next().is_some())
        };
        let asset = candidates?.iter().copied().find(fits)?;
        self.claimed.insert(asset.id);
        Some(asset)
    }
}

/// Each row's file name. An asset keeps its file name unless its row is renamed.
fn assign_files(rows: &[&ValidRow], paired: &[Option<&Asset>], assets: &[Asset]) -> Vec<String> {
    let mut taken: BTreeSet<String> = assets.iter().map(|asset| folded(&asset.file)).collect();
    let mut files: Vec<Option<String>> = vec![None; rows.len()];
    for ((row, asset), file) in rows.iter().zip(paired).zip(&mut files) {
        let Some(asset) = asset else { continue };
        if asset.name == row.title || asset.had_name(&row.title) {
            *file = Some(asset.file.clone());
        } else if folded(&asset.file) == folded(&row.stem) {
            *file = Some(row.stem.clone());
        }
    }
    // A second "rock" must not take the name of a later row "rock-2", so the names without a number are given out first.
    for (row, file) in rows.iter().zip(&mut files).filter(|(_, file)| file.is_none()) {
        *file = taken.insert(folded(&row.stem)).then(|| row.stem.clone());
    }
    let mut suffixes = BTreeMap::new();
    for (row, file) in rows.iter().zip(&mut files).filter(|(_, file)| file.is_none()) {
        let candidates = suffixes.entry(&row.stem).or_insert_with(|| numbered(&row.stem));
        *file = candidates.find(|candidate| taken.insert(folded(candidate)));
    }
    files.into_iter().flatten().collect()
}

/// The tasks that their own rows no longer request. Rows that have swapped their prompts take these instead of paying again.
fn spare_tasks<'a>(
    rows: &[&ValidRow],
    paired: &[Option<&Asset>],
    assets: &'a [Asset],
) -> BTreeMap<&'a Fingerprint, Vec<TaskId>> {
    let requested: BTreeMap<AssetId, &Fingerprint> =
        rows.iter().zip(paired).filter_map(|(row, asset)| Some(((*asset)?.id, &row.fingerprint))).collect();
    let mut spare: BTreeMap<&Fingerprint, Vec<TaskId>> = BTreeMap::new();
    for asset in assets.iter().filter(|asset| requested.get(&asset.id) != Some(&&asset.listed)) {
        spare.entry(&asset.listed).or_default().extend(asset.task_for(&asset.listed));
    }
    spare
}

/// Derived from the file name, so that concurrent plans give the same new row the same asset.
fn new_id(batch: BatchId, file: &str, taken: &mut BTreeSet<u64>) -> AssetId {
    let mut key = short_hash(&[folded(file).as_bytes()]);
    while !taken.insert(key) {
        key = key.wrapping_add(1);
    }
    AssetId { batch: Some(batch), key }
}
