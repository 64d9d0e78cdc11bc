//! Counts the tokens spent per day and enforces a limit.

use sn17_core::UnixMs;

const DAY_MS: u64 = 86_400_000;

/// The tokens spent today. The current time comes from the caller; days are UTC days.
#[derive(Debug)]
pub(crate) struct Budget {
    limit: Limit,
    /// Days since the Unix epoch.
    day: u64,
    spent: u64,
    /// Tokens settled since the process started.
    total: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Limit {
    None,
    PerDay(u64),
    /// The tokens leased so far for today.
    Leased(u64),
}

/// Why tokens cannot be reserved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Short {
    /// Today's tokens are used up.
    UsedUp,
    /// More tokens must be leased for this day first.
    Lease {
        /// Days since the Unix epoch.
        day: u64,
    },
}

/// Tokens reserved for one try. If it is dropped without being settled, they count as spent, since the provider may
/// charge for a try whose caller has gone.
#[derive(Debug)]
#[must_use]
pub(crate) struct Reserved {
    day: u64,
    tokens: u64,
}

impl Budget {
    /// An unspent budget. With [`Limit::None`], it only counts.
    pub(crate) const fn new(limit: Limit) -> Self {
        Self { limit, day: 0, spent: 0, total: 0 }
    }

    /// Reserves tokens for one try.
    pub(crate) fn reserve(&mut self, now: UnixMs, tokens: u64) -> Result<Reserved, Short> {
        let day = now.0 / DAY_MS;
        // If the clock is set back, the tokens stay spent.
        if day > self.day {
            self.day = day;
            self.spent = 0;
            if let Limit::Leased(leased) = &mut self.limit {
                *leased = 0;
            }
        }
        let spent = self.spent.saturating_add(tokens);
        match self.limit {
            Limit::PerDay(limit) if spent > limit => return Err(Short::UsedUp),
            Limit::Leased(leased) if spent > leased => return Err(Short::Lease { day: self.day }),
            Limit::None | Limit::PerDay(_) | Limit::Leased(_) => {}
        }
        self.spent = spent;
        Ok(Reserved { day: self.day, tokens })
    }

    /// Adds leased tokens, if `day` is still today.
    pub(crate) fn add(&mut self, day: u64, tokens: u64) {
        if let Limit::Leased(leased) = &mut self.limit
            && day == self.day
        {
            *leased = leased.saturating_add(tokens);
        }
    }

    /// Replaces the reserved tokens with those actually spent.
    pub(crate) fn settle(&mut self, reserved: Reserved, tokens: u64) {
        self.total = self.total.saturating_add(tokens);
        if reserved.day == self.day {
            self.spent = self.spent.saturating_sub(reserved.tokens).saturating_add(tokens);
        }
    }

    /// Seconds until the next UTC day begins.
    pub(crate) fn ends_in_secs(&self, now: UnixMs) -> u64 {
        let next_day_ms = (self.day + 1).saturating_mul(DAY_MS);
        next_day_ms.saturating_sub(now.0).div_ceil(1_000)
    }

    /// Tokens settled since the process started; never decreases.
    pub(crate) const fn total(&self) -> u64 {
        self.total
    }

    /// The leased tokens that can still be spent on the day of `now`.
    pub(crate) const fn unspent_lease(&self, now: UnixMs) -> u64 {
        match self.limit {
            Limit::Leased(leased) if now.0 / DAY_MS == self.day => leased.saturating_sub(self.spent),
            Limit::Leased(_) | Limit::None | Limit::PerDay(_) => 0,
        }
    }

    /// Tokens spent or reserved today.
    pub(crate) const fn spent(&self) -> u64 {
        self.spent
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 1.5 s before midnight.
    const EVENING: UnixMs = UnixMs(20_000 * DAY_MS - 1_500);
    const MORNING: UnixMs = UnixMs(20_000 * DAY_MS);

    #[test]
    fn a_budget_is_used_up_until_the_next_day() {
        let mut budget = Budget::new(Limit::PerDay(100));
        let first = budget.reserve(EVENING, 60).expect("there is enough");
        assert_eq!(budget.reserve(EVENING, 41).expect_err("there is not"), Short::UsedUp);
        assert_eq!(budget.ends_in_secs(EVENING), 2);
        budget.settle(first, 10);
        let second = budget.reserve(EVENING, 90).expect("the rest is free again");
        assert_eq!((budget.spent(), budget.total()), (100, 10));
        drop(second);
        assert_eq!(budget.reserve(EVENING, 1).expect_err("what was dropped is spent"), Short::UsedUp);
        assert!(budget.reserve(MORNING, 100).is_ok());
        assert_eq!(budget.total(), 10, "a new day forgets nothing of the total");
    }

    #[test]
    fn what_is_leased_is_good_for_its_day() {
        let (evening, morning) = (EVENING.0 / DAY_MS, MORNING.0 / DAY_MS);
        let mut budget = Budget::new(Limit::Leased(0));
        assert_eq!(budget.reserve(EVENING, 60).expect_err("nothing is"), Short::Lease { day: evening });
        budget.add(evening, 50);
        assert_eq!(budget.reserve(EVENING, 60).expect_err("too little is"), Short::Lease { day: evening });
        budget.add(evening, 10);
        let _all = budget.reserve(EVENING, 60).expect("exactly enough");
        assert_eq!(budget.reserve(EVENING, 1).expect_err("no more"), Short::Lease { day: evening });
        assert_eq!(budget.reserve(MORNING, 1).expect_err("a new day"), Short::Lease { day: morning });
        budget.add(evening, 100);
        assert_eq!(budget.reserve(MORNING, 1).expect_err("yesterday's"), Short::Lease { day: morning });
    }

    #[test]
    fn what_was_set_aside_yesterday_does_not_count_today() {
        let mut budget = Budget::new(Limit::PerDay(100));
        let yesterdays = budget.reserve(EVENING, 60).expect("there is enough");
        let todays = budget.reserve(MORNING, 30).expect("there is enough");
        budget.settle(yesterdays, 70);
        budget.settle(todays, 20);
        assert_eq!(budget.spent(), 20);
    }

    #[test]
    fn a_clock_that_is_set_back_brings_nothing_back() {
        let mut budget = Budget::new(Limit::PerDay(100));
        let _spent = budget.reserve(MORNING, 100).expect("there is enough");
        assert_eq!(budget.reserve(EVENING, 1).expect_err("today is used up"), Short::UsedUp);
        assert_eq!(budget.ends_in_secs(EVENING), 86_402);
    }

    #[test]
    fn figures_beyond_reason_do_not_overflow() {
        let mut budget = Budget::new(Limit::None);
        let reserved = budget.reserve(UnixMs(u64::MAX), u64::MAX).expect("there is no limit");
        budget.settle(reserved, u64::MAX);
        let _more = budget.reserve(UnixMs(u64::MAX), u64::MAX).expect("there is no limit");
        assert_eq!(budget.spent(), u64::MAX);
    }
}
