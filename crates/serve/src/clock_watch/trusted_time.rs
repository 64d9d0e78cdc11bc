//! The time that the network trusts enough to remove data by. It reads no clock.
//!
//! A jump forward may be a wrong clock, a suspended machine or a long stop, and only time can tell which. The new time is therefore
//! trusted after it has lasted for a probation. Until then, the trusted time advances only by the time that really passes.

use serde::{Deserialize, Serialize};
use sn17_core::UnixMs;

/// A smaller difference between the clock and the time that has passed is no jump.
const TOLERANCE_MS: u64 = 60_000;
/// How long the network must run with a new time before it trusts that time.
pub(super) const PROBATION_MS: u64 = 3_600_000;

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct TrustedTime {
    trusted: UnixMs,
    /// The clock's last reading.
    read: UnixMs,
    probation: Option<Probation>,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct Probation {
    /// Advances like the trusted time, so that a further jump needs a probation of its own.
    candidate: UnixMs,
    left_ms: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Jump {
    Forward { secs: u64 },
    Back { secs: u64 },
}

impl TrustedTime {
    pub(super) const fn new(now: UnixMs) -> Self {
        Self { trusted: now, read: now, probation: None }
    }

    /// The limit is ahead of the trusted time, so that a correct clock is never held back between two readings.
    pub(super) const fn removal_limit(&self) -> UnixMs {
        self.trusted.plus_ms(TOLERANCE_MS)
    }

    /// Takes the clock's reading `now`, after the network has run for `elapsed_ms` since the last reading.
    pub(super) fn advance(&mut self, elapsed_ms: u64, now: UnixMs) -> Option<Jump> {
        let jump = Jump::between(self.read.plus_ms(elapsed_ms), now);
        self.read = now;
        self.trusted = self.trusted.plus_ms(elapsed_ms);
        self.probation = self.probation.map(|probation| Probation {
            candidate: probation.candidate.plus_ms(elapsed_ms).min(now),
            left_ms: probation.left_ms.saturating_sub(elapsed_ms),
        });
        if let Some(passed) = self.probation.take_if(|probation| probation.left_ms == 0) {
            self.trusted = passed.candidate;
        }
        if now <= self.removal_limit() {
            *self = Self::new(now);
        } else {
            self.probation.get_or_insert(Probation { candidate: now, left_ms: PROBATION_MS });
        }
        jump
    }
}

impl Jump {
    fn between(expected: UnixMs, now: UnixMs) -> Option<Self> {
        let difference_ms = expected.0.abs_diff(now.0);
        let secs = difference_ms / 1000;
        let jump = if now > expected { Self::Forward { secs } } else { Self::Back { secs } };
        (difference_ms > TOLERANCE_MS).then_some(jump)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY_SECS: i64 = 86_400;

    /// A machine whose clock is `offset_secs` ahead of the time for which it has run.
    struct Machine {
        time: TrustedTime,
        run_until: UnixMs,
        offset_secs: i64,
    }

    impl Machine {
        fn new() -> Self {
            let start = UnixMs::from_secs(1_800_000_000);
            Self { time: TrustedTime::new(start), run_until: start, offset_secs: 0 }
        }

        fn read_after(&mut self, elapsed_ms: u64) -> Option<Jump> {
            self.run_until = self.run_until.plus_ms(elapsed_ms);
            let now = UnixMs(self.run_until.0.saturating_add_signed(self.offset_secs * 1000));
            self.time.advance(elapsed_ms, now)
        }

        fn set_clock(&mut self, offset_secs: i64) -> Option<Jump> {
            self.offset_secs = offset_secs;
            self.read_after(0)
        }

        /// Returns how far the trusted time is ahead of the running time afterwards, in seconds.
        fn run(&mut self, secs: u64) -> i64 {
            (0..secs).for_each(|_| assert_eq!(self.read_after(1000), None));
            self.time.trusted.secs().cast_signed() - self.run_until.secs().cast_signed()
        }
    }

    #[test]
    fn bl_2_a_jump_is_more_than_a_minute() {
        let mut machine = Machine::new();
        assert_eq!((machine.set_clock(60), machine.run(1)), (None, 60));
        assert_eq!((machine.set_clock(121), machine.run(1)), (Some(Jump::Forward { secs: 61 }), 60));
        assert_eq!((machine.set_clock(0), machine.run(1)), (Some(Jump::Back { secs: 121 }), 0));
    }

    #[test]
    fn bl_2_a_new_time_is_trusted_after_an_hour() {
        let mut machine = Machine::new();
        machine.set_clock(3 * DAY_SECS);
        assert_eq!([machine.run(3599), machine.run(1)], [0, 3 * DAY_SECS]);
    }

    #[test]
    fn bl_2_a_corrected_time_is_never_trusted() {
        let mut machine = Machine::new();
        for _ in 0..2 {
            machine.set_clock(3 * DAY_SECS);
            assert_eq!(machine.run(3599), 0);
            machine.set_clock(0);
        }
        assert_eq!(machine.run(7200), 0);
    }

    #[test]
    fn bl_2_a_further_jump_has_its_own_probation() {
        let mut machine = Machine::new();
        machine.set_clock(DAY_SECS);
        machine.run(3599);
        machine.set_clock(9 * DAY_SECS);
        assert_eq!([machine.run(1), machine.run(3599), machine.run(1)], [DAY_SECS, DAY_SECS, 9 * DAY_SECS]);
    }

    #[test]
    fn bl_2_a_clock_that_is_partly_corrected_is_trusted_at_its_corrected_time() {
        let mut machine = Machine::new();
        machine.set_clock(9 * DAY_SECS);
        machine.run(10);
        machine.set_clock(DAY_SECS);
        assert_eq!(machine.run(3590), DAY_SECS);
    }

    #[test]
    fn bl_2_short_runs_add_up_to_a_probation() {
        let mut machine = Machine::new();
        let trusted = [1, 2, 3].map(|day| {
            machine.time = serde_json::from_str(&serde_json::to_string(&machine.time).unwrap()).unwrap();
            machine.set_clock(day * DAY_SECS);
            machine.run(1200)
        });
        assert_eq!(trusted, [0, 0, DAY_SECS]);
    }
}
