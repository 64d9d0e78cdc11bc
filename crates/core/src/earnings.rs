//! A miner's reward and weight over the last days, one sample an hour.
//!
//! An hour in which the miner earns nothing has no sample, so an idle network writes nothing.

use serde::{Deserialize, Serialize};

use crate::UnixMs;
use crate::leaderboard::Standings;

/// Seconds between two samples.
pub const SAMPLE_SECS: u64 = 3600;
/// The number of hours that are kept. A full record then costs five write units of `DynamoDB`.
pub const SAMPLES_MAX: u64 = 7 * 24;
/// A weight is stored in millionths. The chain has 65,535 steps.
const WEIGHT_STEPS: f64 = 1e6;

/// A miner's standing at the start of an hour.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Sample {
    pub at: UnixMs,
    pub reward: f64,
    pub weight: f64,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Earnings {
    /// The hour since 1970, the reward and the weight, oldest first. Names and all digits would triple the size.
    samples: Vec<(u64, f64, f64)>,
}

/// The hour to which a sample taken at this time belongs.
pub const fn hour_of(time: UnixMs) -> u64 {
    time.secs() / SAMPLE_SECS
}

impl Earnings {
    /// Adds the sample of this hour. Samples that are too old, or from a clock that was ahead, are dropped.
    #[must_use]
    pub fn with(mut self, standings: &Standings, now: UnixMs) -> Self {
        let hour = hour_of(now);
        self.samples.retain(|(sampled, ..)| *sampled < hour && hour - sampled < SAMPLES_MAX);
        let weight = libm::round(standings.weight * WEIGHT_STEPS) / WEIGHT_STEPS;
        self.samples.push((hour, libm::round(standings.reward), weight));
        self
    }

    /// The samples of the last [`SAMPLES_MAX`] hours, oldest first.
    pub fn samples(&self, now: UnixMs) -> Vec<Sample> {
        let recent = self.samples.iter().filter(|(hour, ..)| hour + SAMPLES_MAX > hour_of(now));
        recent
            .map(|&(hour, reward, weight)| Sample {
                at: UnixMs::from_secs(hour * SAMPLE_SECS),
                reward,
                weight,
            })
            .collect()
    }

    /// When the latest sample is too old.
    pub(crate) fn until(&self) -> Option<UnixMs> {
        self.samples.last().map(|(hour, ..)| UnixMs::from_secs((hour + SAMPLES_MAX) * SAMPLE_SECS))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Hotkey;

    const STANDINGS: Standings = Standings {
        hotkey: Hotkey([1; 32]),
        uid: 1,
        rating: 1500.0,
        deviation: 80.0,
        accepted: 48,
        reward: 123_456.789,
        weight: 0.003_906_25,
        duels: 0,
        wins: 0,
        draws: 0,
    };

    fn at(hours: u64) -> UnixMs {
        UnixMs::from_secs((500_000 + hours) * SAMPLE_SECS)
    }

    fn sampled(hours: impl IntoIterator<Item = u64>) -> Earnings {
        hours.into_iter().fold(Earnings::default(), |all, hour| all.with(&STANDINGS, at(hour).plus_secs(90)))
    }

    #[test]
    fn a_week_is_kept_within_five_write_units() {
        let earnings = sampled(0..=SAMPLES_MAX);
        let samples = earnings.samples(at(SAMPLES_MAX));
        assert_eq!(samples[0], Sample { at: at(1), reward: 123_457.0, weight: 0.003_906 });
        assert_eq!([samples.len(), earnings.samples.len()], [168; 2]);
        assert_eq!(earnings.samples(at(SAMPLES_MAX + 1)).len(), 167);
        assert_eq!(earnings.until(), Some(at(2 * SAMPLES_MAX)));
        // The rest is for the row's keys and other attributes.
        assert!(serde_json::to_string(&earnings).unwrap().len() <= 5 * 1024 - 300);
    }

    #[test]
    fn an_hour_has_one_sample_also_after_the_clock_was_set_back() {
        let samples = sampled([1, 2, 9, 2]).samples(at(2));
        assert_eq!(Vec::from_iter(samples.iter().map(|sample| sample.at)), [at(1), at(2)]);
    }
}
