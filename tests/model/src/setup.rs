//! What a season is made of, besides its seed.

use serde::Serialize;
use sn17_core::glicko::GlickoRules;
use sn17_core::policy::{FairPlayRules, PairChoice, Policy, WeightScheme};

use crate::judge::Accuracy;

#[derive(Clone, Copy, Debug, Serialize)]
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
    /// ranks miners, so seasons that compare policies do without it.
    pub is_eventful: bool,
    /// Judged duels between two points of the curve.
    pub step: u64,
    /// How often the judge is right.
    pub accuracy: Accuracy,
    /// The share of miners whose quality changes once, in the middle half of the season, in thousandths.
    pub changing_per_mille: u64,
    #[serde(skip)]
    pub policy: Policy,
}

impl Setup {
    /// An eventful season, by rules under which much ends and expires within hours; the seed chooses some of the
    /// original's.
    pub fn eventful(seed: u64, miners: u16, tasks_hourly: u64, hours: u64) -> Self {
        const HOUR_SECS: u64 = 3600;
        let mut policy = Policy::default();
        policy.miners.strong_miners = usize::from(miners / 3);
        policy.miners.violations_allowed = 2;
        policy.tasks.lifetime_secs = 2 * HOUR_SECS;
        policy.submissions.lifetime_secs = 3 * HOUR_SECS;
        policy.judge.enabled = true;
        (policy.duels.per_minute, policy.duels.lifetime_secs) = (1, 3 * HOUR_SECS);
        // As many slots as there are miners, so that few pairs are drawn in vain.
        (policy.duels.slots, policy.duels.draws) = (0, 16);
        if seed % 2 == 1 {
            policy.glicko = GlickoRules::upstream();
            policy.weights.scheme = WeightScheme::RankCurve;
        } else {
            policy.fair_play = FairPlayRules::upstream();
            policy.duels.choice = PairChoice::First;
        }
        let accuracy = Accuracy::Graded;
        Self {
            seed,
            miners,
            hours,
            tasks_hourly,
            is_eventful: true,
            step: 100,
            accuracy,
            changing_per_mille: 100,
            policy,
        }
    }
}
