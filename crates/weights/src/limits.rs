//! Fits a leaderboard's weights into what the chain accepts. A greater weight never becomes the smaller one.

use sn17_chain::weights::{Weights, WeightsError};

/// Halvings of the search for the cap. Each gains one bit, and the smallest weight can be 2^-100 of the greatest.
const SEARCH_STEPS: usize = 128;

/// The weights in the chain's format, of which none has a greater share than `share_max` of 65535.
///
/// The greatest weights are cut down to the highest cap that meets the limit. If too few miners are paid for any cap, the weights
/// stay as they are, and the preflight names the obstacle.
pub(crate) fn fitted(paid: &[(u16, f64)], share_max: u16) -> Result<Weights, WeightsError> {
    // The caps would hide an invalid weight.
    Weights::relative(paid)?;
    let greatest = paid.iter().map(|(_, weight)| *weight).fold(0.0, f64::max);
    let mut fitted = capped(paid, greatest)?;
    if is_within(&fitted, share_max) {
        return Ok(fitted);
    }
    let (mut low, mut high) = (0.0, greatest);
    for _ in 0..SEARCH_STEPS {
        let cap = f64::midpoint(low, high);
        let weights = capped(paid, cap)?;
        if is_within(&weights, share_max) {
            (low, fitted) = (cap, weights);
        } else {
            high = cap;
        }
    }
    Ok(fitted)
}

/// Every paid miner gets at least the chain's smallest step. A tenth of the best reward would otherwise round to nothing, and
/// the chain rejects fewer weights than the subnet's minimum.
fn capped(paid: &[(u16, f64)], cap: f64) -> Result<Weights, WeightsError> {
    let step = cap / f64::from(u16::MAX);
    Weights::relative(&Vec::from_iter(paid.iter().map(|&(uid, weight)| (uid, weight.clamp(step, cap)))))
}

/// The greatest of relative weights is 65535.
fn is_within(weights: &Weights, share_max: u16) -> bool {
    let sum: u64 = weights.values.iter().copied().map(u64::from).sum();
    u64::from(u16::MAX).pow(2) <= sum * u64::from(share_max)
}

#[cfg(test)]
mod tests {
    use sn17_core::policy::WeightRules;
    use sn17_core::weights::weights;

    use super::*;

    fn on_chain(rewards: &[f64], share_max: u16) -> Vec<u16> {
        let paid = Vec::from_iter((0..).zip(weights(rewards, &WeightRules::default())));
        fitted(&paid, share_max).unwrap().values
    }

    #[test]
    fn the_smallest_reward_keeps_a_weight() {
        assert_eq!(on_chain(&[72_000.0, 36_000.0, 6.0], u16::MAX), [65_535, 2048, 1]);
    }

    #[test]
    fn the_greatest_weight_is_cut_down_to_the_subnets_limit() {
        // The best has 32 parts of 34, which is 61680 of 65535.
        let rewards = [72_000.0, 36_000.0, 36_000.0];
        assert_eq!(on_chain(&rewards, 61_680), [65_535, 2048, 2048]);
        assert_eq!(on_chain(&rewards, 61_679), [65_535, 2049, 2049]);
        assert_eq!(on_chain(&rewards, 32_768), [65_535, 32_767, 32_767]);
    }

    #[test]
    fn a_limit_that_too_few_miners_cannot_meet_changes_nothing() {
        let rewards = [3e6, 36_000.0, 6.0];
        assert_eq!(on_chain(&rewards, 21_845), [65_535; 3]);
        assert_eq!(on_chain(&rewards, 21_844), [65_535, 1, 1]);
    }
}
