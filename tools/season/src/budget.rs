//! The point of a season at which policies are compared.

use sn17_model::Point;

/// Until where a season is rated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Budget {
    /// To its end: policies are compared at equal duels.
    Duels,
    /// Until the judge has answered so often: policies are compared at equal calls.
    Calls(u64),
}

/// The last point of a curve within the budget.
pub fn at_budget(curve: &[Point], budget: Budget) -> Option<&Point> {
    match budget {
        Budget::Duels => curve.last(),
        Budget::Calls(calls) => curve.iter().rfind(|point| point.judge_calls <= calls),
    }
}
