//! Adds costs, and describes them for people.

use sn17_wire::v1::Cost;

/// Prices are stored in millionths of a dollar. Rounding to that unit keeps a running total exact.
const MICROS_PER_USD: f64 = 1e6;

pub fn new(calls: u64, usd: Option<f64>) -> Cost {
    let mut cost = Cost::default();
    cost.calls = calls;
    cost.usd = usd.map(|usd| (usd * MICROS_PER_USD).round() / MICROS_PER_USD);
    cost
}

pub fn sum(costs: impl IntoIterator<Item = Cost>) -> Cost {
    costs.into_iter().fold(Cost::default(), add)
}

fn add(one: Cost, other: Cost) -> Cost {
    let usd = one.usd.into_iter().chain(other.usd).reduce(|one, other| one + other);
    new(one.calls.saturating_add(other.calls), usd)
}

/// The amount by which a cost has grown.
pub fn increase(before: Cost, after: Cost) -> Cost {
    let usd = after.usd.map(|usd| (usd - before.usd.unwrap_or(0.0)).max(0.0));
    new(after.calls.saturating_sub(before.calls), usd)
}

/// With cents, and with fractions of a cent if there are any.
pub fn dollars(usd: f64) -> String {
    let exact = format!("${usd:.4}");
    exact.strip_suffix("00").or_else(|| exact.strip_suffix('0')).unwrap_or(&exact).to_owned()
}

/// For example, `40 paid calls, about $12.00`.
pub fn describe(cost: Cost) -> String {
    let price = cost.usd.map(|usd| format!(", about {}", dollars(usd))).unwrap_or_default();
    let plural = if cost.calls == 1 { "" } else { "s" };
    format!("{} paid call{plural}{price}", cost.calls)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_small_price_is_not_rounded_away() {
        assert_eq!([12.0, 0.3, 0.004].map(dollars), ["$12.00", "$0.30", "$0.004"]);
    }

    #[test]
    fn a_long_sum_has_no_rounding_error() {
        assert_eq!(sum([new(1, Some(0.1)); 1000]), new(1000, Some(100.0)));
    }
}
