//! Creates batches, and applies submitted rows to their assets. The row's task, the asset and the batch change in one commit.

use sn17_core::TaskId;
use sn17_core::state::Prompt;

use crate::access::Caller;
use crate::asset::changes::{RowLabels, add_tags, has_tag};
use crate::asset::id::{AssetId, BatchId, Fingerprint};
use crate::asset::model::{Asset, Status};
use crate::asset::{orders, store, versions};
use crate::batch::model::{Batch, BatchListing};
use crate::batch::responses::RowAction;
use crate::batch::row::ValidRow;
use crate::lifecycle::creation::AcceptedRequest;
use crate::stored::keys;
use crate::task::TaskModel;
use crate::transaction::{Decision, Transaction};

/// A submitted row that has passed validation.
#[derive(Clone, Debug)]
pub struct SubmittedRow {
    pub asset: AssetId,
    pub row: ValidRow,
    pub run: u32,
    pub last_version: u32,
    pub may_generate: bool,
    /// The tags that the request gives to all rows.
    pub common_tags: Vec<String>,
}

#[derive(Clone, Debug)]
pub enum Applied {
    /// The asset matches the row. `labels` must still be passed on to the asset's earlier tasks.
    Done {
        asset: Box<Asset>,
        labels: RowLabels,
    },
    /// Nothing was written. Apply the row again with a request for its task.
    NeedsTask,
    Rejected(RowRejection),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RowRejection {
    #[error("there is no such batch: it has been deleted, or belongs to another key or team")]
    UnknownBatch,
    #[error("the batch was cancelled after this list was planned: send the list again to continue")]
    Cancelled,
    #[error(
        "the row now needs a new task, which its plan did not include: send the list again for a new estimate"
    )]
    PlanOutdated,
}

/// Creates a batch unless the caller already has a batch with this id. Returns `None` if the id is another team's.
pub fn open_batch(
    tx: &mut Transaction<'_>,
    caller: &Caller,
    id: BatchId,
    name: &str,
) -> Decision<Option<Batch>> {
    if tx.get(&keys::batch(id))?.is_some() {
        return store::visible_batch(tx, caller, id);
    }
    let batch = Batch::new(id, caller.task_owner, name.to_owned(), caller.key.owner.clone(), tx.now);
    tx.put(&keys::batch(id), &batch)?;
    tx.create(
        &keys::batch_listing(batch.owner, batch.created, id),
        &BatchListing { batch: id, name: batch.name.clone() },
    );
    Ok(Some(batch))
}

/// Makes an asset match its row. Safe to repeat, and to run concurrently for the same row (BT-1).
pub fn apply(
    tx: &mut Transaction<'_>,
    caller: &Caller,
    submitted: &SubmittedRow,
    request: Option<&AcceptedRequest>,
) -> Decision<Applied> {
    let row = &submitted.row;
    let ordered_key = keys::ordered_row(caller.task_owner, &row.stem, &row.fingerprint);
    let Some(batch) = submitted.asset.batch else { return Ok(Applied::Rejected(RowRejection::UnknownBatch)) };
    tx.prefetch([keys::batch(batch).name(), keys::asset(submitted.asset).name(), ordered_key.name()])?;
    match store::visible_batch(tx, caller, batch)? {
        None => return Ok(Applied::Rejected(RowRejection::UnknownBatch)),
        Some(batch) if batch.run != submitted.run => return Ok(Applied::Rejected(RowRejection::Cancelled)),
        Some(_) => {}
    }
    let before = tx.get(&keys::asset(submitted.asset))?.unwrap_or_else(|| new_asset(submitted.asset, row));
    let mut asset = before.clone();
    asset.allow_renaming_back(caller.account, Some(&row.title));
    let action = row.action_for(&asset);
    let is_retry_wanted = action == RowAction::Retry && asset.last_number() == submitted.last_version;
    if action == RowAction::Changed || is_retry_wanted {
        let existing = existing_task(tx, caller, asset.id, &row.stem, row)?;
        match (existing.filter(|task| !asset.has_task(task.id)), request) {
            (Some(task), _) => versions::adopt(tx, &mut asset, row.fingerprint.clone(), task)?,
            (None, _) if !submitted.may_generate => return Ok(Applied::Rejected(RowRejection::PlanOutdated)),
            (None, None) => return Ok(Applied::NeedsTask),
            (None, Some(request)) => {
                versions::create(tx, &mut asset, row.fingerprint.clone(), request).map(drop)?;
            }
        }
        asset.listed = row.fingerprint.clone();
    }
    copy_row(&mut asset, row, &row.stem, &submitted.common_tags);
    if asset.name != before.name {
        asset.renamed_by = Some(caller.account);
    }
    if asset.file != before.file || asset.last_number() != before.last_number() {
        orders::remember(tx, caller.task_owner, &asset, &row.fingerprint)?;
    }
    let labels = changed_labels(&before, &asset);
    Ok(Applied::Done { asset: Box::new(store::save(tx, asset)?), labels })
}

/// The task that the team already has for a row: the task that the row names, or the task of the same row in another batch.
pub fn existing_task(
    tx: &Transaction<'_>,
    caller: &Caller,
    asset: AssetId,
    file: &str,
    row: &ValidRow,
) -> Decision<Option<TaskModel>> {
    if let Some(id) = row.adopted_task
        && let Some(task) = tx.task(id)?.filter(|task| can_adopt(tx, caller, row, task))
    {
        return Ok(Some(task));
    }
    orders::find(tx, caller, asset, file, &row.fingerprint)
}

fn can_adopt(tx: &Transaction<'_>, caller: &Caller, row: &ValidRow, task: &TaskModel) -> bool {
    let is_same_prompt = match &task.prompt {
        Prompt::Text(prompt) => Fingerprint::content_of_prompt(prompt) == row.fingerprint.content,
        // A client may scale an image before the upload, so the stored hash can differ from the row's hash.
        Prompt::Image { .. } => row.order.is_image,
    };
    // A row that keeps its failure adopts the failed task, whose rejected results the client may want.
    let is_wanted = row.row.keep_failure || orders::is_promising(tx, task);
    orders::is_available(caller, task) && is_same_prompt && is_wanted
}

pub(crate) fn new_asset(id: AssetId, row: &ValidRow) -> Asset {
    let mut asset = Asset::new(id, row.title.clone(), row.row.name.is_some(), row.stem.clone());
    asset.position = row.row.line;
    asset
}

/// Copies a row's name, tags and mesh settings to its asset.
pub(crate) fn copy_row(asset: &mut Asset, row: &ValidRow, file: &str, common_tags: &[String]) {
    asset.is_removed = false;
    // The row is wanted again, so cancelling the batch that shares its task must not stop that task.
    for version in &mut asset.versions {
        if version.status == Status::Open && version.fingerprint == row.fingerprint {
            version.is_spared = false;
        }
    }
    add_tags(&mut asset.common_tags, common_tags);
    if !row.is_up_to_date_for(asset) {
        return;
    }
    asset.rename(&row.title);
    asset.is_named = row.row.name.is_some();
    file.clone_into(&mut asset.file);
    asset.tags.clone_from(&row.row.tags);
    asset.set_listed_mesh(row.row.mesh);
}

fn changed_labels(before: &Asset, after: &Asset) -> RowLabels {
    let old: Vec<String> = [&before.tags[..], &before.common_tags].concat();
    let new: Vec<String> = [&after.tags[..], &after.common_tags].concat();
    RowLabels {
        name: (after.is_named && before.name != after.name).then(|| after.name.clone()),
        added_tags: new.iter().filter(|tag| !has_tag(&old, tag)).cloned().collect(),
        removed_tags: old.iter().filter(|tag| !has_tag(&new, tag)).cloned().collect(),
    }
}

/// The tasks whose labels follow an asset's row.
pub fn labelled_tasks(asset: &Asset) -> Vec<TaskId> {
    asset.versions.iter().filter(|version| !version.is_reused).map(|version| version.task).collect()
}
