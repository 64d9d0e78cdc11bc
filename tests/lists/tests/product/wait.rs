//! Waits for the server's background work.

use std::time::{Duration, Instant};

use anyhow::Result;

/// The work takes milliseconds. The limit is shorter than the harness's, because every history that differs may reach it.
const TIME_LIMIT: Duration = Duration::from_secs(15);

/// Returns whether the condition came true within the time limit.
pub(crate) fn eventually(mut holds: impl FnMut() -> Result<bool>) -> Result<bool> {
    let start = Instant::now();
    while !holds()? {
        if start.elapsed() > TIME_LIMIT {
            return Ok(false);
        }
        std::thread::sleep(Duration::from_millis(2).max(start.elapsed() / 4));
    }
    Ok(true)
}
