//! What a season is made of, besides its seed.

use sn17_core::glicko::GlickoRules;
use sn17_core::policy::{FairPlayRules, IncentiveRules, Policy, WeightScheme};

use crate::judge::Accuracy;

const HOUR_SECS: u64 = 3600;

#[derive(Clone, Copy, Debug)]
pub struct Setup {
    /// Where all its randomness comes from.
    pub seed: u64,
    /// Places on the subnet, each held by a miner.
    pub miners: u16,
    /// How long it lasts, in virtual hours.
    pub hours: u64,
    /// Clients' tasks an hour, on average.
    pub tasks_hourly: u64,
    /// Whether everything happens that can, the rare and the foolish included. That says nothing about how well a policy
    /// ranks miners, so tournaments do without it.
    pub is_eventful: bool,
    /// How often the judge is right.
    pub accuracy: Accuracy,
    /// The share of miners whose quality changes once, in the middle half of the season, in thousandths.
    pub changing_per_mille: u64,
    pub policy: Policy,
}

impl Setup {
    /// A season for a cast, by the default policy with the built-in judge.
    pub fn tournament(seed: u64, tasks_hourly: u64, hours: u64) -> Self {
        Self::tournament_by(Policy::default(), seed, tasks_hourly, hours)
    }

    /// The same by another policy.
    pub const fn tournament_by(mut policy: Policy, seed: u64, tasks_hourly: u64, hours: u64) -> Self {
        policy.judge.enabled = true;
        // No rule reads such old items, and weeks of them would make the ledger slow.
        policy.tasks.lifetime_secs = 2 * HOUR_SECS;
        policy.submissions.lifetime_secs = 3 * HOUR_SECS;
        policy.duels.lifetime_secs = 3 * HOUR_SECS;
        policy.history.lifetime_secs = 8 * HOUR_SECS;
        Self {
            seed,
            miners: 0,
            hours,
            tasks_hourly,
            is_eventful: false,
            accuracy: Accuracy::Measured,
            changing_per_mille: 0,
            policy,
        }
    }

    /// An eventful season, by rules under which much ends and expires within hours; the seed chooses some of the
    /// original's, or turns the optional incentives off.
    pub fn eventful(seed: u64, miners: u16, tasks_hourly: u64, hours: u64) -> Self {
        let mut policy = Policy::default();
        policy.miners.strong_miners = usize::from(miners / 3);
        policy.miners.violations_allowed = 2;
        policy.tasks.lifetime_secs = 2 * HOUR_SECS;
        policy.submissions.lifetime_secs = 3 * HOUR_SECS;
        policy.judge.enabled = true;
        (policy.duels.per_minute, policy.duels.lifetime_secs) = (1, 3 * HOUR_SECS);
        // As many slots as there are miners, so that a nonce is found quickly.
        policy.duels.slots = 0;
        if seed % 2 == 1 {
            policy.glicko = GlickoRules::upstream();
            policy.weights.scheme = WeightScheme::RankCurve;
        } else {
            policy.fair_play = FairPlayRules::upstream();
        }
        // No miner of this season neglects clients, so only a small tolerance makes charges common.
        let strict = IncentiveRules { shortfall_tolerance: 0.005, ..IncentiveRules::default() };
        let lenient = IncentiveRules {
            open_pairs_share: 0.1,
            concealed_secs: 0,
            changed_rating_deviation: 0.0,
            duel_share: 0.0,
            shortfall_cost: 0.0,
            extra_wait_secs: 0,
            other_owners_secs: 0,
            ..IncentiveRules::default()
        };
        policy.incentives = if seed % 4 == 3 { lenient } else { strict };
        let accuracy = Accuracy::Graded;
        Self {
            seed,
            miners,
            hours,
            tasks_hourly,
            is_eventful: true,
            accuracy,
            changing_per_mille: 100,
            policy,
        }
    }
}
