//! The estimate of what rented generators have cost: the calls that miners report, at the operator's prices.
//!
//! A miner reports all its calls for a task so far, as often as it likes. Only those beyond its last report are counted.

use serde::{Deserialize, Serialize};

use sn17_core::{Hotkey, TaskId};

/// Number of calls that are believed of one miner for one task.
pub const TASK_CALLS_MAX: u32 = 100;
/// The highest price of a call, in dollars.
const PRICE_USD_MAX: f64 = 1000.0;
const MICROS_PER_USD: f64 = 1e6;

/// Millionths of a US dollar.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MicroUsd(u64);

/// A number that is no price.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a price must be in US dollars per call, from 0 to {PRICE_USD_MAX}, such as 0.25")]
pub struct BadPrice;

impl MicroUsd {
    /// The price of a call.
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the range is checked")]
    pub fn price(usd: f64) -> Result<Self, BadPrice> {
        if !(0.0..=PRICE_USD_MAX).contains(&usd) {
            return Err(BadPrice);
        }
        Ok(Self(libm::round(usd * MICROS_PER_USD) as u64))
    }

    /// In dollars.
    pub fn usd(self) -> f64 {
        self.0 as f64 / MICROS_PER_USD
    }
}

/// Some paid calls.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Spending {
    /// Their number.
    pub calls: u64,
    /// What those with a price have cost. None if none had one.
    pub micro_usd: Option<MicroUsd>,
}

impl Spending {
    /// Both together.
    #[must_use]
    pub fn plus(self, other: Self) -> Self {
        let amounts = self.micro_usd.into_iter().chain(other.micro_usd);
        let micro_usd = amounts.reduce(|one, other| MicroUsd(one.0.saturating_add(other.0)));
        Self { calls: self.calls.saturating_add(other.calls), micro_usd }
    }
}

/// The most paid calls that a miner makes for one task.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CallsPerTask {
    /// For a text.
    pub text: u32,
    /// For a picture.
    pub image: u32,
}

/// A miner's report of its paid calls for a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Spent {
    /// The task.
    pub task: TaskId,
    /// All of them so far.
    pub calls: u32,
}

/// What one miner has spent on a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Charge {
    hotkey: Hotkey,
    spending: Spending,
}

/// Whether this miner has made a paid call for a task with these charges.
pub fn has_paid(charges: &[Charge], hotkey: Hotkey) -> bool {
    charges.iter().any(|charge| charge.hotkey == hotkey)
}

/// What a task with these charges has cost.
pub fn total(charges: &[Charge]) -> Spending {
    charges.iter().fold(Spending::default(), |sum, charge| sum.plus(charge.spending))
}

/// A miner's price, and what it has cost. A free miner has none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MinerBill {
    /// Of one call.
    pub price: Option<MicroUsd>,
    /// On all tasks, also deleted ones.
    pub spending: Spending,
    /// The last report that was counted. Its task may have been deleted since, with its charges.
    last: Option<Spent>,
}

impl MinerBill {
    /// The calls for an object of a miner that reports none.
    pub fn assumed_calls(&self) -> u32 {
        u32::from(self.price.is_some_and(|price| price.0 > 0))
    }

    /// Whether a report is known to say nothing new, without a look at its task.
    pub fn has_counted(&self, spent: Spent) -> bool {
        spent.calls.min(TASK_CALLS_MAX) <= self.last_calls(spent.task)
    }

    /// Adds the calls that are new in a report to this bill and to the task's `charges`, and returns them. None if there are none.
    pub fn count(&mut self, hotkey: Hotkey, spent: Spent, charges: &mut Vec<Charge>) -> Option<Spending> {
        let earlier = charges.iter().find(|charge| charge.hotkey == hotkey);
        let earlier = earlier.map(|charge| charge.spending).unwrap_or_default();
        let counted = earlier.calls.max(u64::from(self.last_calls(spent.task)));
        let calls = u64::from(spent.calls.min(TASK_CALLS_MAX)).saturating_sub(counted);
        self.last = Some(Spent { calls: u32::try_from(counted + calls).unwrap_or(u32::MAX), ..spent });
        if calls == 0 {
            return None;
        }
        let new =
            Spending { calls, micro_usd: self.price.map(|price| MicroUsd(price.0.saturating_mul(calls))) };
        charges.retain(|charge| charge.hotkey != hotkey);
        charges.push(Charge { hotkey, spending: earlier.plus(new) });
        self.spending = self.spending.plus(new);
        Some(new)
    }

    /// Whether the last report was about this task, so that its calls are known without the task's charges.
    pub fn remembers(&self, task: TaskId) -> bool {
        self.last_calls(task) > 0
    }

    fn last_calls(&self, task: TaskId) -> u32 {
        self.last.filter(|last| last.task == task).map_or(0, |last| last.calls)
    }
}
