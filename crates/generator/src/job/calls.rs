//! The paid calls of the day.

use std::time::SystemTime;

use serde::{Deserialize, Serialize};
use sn17_core::UnixMs;
use sn17_teams::model::category::Category;
use sn17_teams::model::pause::Pause;

pub(super) const DAY_SECS: u64 = 86_400;

/// The calls that were sent or are reserved on one day.
#[derive(Clone, Copy, Debug, Default, Deserialize, Serialize)]
pub(super) struct Calls {
    /// Since 1970, in UTC.
    pub(super) day: u64,
    pub(super) count: u32,
}

impl Calls {
    /// The calls of today, if these are the ones that were stored last.
    pub(super) fn of_today(self) -> Self {
        let day = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs() / DAY_SECS;
        // A clock that is set back over midnight starts no new day.
        if (day..=day + 1).contains(&self.day) { self } else { Self { day, count: 0 } }
    }

    /// Whether a reservation still holds its calls. An older reservation may belong to a miner that never returns.
    pub(super) const fn is_carried_over_to(self, today: Self) -> bool {
        self.day + 1 == today.day
    }

    /// Why a job of `needed` calls cannot begin under this limit, if it cannot.
    pub(super) fn shortage(self, needed: u32, limit: u32) -> Option<Pause> {
        let left = limit.saturating_sub(self.count);
        if left >= needed {
            return None;
        }
        let category = Category::DailyLimit.code().to_owned();
        if needed > limit {
            let cause = format!("an object takes {needed} paid calls, and --calls-per-day allows {limit}");
            return Some(Pause { cause, category, ..Pause::default() });
        }
        let used = format!("{} of {limit} paid calls used", self.count.min(limit));
        let cause = if left == 0 { used } else { format!("{used}, and the next object takes {needed}") };
        let midnight = UnixMs::from_secs((self.day + 1) * DAY_SECS);
        Some(Pause { cause, category, until: Some(midnight), ..Pause::default() })
    }
}
