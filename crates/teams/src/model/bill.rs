//! The stored totals of miners and API keys.

use serde::{Deserialize, Serialize};
use sn17_wire::v1::Cost;

use crate::model::cost;
use crate::model::spending::{MinerBill, Spending};

/// A total, which by itself cannot tell whether its amount covers all of its calls.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bill<T> {
    #[serde(flatten)]
    pub total: T,
    /// As in [`Cost::unpriced_calls`].
    #[serde(default, skip_serializing_if = "sn17_wire::v1::is_zero")]
    pub unpriced_calls: u64,
}

impl Bill<MinerBill> {
    pub fn cost(&self) -> Cost {
        cost::of_spending(self.total.spending, self.unpriced_calls)
    }
}

impl Bill<Spending> {
    pub fn cost(&self) -> Cost {
        cost::of_spending(self.total, self.unpriced_calls)
    }

    #[must_use]
    pub fn plus(self, other: Self) -> Self {
        let unpriced_calls = cost::sum([self.cost(), other.cost()]).unpriced_calls;
        Self { total: self.total.plus(other.total), unpriced_calls }
    }
}
