//! Lets single tasks overtake a batch (TK-2).
//!
//! The tasks of batches share a queue with low-priority single tasks, in the order of creation. A miner must therefore read past a
//! batch to find a single task. A second cursor saves the miner from reading the whole batch before each task.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use sn17_core::index::OpenPosition;
use sn17_core::state::Priority;
use sn17_core::{TaskId, UnixMs};

use crate::model::queue::cursor::{self, Cursor, Line};
use crate::model::queue::presence::Presence;

/// A passed task can become suitable, for example when a pause ends, so the scan starts over after this time.
const SCAN_SECS: u64 = 600;
/// The scan passes no younger task, because another host may still commit a task with an earlier position.
const PASSED_AGE_SECS_MIN: u64 = 10;

/// Where a miner's searches start.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cursors {
    /// The cursors of the search for the oldest suitable task.
    #[serde(flatten)]
    pub oldest: cursor::Cursors,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    scan: Option<Scan>,
}

/// Up to `after`, the low-priority queue has no single task for the miner.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Scan {
    after: OpenPosition,
    began: UnixMs,
}

impl Cursors {
    /// Drops the cursors that have expired.
    #[must_use]
    pub fn live(self, miner: &Presence, now: UnixMs) -> Self {
        // The absolute difference also expires a scan after the clock is set back.
        let scan = self.scan.filter(|scan| now.0.abs_diff(scan.began.0) < SCAN_SECS * 1000);
        Self { oldest: self.oldest.live(miner, now), scan }
    }

    /// Where the search for the oldest suitable task starts. `None` at the head of the queue.
    pub fn start(&self) -> Option<&Cursor> {
        self.oldest.start()
    }

    /// The position after which the scan for low-priority single tasks continues.
    pub fn scan_start(&self) -> Option<OpenPosition> {
        self.start().map(|cursor| cursor.after).max(self.scan.map(|scan| scan.after))
    }

    /// Drops the cursors that have passed a task which suits the miner again.
    pub fn rewind_to(&mut self, position: OpenPosition) {
        self.oldest.rewind_to(position);
        self.scan.take_if(|scan| position <= scan.after);
    }

    /// Moves the scan up to the first single task that suits the miner. `line` was read from [`Self::scan_start`].
    pub fn pass_batches(&mut self, line: &Line, miner: &Presence, now: UnixMs) {
        let singles = line.suiting(miner, now).filter(|(_, task)| task.priority != Priority::Batch);
        let singles: BTreeSet<TaskId> = singles.map(|(id, _)| id).collect();
        let began = self.scan.map_or(now, |scan| scan.began);
        for &position in line.tasks.keys() {
            let is_settled = now >= position.created.plus_secs(PASSED_AGE_SECS_MIN)
                && line.seen_to.is_none_or(|end| position <= end);
            if !is_settled || singles.contains(&position.task) {
                break;
            }
            self.scan = Some(Scan { after: position, began });
        }
    }
}
