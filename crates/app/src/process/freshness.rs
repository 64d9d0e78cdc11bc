//! When a value that is cached in memory is out of date.

use sn17_core::UnixMs;

/// Whether a value that was cached for `lifetime_ms`, until `until`, may still be used. After the clock was set back, `until` may
/// be days away, and the value must be read again.
pub(crate) fn is_fresh(until: UnixMs, lifetime_ms: u64, now: UnixMs) -> bool {
    // Twice the lifetime, because another thread may have cached the value after `now` was read.
    now < until && until.ms_since(now) <= 2 * lifetime_ms
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cd_5_a_value_from_the_future_is_not_fresh() {
        let is_fresh_at = |now| is_fresh(UnixMs(100), 10, UnixMs(now));
        assert_eq!([79, 80, 99, 100].map(is_fresh_at), [false, true, true, false]);
    }
}
