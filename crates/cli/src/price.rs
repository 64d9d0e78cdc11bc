//! Prices as an operator types and reads them.

use std::str::FromStr;

use sn17_teams::model::spending::{BadPrice, MicroUsd};

/// The price of a call on the command line, where `none` removes it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Price(pub Option<MicroUsd>);

impl FromStr for Price {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if text.eq_ignore_ascii_case("none") {
            return Ok(Self(None));
        }
        let usd = text.trim().trim_start_matches('$').parse().map_err(|_| BadPrice);
        let price = usd.and_then(MicroUsd::price).map_err(|error| format!("{error}; `none` removes it"))?;
        Ok(Self(Some(price)))
    }
}

/// With cents, and with further digits if it has any.
pub(crate) fn dollars(usd: f64) -> String {
    let exact = format!("${usd:.6}");
    let (with_cents, further) = exact.split_at(exact.len() - 4);
    format!("{with_cents}{}", further.trim_end_matches('0'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_price_is_shown_as_it_was_meant() {
        for (typed, shown) in [("0.2", "$0.20"), ("$10", "$10.00"), (".0035", "$0.0035"), ("-0", "$0.00")] {
            assert_eq!(dollars(typed.parse::<Price>().unwrap().0.unwrap().usd()), shown);
        }
        assert_eq!("None".parse(), Ok(Price(None)));
        for wrong in ["", "0,25", "-1", "NaN", "inf", "20 credits"] {
            assert!(wrong.parse::<Price>().unwrap_err().contains("such as 0.25"), "{wrong}");
        }
    }
}
