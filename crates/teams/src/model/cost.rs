//! Adds costs, and describes them for people.

use sn17_wire::v1::{Cost, Generator};

use crate::model::spending::{self, MicroUsd, Spending};
use crate::model::task::metadata::TaskMetadata;

/// Prices are stored in millionths of a dollar. Rounding to that unit keeps a running total exact.
const MICROS_PER_USD: f64 = 1e6;

pub fn new(calls: u64, usd: Option<f64>) -> Cost {
    let mut cost = Cost::default();
    cost.calls = calls;
    cost.usd = usd.map(|usd| (usd * MICROS_PER_USD).round() / MICROS_PER_USD);
    cost
}

fn partly_priced(calls: u64, usd: Option<f64>, unpriced_calls: u64) -> Cost {
    let mut cost = new(calls, usd);
    cost.unpriced_calls = if usd.is_some() { unpriced_calls.min(calls) } else { 0 };
    cost
}

pub fn of_spending(spending: Spending, unpriced_calls: u64) -> Cost {
    partly_priced(spending.calls, spending.micro_usd.map(MicroUsd::usd), unpriced_calls)
}

pub fn of_task(metadata: &TaskMetadata) -> Cost {
    // A stored count may be too low, but each miner's charge shows whether that miner had a price.
    let by_miner = metadata.charges.iter().map(|charge| of_spending(spending::total(&[*charge]), 0));
    let unpriced_calls = metadata.unpriced_calls.max(sum(by_miner).unpriced_calls);
    of_spending(spending::total(&metadata.charges), unpriced_calls)
}

/// What a generator charges for one task. `None` if the generator does not accept the kind of prompt.
pub fn of_generator(generator: &Generator, is_image: bool) -> Option<Cost> {
    let (calls, listed) = if is_image {
        (generator.image_calls?, generator.image_cost)
    } else {
        (generator.text_calls?, generator.text_cost)
    };
    Some(
        listed.unwrap_or_else(|| new(calls.into(), generator.usd_per_call.map(|usd| usd * f64::from(calls)))),
    )
}

/// The amount for a column that has no place for "at least". `None` unless every call has a price.
pub fn complete_usd(cost: Cost) -> Option<f64> {
    cost.usd.filter(|_| cost.unpriced_calls == 0)
}

/// The calls that have no price, also if no call has one.
pub const fn calls_without_price(cost: Cost) -> u64 {
    if cost.usd.is_some() { cost.unpriced_calls } else { cost.calls }
}

pub fn sum(costs: impl IntoIterator<Item = Cost>) -> Cost {
    costs.into_iter().fold(Cost::default(), add)
}

fn add(one: Cost, other: Cost) -> Cost {
    let usd = one.usd.into_iter().chain(other.usd).reduce(|one, other| one + other);
    let unpriced = calls_without_price(one).saturating_add(calls_without_price(other));
    partly_priced(one.calls.saturating_add(other.calls), usd, unpriced)
}

/// The amount by which a cost has grown.
pub fn increase(before: Cost, after: Cost) -> Cost {
    let usd = after.usd.map(|usd| (usd - before.usd.unwrap_or(0.0)).max(0.0));
    let unpriced = calls_without_price(after).saturating_sub(calls_without_price(before));
    partly_priced(after.calls.saturating_sub(before.calls), usd, unpriced)
}

/// With cents, and with fractions of a cent if there are any.
pub fn dollars(usd: f64) -> String {
    let exact = format!("${usd:.4}");
    exact.strip_suffix("00").or_else(|| exact.strip_suffix('0')).unwrap_or(&exact).to_owned()
}

/// The amount for a table, such as `$0.80` or `at least $0.003`. `None` if no call has a price.
pub fn amount(cost: Cost) -> Option<String> {
    cost.usd.map(|usd| format!("{}{}", lower_bound_prefix(cost), dollars(usd)))
}

/// The words that precede an amount in a table, if the amount leaves calls out.
pub const fn lower_bound_prefix(cost: Cost) -> &'static str {
    if cost.unpriced_calls > 0 { "at least " } else { "" }
}

/// The word that precedes an amount in a sentence.
pub const fn qualifier(cost: Cost) -> &'static str {
    if cost.unpriced_calls > 0 { "at least" } else { "about" }
}

/// For example, `40 paid calls, about $12.00`.
pub fn describe(cost: Cost) -> String {
    let price = cost.usd.map(|usd| format!(", {} {}", qualifier(cost), dollars(usd))).unwrap_or_default();
    let plural = if cost.calls == 1 { "" } else { "s" };
    format!("{} paid call{plural}{price}", cost.calls)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_total_stays_a_lower_bound_once_a_call_had_no_price() {
        let (unpriced, later) = (new(1, None), sum([new(1, None), new(2, Some(0.8))]));
        assert_eq!(describe(later), "3 paid calls, at least $0.80");
        assert_eq!(sum([unpriced, increase(unpriced, later)]), later);
        assert_eq!(sum([later, increase(later, later)]), later);
        assert_eq!(describe(sum([unpriced, unpriced])), "2 paid calls");
    }

    #[test]
    fn a_small_price_is_not_rounded_away() {
        assert_eq!([12.0, 0.3, 0.004].map(dollars), ["$12.00", "$0.30", "$0.004"]);
    }

    #[test]
    fn a_long_sum_has_no_rounding_error() {
        assert_eq!(sum([new(1, Some(0.1)); 1000]), new(1000, Some(100.0)));
    }
}
