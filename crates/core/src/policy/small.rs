//! The rules for a small network.

use super::{FairPlayRules, MinerRules, Policy, TaskRules};

impl Policy {
    /// Rules for a network of two to ten miners: everybody has work all day, clients wait for minutes at most, and the
    /// same miners may meet again and again. Everything else is as in `Default`.
    ///
    /// `docs/reference/policy.md` gives the reason for each number.
    pub fn small() -> Self {
        Self {
            miners: MinerRules { cooldown_secs: 60, penalty_secs: 60, ..MinerRules::default() },
            tasks: TaskRules {
                copies: 2,
                assignable_secs: 1500,
                deadline_secs: 1800,
                ..TaskRules::default()
            },
            fair_play: FairPlayRules {
                same_owner_duels: true,
                pair_points_max: 3000.0,
                owner_points_max: 3000.0,
                pass_secs: 240,
                pass_penalty_secs: 60,
                ..FairPlayRules::default()
            },
            ..Self::default()
        }
    }
}
