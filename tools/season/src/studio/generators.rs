//! What the simulated generators make.

use std::f64::consts::LN_10;

use sn17_model::Random;

/// An object's measured quality differs from its generator's by up to so much.
const QUALITY_SPREAD: f64 = 0.08;
/// Far below the threshold.
const BROKEN_QUALITY: f64 = 0.1;
const POINTS_PER_LOGIT: f64 = 400.0 / LN_10;

#[derive(Clone, Copy, Debug)]
pub struct Generator {
    pub name: &'static str,
    /// Its true rating by the person's taste. The mean of all is 1500.
    pub appeal: f64,
    /// The mean quality that the scorer measures.
    pub quality: f64,
    pub failures_per_mille: u64,
}

/// In the order of the person's taste. The judge overrates `glossy`.
pub const GENERATORS: [Generator; 5] = [
    Generator { name: "brilliant", appeal: 1800.0, quality: 0.90, failures_per_mille: 500 },
    Generator { name: "faithful", appeal: 1650.0, quality: 0.79, failures_per_mille: 50 },
    Generator { name: "glossy", appeal: 1500.0, quality: 0.85, failures_per_mille: 50 },
    Generator { name: "plain", appeal: 1350.0, quality: 0.75, failures_per_mille: 50 },
    Generator { name: "crude", appeal: 1200.0, quality: 0.70, failures_per_mille: 50 },
];

/// Whoever tells two of these apart is wrong.
pub const EQUAL_GENERATORS: [Generator; 5] = [GENERATORS[2]; 5];

impl Generator {
    /// What the scorer measures of its next object.
    pub(super) fn next_quality(&self, random: &mut Random) -> f64 {
        if random.per_mille(self.failures_per_mille) {
            return BROKEN_QUALITY;
        }
        self.quality + QUALITY_SPREAD * (2.0 * random.unit() - 1.0)
    }

    /// How much the person likes its next object. With Gumbel noise, a lead of 400 points wins ten times as often as it loses.
    pub(super) fn next_appeal(&self, random: &mut Random) -> f64 {
        self.appeal - POINTS_PER_LOGIT * libm::log(-libm::log(random.unit()))
    }
}
