//! Whether the store has stopped, and the watchdog that stops it when a commit hangs.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use sn17_app::ports::{PortError, PortErrorKind, PortResult};
use tokio::sync::Notify;

/// A commit that takes longer counts as hanging. fjall can wait forever for a flush that never comes (its issue 257),
/// and a restart cures that. The longest stall seen under load is 1.1 s.
const COMMIT_MAX: Duration = Duration::from_secs(30);
/// Interval at which the watchdog checks the running commit.
const LOOK_EVERY: Duration = Duration::from_secs(1);

/// The state of the writer, as all callers see it.
#[derive(Debug)]
pub(crate) struct Watchdog {
    started: Instant,
    /// When the running commit began, in milliseconds since `started` plus one; 0 when none runs.
    commit_since: AtomicU64,
    reason: OnceLock<String>,
    stopped: Notify,
}

impl Watchdog {
    pub(crate) fn new() -> Self {
        Self {
            started: Instant::now(),
            commit_since: AtomicU64::new(0),
            reason: OnceLock::new(),
            stopped: Notify::new(),
        }
    }

    /// Stops the store for good. Only the first reason is kept.
    pub(crate) fn stop(&self, reason: impl Into<String>) {
        if self.reason.set(reason.into()).is_ok() {
            tracing::error!(reason = self.reason.get(), "the store has stopped");
            self.stopped.notify_waiters();
        }
    }

    /// `Unavailable` once the store has stopped.
    pub(crate) fn check(&self) -> PortResult<()> {
        match self.reason.get() {
            None => Ok(()),
            Some(reason) => Err(PortError::new(PortErrorKind::Unavailable, reason)),
        }
    }

    /// Why the store has stopped, if it has.
    pub(crate) fn reason(&self) -> Option<&str> {
        self.reason.get().map(String::as_str)
    }

    /// Waits until the store stops.
    pub(crate) async fn stopped(&self) {
        // It hears of every stop from here on.
        let stopped = self.stopped.notified();
        if self.reason.get().is_none() {
            stopped.await;
        }
    }

    /// Runs a commit, which the watchdog checks in the meantime.
    pub(crate) fn watched<T>(&self, commit: impl FnOnce() -> T) -> T {
        self.commit_since.store(self.elapsed_ms() + 1, Ordering::Relaxed);
        let answer = commit();
        self.commit_since.store(0, Ordering::Relaxed);
        answer
    }

    /// The body of the watchdog thread: checks the running commit regularly, until the sender of `alive` is dropped.
    pub(crate) fn look_after(&self, alive: &std::sync::mpsc::Receiver<()>) {
        while alive.recv_timeout(LOOK_EVERY) == Err(std::sync::mpsc::RecvTimeoutError::Timeout) {
            self.look(COMMIT_MAX);
        }
    }

    fn look(&self, commit_max: Duration) {
        let since = self.commit_since.load(Ordering::Relaxed);
        let running_ms = self.elapsed_ms().saturating_sub(since.saturating_sub(1));
        if since > 0 && Duration::from_millis(running_ms) >= commit_max {
            self.stop(format!("a commit has been stuck for {running_ms} ms"));
        }
    }

    fn elapsed_ms(&self) -> u64 {
        u64::try_from(self.started.elapsed().as_millis()).unwrap_or(u64::MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hanging_commit_stops_the_store() {
        let watchdog = Watchdog::new();
        watchdog.look(Duration::ZERO);
        assert!(watchdog.check().is_ok());
        watchdog.watched(|| watchdog.look(COMMIT_MAX));
        assert!(watchdog.check().is_ok());
        watchdog.watched(|| watchdog.look(Duration::ZERO));
        assert_eq!(watchdog.check().unwrap_err().kind, PortErrorKind::Unavailable);
        watchdog.stop("later reasons do not count");
        assert!(watchdog.reason().unwrap().starts_with("a commit has been stuck"));
    }
}
