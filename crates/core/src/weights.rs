//! The computation of weights on the chain from miners' rewards.

use crate::policy::{WeightRules, WeightScheme};

/// The weight of each reward, in the same order; they sum to 1 unless all are 0.
///
/// A reward at or below `floor`, or one that is not finite, gets 0. With [`WeightScheme::RankCurve`] the first of equal
/// rewards ranks highest, so the caller must pass them in a fair order.
pub fn weights(rewards: &[f64], rules: &WeightRules) -> Vec<f64> {
    let is_paid = |reward: f64| reward.is_finite() && reward > rules.floor;
    let mut weights = match rules.scheme {
        WeightScheme::FifthPower => {
            // The power of a reward itself could overflow. Unlike `pow`, products are certain to keep the order.
            let greatest = rewards.iter().copied().filter(|&reward| is_paid(reward)).fold(0.0, f64::max);
            let power = |share: f64| share * share * share * share * share;
            rewards
                .iter()
                .map(|&reward| if is_paid(reward) { power(reward / greatest) } else { 0.0 })
                .collect()
        }
        WeightScheme::Reward => {
            rewards.iter().map(|&reward| if is_paid(reward) { reward } else { 0.0 }).collect()
        }
        WeightScheme::RankCurve => {
            let mut paid: Vec<usize> = (0..rewards.len()).filter(|&index| is_paid(rewards[index])).collect();
            paid.sort_by(|&a, &b| rewards[a].total_cmp(&rewards[b]).then(b.cmp(&a)));
            let mut weights = vec![0.0; rewards.len()];
            for (rank, &index) in paid.iter().enumerate() {
                weights[index] = curve(rank, paid.len(), rules);
            }
            weights
        }
    };
    let sum: f64 = weights.iter().sum();
    if sum > 0.0 && sum.is_finite() {
        weights.iter_mut().for_each(|weight| *weight /= sum);
    }
    weights
}

/// The original's curve: base + span / (1 + exp(−slope × (rank − count / 2))), rank 0 for the least reward.
fn curve(rank: usize, count: usize, rules: &WeightRules) -> f64 {
    let number = |value: usize| f64::from(u32::try_from(value).unwrap_or(u32::MAX));
    let distance = number(rank) - number(count) / 2.0;
    rules.curve_base + rules.curve_span / (1.0 + libm::exp(-rules.curve_slope * distance))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn by_rank(rewards: &[f64]) -> Vec<f64> {
        weights(rewards, &WeightRules { scheme: WeightScheme::RankCurve, ..WeightRules::default() })
    }

    fn close(a: f64, b: f64, tolerance: f64) -> bool {
        (a - b).abs() < tolerance
    }

    /// Computed with the original validator's formula.
    #[test]
    fn the_rank_curve_is_the_originals() {
        let two = by_rank(&[900.0, 100.0]);
        assert!(close(two[1], 0.49657, 5e-6) && close(two[0], 0.50343, 5e-6), "{two:?}");
        let rewards: Vec<f64> = (1..=10).map(|reward| f64::from(reward) * 100.0).collect();
        let ten = by_rank(&rewards);
        assert!(close(ten[0], 0.093_868, 5e-7) && close(ten[9], 0.106_147, 5e-7), "{ten:?}");
        let rewards: Vec<f64> = (1..=200).map(|reward| f64::from(reward) * 100.0).collect();
        let many = by_rank(&rewards);
        assert!(close(many[0], 0.002_744_7, 5e-8) && close(many[199], 0.007_277_3, 5e-8));
    }

    #[test]
    fn the_first_of_equal_rewards_has_the_largest_weight() {
        let weights = by_rank(&[1500.0, 1500.0, 3000.0, 1500.0]);
        assert!(weights[2] > weights[0] && weights[0] > weights[1] && weights[1] > weights[3], "{weights:?}");
    }

    /// The weights of the two worst miners together, of the lower middle miner and of the best, with ratings from 1000 to 2000.
    fn two_poor_average_and_best(miners: u32, rules: &WeightRules) -> [f64; 3] {
        let rating = |rank| 1000.0 + 1000.0 * f64::from(rank) / f64::from(miners - 1);
        let rewards: Vec<f64> = (0..miners).map(|rank| 48.0 * rating(rank)).collect();
        let weights = weights(&rewards, rules);
        [weights[0] + weights[1], weights[weights.len() / 2 - 1], weights[weights.len() - 1]]
    }

    #[test]
    fn by_default_twice_the_reward_gets_32_times_the_weight() {
        for unit in [1500.0, f64::MAX / 2.0] {
            assert_eq!(weights(&[unit, 2.0 * unit], &WeightRules::default()), [1.0 / 33.0, 32.0 / 33.0]);
        }
    }

    #[test]
    fn by_default_two_poor_hotkeys_earn_less_than_one_average_miner() {
        for miners in [10, 256] {
            let [two_poor, average, _] = two_poor_average_and_best(miners, &WeightRules::default());
            assert!(two_poor < average, "{miners} miners: {two_poor} against {average}");
        }
    }

    /// The settings and figures of "Paying for quality" in `docs/operators/competition.md`.
    #[test]
    fn a_steep_rank_curve_pays_two_poor_hotkeys_less_than_one_average_miner() {
        for (miners, curve_slope, documented) in [(10, 0.5, "0.59 2.27"), (256, 0.02, "0.36 1.84")] {
            let scheme = WeightScheme::RankCurve;
            let steep = WeightRules { scheme, curve_base: 0.0001, curve_slope, ..WeightRules::default() };
            let [two_poor, average, best] = two_poor_average_and_best(miners, &steep);
            assert_eq!(format!("{:.2} {:.2}", two_poor / average, best / average), documented);
        }
    }

    #[test]
    fn the_floor_itself_earns_nothing() {
        assert_eq!(by_rank(&[5.0, 5.1]), [0.0, 1.0]);
        let proportional = WeightRules { scheme: WeightScheme::Reward, ..WeightRules::default() };
        assert_eq!(weights(&[5.0, 10.0, 30.0], &proportional), [0.0, 0.25, 0.75]);
        assert_eq!(weights(&[5.0, 5.1], &WeightRules::default()), [0.0, 1.0]);
        assert_eq!(weights(&[f64::NAN, f64::INFINITY, 0.0], &WeightRules::default()), [0.0; 3]);
        assert!(by_rank(&[]).is_empty());
    }

    proptest! {
        #[test]
        fn weights_are_a_share_and_follow_the_rewards(rewards in prop::collection::vec(0.0..1e6_f64, 1..200)) {
            for scheme in [WeightScheme::FifthPower, WeightScheme::Reward, WeightScheme::RankCurve] {
                let rules = WeightRules { scheme, ..WeightRules::default() };
                let weights = weights(&rewards, &rules);
                let sum: f64 = weights.iter().sum();
                prop_assert!(sum == 0.0 || (sum - 1.0).abs() < 1e-9);
                for (a, b) in (0..rewards.len()).zip(1..rewards.len()) {
                    prop_assert!(rewards[a] > rewards[b] || weights[a] <= weights[b]);
                }
            }
        }
    }
}
