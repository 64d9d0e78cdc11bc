//! Quota windows, counted in memory ahead of their rows.

use std::collections::HashMap;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use sn17_app::ports::{PortResult, QuotaWindow};
use sn17_core::UnixMs;

use crate::codec::{decode, window_row};
use crate::rows::Rows;

/// Maximum number of quota windows whose counts are in memory.
const WINDOWS_MAX: usize = 10_000;

/// The stored value of a nonce or a quota window, kept until it expires. The count matters only for quota windows.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Counted {
    pub(crate) expires: UnixMs,
    pub(crate) count: u32,
}

/// The counts of the quota windows in use. They are updated before their rows are. Otherwise accepting a task would
/// wait for one more commit for each of its quotas.
#[derive(Debug, Default)]
pub(crate) struct Windows(Mutex<HashMap<QuotaWindow, Counting>>);

#[derive(Clone, Copy, Debug)]
struct Counting {
    count: u32,
    /// Whether a job waits that will store the count.
    is_queued: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CountedUp {
    /// The window is at its limit; nothing was counted.
    Full,
    /// Counted. The caller must now queue a job that stores what [`Windows::take`] returns.
    NeedsJob,
    /// Counted, and there is nothing else to do: the window need not be stored, or a job that waits already will store it,
    /// before any job that the caller queues later.
    Done,
}

impl Windows {
    /// Adds one to a window.
    pub(crate) fn count_up(
        &self,
        rows: &dyn Rows,
        window: &QuotaWindow,
        limit: u32,
    ) -> PortResult<CountedUp> {
        let mut counts = self.0.lock();
        let counting = match counts.get(window) {
            Some(counting) => *counting,
            None => {
                let stored = counted(rows.get(&window_row(window))?.as_deref())?;
                Counting { count: stored.map_or(0, |stored| stored.count), is_queued: false }
            }
        };
        if counting.count >= limit {
            return Ok(CountedUp::Full);
        }
        if counts.len() >= WINDOWS_MAX {
            // The rows hold the same counts, except for those that are being written right now.
            counts.retain(|_, counting| counting.is_queued);
        }
        counts.insert(*window, Counting { count: counting.count + 1, is_queued: window.is_kept() });
        let needs_job = window.is_kept() && !counting.is_queued;
        Ok(if needs_job { CountedUp::NeedsJob } else { CountedUp::Done })
    }

    /// The count of a window.
    pub(crate) fn count(&self, rows: &dyn Rows, window: &QuotaWindow) -> PortResult<u32> {
        let counts = self.0.lock();
        match counts.get(window) {
            Some(counting) => Ok(counting.count),
            None => Ok(counted(rows.get(&window_row(window))?.as_deref())?.map_or(0, |stored| stored.count)),
        }
    }

    /// The count to store now. Whatever is counted from here on needs another job.
    pub(crate) fn take(&self, window: &QuotaWindow) -> u32 {
        let mut counts = self.0.lock();
        counts.get_mut(window).map_or(0, |counting| {
            counting.is_queued = false;
            counting.count
        })
    }

    /// Forgets the windows that have expired by `now`.
    pub(crate) fn sweep(&self, now: UnixMs) {
        self.0.lock().retain(|window, _| expires(window) > now);
    }
}

/// Two periods after the window has ended.
pub(crate) fn expires(window: &QuotaWindow) -> UnixMs {
    UnixMs::from_secs(window.number.saturating_add(3).saturating_mul(u64::from(window.period_secs)))
}

pub(crate) fn counted(value: Option<&[u8]>) -> PortResult<Option<Counted>> {
    value.map(decode).transpose()
}
