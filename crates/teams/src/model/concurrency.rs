//! How many paid jobs a hosted generator runs at once (`docs/design/generators.md`).

use std::time::Duration;

use crate::model::report::PARKED_MAX;

/// The highest concurrency. A stack keeps all open jobs of a generator in one record of at most 400 KB.
pub const CONCURRENCY_MAX: u32 = 32;
/// Maximum number of open jobs that a network remembers for one miner.
pub const OPEN_JOBS_MAX: usize = PARKED_MAX + CONCURRENCY_MAX as usize;
/// After this many paid jobs in a row have failed, one job at a time shows whether the generator works again.
pub const FAILURES_IN_A_ROW_MAX: u32 = 3;
/// How long a response with status 429 lowers the concurrency, unless the response asks for longer.
pub const THROTTLED_FOR: Duration = Duration::from_secs(30);

/// In the response to a pull: [`OPEN_JOBS_MAX`]. A network without this header takes every open job for a parked job.
pub const OPEN_JOBS_HEADER: &str = "x-sn17-open-jobs";
/// In the response to a pull: the running tasks that take no result any more, separated by commas.
pub const WITHDRAWN_JOBS_HEADER: &str = "x-sn17-withdrawn-jobs";

/// The number of jobs that may run now. `throttled` is the number that the service accepted before it responded with 429.
pub fn limit(configured: u32, throttled: Option<u32>, failures_in_a_row: u32) -> u32 {
    if failures_in_a_row >= FAILURES_IN_A_ROW_MAX {
        return 1;
    }
    throttled.map_or(configured, |accepted| accepted.min(configured)).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_service_and_repeated_failures_lower_the_limit() {
        assert_eq!(
            [None, Some(0), Some(4), Some(11)].map(|throttled| limit(10, throttled, 0)),
            [10, 1, 4, 10]
        );
        assert_eq!(limit(10, None, FAILURES_IN_A_ROW_MAX - 1), 10);
        assert_eq!(limit(10, None, FAILURES_IN_A_ROW_MAX), 1);
    }
}
