//! The host's clock, and sleeping until a time of that clock.

use std::fmt;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use sn17_core::UnixMs;
use tokio::sync::watch;

/// Maximum sleep before the clock is read again. A change of the host's clock is noticed within this time.
const NAP_MAX: Duration = Duration::from_secs(60);

/// The store's source of time.
///
/// Hosts use [`Clock::system`]. Tests and simulations pass a function of their own. They call [`Clock::moved`] after
/// the time has jumped, so that sleeping callers read the clock again.
#[derive(Clone)]
pub struct Clock {
    now: Arc<dyn Fn() -> UnixMs + Send + Sync>,
    moved: watch::Sender<()>,
}

impl fmt::Debug for Clock {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_tuple("Clock").field(&self.now()).finish()
    }
}

impl Clock {
    /// A clock that gets the time from `now`.
    pub fn new(now: impl Fn() -> UnixMs + Send + Sync + 'static) -> Self {
        Self { now: Arc::new(now), moved: watch::Sender::new(()) }
    }

    /// The operating system's clock; an instant before 1970 counts as 1970.
    pub fn system() -> Self {
        let since_epoch = || SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
        Self::new(move || UnixMs(u64::try_from(since_epoch().as_millis()).unwrap_or(u64::MAX)))
    }

    pub fn now(&self) -> UnixMs {
        (self.now)()
    }

    /// Wakes all sleeping callers, so that they read the clock again.
    pub fn moved(&self) {
        self.moved.send_replace(());
    }

    /// A sleeper that notices jumps from now on. Create it before reading [`Clock::now`], so that no jump is missed.
    pub(crate) fn sleeper(&self) -> Sleeper {
        Sleeper { moved: self.moved.subscribe() }
    }
}

/// Waits for a time of a [`Clock`].
pub(crate) struct Sleeper {
    moved: watch::Receiver<()>,
}

impl Sleeper {
    /// Sleeps for the time from `now` to `at`, or until the clock has jumped since the last call. It may wake early,
    /// so the caller must read the clock again.
    pub(crate) async fn nap(&mut self, now: UnixMs, at: UnixMs) {
        let nap = Duration::from_millis(at.ms_since(now)).min(NAP_MAX);
        tokio::select! {
            biased;
            () = tokio::time::sleep(nap) => {}
            // An error means that the clock was dropped. Then the owner of this sleeper is about to be dropped too.
            _ = self.moved.changed() => {}
        }
    }
}
