//! Counts the tasks and duels that this process ends, and the tasks that it refuses, for the operator's history.
//!
//! The counts are written after the commits that they count, so a crash can lose some. Counting never fails a request.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use sn17_core::UnixMs;
use sn17_core::health::{Counts, DAY_SECS, HealthRecord, period_start, span_start};

use crate::App;
use crate::ports::PortResult;
use crate::process::freshness::is_fresh;
use crate::records::{self, Versioned};

/// Processes that count at the same time spread over this many records. Each attempt takes another record.
const SHARDS: u128 = 4;
/// A flood of refused requests causes one write in this time.
const REFUSALS_EVERY_MS: u64 = 5_000;

/// When a process writes its counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Counting {
    /// The host calls [`App::write_counts`] regularly.
    Buffered,
    /// At once, for hosts that may freeze a process after any request.
    Immediate,
}

#[derive(Debug)]
pub(crate) struct Tally {
    counting: Counting,
    /// By the start of their period.
    unwritten: Mutex<BTreeMap<u64, Counts>>,
    refusals_due: Mutex<UnixMs>,
}

impl Tally {
    fn add(&self, start: u64, counts: &Counts) {
        self.unwritten.lock().entry(start).or_default().add(counts);
    }

    fn are_refusals_due(&self, now: UnixMs) -> bool {
        let mut due = self.refusals_due.lock();
        let is_due = !is_fresh(*due, REFUSALS_EVERY_MS, now);
        if is_due {
            *due = now.plus_ms(REFUSALS_EVERY_MS);
        }
        is_due
    }
}

impl App {
    #[must_use]
    pub fn with_counting(mut self, counting: Counting) -> Self {
        self.tally = Some(Tally { counting, unwritten: Mutex::default(), refusals_due: Mutex::default() });
        self
    }

    /// Adds this process's counts to the history. What cannot be written waits for the next call.
    pub async fn write_counts(&self) {
        let Some(tally) = &self.tally else { return };
        let mut unwritten =
            std::mem::take(&mut *tally.unwritten.lock()).split_off(&span_start(self.now(), DAY_SECS));
        while let Some((start, counts)) = unwritten.last_key_value() {
            match add_to_history(self, *start, counts).await {
                Ok(true) => drop(unwritten.pop_last()),
                Ok(false) => break,
                Err(error) => {
                    tracing::warn!(%error, "cannot add to the operator's history; on AWS, check the permission for `Z#health`");
                    break;
                }
            }
        }
        for (start, counts) in unwritten {
            tally.add(start, &counts);
        }
    }
}

pub(crate) async fn count_endings(app: &App, counts: Counts) {
    let Some(tally) = app.tally.as_ref().filter(|_| !counts.is_empty()) else { return };
    tally.add(period_start(app.now()), &counts);
    if tally.counting == Counting::Immediate {
        Box::pin(app.write_counts()).await;
    }
}

pub(crate) async fn count_refusal(app: &App, cause: &str) {
    let Some(tally) = &app.tally else { return };
    tally.add(period_start(app.now()), &Counts::of_refusal(cause));
    if tally.counting == Counting::Immediate && tally.are_refusals_due(app.now()) {
        Box::pin(app.write_counts()).await;
    }
}

/// Returns false after a conflict in every shard.
async fn add_to_history(app: &App, start: u64, counts: &Counts) -> PortResult<bool> {
    let (store, now, first) = (&*app.ports.ledger, app.now(), app.random() % SHARDS);
    for attempt in 0..SHARDS {
        let id = HealthRecord::id(start, &((first + attempt) % SHARDS).to_string());
        let (rev, mut record) = match records::read(store, now, &id).await? {
            Some(Versioned { rev, value }) => (Some(rev), value),
            None => (None, HealthRecord { start, ..HealthRecord::default() }),
        };
        record.counts.add(counts);
        if records::write(store, now, &id, rev, Some(&record)).await? {
            return Ok(true);
        }
    }
    Ok(false)
}
