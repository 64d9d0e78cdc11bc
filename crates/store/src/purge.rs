//! When the store is purged of deleted data.

use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use crate::writer::Shared;

/// Age of an open store at which it is first purged. Many do not live that long.
const FIRST: Duration = Duration::from_secs(3600);
/// Time from one purge to the next. What was deleted stays on the disk for that long at most.
const EVERY: Duration = Duration::from_secs(86_400);

/// When the next purge is due.
pub(crate) struct NextPurge(Mutex<Instant>);

impl Default for NextPurge {
    fn default() -> Self {
        Self(Mutex::new(Instant::now() + FIRST))
    }
}

impl NextPurge {
    /// Whether a purge is due. The next one is due later.
    pub(crate) fn is_due(&self) -> bool {
        let mut at = self.0.lock();
        let now = Instant::now();
        let is_due = now >= *at;
        if is_due {
            *at = now + EVERY;
        }
        is_due
    }
}

/// Purges the store on a thread of its own, so that nobody has to wait for it, not even a host that stops.
pub(crate) fn begin(shared: &Arc<Shared>) {
    let shared = Arc::clone(shared);
    let purge = move || match shared.rows.purge() {
        Ok(()) => tracing::debug!("deleted data is removed from the disk"),
        Err(error) => tracing::warn!(%error, "deleted data stays on the disk for another day"),
    };
    if let Err(error) = std::thread::Builder::new().name("store-purge".into()).spawn(purge) {
        tracing::warn!(%error, "cannot start a thread that removes deleted data from the disk");
    }
}
