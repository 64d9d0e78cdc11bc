//! Publishes and reads the [`Slowdown`] of a competition whose scoring is behind.

use parking_lot::Mutex;
use sn17_core::UnixMs;
use sn17_core::ledger::QueueName;
use sn17_domain::decisions::slowdown_controller::{self, Measurement, OverloadResponse, Published};
use sn17_domain::model::slowdown::Slowdown;

use crate::App;
use crate::ports::PortResult;
use crate::records::ONLY;
use crate::transaction::transact;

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

    /// Updates the slowdown from the length of the scoring queue. Call this at least once a minute.
    pub async fn publish_backlog(&self, backlog: u64, response: OverloadResponse) -> PortResult<()> {
        if !self.regime.slows_down_under_load() {
            return Ok(());
        }
        if !slowdown_controller::is_significant(backlog) && self.record::<Slowdown>(ONLY).await?.is_none() {
            return Ok(());
        }
        // Results in progress do not count, or more workers would look like more of a shortage.
        let backlog = self.ports.queue.waiting(QueueName::Scoring).await?;
        let measurement = Measurement { at: self.now(), backlog, miners: self.roster().await?.len() };
        let Published { previous, next } =
            transact(self, move |tx| slowdown_controller::publish(tx, measurement, response)).await?;
        match next {
            // The templates' metric filter matches this message and its fields.
            Some(next) if slowdown_controller::is_reported(previous.as_ref(), measurement) => tracing::warn!(
                backlog,
                cooldown_factor = next.cooldown_factor,
                advice = next.advice(),
                "scoring is behind"
            ),
            None if previous.is_some() => tracing::info!("scoring has caught up"),
            Some(_) | None => {}
        }
        Ok(())
    }
}

/// `None` while scoring keeps up. A failed read counts as no slowdown, because it must not fail a miner's request.
pub(crate) async fn current_slowdown(app: &App) -> Option<Slowdown> {
    let cache = app.slowdown.as_ref().filter(|_| app.regime.slows_down_under_load())?;
    let (now, (cached, until)) = (app.now(), *cache.lock());
    if now < until {
        return cached;
    }
    let slowdown = app.record(ONLY).await.unwrap_or_else(|error| {
        tracing::warn!(%error, "cannot read whether scoring is behind");
        None
    });
    *cache.lock() = (slowdown, now.plus_secs(CACHE_SECS));
    slowdown
}

pub(crate) async fn is_slowed(app: &App) -> bool {
    current_slowdown(app).await.is_some_and(|slowdown| slowdown.delays_miners())
}
