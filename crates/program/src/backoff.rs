//! Exponential backoff for work that is repeated until it succeeds.

use std::time::Duration;

use backon::{Backoff, BackoffBuilder as _, ExponentialBuilder};

/// Pauses without jitter that double from `first` up to `longest`. The sequence never ends.
pub fn doubling(first: Duration, longest: Duration) -> impl Backoff {
    ExponentialBuilder::new().with_min_delay(first).with_max_delay(longest).without_max_times().build()
}
