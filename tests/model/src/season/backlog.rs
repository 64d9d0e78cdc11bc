//! The scoring backlog of an eventful season, and the slowdown that the product's controller derives from the backlog (CD-3).

use sn17_core::load::backlog::Backlog;
use sn17_core::load::slowdown::Slowdown;
use sn17_core::load::slowdown_controller::{self, OverloadResponse};
use sn17_core::record::{self, ONLY, RecordKey};
use sn17_core::transaction::in_memory::State as _;

use super::{Event, Fault, MINUTE_MS, START, Season};

/// Scoring falls behind once in this period.
const PERIOD_MINUTES: u64 = 360;

impl Season {
    /// Publishes the backlog once a minute, as a stack does.
    pub(super) fn publish_backlog(&mut self) -> Result<(), Fault> {
        // A small season cannot fill the queue, so the backlog is scripted. It passes both limits at which tasks are withheld.
        let backlog = match self.now.ms_since(START) / MINUTE_MS % PERIOD_MINUTES {
            60..80 => 100,
            80..90 => 600,
            90..95 => 1100,
            _ => 0,
        };
        let backlog =
            Backlog { at: self.now, waiting: backlog, miners: self.miners.len(), ..Backlog::default() };
        self.transact("publish backlog", &|tx| {
            slowdown_controller::publish(tx, &backlog, OverloadResponse::SlowDown).map(drop)
        })?;
        self.plan(MINUTE_MS, Event::Backlog);
        Ok(())
    }

    /// `None` while scoring keeps up.
    pub(super) fn slowdown(&self) -> Option<Slowdown> {
        let stored = self.ledger.read_record(self.now, &RecordKey::<Slowdown>::new(ONLY).name())?;
        record::parse(ONLY, &stored.value).ok()
    }
}
