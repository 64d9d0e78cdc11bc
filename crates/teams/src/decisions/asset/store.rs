//! Loads and saves an asset together with its batch, so that the batch's counts always match its assets (BT-2).

use sn17_core::transaction::{Decision, Transaction};

use crate::model::access::Caller;
use crate::model::asset::Asset;
use crate::model::batch::Batch;
use crate::model::id::{AssetId, BatchId};
use crate::model::keys;

pub fn visible_batch(tx: &Transaction<'_>, caller: &Caller, id: BatchId) -> Decision<Option<Batch>> {
    Ok(tx.get(&keys::batch(id))?.filter(|batch| caller.sees_tasks_of(batch.owner)))
}

/// Returns `None` if the asset or its batch is deleted.
pub fn load(tx: &Transaction<'_>, id: AssetId) -> Decision<Option<Asset>> {
    tx.prefetch([keys::asset(id).name()].into_iter().chain(id.batch.map(|batch| keys::batch(batch).name())))?;
    if let Some(batch) = id.batch
        && tx.get(&keys::batch(batch))?.is_none()
    {
        return Ok(None);
    }
    tx.get(&keys::asset(id))
}

pub fn load_visible(tx: &Transaction<'_>, caller: &Caller, id: AssetId) -> Decision<Option<Asset>> {
    let Some(asset) = load(tx, id)? else { return Ok(None) };
    let is_visible = match id.batch {
        Some(batch) => visible_batch(tx, caller, batch)?.is_some(),
        None => asset.owner.is_some_and(|owner| caller.sees_tasks_of(owner)),
    };
    Ok(is_visible.then_some(asset))
}

/// The batch of an asset. `None` outside a batch.
pub(crate) fn batch_of(tx: &Transaction<'_>, id: AssetId) -> Decision<Option<Batch>> {
    Ok(id.batch.map(|batch| tx.get(&keys::batch(batch))).transpose()?.flatten())
}

/// The run in which an asset now wishes for a version.
pub(crate) fn run_of(tx: &Transaction<'_>, id: AssetId) -> Decision<u32> {
    Ok(batch_of(tx, id)?.map_or(0, |batch| batch.run))
}

/// Writes an asset if it has changed, and returns the asset as it is stored.
pub fn save(tx: &mut Transaction<'_>, mut asset: Asset) -> Decision<Asset> {
    let before = tx.get_latest(&keys::asset(asset.id))?;
    if before.as_ref() == Some(&asset) {
        return Ok(asset);
    }
    asset.revision += 1;
    if let Some(id) = asset.id.batch
        && let Some(mut batch) = tx.get_latest(&keys::batch(id))?
    {
        batch.count_change(before.as_ref(), &asset, tx.now);
        asset.revision = batch.revision;
        tx.put(&keys::batch(id), &batch)?;
    }
    tx.put(&keys::asset(asset.id), &asset)?;
    Ok(asset)
}
