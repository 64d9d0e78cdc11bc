//! Reads the [`Slowdown`] of a competition whose scoring is behind. `operations::backlog` publishes it.

use parking_lot::Mutex;
use sn17_core::UnixMs;
use sn17_core::load::slowdown::Slowdown;

use crate::App;
use crate::process::freshness::is_fresh;
use crate::records::ONLY;

const CACHE_SECS: u64 = 5;

/// The slowdown as last read, and when to read it again.
pub(crate) type Cache = Mutex<(Option<Slowdown>, UnixMs)>;

impl App {
    /// Follows the slowdown that [`Self::publish_backlog`] stores, in this or another process.
    #[must_use]
    pub fn with_slowdown(mut self) -> Self {
        self.slowdown = Some(Cache::default());
        self
    }
}

/// `None` while scoring keeps up. A failed read counts as no slowdown, because it must not fail a miner's request.
pub(crate) async fn current_slowdown(app: &App) -> Option<Slowdown> {
    let cache = app.slowdown.as_ref().filter(|_| app.policy.slows_down_under_load())?;
    let (now, (cached, until)) = (app.now(), cache.lock().clone());
    if is_fresh(until, CACHE_SECS * 1000, now) {
        return cached;
    }
    let slowdown: Option<Slowdown> = app.record(ONLY).await.unwrap_or_else(|error| {
        tracing::warn!(%error, "cannot read whether scoring is behind");
        None
    });
    *cache.lock() = (slowdown.clone(), now.plus_secs(CACHE_SECS));
    slowdown
}

pub(crate) async fn is_slowed(app: &App) -> bool {
    current_slowdown(app).await.is_some_and(|slowdown| slowdown.delays_miners())
}
