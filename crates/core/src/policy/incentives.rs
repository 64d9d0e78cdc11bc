//! The settings that make a miner's best work its most profitable strategy.

use serde::{Deserialize, Serialize};

use super::checks::setting;
use super::{Policy, PolicyError, SECS_MAX};

/// The section `incentives` of a policy file. It applies only to a competition.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct IncentiveRules {
    /// Share of the duels whose pair is drawn regardless of ratings.
    pub open_pairs_share: f64,
    /// Seconds for which a large network's public history shows an open duel's result and a synthetic result alike.
    pub concealed_secs: u64,
    /// A miner has changed if its recent duels differ from what its rating predicts by this many standard deviations.
    pub change_deviations: f64,
    /// The rating deviation of a miner that has changed, which lets its rating move quickly. 0 for no effect.
    pub changed_rating_deviation: f64,
    /// A duel goes ahead of a task's extra copies while duels are less than this share of the miner's recent tasks. 0 for never.
    pub duel_share: f64,
    /// A duel that has waited for half of `duels.pull_secs` leaves a task's first copy to the next miner, if the task has used less
    /// than this share of the time in which it can be assigned. Otherwise a miner could avoid all duels by ordering tasks.
    pub young_task_share: f64,
    /// Weight of the latest duel in a miner's usual score and usual time.
    pub usual_alpha: f64,
    /// How far a result for a client may score below its miner's usual score, beyond what the task's other results explain.
    pub shortfall_tolerance: f64,
    /// How many accepted results' weight a result costs that falls short by twice the tolerance. 0 for none.
    pub shortfall_cost: f64,
    /// One miner's results can be the evidence for charges on at most this share of a reward window's results.
    pub witness_share: f64,
    /// One owner's evidence costs one miner at most this share of its weight.
    pub witness_pair_share: f64,
    /// At most this share of the reward window is excused after failures on clients' prompts. 0 for none.
    pub excused_share: f64,
    /// A task waits longer after a first result that scores below this.
    pub weak_score: f64,
    /// A task waits longer after a first result that took fewer seconds than this, or half of its other miners' usual time.
    pub fast_result_secs: u64,
    /// The longest additional wait in seconds. It is also limited to twice `tasks.first_result_secs`.
    pub extra_wait_secs: u64,
    /// Seconds for which a task's extra copies are reserved for the coldkeys that have no copy yet.
    pub other_owners_secs: u64,
    /// Shifts one cooldown of each miner that returns in a crowd, by a random time that is zero on average.
    pub staggered_returns: bool,
}

impl Default for IncentiveRules {
    fn default() -> Self {
        Self {
            open_pairs_share: 1.0,
            concealed_secs: 600,
            change_deviations: 3.25,
            changed_rating_deviation: 110.0,
            duel_share: 0.4,
            young_task_share: 0.2,
            usual_alpha: 0.1,
            shortfall_tolerance: 0.06,
            shortfall_cost: 1.0,
            witness_share: 0.1,
            witness_pair_share: 0.04,
            excused_share: 0.5,
            weak_score: 0.8,
            fast_result_secs: 15,
            extra_wait_secs: 60,
            other_owners_secs: 20,
            staggered_returns: true,
        }
    }
}

/// Checks the section `incentives`.
pub(super) fn check(policy: &Policy) -> Result<(), PolicyError> {
    let shares = [
        setting!(policy, incentives.open_pairs_share),
        setting!(policy, incentives.duel_share),
        setting!(policy, incentives.young_task_share),
        setting!(policy, incentives.usual_alpha),
        setting!(policy, incentives.witness_share),
        setting!(policy, incentives.witness_pair_share),
        setting!(policy, incentives.weak_score),
    ];
    shares.into_iter().try_for_each(|share| share.within(0.0, 1.0))?;
    setting!(policy, incentives.excused_share).within(0.0, 0.9)?;
    setting!(policy, incentives.shortfall_tolerance).within(0.001, 1.0)?;
    setting!(policy, incentives.shortfall_cost).within(0.0, 10.0)?;
    setting!(policy, incentives.change_deviations).at_least(1.0)?;
    setting!(policy, incentives.changed_rating_deviation).within(0.0, 1000.0)?;
    let times = [
        setting!(policy, incentives.concealed_secs),
        setting!(policy, incentives.fast_result_secs),
        setting!(policy, incentives.extra_wait_secs),
        setting!(policy, incentives.other_owners_secs),
    ];
    times.into_iter().try_for_each(|time| time.at_most_a_year(SECS_MAX))
}
