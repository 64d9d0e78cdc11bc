//! Charges paid calls to a miner, a task and the API key that requested the task.

use sn17_core::scoring::PromptKind;
use sn17_core::state::Key;
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{Hotkey, TaskId};

use crate::decisions::asset::versions;
use crate::model::bill::Bill;
use crate::model::id::AssetId;
use crate::model::list_prices::ListPrices;
use crate::model::queue::presence::kind_of;
use crate::model::spending::{Charge, MicroUsd, MinerBill, Spending, Spent, TASK_CALLS_MAX};
use crate::model::task::TaskWithMetadata;
use crate::model::task::metadata::assets_of;
use crate::model::{cost, keys};

/// A miner's paid calls for one task.
#[derive(Clone, Copy, Debug)]
pub struct PaidCalls {
    pub hotkey: Hotkey,
    pub task: TaskId,
    /// All calls for the task so far. `None` if the miner delivered an object without a report.
    pub reported: Option<u32>,
}

/// Charges the calls that were not charged before. Returns the assets whose cost has changed.
pub fn charge(tx: &mut Transaction<'_>, calls: PaidCalls) -> Decision<Vec<AssetId>> {
    let PaidCalls { hotkey, task: id, reported } = calls;
    let mut bill = tx.get(&keys::miner_bill(hotkey))?.unwrap_or_default();
    let spent = Spent { task: id, calls: reported.unwrap_or_else(|| bill.total.assumed_calls()) };
    if bill.total.has_counted(spent) {
        return Ok(Vec::new());
    }
    if let Some(item) = tx.task(id)?
        && !item.has_holder(&hotkey)
        && !has_returned(tx, id, hotkey)?
    {
        return Ok(Vec::new());
    }
    let prices = tx.get(&keys::miner_status(hotkey))?.map(|status| status.list_prices).unwrap_or_default();
    let priced = |kind| PricedCalls { hotkey, spent, kind, prices: &prices };
    let mut assets = Vec::new();
    match TaskWithMetadata::load(tx, id)? {
        Some(mut task) => {
            let before = cost::of_task(&task.metadata);
            if let Some(new) = priced(kind_of(&task.item.prompt)).count(&mut bill, &mut task.metadata.charges)
            {
                task.metadata.unpriced_calls = cost::sum([before, new.cost()]).unpriced_calls;
                charge_requester(tx, &task, new)?;
                assets = assets_of(&task.metadata);
                task.save(tx)?;
            }
        }
        // The requester and the prompt of a deleted task are unknown, so only the miner and the asset are charged, at the price
        // of an object.
        None if bill.total.remembers(id) || is_assigned(tx, id, hotkey)? => {
            if let Some(new) = priced(PromptKind::Image).count(&mut bill, &mut Vec::new()) {
                versions::charge_deleted(tx, id, new.cost())?;
            }
        }
        // The calls for a parked task were counted in charges that were deleted with the task.
        None => return Ok(Vec::new()),
    }
    // The bill is written even without new calls: it remembers the last report, which must outlast the task's deletion.
    tx.put(&keys::miner_bill(hotkey), &bill)?;
    Ok(assets)
}

/// A miner's report, with what decides the price of each call.
struct PricedCalls<'a> {
    hotkey: Hotkey,
    spent: Spent,
    kind: PromptKind,
    prices: &'a ListPrices,
}

impl PricedCalls<'_> {
    /// Adds the new calls to the miner's bill and to the task's `charges`, and returns those calls.
    fn count(&self, bill: &mut Bill<MinerBill>, charges: &mut Vec<Charge>) -> Option<Bill<Spending>> {
        let before = bill.cost();
        let operator_price = bill.total.price;
        let mut new = Bill::<Spending>::default();
        // A bill knows one price, so it gets one call at a time.
        for calls in 1..=self.spent.calls.min(TASK_CALLS_MAX) {
            bill.total.price = self.prices.of_call(self.kind, calls, operator_price);
            if let Some(total) = bill.total.count(self.hotkey, Spent { calls, ..self.spent }, charges) {
                new = new.plus(Bill { total, unpriced_calls: 0 });
            }
        }
        bill.total.price = operator_price;
        bill.unpriced_calls = cost::sum([before, new.cost()]).unpriced_calls;
        (new.total.calls > 0).then_some(new)
    }
}

/// Sets or removes the price of a miner's future calls.
pub fn set_price(tx: &mut Transaction<'_>, hotkey: Hotkey, price: Option<MicroUsd>) -> Decision<()> {
    let mut bill = tx.get(&keys::miner_bill(hotkey))?.unwrap_or_default();
    bill.total.price = price;
    tx.put_if_changed(&keys::miner_bill(hotkey), &bill)
}

fn is_assigned(tx: &Transaction<'_>, id: TaskId, hotkey: Hotkey) -> Decision<bool> {
    let view = tx.load_keys([Key::Session(hotkey)])?;
    let assignment = view.session(&hotkey).and_then(|(_, session)| session.assignment.as_ref());
    Ok(assignment.is_some_and(|held| held.task == id))
}

fn has_returned(tx: &Transaction<'_>, id: TaskId, hotkey: Hotkey) -> Decision<bool> {
    Ok(tx.get(&keys::generator_errors(id))?.is_some_and(|errors| errors.strikes(hotkey).is_some()))
}

fn charge_requester(tx: &mut Transaction<'_>, task: &TaskWithMetadata, new: Bill<Spending>) -> Decision<()> {
    let Some(account) = task.metadata.requester.as_ref().and_then(|requester| requester.account) else {
        return Ok(());
    };
    let total = tx.get(&keys::account_bill(account))?.unwrap_or_default().plus(new);
    tx.put(&keys::account_bill(account), &total)
}
