//! The rules of the story's network. Scores, ratings and rewards follow the default rules; only times and numbers of miners
//! differ, so that nobody waits for a clock and nothing runs out on a busy machine.

use std::path::Path;

use sn17_core::policy::{DuelRules, FewMiners, MinerRules, NonceRules, Policy, SubmissionRules, TaskRules};
use sn17_jobs::DeviceArgs;
use sn17_models::Choice;
use sn17_serve::{Config, JudgeChoice, JudgingArgs};

use super::duel;
use crate::demo::network;
use crate::demo::waiting::STEP_WITHIN;

/// Longer than the demo waits for anything.
const NEVER_SECS: u64 = 3600;

pub(super) fn config(data: &Path, models: Choice) -> Config {
    Config {
        models: Some(models),
        judge: JudgingArgs::of(JudgeChoice::BuiltIn),
        own_prompts: vec![duel::PROMPT.to_owned()],
        devices: DeviceArgs { render_secs: STEP_WITHIN.as_secs(), ..DeviceArgs::default() },
        ..network::config(data, policy())
    }
}

fn policy() -> Policy {
    let miners = MinerRules {
        cooldown_secs: 0,
        throttle_secs: 0,
        penalty_secs: 0,
        // Otherwise a task would stay open for one more miner, a strong one.
        strong_miners: 0,
        ..MinerRules::default()
    };
    // A task ends when its miners have their verdicts, and not by a timer.
    let tasks = TaskRules {
        copies: 2,
        assignable_secs: NEVER_SECS,
        first_result_secs: NEVER_SECS,
        deadline_secs: NEVER_SECS,
        ..TaskRules::default()
    };
    // A submission is answered at once, and its verdict is read from the miner's history. So a late verdict is no special case.
    let submissions = SubmissionRules { wait_secs: 0, ..SubmissionRules::default() };
    let duels = DuelRules {
        start_delay_secs: 0,
        // Pairs are drawn from the registered uids.
        slots: 0,
        // No second duel is made while a miner has not pulled the first.
        pending_max: 1,
        few_miners: FewMiners { below: 0, ..FewMiners::default() },
        ..DuelRules::default()
    };
    let nonces = NonceRules { age_secs: STEP_WITHIN.as_secs(), ..NonceRules::default() };
    Policy { miners, tasks, submissions, duels, nonces, ..Policy::default() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scores_ratings_and_rewards_follow_the_default_rules() {
        let demo = policy();
        let default = Policy::default();
        demo.validate().unwrap();
        assert_eq!(demo.submissions.threshold.to_bits(), default.submissions.threshold.to_bits());
        assert_eq!(demo.metrics, default.metrics);
        assert_eq!(demo.judge, default.judge);
        assert_eq!(demo.glicko, default.glicko);
        assert_eq!(demo.rewards, default.rewards);
        assert_eq!(demo.weights, default.weights);
    }
}
