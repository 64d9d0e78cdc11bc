//! Waits for memory by polling. On an edge, one request must never wake another one.

use std::time::Duration;

use futures_util::future::BoxFuture;

const POLLS_PER_SEC: u32 = 10;
/// How long a request waits for one kind of memory. The specification's miner gives up after 300 seconds.
pub(crate) const MEMORY_WAIT_SECS_MAX: u64 = 240;

/// The host's timer.
pub type Sleep = fn(Duration) -> BoxFuture<'static, ()>;

/// The time that a request may still wait.
#[derive(Debug)]
pub(crate) struct Patience {
    sleep: Option<Sleep>,
    polls_left: u64,
}

impl Patience {
    /// A host without a timer never waits.
    pub(crate) fn new(sleep: Option<Sleep>, secs: u64) -> Self {
        Self { sleep, polls_left: sleep.map_or(0, |_| secs * u64::from(POLLS_PER_SEC)) }
    }

    const fn is_left(&self) -> bool {
        self.polls_left > 0
    }

    /// Sleeps until the next attempt. Returns false at once if the time is up.
    pub(crate) async fn pause(&mut self) -> bool {
        let Some(sleep) = self.sleep.filter(|_| self.is_left()) else { return false };
        self.polls_left -= 1;
        sleep(Duration::from_secs(1) / POLLS_PER_SEC).await;
        true
    }
}
