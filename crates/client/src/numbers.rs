//! Whole numbers, seeds and times, as people, assistants and workflow programs write them.

use sn17_core::policy::OnDemandRules;
pub(super) use sn17_lists::numbers::{seed, whole};

/// Reads how long a task may wait for a miner, as seconds: `90`, `90s`, `30m`, `8h` or `2d`.
pub(super) fn queue_secs(text: &str) -> Result<u64, String> {
    const DAY_SECS: u64 = 86_400;
    let text = sn17_environment::trimmed(text);
    let in_unit = |(unit, secs): (&str, u64)| {
        let count: u64 = text.strip_suffix(unit)?.trim_end().parse().ok()?;
        count.checked_mul(secs)
    };
    let secs = [("", 1), ("s", 1), ("m", 60), ("h", 3600), ("d", DAY_SECS)].into_iter().find_map(in_unit);
    let longest = OnDemandRules::QUEUE_SECS_MAX;
    secs.filter(|secs| (1..=longest).contains(secs))
        .ok_or_else(|| format!("give a time from 1s to {}d, such as 90s, 30m, 8h or 2d", longest / DAY_SECS))
}

#[cfg(test)]
mod tests {
    use sn17_wire::client::read_chosen_seed;

    use super::*;

    #[test]
    fn a_time_to_wait_has_a_unit_and_limits() {
        let read = ["1", "90s", "30m", " 8 h", "30d"].map(|text| queue_secs(text).unwrap());
        assert_eq!(read, [1, 90, 1800, 28_800, 2_592_000]);
        for text in ["", "0", "h", "-1h", "1.5h", "2592001", "1w", "18446744073709551615d"] {
            assert!(queue_secs(text).unwrap_err().contains("from 1s to 30d"), "{text}");
        }
    }

    #[test]
    fn a_seed_of_64_bits_reaches_the_miners_as_its_last_32() {
        for (text, reaches) in [
            ("7", Some(7)),
            (" +7.00 ", Some(7)),
            ("7e0", Some(7)),
            ("-1", None),
            ("-2", Some(u32::MAX - 1)),
            ("4294967303", Some(7)),
            ("9007199254740993.0", Some(1)),
            ("18446744073709551614", Some(u32::MAX - 1)),
            ("18446744073709551615", Some(u32::MAX)),
            ("-9223372036854775808", Some(0)),
        ] {
            assert_eq!(read_chosen_seed(&seed(text).unwrap().to_string()), Ok(reaches), "{text}");
        }
        for text in
            ["", ".", "7.5", "seven", "NaN", "inf", "1e300", "18446744073709551616", "-9223372036854775809"]
        {
            assert!(seed(text).unwrap_err().contains("to 18446744073709551615"), "{text}");
        }
    }
}
