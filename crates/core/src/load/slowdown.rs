//! What a competition gives up while scoring is behind (CD-3, LD-1). [`super::slowdown_controller`] decides how much.

use serde::{Deserialize, Serialize};

use crate::load::backlog::{DUELS_SHARE, SECOND_COPIES_SHARE, ratio};
use crate::load::intake::Intake;
use crate::policy::Policy;
use crate::record::Record;
use crate::{UnixMs, scale};

/// A measurement outlasts two missed sweeps on AWS. If the sweeps stop, so does the slowdown.
const LIFETIME_SECS: u64 = 180;
/// A delay differs from the mean by at most this share. More jitter would widen the spread of equal miners' rewards.
const JITTER: f64 = 0.25;
/// A slowdown starts with full jitter, which separates miners that started together. The jitter falls by 1 in this many cooldowns.
const JITTER_DECAY_COOLDOWNS: f64 = 12.0;
/// Shorter cooldowns count as this long, because the backlog is measured only once a minute on AWS.
const ROUND_SECS_MIN: u64 = 60;
/// The results of one duel: two sides and two decoys.
const RESULTS_PER_DUEL: f64 = 4.0;
/// The matchmaker stores the time of its next duel, so a longer interval would outlast the shortage.
const DUEL_INTERVAL_MS_MAX: u64 = 1_800_000;

/// The tasks that miners do not get, because the scoring backlog has reached a limit. The slowdown's record stores this value.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Withheld {
    /// Miners get every kind of task.
    #[default]
    Nothing,
    /// Includes duels.
    SyntheticTasks,
    /// Includes clients' tasks.
    AllTasks,
}

/// What goes ahead of clients' first copies while scoring is behind (LD-1).
#[derive(Clone, Copy, Debug, Default)]
pub struct Rationing {
    /// Since this time, the matchmaker has made no more duels than their reserved share of the capacity allows.
    pub duels_since: Option<UnixMs>,
    /// Whether this pull is in the random sample that gets a task's second copy.
    pub samples_second_copy: bool,
}

/// The published state of the scoring backlog. The record exists only while scoring is behind.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Slowdown {
    /// The number of results that wait for a score.
    pub backlog: u64,
    /// Cooldowns are this many times as long as the policy's, on average. At least 1.
    pub cooldown_factor: f64,
    pub withheld: Withheld,
    pub(crate) since: UnixMs,
    pub measured_at: UnixMs,
    /// The part of the factor's logarithm that past measurements contribute.
    pub(crate) integral: f64,
    /// The age of the oldest result without a verdict.
    #[serde(default)]
    pub oldest_secs: u64,
    /// The moving average of the results that the scorers finish in a second.
    #[serde(default)]
    pub(crate) capacity: Option<f64>,
    /// The moving average of the share of the capacity that all copies of clients' tasks would take. May exceed 1.
    #[serde(default)]
    pub(crate) clients_demand: f64,
    /// Since when duels have been limited to [`DUELS_SHARE`].
    #[serde(default)]
    pub(crate) rationed_since: Option<UnixMs>,
    /// `None` if no task is refused for the backlog.
    #[serde(default)]
    pub intake: Option<Intake>,
}

impl Record for Slowdown {
    const KIND: &'static str = "slowdown";

    fn expires(&self) -> Option<UnixMs> {
        Some(self.measured_at.plus_secs(LIFETIME_SECS))
    }
}

impl Slowdown {
    /// The state and its remedy, for the operator.
    pub fn advice(&self) -> String {
        let withheld = match self.withheld {
            Withheld::Nothing => "",
            Withheld::SyntheticTasks => " Miners get only clients' tasks.",
            Withheld::AllTasks => " Miners get no tasks.",
        };
        let refusals = match &self.intake {
            Some(intake) if intake.has_stopped() => " All new tasks are refused.",
            Some(intake) if intake.is_full() => " The busiest keys' new tasks are refused.",
            Some(_) | None => "",
        };
        let cooldowns = if self.delays_miners() {
            format!(", and cooldowns are {:.1} times as long as usual", self.cooldown_factor)
        } else {
            String::new()
        };
        let waiting = match self.backlog {
            1 => "1 result is waiting".to_owned(),
            count => format!("{count} results are waiting"),
        };
        let oldest = match self.oldest_secs {
            secs @ ..120 => format!("{secs} seconds"),
            secs => format!("{} minutes", secs / 60),
        };
        format!(
            "{waiting} for a free scorer{cooldowns}. The oldest unscored result is {oldest} old.{withheld}{refusals} Check that the \
             scorers are running, or add capacity: cores or a GPU for `sn17 serve`; ScorerConcurrency or WorkerMax on AWS"
        )
    }

    /// False if the operator has turned the slowing off.
    pub fn delays_miners(&self) -> bool {
        self.cooldown_factor > 1.0
    }

    /// Whether clients' copies would take all the capacity that duels do not keep.
    pub const fn is_rationed(&self) -> bool {
        self.rationed_since.is_some()
    }

    /// The options of one pull. `random` must be secret, so that no miner knows whether its result will be compared.
    pub fn rationing(&self, random: u128) -> Rationing {
        // The lowest bits choose the time at which a miner without a task returns.
        let samples_second_copy = self.is_rationed() && unit_interval(random >> 64) < SECOND_COPIES_SHARE;
        Rationing { duels_since: self.rationed_since, samples_second_copy }
    }

    /// The shortest time between two duels, at which they take no capacity that clients' copies need.
    pub fn duel_interval_ms(&self) -> u64 {
        let Some(capacity) = self.capacity else { return 0 };
        let spare = if self.is_rationed() { 0.0 } else { 1.0 - self.clients_demand };
        scale(1000, RESULTS_PER_DUEL / (spare.max(DUELS_SHARE) * capacity)).min(DUEL_INTERVAL_MS_MAX)
    }

    /// The seconds to add to the cooldown after a submission.
    pub fn delay_secs(&self, random: u128, policy: &Policy) -> u64 {
        let age = rounds(self.measured_at.ms_since(self.since), policy);
        let jitter = JITTER.max(1.0 - age / JITTER_DECAY_COOLDOWNS);
        let share = 1.0 + jitter * (2.0 * unit_interval(random) - 1.0);
        scale(policy.miners.cooldown_secs, (self.cooldown_factor - 1.0) * share)
    }
}

/// When a miner that got no task returns. The returns are spread over one cooldown, so that clients' tasks keep finding miners.
pub(crate) fn retry_time(now: UnixMs, random: u128, policy: &Policy) -> UnixMs {
    now.plus_secs(1 + scale(round_secs(policy), unit_interval(random)))
}

/// A round is the time in which every miner normally gets one task.
fn round_secs(policy: &Policy) -> u64 {
    policy.miners.cooldown_secs.max(ROUND_SECS_MIN)
}

pub(crate) fn rounds(ms: u64, policy: &Policy) -> f64 {
    ratio(ms, round_secs(policy) * 1000)
}

fn unit_interval(random: u128) -> f64 {
    let [first, second, ..] = random.to_le_bytes();
    f64::from(u16::from_le_bytes([first, second])) / f64::from(u16::MAX)
}
