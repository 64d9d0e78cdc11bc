//! How long `make` puts up with a task that no miner can serve. It reads no clock: times are spans since any start.

use std::time::Duration;

/// How long a plain `make` waits for a miner that can work, or for a network that does not answer.
pub(crate) const PATIENCE: Duration = Duration::from_secs(120);
/// A shorter gap between two blocked periods is a failed retry, and counts as blocked.
const RECOVERY: Duration = Duration::from_secs(15);
/// A blocked period counts at least this long, so the seventh failure ends the wait however short the backoffs are.
const PERIOD_MIN: Duration = Duration::from_secs(20);

/// The time for which no miner has been able to serve a task since its last progress.
///
/// A long attempt suspends the count but does not reset it, because a generator may take minutes to fail each time.
#[derive(Debug, Default)]
pub(crate) struct Blockage {
    /// The total of the blocked periods that have ended.
    earlier: Duration,
    /// The start of the current blocked period.
    since: Option<Duration>,
    /// Since when the task has not been seen blocked.
    clear_since: Option<Duration>,
}

impl Blockage {
    pub(crate) fn note_blocked(&mut self, now: Duration) {
        self.since.get_or_insert(now);
        self.clear_since = None;
    }

    /// A miner can serve the task.
    pub(crate) fn note_clear(&mut self, now: Duration) {
        let clear_since = *self.clear_since.get_or_insert(now);
        if now.saturating_sub(clear_since) >= RECOVERY
            && let Some(since) = self.since.take()
        {
            self.earlier += clear_since.saturating_sub(since).max(PERIOD_MIN);
        }
    }

    /// The network does not respond. A long outage resets the count, because miners need time to reconnect.
    pub(crate) fn note_outage(&mut self, now: Duration) {
        self.note_clear(now);
        if !self.is_in_doubt() {
            self.reset();
        }
    }

    pub(crate) fn reset(&mut self) {
        *self = Self::default();
    }

    /// Whether the task has been blocked until a moment ago, and may be again in another.
    pub(crate) const fn is_in_doubt(&self) -> bool {
        self.since.is_some() && self.clear_since.is_some()
    }

    /// Never while a miner is trying, since that try may be the one that succeeds.
    pub(crate) fn is_too_long(&self, now: Duration) -> bool {
        let is_old = self.since.is_some_and(|since| self.earlier + now.saturating_sub(since) >= PATIENCE);
        is_old && !self.is_in_doubt()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The first second of a day at which a task is given up, if it is looked at in each.
    fn given_up_at(is_blocked: impl Fn(u64) -> bool) -> Option<u64> {
        let mut blockage = Blockage::default();
        (0..86_400).find(|&second| {
            let now = Duration::from_secs(second);
            if is_blocked(second) {
                blockage.note_blocked(now);
            } else {
                blockage.note_clear(now);
            }
            blockage.is_too_long(now)
        })
    }

    #[test]
    fn patience_lasts_two_minutes_of_being_blocked() {
        assert_eq!(given_up_at(|_| true), Some(120));
        assert_eq!(given_up_at(|second| second >= 5000), Some(5120));
        assert_eq!(given_up_at(|second| second < 120), None);
        assert_eq!(given_up_at(|_| false), None);
    }

    #[test]
    fn patience_is_not_renewed_by_a_failing_generators_tries() {
        assert_eq!(given_up_at(|second| second % 7 < 5), Some(120));
        // The try that is under way at the two minutes is waited for.
        assert_eq!(given_up_at(|second| second % 7 != 1 && second % 7 != 2), Some(122));
    }

    #[test]
    fn fifteen_seconds_of_work_do_not_count_as_blocked() {
        assert_eq!(given_up_at(|second| !(50..=64).contains(&second)), Some(120));
        assert_eq!(given_up_at(|second| !(50..=65).contains(&second)), Some(136));
    }

    #[test]
    fn patience_ends_although_each_attempt_is_longer_than_its_backoff() {
        assert_eq!(given_up_at(|second| second % 250 >= 200), Some(720));
        assert_eq!(given_up_at(|second| second % 30 == 29), Some(209));
    }

    #[test]
    fn a_long_outage_renews_patience() {
        let mut blockage = Blockage::default();
        blockage.note_blocked(Duration::ZERO);
        blockage.note_outage(Duration::from_secs(119));
        blockage.note_outage(Duration::from_secs(140));
        blockage.note_blocked(Duration::from_secs(141));
        assert!(!blockage.is_too_long(Duration::from_secs(260)));
    }
}
