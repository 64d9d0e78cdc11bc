//! Computes how long to wait between the tries of a call.

use std::time::{Duration, UNIX_EPOCH};

use reqwest::header::HeaderMap;
use sn17_core::UnixMs;

/// Upper bound of the wait before the second try; it doubles with each further try.
const BACKOFF_FIRST: Duration = Duration::from_millis(500);
/// The bound stops doubling here.
const BACKOFF_MAX: Duration = Duration::from_secs(8);
/// If a server's `Retry-After` exceeds this, the call gives up instead of waiting.
pub(crate) const RETRY_AFTER_MAX: Duration = Duration::from_secs(10);

/// How long to wait before the next try, after `tried` tries; `None` to give up.
///
/// Uses full jitter (Brooker, "Exponential backoff and jitter", 2015): a random time between zero and the bound, so
/// that calls that failed together are not repeated together. If the server asks for a wait, the jitter is added to it.
pub(crate) fn wait(tried: u32, retry_after: Option<Duration>, random: u128) -> Option<Duration> {
    match retry_after {
        Some(asked) if asked > RETRY_AFTER_MAX => None,
        Some(asked) => Some(asked + share(BACKOFF_FIRST, random)),
        None => {
            let doublings = tried.saturating_sub(1).min(31);
            let bound = BACKOFF_FIRST.saturating_mul(1 << doublings).min(BACKOFF_MAX);
            Some(share(bound, random))
        }
    }
}

/// The wait that `Retry-After` asks for; `None` when absent or unreadable.
pub(crate) fn retry_after(headers: &HeaderMap, now: UnixMs) -> Option<Duration> {
    let now = UNIX_EPOCH + Duration::from_millis(now.0);
    sn17_outbound::retry_after_secs(headers, now).map(Duration::from_secs)
}

/// A random duration below `bound`, in whole milliseconds.
fn share(bound: Duration, random: u128) -> Duration {
    // The upper 64 bits as a fraction of one.
    let ms = (bound.as_millis().min(u128::from(u32::MAX)) * (random >> 64)) >> 64;
    Duration::from_millis(u64::try_from(ms).expect("a share of at most 32 bits"))
}

#[cfg(test)]
mod tests {
    use super::*;

    const MOST: u128 = u128::MAX;

    #[test]
    fn the_bound_doubles_up_to_its_maximum() {
        let longest: Vec<u128> =
            (1..=6).map(|tried| wait(tried, None, MOST).map_or(0, |wait| wait.as_millis())).collect();
        assert_eq!(longest, [499, 999, 1_999, 3_999, 7_999, 7_999]);
        assert_eq!(wait(1, None, 0), Some(Duration::ZERO));
        assert_eq!(wait(u32::MAX, None, MOST), Some(Duration::from_millis(7_999)));
    }

    #[test]
    fn the_server_is_given_what_it_asks_for_and_no_more_than_the_maximum() {
        assert_eq!(wait(1, Some(Duration::from_secs(7)), 0), Some(Duration::from_secs(7)));
        let longest = wait(9, Some(RETRY_AFTER_MAX), MOST);
        assert!(
            longest.is_some_and(|wait| wait > RETRY_AFTER_MAX && wait <= Duration::from_secs(11)),
            "{longest:?}"
        );
        assert_eq!(wait(1, Some(RETRY_AFTER_MAX + Duration::from_secs(1)), 0), None);
    }
}
