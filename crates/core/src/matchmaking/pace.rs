//! The numbers of matchmaking that follow from the miners who are there.

use crate::UnixMs;
use crate::policy::{DuelRules, Policy};
use crate::state::Session;

/// When duels are made, and among whom.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pace {
    /// As [`DuelRules::slots`].
    pub(super) slots: u32,
    pub(super) start_delay_secs: u64,
    pub(super) interval_ms: u64,
    pub(super) pending_max: usize,
    /// The uids that can be invited; none if any may be.
    pub(super) ready: Option<Vec<u16>>,
}

impl Pace {
    /// The numbers as the rules have them.
    pub fn fixed(rules: &DuelRules) -> Self {
        Self {
            slots: rules.slots,
            start_delay_secs: rules.start_delay_secs,
            interval_ms: 60_000 / u64::from(rules.per_minute.max(1)),
            pending_max: rules.pending_max,
            ready: None,
        }
    }

    /// The numbers for a network with these active miners. Of many, the first `few_miners.below` are enough.
    pub fn among(active: &[Session], now: UnixMs, policy: &Policy) -> Self {
        let (rules, defaults) = (&policy.duels, DuelRules::default());
        let few = &rules.few_miners;
        let mut pace = Self::fixed(rules);
        if active.len() >= few.below {
            return pace;
        }
        let miners = active.len().max(2) as u64;
        if few.fit_start_delay && rules.start_delay_secs == defaults.start_delay_secs {
            pace.start_delay_secs = rules.start_delay_secs * miners / u64::from(defaults.slots);
        }
        if few.fit_pace && rules.per_minute == defaults.per_minute {
            // Each miner takes one task in a cooldown, and a duel takes two.
            let two_tasks_ms = policy.miners.cooldown_secs.saturating_mul(2000) / miners;
            let interval_ms = two_tasks_ms.saturating_mul(100) / u64::from(few.tasks_percent.max(1));
            pace.interval_ms = pace.interval_ms.max(interval_ms);
            pace.pending_max = pace.pending_max.min(few.pending_max);
        }
        let has_room = |session: &&Session| session.duels_waiting(now) < pace.pending_max;
        let ready: Vec<u16> = active.iter().filter(has_room).map(|session| session.uid).collect();
        if few.fit_slots && rules.slots == defaults.slots {
            let highest = active.iter().map(|session| session.uid).max().unwrap_or_default();
            pace.slots = u32::from(highest) + 1;
        }
        Self { ready: Some(ready), ..pace }
    }

    /// False if it is already known that no two miners have room for a duel.
    pub fn can_pair(&self) -> bool {
        self.ready.as_ref().is_none_or(|uids| uids.len() >= 2)
    }
}
