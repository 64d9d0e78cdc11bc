//! What nodes of the chain answer, and what is sent to them as weights.

use sn17_chain::sending::Validity;
use sn17_chain::weights::Weights;
use sn17_chain::{neurons, subnet};
use sn17_core::policy::{WeightRules, WeightScheme};
use sn17_wire::leaderboard::LeaderboardReply;

pub(crate) fn answer(input: &[u8]) -> bool {
    let neurons = neurons::decode(input, 17).inspect(|neurons| {
        assert!(neurons.iter().enumerate().all(|(slot, neuron)| usize::from(neuron.uid) == slot), "by uid");
    });
    let validity = Validity::decode(input).map(|validity| validity.to_string());
    neurons.is_ok() | subnet::decode(input, 17).is_ok() | validity.is_ok()
}

/// From a leaderboard to the chain's weights, under each scheme.
pub(crate) fn weights(input: &[u8]) -> bool {
    let Ok(LeaderboardReply { rows, .. }) = serde_json::from_slice(input) else { return false };
    let rewards: Vec<f64> = rows.iter().map(|row| row.reward).collect();
    let by =
        |scheme| sn17_core::weights::weights(&rewards, &WeightRules { scheme, ..WeightRules::default() });
    let given = rows.iter().map(|row| row.weight).collect();
    for shares in [given, by(WeightScheme::FifthPower), by(WeightScheme::Reward), by(WeightScheme::RankCurve)]
    {
        assert_eq!(shares.len(), rows.len());
        let paid: Vec<(u16, f64)> = rows.iter().map(|row| row.uid).zip(shares).collect();
        if let Ok(Weights { uids, values }) = Weights::relative(&paid) {
            assert!(uids.len() == values.len() && !values.contains(&0));
            assert!(values.is_empty() || values.contains(&u16::MAX), "the greatest is 65535");
        }
    }
    true
}
