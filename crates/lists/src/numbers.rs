//! Whole numbers and seeds, as people, spreadsheets and workflow programs write them.

use std::ops::RangeInclusive;

/// Signed and unsigned numbers of 64 bits.
const SEEDS: RangeInclusive<i128> = i64::MIN as i128..=u64::MAX as i128;

/// Reads a whole number in any form: `7`, `+7`, `7.0`, `7e0`.
pub fn whole(text: &str, range: RangeInclusive<i128>) -> Result<i128, String> {
    let text = sn17_environment::trimmed(text);
    // A floating-point number would lose the last digits of a long number.
    let digits = text.split_once('.').filter(|(_, rest)| rest.bytes().all(|digit| digit == b'0'));
    let number = digits.map_or(text, |(digits, _)| digits).parse().ok().or_else(|| {
        let number = text.parse().ok().filter(|number: &f64| number.fract() == 0.0)?;
        format!("{number:.0}").parse().ok()
    });
    let number = number.filter(|number| range.contains(number));
    number.ok_or_else(|| format!("must be a whole number from {} to {}", range.start(), range.end()))
}

/// Reads a seed. -1 means a random seed. Other seeds count modulo 2³², which every version of the network accepts.
pub fn seed(text: &str) -> Result<i64, String> {
    let seed = whole(text, SEEDS)?;
    i64::try_from(if seed == -1 { seed } else { seed.rem_euclid(1 << 32) }).map_err(|error| error.to_string())
}
