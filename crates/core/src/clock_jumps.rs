//! Keeps a clock that was briefly wrong from stranding miners, stopping duels or erasing rewards (CD-5).
//!
//! The evidence of a rollback is a time of the past that now lies in the future. Only the network writes these times, so a miner cannot cause
//! a correction. A cap on cooldowns would instead forgive a miner that has collected enough violations.

use crate::UnixMs;
use crate::state::{Matchmaker, Record, Session};

/// A smaller jump is not corrected. Otherwise a miner could shorten its cooldowns by alternating between two hosts whose clocks
/// differ. AWS refuses the requests of a host whose clock is further off.
const TOLERANCE_SECS: u64 = 900;
/// A clock that is corrected within this time erases no rewards.
const PROBATION_SECS: u64 = 3600;
/// The interval between duels shrinks when miners join, so the next duel may be planned this much later than the interval.
const PACE_CHANGE_SECS: u64 = 900;

/// How far the clock was set back since it showed `past`. `None` within the tolerance.
pub(crate) fn rollback_ms(past: UnixMs, now: UnixMs) -> Option<u64> {
    (past > now.plus_secs(TOLERANCE_SECS)).then(|| past.ms_since(now))
}

impl Session {
    /// The session with its latest event moved to `now`, if that event lies in the future. The miner still serves the cooldown
    /// that was left at the event, with all penalties.
    pub(crate) fn after_rollback(&self, now: UnixMs) -> Option<Self> {
        // Every submission and every withheld task moves `passes_at` to within one `pass_secs` of its receipt.
        let latest = self.last_pull.max(self.passes_at);
        let rollback_ms = rollback_ms(latest, now)?;
        let mut corrected = Self {
            cooldown_until: self.cooldown_until.saturating_sub(rollback_ms / 1000),
            last_pull: self.last_pull.min(now),
            violation_at: self.violation_at.min(now),
            passes_at: self.passes_at.min(now),
            // New tasks would sort before a cursor from the future.
            cursor: None,
            ..self.clone()
        };
        if let Some(assignment) = &mut corrected.assignment {
            assignment.assigned_at = assignment.assigned_at.min(now);
        }
        Some(corrected)
    }
}

impl Record {
    /// The time as of which a new verdict drops old results: that of the newest result that is older than [`PROBATION_SECS`]. A clock
    /// that has been far ahead for less than that therefore drops nothing. Results that stay too long are not counted.
    pub(crate) fn pruning_time(&self, now: UnixMs) -> UnixMs {
        let mut times = self.accepted.accepted_secs().iter().map(|secs| UnixMs::from_secs(*secs));
        times.rfind(|at| at.plus_secs(PROBATION_SECS) <= now).unwrap_or(UnixMs(0))
    }
}

impl Matchmaker {
    /// The matchmaker without the times that only a rollback explains, which would stop all duels.
    pub(crate) fn after_rollback(&self, interval_ms: u64, now: UnixMs) -> Self {
        let is_plausible = self.next_at <= now.plus_ms(interval_ms).plus_secs(PACE_CHANGE_SECS);
        Self {
            since: if rollback_ms(self.since, now).is_some() { UnixMs(0) } else { self.since },
            next_at: if is_plausible { self.next_at } else { now },
            ..*self
        }
    }
}
