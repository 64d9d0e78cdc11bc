//! The prices of miners, and what tasks, miners and keys have cost. `sn17_core::spending` has the rules.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sn17_core::ledger::{LoadSpec, Step, View, Write};
use sn17_core::spending::{self, MicroUsd, MinerBill, Spending, Spent};
use sn17_core::state::{Key, KeyHash};
use sn17_core::{Hotkey, TaskId};
use sn17_wire::ss58;
use sn17_wire::v1::Cost;

use super::choice::find_miner;
use crate::ports::{Joined, PortError, PortErrorKind, PortResult};
use crate::records::{self, Record, RecordWrite, Slot, retrying};
use crate::transact::Work;
use crate::{App, MemberError};

/// By miner.
impl Record for MinerBill {
    const KIND: &'static str = "miner-bill";
}

/// By [`account_id`].
impl Record for Spending {
    const KIND: &'static str = "key-bill";
}

/// What the operator is told of a miner that has a price or has made paid calls.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct MinerCost {
    pub usd_per_call: Option<f64>,
    pub cost: Option<Cost>,
}

/// What a task with these charges has cost. None without a paid call.
pub fn cost_of_task(charges: &[spending::Charge]) -> Option<Cost> {
    cost_of(spending::total(charges))
}

fn cost_of(spending: Spending) -> Option<Cost> {
    let mut cost = Cost::default();
    cost.calls = spending.calls;
    cost.usd = spending.micro_usd.map(MicroUsd::usd);
    (spending.calls > 0).then_some(cost)
}

fn account_id(account: KeyHash) -> String {
    format!("{:032x}", account.0.first_chunk().copied().map_or(0, u128::from_be_bytes))
}

impl App {
    /// What the tasks of a key and of those that it has replaced have cost. None without a paid call.
    pub async fn cost_of_account(&self, account: KeyHash) -> PortResult<Option<Cost>> {
        Ok(self.record::<Spending>(&account_id(account)).await?.and_then(cost_of))
    }

    /// The same for many, in their order, with one call to the store.
    pub(crate) async fn costs_of_accounts(&self, accounts: &[KeyHash]) -> PortResult<Vec<Option<Cost>>> {
        let all = records::list::<Spending>(&*self.ports.ledger, self.now()).await?;
        Ok(accounts.iter().map(|account| all.get(&account_id(*account)).copied().and_then(cost_of)).collect())
    }

    /// Sets or removes the price of a miner's calls from now on. `name` may be its address.
    pub async fn set_price(&self, name: &str, price: Option<MicroUsd>) -> Result<(), MemberError> {
        let miners = self.named_miners().await?;
        let miner = find_miner(&miners, name).ok_or_else(|| MemberError::Unknown(name.to_owned()))?;
        let change = |bill: Option<MinerBill>| {
            let mut bill = bill.unwrap_or_default();
            let former = std::mem::replace(&mut bill.price, price);
            (former != price).then_some(bill)
        };
        self.update_record(&ss58::encode(&miner.hotkey), change).await?;
        Ok(())
    }

    /// By address.
    pub(crate) async fn miner_costs(&self) -> PortResult<BTreeMap<String, MinerCost>> {
        let bills = records::list::<MinerBill>(&*self.ports.ledger, self.now()).await?;
        let told = |bill: MinerBill| MinerCost {
            usd_per_call: bill.price.map(MicroUsd::usd),
            cost: cost_of(bill.spending),
        };
        Ok(bills.into_iter().map(|(address, bill)| (address, told(bill))).collect())
    }

    /// Counts a registered miner's calls for a task: those that it reports, or else those assumed for an object.
    ///
    /// It has a commit of its own, so that no submission fails over it. Our miner repeats its report with its next pull.
    /// `is_current` says that the task was the miner's assignment when the report arrived.
    pub(super) async fn count_calls(
        &self,
        hotkey: Hotkey,
        task: TaskId,
        reported: Option<u32>,
        is_current: bool,
    ) {
        if let Err(error) = retrying(|| self.try_to_count_calls(hotkey, task, reported, is_current)).await {
            tracing::warn!(task.id = %task, %error, "paid calls could not be counted, so the estimated costs may be too low");
        }
    }

    async fn try_to_count_calls(
        &self,
        hotkey: Hotkey,
        id: TaskId,
        reported: Option<u32>,
        is_current: bool,
    ) -> PortResult<()> {
        let bill_slot = self.miner_slot::<MinerBill>(hotkey).await?;
        let mut bill = bill_slot.value.unwrap_or_default();
        let spent = Spent { task: id, calls: reported.unwrap_or_else(|| bill.assumed_calls()) };
        if bill.has_counted(spent) {
            return Ok(());
        }
        let Some(task) = self.latest_task(id).await? else {
            // The calls for a parked task were counted in charges that are deleted with the task.
            if !is_current && !bill.remembers(id) {
                return Ok(());
            }
            // It was deleted, and nobody knows any more whose it was.
            bill.count(hotkey, spent, &mut Vec::new());
            return self.write_record(bill_slot.put(&bill)).await;
        };
        if !task.has_holder(&hotkey) && self.generator_errors(id).await?.strikes(hotkey).is_none() {
            return Ok(());
        }

        let entry_slot = self.entry_slot(id, &task).await?;
        let mut entry = entry_slot.value.clone().unwrap_or_default();
        let Some(new) = bill.count(hotkey, spent, &mut entry.charges) else {
            // The miner has returned to an earlier task, whose count must outlast a deletion.
            return self.write_record(bill_slot.put(&bill)).await;
        };
        let mut records = vec![bill_slot.put(&bill)];
        // A task of an earlier release has none.
        if entry_slot.value.is_some() {
            records.push(entry_slot.put(&entry));
        }
        if let Some(account) = entry.requester.and_then(|asker| asker.account) {
            let key_slot: Slot<Spending> = self.slot(account_id(account)).await?;
            records.push(key_slot.put(&key_slot.value.unwrap_or_default().plus(new)));
        }
        self.commit_charge(id, task.owner, records).await
    }

    /// The task is written too, which wakes those who follow it.
    async fn commit_charge(&self, id: TaskId, owner: KeyHash, records: Vec<RecordWrite>) -> PortResult<()> {
        let decide = move |view: &View| match view.task(id).filter(|(_, task)| task.owner == owner) {
            Some((row, _)) => Step::Commit {
                writes: vec![Write::replace(Key::Task(id), row, row.item.clone())],
                reply: Joined { reply: Ok(()), records: records.clone() },
            },
            None => {
                let gone = PortError::new(PortErrorKind::Conflict, "the task was moved or deleted meanwhile");
                Step::Reply(Joined::alone(Err(gone)))
            }
        };
        self.transact_joined(Work::Other, self.now(), LoadSpec::keys([Key::Task(id)]), decide).await?
    }
}
