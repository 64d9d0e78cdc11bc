//! Charges paid calls to a miner, a task and the API key that requested the task.

use sn17_core::spending::{MicroUsd, Spending, Spent};
use sn17_core::{Hotkey, TaskId};

use crate::asset::id::AssetId;
use crate::asset::versions;
use crate::stored::keys;
use crate::task::TaskModel;
use crate::transaction::{Decision, Transaction};

/// A miner's paid calls for one task.
#[derive(Clone, Copy, Debug)]
pub struct PaidCalls {
    pub hotkey: Hotkey,
    pub task: TaskId,
    /// All calls for the task so far. `None` if the miner delivered an object without a report.
    pub reported: Option<u32>,
    /// Whether the task was the miner's assignment when the report arrived.
    pub is_current: bool,
}

/// Charges the calls that were not charged before. Returns the assets whose cost has changed.
pub fn charge(tx: &mut Transaction<'_>, calls: PaidCalls) -> Decision<Vec<AssetId>> {
    let PaidCalls { hotkey, task: id, reported, is_current } = calls;
    let mut bill = tx.get(&keys::miner_bill(hotkey))?.unwrap_or_default();
    let spent = Spent { task: id, calls: reported.unwrap_or_else(|| bill.assumed_calls()) };
    if bill.has_counted(spent) {
        return Ok(Vec::new());
    }
    if let Some(item) = tx.task_item(id)?
        && !item.has_holder(&hotkey)
        && !has_returned(tx, id, hotkey)?
    {
        return Ok(Vec::new());
    }
    let mut assets = Vec::new();
    match tx.task(id)? {
        Some(mut task) => {
            if let Some(new) = bill.count(hotkey, spent, &mut task.metadata.charges) {
                charge_requester(tx, &task, new)?;
                assets = versions::assets_of(&task.metadata);
                tx.put_task(task)?;
            }
        }
        // The requester of a deleted task is unknown, so only the miner and the asset are charged.
        None if is_current || bill.remembers(id) => {
            if let Some(new) = bill.count(hotkey, spent, &mut Vec::new()) {
                versions::charge_deleted(tx, id, new)?;
            }
        }
        // The calls for a parked task were counted in charges that were deleted with the task.
        None => return Ok(Vec::new()),
    }
    // The bill is written even without new calls: it remembers the last report, which must outlast the task's deletion.
    tx.put(&keys::miner_bill(hotkey), &bill)?;
    Ok(assets)
}

/// Sets or removes the price of a miner's future calls.
pub fn set_price(tx: &mut Transaction<'_>, hotkey: Hotkey, price: Option<MicroUsd>) -> Decision<()> {
    let mut bill = tx.get(&keys::miner_bill(hotkey))?.unwrap_or_default();
    bill.price = price;
    tx.put_if_changed(&keys::miner_bill(hotkey), &bill)
}

fn has_returned(tx: &Transaction<'_>, id: TaskId, hotkey: Hotkey) -> Decision<bool> {
    Ok(tx.get(&keys::generator_errors(id))?.is_some_and(|errors| errors.strikes(hotkey).is_some()))
}

fn charge_requester(tx: &mut Transaction<'_>, task: &TaskModel, new: Spending) -> Decision<()> {
    let Some(account) = task.metadata.requester.as_ref().and_then(|requester| requester.account) else {
        return Ok(());
    };
    let total = tx.get(&keys::account_bill(account))?.unwrap_or_default().plus(new);
    tx.put(&keys::account_bill(account), &total)
}
