//! The parameters of a load test.

use sn17_app::OverloadResponse;
use sn17_core::policy::Policy;

pub(super) const MINERS: u16 = 256;

#[derive(Clone, Copy, Debug)]
pub(super) struct Scenario {
    /// The results that the miners would submit without a slowdown, relative to the scorer's capacity.
    pub(super) load_percent: u64,
    pub(super) minutes: u64,
    /// The scorers that share the capacity.
    pub(super) scorers: u64,
    pub(super) demand: Demand,
    /// The shortest time to generate a result. The longest is ten seconds more.
    pub(super) work_secs: u64,
    pub(super) response: OverloadResponse,
    /// The start and the end of the time in which nothing is scored.
    pub(super) outage_minutes: (u64, u64),
    pub(super) starts_together: bool,
    /// Other results take no time, which gives the clients' latency on the same scorer without a backlog.
    pub(super) scores_only_clients: bool,
    /// Some miners pull during their cooldowns, and some submit results that are rejected.
    pub(super) has_bad_miners: bool,
    /// Some miners hand in poor objects for clients' tasks, and sooner than the others.
    pub(super) has_neglectful_miners: bool,
}

/// The clients' requests. A refused request is not repeated.
#[derive(Clone, Copy, Debug)]
pub(super) struct Demand {
    pub(super) start_minute: u64,
    /// The interval of the quiet key's requests.
    pub(super) quiet_every_secs: u64,
    /// The requests of all keys, relative to the scorer's capacity. The greedy keys make those that the quiet key does not.
    pub(super) percent: u64,
    pub(super) greedy_keys: usize,
    /// The greedy keys make this many requests at the same time.
    pub(super) burst: u64,
}

impl Demand {
    pub(super) const ONE_A_MINUTE: Self =
        Self { start_minute: 0, quiet_every_secs: 60, percent: 0, greedy_keys: 1, burst: 1 };

    pub(super) const fn percent(percent: u64) -> Self {
        Self { percent, ..Self::ONE_A_MINUTE }
    }
}

impl Scenario {
    pub(super) const fn new(load_percent: u64, minutes: u64) -> Self {
        Self {
            load_percent,
            minutes,
            scorers: 1,
            demand: Demand::ONE_A_MINUTE,
            work_secs: 15,
            response: OverloadResponse::SlowDown,
            outage_minutes: (0, 0),
            starts_together: false,
            scores_only_clients: false,
            has_bad_miners: false,
            has_neglectful_miners: false,
        }
    }

    /// A scorer that manages 17 results a minute, a third of what the miners would submit.
    pub(super) const fn with_clients(demand: Demand, minutes: u64) -> Self {
        Self { demand, ..Self::new(300, minutes) }
    }

    /// The time in which all scorers together finish one result.
    pub(super) fn result_ms(&self) -> u64 {
        Policy::default().miners.cooldown_secs * 1000 / u64::from(MINERS) * self.load_percent / 100
    }
}
