//! Decides when a worker turns its scale-in protection on, renews it, and turns it off.

use std::time::{Duration, Instant};

/// How long ECS keeps a protection that is not renewed.
pub(super) const EXPIRES_IN_MINUTES: u64 = 2;
const RENEW_AFTER: Duration = Duration::from_secs(60);
/// The protection stays on for this long after the last message, so that a stream of short jobs makes few requests.
const LINGER: Duration = Duration::from_secs(2);
const RETRY_AFTER: Duration = Duration::from_secs(10);
/// Protection also holds up deployments, so a worker that is always busy would never be replaced. After a stretch of
/// this length, the worker continues without protection for [`BREAK`].
const STRETCH_MAX: Duration = Duration::from_secs(15 * 60);
/// Time for ECS's scheduler to notice that it may stop the task. Only a pause of this length ends a stretch.
const BREAK: Duration = Duration::from_secs(2 * 60);

#[derive(Debug, Default)]
pub(super) struct Schedule {
    busy_at: Option<Instant>,
    stretch: Option<Stretch>,
    /// When ECS last confirmed the protection. `None` while the protection is off.
    confirmed_at: Option<Instant>,
    failed_at: Option<Instant>,
}

/// The first and the last time at which protection was wanted since the last break.
#[derive(Clone, Copy, Debug)]
struct Stretch {
    first: Instant,
    last: Instant,
}

impl Schedule {
    /// The state to request from ECS now, if a request is due.
    pub(super) fn next_request(&mut self, is_busy: bool, now: Instant) -> Option<bool> {
        let is_wanted = self.wants_protection(is_busy, now);
        let is_due = if is_wanted {
            !is_within(self.confirmed_at, RENEW_AFTER, now)
        } else {
            self.confirmed_at.is_some()
        };
        (is_due && !is_within(self.failed_at, RETRY_AFTER, now)).then_some(is_wanted)
    }

    /// Records the outcome of a request.
    pub(super) fn record(&mut self, is_protected: bool, is_confirmed: bool, now: Instant) {
        if is_confirmed {
            self.confirmed_at = is_protected.then_some(now);
        } else {
            self.failed_at = Some(now);
        }
    }

    fn wants_protection(&mut self, is_busy: bool, now: Instant) -> bool {
        if is_busy {
            self.busy_at = Some(now);
        }
        if !is_within(self.busy_at, LINGER, now) {
            return false;
        }
        let current = self.stretch.filter(|stretch| now.duration_since(stretch.last) < BREAK);
        let first = current.map_or(now, |stretch| stretch.first);
        if now.duration_since(first) >= STRETCH_MAX {
            return false;
        }
        self.stretch = Some(Stretch { first, last: now });
        true
    }
}

fn is_within(event: Option<Instant>, span: Duration, now: Instant) -> bool {
    event.is_some_and(|event| now.duration_since(event) < span)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs a schedule second by second. Returns its requests with their times.
    fn requests(secs: u64, is_busy: fn(u64) -> bool, succeeds: fn(u64) -> bool) -> Vec<(u64, bool)> {
        let (mut schedule, start, mut made) = (Schedule::default(), Instant::now(), Vec::new());
        for second in 0..secs {
            let now = start + Duration::from_secs(second);
            if let Some(is_protected) = schedule.next_request(is_busy(second), now) {
                schedule.record(is_protected, succeeds(second), now);
                made.push((second, is_protected));
            }
        }
        made
    }

    #[test]
    fn an_idle_worker_makes_no_request() {
        assert_eq!(requests(3600, |_| false, |_| true), []);
    }

    #[test]
    fn a_long_job_is_protected_at_once_renewed_before_expiry_and_released() {
        let made = requests(600, |second| (5..=130).contains(&second), |_| true);
        assert_eq!(made, [(5, true), (65, true), (125, true), (132, false)]);
        assert!(RENEW_AFTER + 2 * RETRY_AFTER < Duration::from_secs(60 * EXPIRES_IN_MINUTES));
    }

    #[test]
    fn a_stream_of_short_jobs_shares_one_protection() {
        assert_eq!(requests(60, |second| second < 20 && second % 2 == 0, |_| true), [(0, true), (20, false)]);
    }

    #[test]
    fn a_failed_request_is_repeated_after_a_pause() {
        let made = requests(60, |second| second < 30, |second| second >= 20 && second != 31);
        assert_eq!(made, [(0, true), (10, true), (20, true), (31, false), (41, false)]);
    }

    #[test]
    fn a_worker_that_is_always_busy_lets_a_deployment_replace_it() {
        let made = requests(1030, |_| true, |_| true);
        assert_eq!(made[made.len() - 3..], [(840, true), (900, false), (1019, true)]);
    }

    #[test]
    fn short_pauses_do_not_put_off_the_break_but_a_long_one_does() {
        let is_unprotected =
            |made: Vec<(u64, bool)>| !made.iter().any(|(second, _)| (901..1000).contains(second));
        assert!(is_unprotected(requests(1000, |second| second % 10 < 5, |_| true)));
        assert!(is_unprotected(requests(1000, |second| !(100..217).contains(&second), |_| true)));
        assert!(!is_unprotected(requests(1000, |second| !(100..220).contains(&second), |_| true)));
    }
}
