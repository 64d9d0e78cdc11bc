//! Keeps a clock that is wrongly ahead from removing anything early (BL-2).

use std::sync::atomic::{AtomicU64, Ordering};

use sn17_core::UnixMs;

use crate::App;

/// The latest time as of which data may be removed. Unlimited on a host whose platform keeps the time.
#[derive(Debug)]
pub(crate) struct RemovalLimit(AtomicU64);

impl Default for RemovalLimit {
    fn default() -> Self {
        Self(AtomicU64::new(u64::MAX))
    }
}

impl App {
    /// Removes only what has expired by `limit`, whatever the clock shows. The host must keep raising the limit.
    pub fn limit_removal_to(&self, limit: UnixMs) {
        self.removal_limit.0.store(limit.0, Ordering::Relaxed);
    }
}

/// The time as of which expired data may be removed.
pub(crate) fn removal_time(app: &App) -> UnixMs {
    app.now().min(UnixMs(app.removal_limit.0.load(Ordering::Relaxed)))
}
