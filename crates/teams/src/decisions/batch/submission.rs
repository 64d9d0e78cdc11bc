//! Creates batches, and applies submitted rows to their assets. The row's task, the asset and the batch change in one commit.

use sn17_core::state::{Key, Prompt};
use sn17_core::transaction::{Decision, Transaction};

use crate::decisions::asset::links::{self, add_tags};
use crate::decisions::asset::{orders, store, versions, wishes};
use crate::decisions::batch::need::{Need, PatchedRow};
use crate::decisions::task::RequestWithMetadata;
use crate::model::access::Caller;
use crate::model::asset::field::{Field, digest};
use crate::model::asset::request::{GeneratorSettings, Request};
use crate::model::asset::{Asset, Status, Version};
use crate::model::batch::api::{RowDefaults, RowSubmission};
use crate::model::batch::patch::{self, Change, Reverts};
use crate::model::batch::row::ValidRow;
use crate::model::batch::{Batch, BatchListing};
use crate::model::id::{AssetId, BatchId, Fingerprint};
use crate::model::keys;
use crate::model::task::TaskWithMetadata;
use crate::model::task::call_limit::CallLimit;

/// Maximum number of sheets that a batch records.
pub const SHEETS_MAX: usize = 16;

/// A submitted row that has passed validation.
#[derive(Clone, Debug)]
pub struct SubmittedRow {
    /// What the plan has said, without the row.
    pub planned: RowSubmission,
    pub row: ValidRow,
    pub run: u32,
    pub defaults: RowDefaults,
    pub flags: GeneratorSettings,
    pub limit: Option<CallLimit>,
    /// The tags of every task of the batch.
    pub batch_tags: Vec<String>,
}

#[derive(Clone, Debug)]
pub enum Applied {
    Done(Box<Asset>),
    /// Nothing was written. Apply the row again with a request for the task of this patched asset.
    NeedsTask(Box<Asset>),
    Rejected(RowRejection),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RowRejection {
    #[error(
        "there is no such batch: it has been deleted, or belongs to another key or team; `sn17 batches` or `GET \
     /v1/batches` lists your batches and their ids"
    )]
    UnknownBatch,
    #[error("the batch was cancelled after this list was planned: send the list again to continue")]
    Cancelled,
    #[error(
        "the row's asset has changed, so the row would now do more than its plan has shown: send the list again for a new plan"
    )]
    PlanOutdated,
}

/// The caller's batch with this id, or else a new batch that is not stored yet. Skips the ids of deleted batches, and of
/// batches that have moved to a team which the caller has left since.
pub fn existing_or_new(
    tx: &Transaction<'_>,
    caller: &Caller,
    mut id: BatchId,
    name: &str,
) -> Decision<Batch> {
    loop {
        tx.prefetch([keys::batch(id).name(), keys::deleted_batch(id).name()])?;
        if let Some(batch) = store::visible_batch(tx, caller, id)? {
            return Ok(batch);
        }
        if tx.get(&keys::batch(id))?.is_none() && tx.get(&keys::deleted_batch(id))?.is_none() {
            return Ok(Batch::new(id, caller.task_owner, name.to_owned(), caller.key.owner.clone(), tx.now));
        }
        id = id.successor();
    }
}

/// Stores the batch of [`existing_or_new`], and records that a sheet of the batch's workbook uses the batch.
pub fn open_batch(
    tx: &mut Transaction<'_>,
    caller: &Caller,
    id: BatchId,
    name: &str,
    sheet: Option<&String>,
) -> Decision<Batch> {
    let mut batch = existing_or_new(tx, caller, id, name)?;
    let stored = tx.get(&keys::batch(batch.id))?;
    if let Some(sheet) =
        sheet.filter(|sheet| !batch.sheets.contains(sheet) && batch.sheets.len() < SHEETS_MAX)
    {
        batch.sheets.push(sheet.clone());
    }
    if stored.is_none() {
        let listing = BatchListing { batch: batch.id, name: batch.name.clone() };
        tx.create(&keys::batch_listing(batch.owner, batch.created, batch.id), &listing);
    }
    if stored.as_ref() != Some(&batch) {
        tx.put(&keys::batch(batch.id), &batch)?;
    }
    Ok(batch)
}

/// Makes an asset match its row, as far as the row's plan has shown. Safe to repeat, and to run concurrently for the same row (BT-1).
///
/// `task` is the request for a new task, with the asset's request from which the host has built it.
pub fn apply(
    tx: &mut Transaction<'_>,
    caller: &Caller,
    submitted: &SubmittedRow,
    task: Option<&(RequestWithMetadata, Request)>,
) -> Decision<Applied> {
    let SubmittedRow { planned, row, .. } = submitted;
    let id = planned.asset;
    let Some(batch) = id.batch else { return Ok(Applied::Rejected(RowRejection::UnknownBatch)) };
    let ordered_key = orders::key(caller.task_owner, &row.title, &row.values.content);
    tx.prefetch([keys::batch(batch).name(), keys::asset(id).name(), ordered_key.name()])?;
    let batch = match store::visible_batch(tx, caller, batch)? {
        None => return Ok(Applied::Rejected(RowRejection::UnknownBatch)),
        Some(batch) if batch.run != submitted.run => return Ok(Applied::Rejected(RowRejection::Cancelled)),
        Some(batch) => batch,
    };
    let stored = tx.get(&keys::asset(id))?;
    if stored.is_none() && !row.row.has_content() {
        return Ok(Applied::Rejected(RowRejection::PlanOutdated));
    }
    // The plan has already removed a prompt that must not replace an image.
    let completed = stored.as_ref().and_then(|asset| row.with_content_of(asset, false));
    let row = completed.as_ref().unwrap_or(row);
    let mut asset = stored.unwrap_or_else(|| Asset { is_addition: planned.addition, ..new_asset(id, row) });
    if let Some(task) =
        asset.task_with_unknown_settings().map(|task| TaskWithMetadata::load(tx, task)).transpose()?.flatten()
    {
        asset.upgrade_from_task(&GeneratorSettings::of_task(&task));
    }
    refresh_versions(tx, &batch, &mut asset, &row.values.content)?;
    let Some(changes) = patch_as_planned(&mut asset, submitted, caller) else {
        return Ok(Applied::Rejected(RowRejection::PlanOutdated));
    };
    let request = asset.request(&submitted.flags);
    let patched =
        PatchedRow { batch: &batch, asset: &asset, row: &row.row, changes: &changes, request: &request };
    let need = need_of(tx, &patched, planned)?;
    match need {
        Need::Nothing => {}
        Need::Deleted => asset.withdraw_wishes(),
        Need::Version(number) => choose_version(tx, &mut asset, number, batch.run)?,
        // The asset may no longer have the prompt or image for which the plan was made.
        Need::Task if row.kept.is_some() && asset.last_number() != planned.last_version => {
            return Ok(Applied::Rejected(RowRejection::PlanOutdated));
        }
        Need::Task => {
            if versions::has_forgotten_name(&asset) {
                (asset.name, asset.file) = (row.title.clone(), row.stem.clone());
            }
            match (existing_task(tx, caller, &asset, row, &request)?, task) {
                (Some(existing), _) => versions::choose_task(tx, &mut asset, existing, batch.run)?,
                (None, None) if planned.may_generate => return Ok(Applied::NeedsTask(Box::new(asset))),
                (None, Some((task, built_from))) if *built_from == request => {
                    versions::create(
                        tx,
                        &mut asset,
                        Some(request.settings()),
                        task,
                        submitted.limit.clone(),
                    )?;
                    asset.choose(asset.last_number(), batch.run);
                }
                (None, _) => return Ok(Applied::Rejected(RowRejection::PlanOutdated)),
            }
        }
    }
    let has_chosen = matches!(need, Need::Version(_) | Need::Task);
    if has_chosen && asset.versions.last().is_some_and(|chosen| chosen.fulfils(&request)) {
        asset.flags = Some(submitted.flags.clone());
    }
    asset.is_removed = false;
    if has_chosen || patch::edits(&changes, Field::Name) {
        orders::remember(tx, caller.task_owner, &asset)?;
    }
    Ok(Applied::Done(Box::new(links::save(tx, asset, &submitted.batch_tags)?)))
}

pub(crate) fn new_asset(id: AssetId, row: &ValidRow) -> Asset {
    let mut asset = Asset::new(id, row.title.clone(), row.values.name.is_some(), row.stem.clone());
    asset.position = row.row.line;
    asset
}

/// The task that a row names, if the row may adopt that task.
pub fn adopted_task(
    tx: &Transaction<'_>,
    caller: &Caller,
    row: &ValidRow,
) -> Decision<Option<TaskWithMetadata>> {
    let Some(task) = row.adopted_task.map(|id| TaskWithMetadata::load(tx, id)).transpose()?.flatten() else {
        return Ok(None);
    };
    let is_same_prompt = match &task.item.prompt {
        Prompt::Text(prompt) => Fingerprint::content_of_prompt(prompt) == row.values.content,
        // A client may scale an image before the upload, so the stored hash can differ from the row's hash.
        Prompt::Image { .. } => row.is_image(),
    };
    // A row that keeps its failure adopts the failed task, whose rejected results the client may want.
    let is_wanted = row.row.keep_failure || orders::is_promising(tx, &task);
    Ok((orders::is_available(caller, &task) && is_same_prompt && is_wanted).then_some(task))
}

/// Copies the tasks of the versions that could mislead a row with this content.
fn refresh_versions(tx: &Transaction<'_>, batch: &Batch, asset: &mut Asset, content: &str) -> Decision<()> {
    let is_doubtful = |own: &&Version| {
        // An unwanted task may have been cancelled before its asset has learnt of that.
        let is_unwanted = own.status == Status::Open && !wishes::wants(Some(batch), asset, own);
        is_unwanted || (own.lacks_makers() && own.fingerprint.content == content)
    };
    let tasks = Vec::from_iter(asset.versions.iter().filter(is_doubtful).map(|own| own.task));
    tx.load_keys(tasks.iter().copied().map(Key::Task))?;
    tasks.into_iter().try_for_each(|task| versions::copy_task(tx, asset, task))
}

/// Returns `None` if the row now makes an edit that its plan has not shown.
fn patch_as_planned(asset: &mut Asset, submitted: &SubmittedRow, caller: &Caller) -> Option<Vec<Change>> {
    let shown = submitted.planned.edits.as_ref();
    let name = asset.name.clone();
    let reverts = shown.map_or(Reverts::ByAccount(digest(caller.account.0)), Reverts::Of);
    let changes = patch::apply(asset, &submitted.row, reverts);
    if asset.name != name {
        asset.file.clone_from(&submitted.row.stem);
    }
    add_tags(&mut asset.common_tags, &submitted.defaults.tags);
    let is_shown =
        |change: &Change| change.conflict || shown.is_none_or(|shown| shown.has(change.field, &change.from));
    (asset.versions.is_empty() || changes.iter().all(is_shown)).then_some(changes)
}

fn need_of(tx: &Transaction<'_>, patched: &PatchedRow<'_>, planned: &RowSubmission) -> Decision<Need> {
    let replaced =
        patched.version_with_other_flags().filter(|version| Some(version.number) == planned.replaces);
    let replaced = replaced.map(|version| tx.task(version.task)).transpose()?.flatten();
    let need = patched.need(replaced.is_some_and(|task| !wishes::has_begun(task)));
    // A colleague has ordered or retried the row since the plan, and that task has failed already.
    let is_repeat =
        patch::of_request(patched.changes).is_none() && patched.asset.last_number() != planned.last_version;
    Ok(if need == Need::Task && is_repeat { Need::Nothing } else { need })
}

fn choose_version(tx: &mut Transaction<'_>, asset: &mut Asset, number: u32, run: u32) -> Decision<()> {
    let open = asset.version(number).filter(|version| version.status == Status::Open);
    if let Some(task) = open.map(|version| TaskWithMetadata::load(tx, version.task)).transpose()?.flatten() {
        return versions::choose_task(tx, asset, task, run);
    }
    asset.choose(number, run);
    asset.record_choice(number);
    Ok(())
}

/// The task that the team already has for a row: the task that the row names, or the task of the same row in another batch.
fn existing_task(
    tx: &Transaction<'_>,
    caller: &Caller,
    asset: &Asset,
    row: &ValidRow,
    request: &Request,
) -> Decision<Option<TaskWithMetadata>> {
    match adopted_task(tx, caller, row)?.filter(|task| !asset.has_task(task.id)) {
        Some(task) => Ok(Some(task)),
        None => orders::find_concurrent(tx, caller, asset, &row.title, request),
    }
}
