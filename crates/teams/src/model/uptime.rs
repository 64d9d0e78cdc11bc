//! When a network on demand was off, and what its open tasks still need because of that.
//!
//! Each sweep leaves its time. A gap between two sweeps is downtime, whether the server was stopped, the stack paused or the
//! clock set forward.

use serde::{Deserialize, Serialize};

use sn17_core::UnixMs;
use sn17_core::index::OpenPosition;

/// A sweep leaves its time if the last one's is so old.
const NOTED_EVERY_SECS: u64 = 30;
/// A longer gap is downtime. On AWS there is a sweep each minute.
const GAP_SECS_MAX: u64 = 180;
/// The files of open tasks are renewed this often, since stores delete files by their age.
const RENEWED_EVERY_SECS: u64 = 12 * 3600;
/// The files of a younger task are left to the next round.
pub const RENEWED_FROM_SECS: u64 = 6 * 3600;
/// The age that the files of an open task reach at most, while the network runs.
pub const FILE_AGE_SECS_MAX: u64 = RENEWED_EVERY_SECS + RENEWED_FROM_SECS;
/// For so long after the last sweep on demand, processes with the old policy may still have accepted tasks.
const HANDOVER_SECS_MIN: u64 = 3600;

/// The record of a network that is on demand, or still has tasks of that time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Uptime {
    /// The time of a recent sweep.
    seen: UnixMs,
    /// The same for a sweep on demand.
    seen_on_demand: UnixMs,
    /// When the network last began to answer miners.
    started: UnixMs,
    /// When the last round began that renews files.
    renewed: UnixMs,
    /// The round over all open tasks that is under way.
    pub round: Option<Round>,
    /// Set once a competition has taken over the last task. The record counts as absent then.
    pub ended: Option<UnixMs>,
}

/// A visit of all open tasks, which may take several sweeps.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Round {
    /// The time that each task gets back.
    pub downtime: Option<Downtime>,
    /// Whether their files are renewed.
    pub renews: bool,
    /// The tasks up to here have been visited.
    pub after: Option<OpenPosition>,
}

/// A time without sweeps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Downtime {
    /// The last sweep before.
    pub since: UnixMs,
    /// The first sweep after.
    pub until: UnixMs,
}

impl Uptime {
    /// That of a network that is swept for the first time. Its miners may have been pulling for long.
    pub const fn new(now: UnixMs) -> Self {
        Self { seen: now, seen_on_demand: now, started: UnixMs(0), renewed: now, round: None, ended: None }
    }

    /// After the network has begun to answer miners again, however short the break was.
    #[must_use]
    pub const fn restarted(self, now: UnixMs) -> Self {
        Self { started: now, ..self }
    }

    /// At a sweep of a running network.
    #[must_use]
    pub fn swept(mut self, now: UnixMs, is_on_demand: bool) -> Self {
        if self.has_gap(now) {
            let unfinished = self.round.unwrap_or_default();
            let since = unfinished.downtime.map_or(self.seen, |earlier| earlier.since);
            self.round =
                Some(Round { downtime: Some(Downtime { since, until: now }), after: None, ..unfinished });
            self.started = now;
        }
        let is_clock_set_back = now.plus_secs(GAP_SECS_MAX) < self.seen;
        if is_clock_set_back {
            self.started = now;
            self.renewed = self.renewed.min(now);
        }
        if is_clock_set_back || now >= self.seen.plus_secs(NOTED_EVERY_SECS) {
            self.seen = now;
            self.seen_on_demand = if is_on_demand { now } else { self.seen_on_demand };
        }
        self.renewing_if_due(now)
    }

    /// At any sweep, also of a paused network.
    #[must_use]
    pub fn renewing_if_due(mut self, now: UnixMs) -> Self {
        if now >= self.renewed.plus_secs(RENEWED_EVERY_SECS) {
            self.round = Some(Round { renews: true, after: None, ..self.round.unwrap_or_default() });
            self.renewed = now;
        }
        self
    }

    /// After a competition has taken over the last task.
    #[must_use]
    pub const fn ending(self, now: UnixMs) -> Self {
        Self { ended: Some(now), ..self }
    }

    /// Whether the network has run for less than `startup_secs` since its last stop, so that its miners may still come back.
    pub fn is_starting(&self, now: UnixMs, startup_secs: u64) -> bool {
        self.has_gap(now) || now < self.started.plus_secs(startup_secs)
    }

    /// Whether some tasks have not got the time of a stop back yet. None may end for its time until then.
    pub fn owes_time(&self) -> bool {
        self.round.is_some_and(|round| round.downtime.is_some())
    }

    /// Whether a task without a clock may still appear.
    pub fn was_on_demand_lately(&self, now: UnixMs) -> bool {
        now < self.seen_on_demand.plus_secs(HANDOVER_SECS_MIN)
    }

    fn has_gap(&self, now: UnixMs) -> bool {
        now > self.seen.plus_secs(GAP_SECS_MAX)
    }
}
