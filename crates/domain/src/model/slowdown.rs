//! Slows a competition down while scoring is behind (CD-3). `decisions::slowdown_controller` decides how much, and
//! this file applies the result.

use serde::{Deserialize, Serialize};
use sn17_core::UnixMs;
use sn17_core::internal::Withheld;
use sn17_core::matchmaking::Pace;
use sn17_core::policy::{DuelRules, Policy};
use sn17_core::state::Session;

use crate::model::record::Record;

/// A measurement outlasts two missed sweeps on AWS. If the sweeps stop, so does the slowdown.
const LIFETIME_SECS: u64 = 180;
/// A delay differs from the mean by at most this share. More jitter would widen the spread of equal miners' rewards.
const JITTER: f64 = 0.25;
/// A slowdown starts with full jitter, which separates miners that started together. The jitter falls by 1 in this many cooldowns.
const JITTER_DECAY_COOLDOWNS: f64 = 12.0;
/// Shorter cooldowns count as this long, because the backlog is measured only once a minute on AWS.
const ROUND_SECS_MIN: u64 = 60;

/// The published state of the scoring backlog. The record exists only while scoring is behind.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Slowdown {
    /// The number of results that wait for a score.
    pub backlog: u64,
    /// Cooldowns are this many times as long as the policy's, on average. At least 1.
    pub cooldown_factor: f64,
    pub withheld: Withheld,
    pub(crate) since: UnixMs,
    pub(crate) measured_at: UnixMs,
    /// The part of the factor's logarithm that past measurements contribute.
    pub(crate) integral: f64,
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
        format!(
            "{} results are waiting, and cooldowns are {:.1} times as long as usual.{withheld} Check that the scorers are running, \
             or add capacity: cores or a GPU for `sn17 serve`; ScorerConcurrency or WorkerMax on AWS",
            self.backlog, self.cooldown_factor
        )
    }

    /// False if the operator has turned the slowing off.
    pub fn delays_miners(&self) -> bool {
        self.cooldown_factor > 1.0
    }

    /// The seconds to add to the cooldown after a submission.
    pub fn delay_secs(&self, random: u128, policy: &Policy) -> u64 {
        let age = rounds(self.measured_at.ms_since(self.since), policy);
        let jitter = JITTER.max(1.0 - age / JITTER_DECAY_COOLDOWNS);
        let share = 1.0 + jitter * (2.0 * unit_interval(random) - 1.0);
        scale(policy.miners.cooldown_secs, (self.cooldown_factor - 1.0) * share)
    }

    /// Gives slowed miners more time to stay active, and to pull and finish their duels.
    pub fn stretch_duels(&self, policy: &Policy) -> Policy {
        let mut stretched = *policy;
        let DuelRules { inactive_secs, pull_secs, open_secs, .. } = &mut stretched.duels;
        for secs in [inactive_secs, pull_secs, open_secs] {
            *secs = scale(*secs, self.cooldown_factor);
        }
        // After this time, a miner's history shows the duel's prompt and result to the opponent.
        stretched.duels.open_secs = stretched.duels.open_secs.min(policy.duel_secs_max());
        stretched.duels.pull_secs = stretched.duels.pull_secs.min(stretched.duels.open_secs);
        stretched
    }

    /// Keeps the share of duels among the tasks constant. Few miners already get new duels only as they finish earlier duels.
    pub fn duel_pace(&self, active: &[Session], now: UnixMs, policy: &Policy) -> Pace {
        if active.len() < policy.duels.few_miners.below {
            return Pace::among(active, now, policy);
        }
        let per_minute = scale(policy.duels.per_minute.into(), self.cooldown_factor.recip());
        Pace::fixed(&DuelRules { per_minute: per_minute.try_into().unwrap_or(u32::MAX), ..policy.duels })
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

#[expect(clippy::cast_precision_loss, reason = "counts and durations are far below 2^53")]
pub(crate) fn ratio(numerator: u64, denominator: u64) -> f64 {
    numerator as f64 / denominator as f64
}

#[expect(
    clippy::cast_precision_loss,
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the values are small, and the cast saturates"
)]
fn scale(value: u64, factor: f64) -> u64 {
    (value as f64 * factor).round() as u64
}
