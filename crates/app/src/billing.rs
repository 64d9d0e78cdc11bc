//! Sets miners' prices, charges paid calls, and reads the costs of tasks, miners and API keys. `sn17_teams::decisions::billing` has
//! the decisions.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sn17_core::state::KeyHash;
use sn17_teams::decisions::billing::{self, PaidCalls};
use sn17_teams::decisions::members::MemberRejection;
use sn17_teams::decisions::queue::allowed_miners::find_miner;
use sn17_teams::model::bill::Bill;
use sn17_teams::model::keys;
use sn17_teams::model::spending::{MicroUsd, MinerBill, Spending};
use sn17_wire::v1::Cost;

use crate::assets::refresh_versions;
use crate::ports::PortResult;
use crate::roster::named_miners;
use crate::transaction::transact;
use crate::{App, MemberError, records};

/// The operator's view of a miner that has a price or has made paid calls.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct MinerCost {
    pub usd_per_call: Option<f64>,
    pub cost: Option<Cost>,
}

fn if_paid(cost: Cost) -> Option<Cost> {
    (cost.calls > 0).then_some(cost)
}

impl App {
    /// The cost of the tasks of an API key and of the keys that it replaced. `None` if there was no paid call.
    pub async fn cost_of_account(&self, account: KeyHash) -> PortResult<Option<Cost>> {
        let bill = self.record::<Bill<Spending>>(&keys::account_bill(account).id).await?;
        Ok(bill.and_then(|bill| if_paid(bill.cost())))
    }

    /// Sets or removes the price of a miner's future calls. `name` may also be an SS58 address.
    pub async fn set_price(&self, name: &str, price: Option<MicroUsd>) -> Result<(), MemberError> {
        let miners = named_miners(self).await?;
        let miner = find_miner(&miners, name).ok_or_else(|| MemberRejection::Unknown(name.to_owned()))?;
        let hotkey = miner.hotkey;
        Ok(transact(self, move |tx| billing::set_price(tx, hotkey, price)).await?)
    }
}

/// The cost of each account, in the order of `accounts`. Takes one call to the store.
pub(crate) async fn costs_of_accounts(app: &App, accounts: &[KeyHash]) -> PortResult<Vec<Option<Cost>>> {
    let all = records::list::<Bill<Spending>>(&*app.ports.ledger, app.now()).await?;
    Ok(accounts
        .iter()
        .map(|account| all.get(&keys::account_bill(*account).id).and_then(|bill| if_paid(bill.cost())))
        .collect())
}

/// The price and cost of each miner, by SS58 address.
pub(crate) async fn miner_costs(app: &App) -> PortResult<BTreeMap<String, MinerCost>> {
    let bills = records::list::<Bill<MinerBill>>(&*app.ports.ledger, app.now()).await?;
    let told = |bill: Bill<MinerBill>| MinerCost {
        usd_per_call: bill.total.price.map(MicroUsd::usd),
        cost: if_paid(bill.cost()),
    };
    Ok(bills.into_iter().map(|(address, bill)| (address, told(bill))).collect())
}

/// Charges in a separate commit, so that a billing error cannot fail a submission. sn17's miner repeats its report with
/// the next pull.
pub(crate) async fn charge_calls(app: &App, calls: PaidCalls) {
    if let Err(error) = try_to_charge(app, calls).await {
        tracing::warn!(task.id = %calls.task, %error, "paid calls could not be counted, so the estimated costs may be too low");
    }
}

async fn try_to_charge(app: &App, calls: PaidCalls) -> PortResult<()> {
    let assets = transact(app, move |tx| billing::charge(tx, calls)).await?;
    refresh_versions(app, calls.task, &assets).await
}
