//! How often a miner's generator has lately failed. An outage lowers no rating, so only this figure shows a generator that
//! rarely delivers.

use serde::{Deserialize, Serialize};
use sn17_wire::leaderboard::FailedAttempts;

/// The number of attempts that are remembered. A JSON number holds 53 bits exactly.
const ATTEMPTS_MAX: u32 = 50;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RecentAttempts {
    count: u32,
    /// One bit for each attempt that has failed. The lowest bit is the latest attempt.
    failures: u64,
}

impl RecentAttempts {
    pub fn note(&mut self, has_failed: bool) {
        self.count = self.count.saturating_add(1).min(ATTEMPTS_MAX);
        self.failures = (self.failures << 1 | u64::from(has_failed)) & ((1 << ATTEMPTS_MAX) - 1);
    }

    /// `None` unless an attempt has failed.
    pub fn failed(self) -> Option<FailedAttempts> {
        (self.failures > 0).then_some(FailedAttempts { failed: self.failures.count_ones(), of: self.count })
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.count == 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_is_forgotten_after_fifty_attempts() {
        let mut attempts = RecentAttempts::default();
        attempts.note(true);
        (1..ATTEMPTS_MAX).for_each(|_| attempts.note(false));
        assert_eq!(attempts.failed(), Some(FailedAttempts { failed: 1, of: 50 }));
        attempts.note(false);
        assert_eq!(attempts.failed(), None);
    }
}
