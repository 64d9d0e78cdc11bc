//! The rules that miners are held to: the body of `GET /v1/rules`.

use blake2::{Blake2b512, Digest as _};
use serde::{Deserialize, Serialize};
use sn17_core::policy::{JudgeRules, MinerRules, Policy, SubmissionRules};
use sn17_core::scoring::MetricRules;

/// The rules that miners are held to.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct RulesReply {
    /// 16 hexadecimal digits that change with any rule for miners, also of duels and rewards.
    pub version: String,
    /// Cooldowns and penalties.
    #[cfg_attr(feature = "openapi", schema(value_type = Object))]
    pub miners: MinerRules,
    /// The threshold and the limits of results.
    #[cfg_attr(feature = "openapi", schema(value_type = Object))]
    pub submissions: SubmissionRules,
    /// How a score is computed.
    #[cfg_attr(feature = "openapi", schema(value_type = Object))]
    pub metrics: MetricRules,
}

impl RulesReply {
    /// The rules of a policy.
    pub fn of(policy: &Policy) -> Self {
        let Policy { miners, submissions, metrics, .. } = *policy;
        Self { version: format!("{:016x}", version(policy)), miners, submissions, metrics }
    }
}

/// A hash of all rules that concern miners, the same on every host.
pub fn version(policy: &Policy) -> u64 {
    let Policy { miners, submissions, metrics, rewards, duels, judge, glicko, fair_play, weights, .. } =
        policy;
    // Each process of a network sets this by itself, according to whether it knows of the judge.
    let judge = JudgeRules { enabled: false, ..*judge };
    let rules = (miners, submissions, metrics, rewards, duels, judge, glicko, fair_play, weights);
    let hash = Blake2b512::digest(serde_json::to_vec(&rules).unwrap_or_default());
    hash.iter().take(8).fold(0, |version, byte| version << 8 | u64::from(*byte))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn changes_it(change: fn(&mut Policy)) -> bool {
        let mut policy = Policy::default();
        change(&mut policy);
        version(&policy) != version(&Policy::default())
    }

    #[test]
    fn the_version_follows_the_rules_for_miners_and_no_others() {
        assert!(changes_it(|policy| policy.miners.penalty_secs += 1));
        assert!(changes_it(|policy| policy.submissions.threshold = 0.61));
        assert!(changes_it(|policy| policy.metrics.alignment_min = 0.31));
        assert!(changes_it(|policy| policy.rewards.window_secs += 1));
        assert!(changes_it(|policy| policy.duels.per_minute += 1));
        assert!(changes_it(|policy| policy.judge.both_orders = false));
        assert!(changes_it(|policy| policy.glicko.tau = 0.6));
        assert!(changes_it(|policy| policy.fair_play.passes_allowed += 1));
        assert!(changes_it(|policy| policy.weights.floor = 6.0));
        assert!(!changes_it(|policy| policy.judge.enabled = true));
        assert!(!changes_it(|policy| policy.tasks.new_key_daily += 1));
    }
}
