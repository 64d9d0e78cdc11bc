//! Rule 5: says everything that a list changes, and which rows need a task.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use sn17_core::TaskId;

use crate::decisions::asset::links::add_tags;
use crate::decisions::asset::{versions, wishes};
use crate::decisions::batch::need::{Need, PatchedRow};
use crate::decisions::batch::pairing::{Comparison, assign_files};
use crate::decisions::batch::submission::new_asset;
use crate::model::asset::field::{Digests, Field};
use crate::model::asset::request::{GeneratorSettings, Request};
use crate::model::asset::{Asset, MeshSettings, Status, Version};
use crate::model::batch::api::RowSubmission;
use crate::model::batch::patch::{self, Change, Reverts};
use crate::model::batch::receipt::Receipt;
use crate::model::batch::responses::{DroppedRow, PlannedRow, RowAction};
use crate::model::batch::row::{KeptContent, ValidRow};
use crate::model::file_name::folded;
use crate::model::id::{AssetId, BatchId, short_hash};

const NO_ASSET: &str = "the row has neither a prompt nor an image, and names no existing asset: add a prompt, correct the \
                        name, or select the asset's batch";
const CONTENT_DELETED: &str =
    "the asset's prompt or image was deleted with its task: add the prompt or the image to the row";
const PROMPT_UNUSED: &str = "the asset keeps its image, so the prompt is not used; to generate from the prompt, add an empty \
                             `image` column, or redo the asset with the prompt";

/// The plan for one valid row.
#[derive(Clone, Debug)]
pub struct RowPlan<'a> {
    comparison: &'a Comparison<'a>,
    pub row: &'a ValidRow,
    /// `None` if the row gets a new asset.
    before: Option<&'a Asset>,
    /// The asset after the row's patch.
    pub asset: Asset,
    changes: Vec<Change>,
    pub request: Request,
    /// The version that this client has ordered with other flags, and that the row replaces unless its task has begun.
    replaced: Option<(u32, TaskId)>,
    loan: Option<Loan>,
}

/// Another asset's task that a row gets instead of a new task.
#[derive(Clone, Copy, Debug)]
pub struct Loan {
    pub task: TaskId,
    /// False for a waiting task that its own row withdraws. The task may be cancelled before this row is submitted.
    pub is_certain: bool,
    pub fulfils_flags: bool,
}

/// Returns one plan for each row, in the same order. Only the tasks of the same batch are reused so far.
pub fn plan<'a>(comparison: &'a Comparison<'a>) -> Vec<RowPlan<'a>> {
    let rows = &comparison.list.rows;
    let paired = comparison.rows.iter().zip(comparison.paired.iter().copied());
    let mut plans: Vec<RowPlan<'_>> =
        paired.map(|(row, asset)| RowPlan::new(comparison, row, asset)).collect();
    let files = assign_files(rows, plans.iter().map(RowPlan::kept_file).collect(), comparison.assets);
    let mut keys: BTreeSet<u64> = comparison.assets.iter().map(|asset| asset.id.key).collect();
    for (plan, file) in plans.iter_mut().zip(files) {
        if plan.before.is_none() {
            plan.asset.id = new_id(comparison.batch.id, &file, &mut keys);
        }
        plan.asset.file = file;
    }
    swap_tasks(comparison, &mut plans);
    plans
}

/// The assets that no row has claimed, in the order of their lists.
pub fn unlisted<'a>(plans: &[RowPlan<'_>], assets: &'a [Asset]) -> Vec<&'a Asset> {
    let claimed: BTreeSet<AssetId> = plans.iter().map(|plan| plan.asset.id).collect();
    let mut left: Vec<&Asset> =
        assets.iter().filter(|asset| !asset.is_removed && !claimed.contains(&asset.id)).collect();
    left.sort_by_key(|asset| asset.position);
    left
}

/// The unnamed rows that the client's list has dropped before they had finished. Correcting such a row drops it, and the
/// uncorrected prompt must not be paid for, not even by a retry. `previous` has the batch of the list's last run.
pub fn dropped(previous: &Comparison<'_>, plans: &[RowPlan<'_>]) -> Vec<DroppedRow> {
    let left = unlisted(plans, previous.assets).into_iter().filter(|asset| is_dropped(previous, asset));
    left.map(|asset| DroppedRow { asset: asset.id, name: asset.name.clone() }).collect()
}

fn is_dropped(previous: &Comparison<'_>, asset: &Asset) -> bool {
    let is_awaited =
        |own: &Version| own.status == Status::Open && wishes::wants(Some(previous.batch), asset, own);
    let is_unfinished = asset.current().is_none() || asset.versions.iter().any(is_awaited);
    !asset.is_named && previous.receipt(asset).is_some() && is_unfinished && !previous.omits(asset)
}

/// The receipts of the rows that are still in the list, but get no receipt from the plan.
pub fn kept_receipts(
    comparison: &Comparison<'_>,
    plans: &[RowPlan<'_>],
    rows: &[PlannedRow],
) -> Vec<Receipt> {
    let claimed: BTreeSet<AssetId> = plans.iter().map(|plan| plan.asset.id).collect();
    let renewed: BTreeSet<AssetId> = rows.iter().filter_map(|row| row.asset).collect();
    let is_kept = |asset: &&Asset| {
        !renewed.contains(&asset.id) && (claimed.contains(&asset.id) || comparison.omits(asset))
    };
    comparison.assets.iter().filter(is_kept).filter_map(|asset| comparison.receipt(asset)).cloned().collect()
}

/// Rows that swap or renumber their names take each other's objects.
fn swap_tasks(comparison: &Comparison<'_>, plans: &mut [RowPlan<'_>]) {
    let dropped = unlisted(plans, comparison.assets).into_iter().filter(|asset| comparison.was_listed(asset));
    let is_edited =
        |plan: &&RowPlan<'_>| patch::edits(&plan.changes, Field::Prompt) && plan.need() != Need::Deleted;
    let mut given_up: BTreeMap<String, Vec<Version>> = BTreeMap::new();
    for giver in plans.iter().filter(is_edited).filter_map(|plan| plan.before).chain(dropped) {
        let mut giver = giver.clone();
        giver.upgrade(&GeneratorSettings::default());
        let request = giver.request(&GeneratorSettings::default());
        // An object comes before an open variation, which an edit cancels.
        let current = giver.current().filter(|current| current.fulfils(&request));
        let usable = current.or_else(|| giver.usable_version(&request)).cloned();
        given_up.entry(giver.listed.content).or_default().extend(usable);
    }
    for plan in plans.iter_mut().filter(|plan| plan.need() == Need::Task) {
        let Some(versions) = given_up.get_mut(&plan.request.content) else { continue };
        if let Some(place) = versions.iter().position(|version| version.fulfils(&plan.request)) {
            let Version { task, status, .. } = versions.remove(place);
            plan.borrow(Loan { task, is_certain: status != Status::Open, fulfils_flags: true });
        }
    }
}

/// Derived from the file name, so that concurrent plans give the same new row the same asset.
fn new_id(batch: BatchId, file: &str, taken: &mut BTreeSet<u64>) -> AssetId {
    let mut key = short_hash(&[folded(file).as_bytes()]);
    while !taken.insert(key) {
        key = key.wrapping_add(1);
    }
    AssetId { batch: Some(batch), key }
}

impl<'a> RowPlan<'a> {
    fn new(comparison: &'a Comparison<'a>, row: &'a ValidRow, before: Option<&'a Asset>) -> Self {
        let mut asset = before.cloned().unwrap_or_else(|| new_asset(AssetId { batch: None, key: 0 }, row));
        let reverts =
            if comparison.list.request.overwrite { Reverts::All } else { comparison.reverts(&asset) };
        let changes = patch::apply(&mut asset, row, reverts);
        let request = asset.request(&comparison.list.flags);
        let mut plan = Self { comparison, row, before, asset, changes, request, replaced: None, loan: None };
        // A script that always passes the same flags must not replace a colleague's queued correction.
        let ordered = plan.last_receipt().map(|receipt| receipt.ordered);
        let own = plan.patched().version_with_other_flags().filter(|version| Some(version.number) == ordered);
        plan.replaced = own.filter(|own| own.status == Status::Open).map(|own| (own.number, own.task));
        plan
    }

    /// The task that the row replaces because of its flags, unless the host calls [`Self::keep_own_task`].
    pub fn replaced_task(&self) -> Option<TaskId> {
        self.replaced.map(|(_, task)| task)
    }

    pub const fn keep_own_task(&mut self) {
        self.replaced = None;
    }

    pub fn needs_task(&self) -> bool {
        self.need() == Need::Task && self.loan.is_none()
    }

    /// Why a row without a prompt or an image of its own cannot be used.
    pub fn fault(&self) -> Option<&'static str> {
        if self.row.row.has_content() {
            return None;
        }
        if self.before.is_none() {
            return Some(NO_ASSET);
        }
        (self.action().generates() && self.asset.task_with_content().is_none()).then_some(CONTENT_DELETED)
    }

    /// Gives the row an existing task instead of a new task, unless the row's asset already has that task.
    pub fn borrow(&mut self, loan: Loan) {
        self.loan = Some(loan).filter(|loan| !self.asset.has_task(loan.task));
    }

    pub fn action(&self) -> RowAction {
        let of_request = patch::of_request(&self.changes);
        let ordering = match of_request {
            _ if self.before.is_none() => RowAction::New,
            None if self.replaced.is_none() => RowAction::Retry,
            _ => RowAction::Changed,
        };
        match self.need() {
            Need::Nothing if of_request.is_some_and(|change| change.conflict) => RowAction::Superseded,
            Need::Nothing => RowAction::Unchanged,
            Need::Deleted => RowAction::Deleted,
            Need::Task if self.loan.is_some_and(|loan| loan.is_certain) => RowAction::Reused,
            Need::Task => ordering,
            Need::Version(_) if self.described_version().is_some_and(|own| self.may_be_cancelled(own)) => {
                ordering
            }
            Need::Version(_) if ordering == RowAction::Changed => RowAction::Reused,
            Need::Version(_) => RowAction::Unchanged,
        }
    }

    /// Whether the row keeps an object that the list's flags do not ask for.
    pub fn ignores_flags(&self) -> bool {
        let keeps_own = self.replaced.is_none() && self.patched().version_with_other_flags().is_some();
        keeps_own || self.loan.is_some_and(|loan| !loan.fulfils_flags)
    }

    /// `calls` are the paid calls that the estimate has reserved for the row.
    pub fn describe(&self, calls: u32) -> PlannedRow {
        let submit = self.needs_submission().then(|| self.submission(calls));
        let is_binding = self.comparison.list.request.binding;
        PlannedRow {
            line: self.row.row.line,
            action: self.action(),
            name: if self.takes_title() { &self.row.title } else { &self.asset.name }.clone(),
            asset: Some(self.asset.id),
            file: Some(self.asset.file.clone()),
            version: self.described_version().map(|version| version.number),
            message: self.message(),
            changes: self.shown_changes(),
            mesh: Some(self.asset.mesh).filter(|mesh| submit.is_some() && *mesh != MeshSettings::default()),
            receipt: is_binding.then(|| self.receipt()),
            submit,
        }
    }

    fn patched(&self) -> PatchedRow<'_> {
        let Self { comparison, row, asset, changes, request, .. } = self;
        PatchedRow { batch: comparison.batch, asset, row: &row.row, changes, request }
    }

    fn need(&self) -> Need {
        self.patched().need(self.replaced.is_some())
    }

    fn last_receipt(&self) -> Option<&'a Receipt> {
        self.comparison.receipt(self.before?)
    }

    /// Whether a version's task is about to be cancelled, so that wishing for it again is a new order.
    fn may_be_cancelled(&self, version: &Version) -> bool {
        version.status == Status::Open
            && !self.patched().wants(version)
            && !version.is_stopped
            && !version.is_shared
    }

    /// Whether an unnamed row names its asset again, whose name was deleted with its tasks.
    fn takes_title(&self) -> bool {
        versions::has_forgotten_name(&self.asset) && self.need() == Need::Task
    }

    fn kept_file(&self) -> Option<String> {
        let before = self.before.filter(|_| !self.takes_title())?;
        if before.name == self.asset.name {
            return Some(before.file.clone());
        }
        (folded(&before.file) == folded(&self.row.stem)).then(|| self.row.stem.clone())
    }

    fn described_version(&self) -> Option<&Version> {
        let last_with_content = || {
            self.asset.versions.iter().rfind(|version| version.fingerprint.content == self.row.values.content)
        };
        match self.need() {
            Need::Version(number) => self.asset.version(number),
            _ if patch::of_request(&self.changes).is_some_and(|change| change.conflict) => {
                let same = self.asset.versions.iter().rfind(|own| own.fingerprint == self.row.fingerprint);
                same.or_else(last_with_content)
            }
            Need::Task if patch::of_request(&self.changes).is_some() => None,
            Need::Nothing | Need::Deleted | Need::Task => {
                self.patched().kept_version().or_else(last_with_content)
            }
        }
    }

    fn needs_submission(&self) -> bool {
        let mut common_tags = self.asset.common_tags.clone();
        add_tags(&mut common_tags, &self.comparison.list.request.defaults.tags);
        matches!(self.need(), Need::Task | Need::Version(_))
            || self.changes.iter().any(|change| !change.conflict)
            || self.asset.is_removed
            || common_tags != self.asset.common_tags
    }

    fn submission(&self, calls: u32) -> RowSubmission {
        let may_generate = self.action().generates();
        let own_task =
            self.described_version().filter(|_| self.action() == RowAction::Reused).map(|own| own.task);
        let mut row = self.row.row.clone();
        row.task = self.loan.map(|loan| loan.task).or(own_task).map(|task| task.to_string());
        // Otherwise the row would adopt a task that has been cancelled meanwhile.
        row.keep_failure &= self.loan.is_none_or(|loan| loan.is_certain);
        row.file = Some(self.asset.file.clone());
        row.clear.retain(|field| self.changes.iter().any(|change| change.field == *field));
        let mut submission = RowSubmission::new(self.asset.id, self.asset.last_number(), may_generate, row);
        if self.comparison.list.request.binding {
            let mut edits = Digests::default();
            for change in self.changes.iter().filter(|change| self.before.is_some() && !change.conflict) {
                edits.insert(change.field, &change.from);
            }
            submission.edits = Some(edits);
            submission.calls = calls;
            submission.replaces = self.replaced.map(|(number, _)| number);
            submission.addition = self.before.is_none() && !self.comparison.is_namesake();
        }
        submission
    }

    fn receipt(&self) -> Receipt {
        let mut receipt =
            Receipt { asset: self.asset.id.key, ..self.last_receipt().cloned().unwrap_or_default() };
        // The name identifies the row, so an unnamed row must not keep an earlier name.
        receipt.cells.0.remove(&Field::Name);
        for field in self.row.fields() {
            receipt.cells.insert(field, &self.row.values.text(field));
        }
        // A borrowed task counts too, so that the client can leave a generator that another list has chosen.
        if self.need() == Need::Task {
            receipt.ordered = self.asset.last_number() + 1;
        }
        receipt
    }

    /// The changes of an existing asset, with prompts in place of their hashes.
    fn shown_changes(&self) -> Vec<Change> {
        let mut changes = if self.before.is_some() { self.changes.clone() } else { Vec::new() };
        for change in changes.iter_mut().filter(|change| change.field == Field::Prompt) {
            let old = self.asset.versions.iter().rfind(|version| version.fingerprint.content == change.from);
            let shown = |prompt: Option<&String>| prompt.map_or("an image", String::as_str).to_owned();
            change.from = shown(old.and_then(|old| old.prompt.as_ref()));
            change.to = versions::summary(&shown(self.row.row.prompt.as_ref()));
        }
        changes
    }

    fn message(&self) -> Option<String> {
        // The user may have hidden a backup of the row, and mean to correct the asset.
        if self.before.is_none() && self.comparison.omits_name(&self.row.title) {
            return Some(format!(
                "a hidden or invalid row keeps the asset with this name, so this row adds {}; to correct that asset \
                 instead, delete the other row",
                self.asset.file
            ));
        }
        let latest = self.asset.latest();
        let described = self.described_version();
        let message = match self.action() {
            RowAction::Superseded => return latest.map(describe_correction),
            RowAction::Deleted => "the row's task was deleted, or is in the trash",
            RowAction::Reused if described.is_some() && self.loan.is_none() => {
                return described
                    .map(|own| format!("the asset returns to version {}, at no cost", own.number));
            }
            _ if self.asset.is_removed => "the asset was removed from the batch, and returns",
            RowAction::Unchanged if described.is_some_and(|own| own.is_awaited) => {
                "a paid job may still deliver this row, so the row is not retried yet"
            }
            RowAction::Unchanged if described.is_some_and(|own| own.is_cut_short) => {
                "the row was cancelled before all of its generators had delivered; add a version to get each \
                 generator's result"
            }
            RowAction::New
            | RowAction::Changed
            | RowAction::Retry
            | RowAction::Reused
            | RowAction::Unchanged
            | RowAction::Invalid => {
                return self.describe_conflicts().or_else(|| self.describe_unused_prompt());
            }
        };
        Some(message.to_owned())
    }

    fn describe_unused_prompt(&self) -> Option<String> {
        (self.row.kept == Some(KeptContent::ImageOverPrompt)).then(|| PROMPT_UNUSED.to_owned())
    }

    /// For a client without binding plans. The other clients show the changes instead.
    fn describe_conflicts(&self) -> Option<String> {
        let conflicts =
            self.changes.iter().filter(|change| change.conflict && !self.comparison.list.request.binding);
        conflicts.map(Change::describe).reduce(|all, conflict| format!("{all}; {conflict}"))
    }
}

fn describe_correction(latest: &Version) -> String {
    let Version { number, created_by, .. } = latest;
    let prompt = latest.prompt.as_ref().map(|prompt| format!(": {prompt}")).unwrap_or_default();
    if latest.is_promising() {
        return format!("the asset now uses version {number}, which {created_by} requested{prompt}");
    }
    format!(
        "version {number}, which {created_by} requested, has no object and is repeated by a retry of the batch{prompt}"
    )
}
