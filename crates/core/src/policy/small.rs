//! The rules for a small network.

use super::{FairPlayRules, MinerRules, OrganicRoute, Policy, TaskRules};

impl Policy {
    /// Rules for a network of two to ten miners: everybody has work all day, clients wait for minutes at most, and the
    /// same miners may meet again and again. Everything else is as in `Default`.
    ///
    /// `docs/reference/policy.md` gives the reason for each number.
    pub fn small() -> Self {
        Self {
            miners: MinerRules {
                cooldown_secs: 60,
                throttle_secs: 60,
                penalty_secs: 60,
                ..MinerRules::default()
            },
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

    /// The rules for clients' tasks in a network with this many registered miners (TK-1).
    ///
    /// A miner's pulls are more than a cooldown apart, so all of a few miners can miss a task that is assignable for only one
    /// cooldown. Such a task is assignable for two. Its deadline moves as far, so that its last miner has the usual time to work.
    pub fn tasks_among(&self, miners: usize) -> TaskRules {
        let (rules, defaults) = (self.tasks, TaskRules::default());
        let has_default_times = rules.assignable_secs == defaults.assignable_secs
            && rules.deadline_secs == defaults.deadline_secs;
        let depends_on_few = rules.organic_route == OrganicRoute::Own && miners < self.duels.few_miners.below;
        if !(rules.fit_few_miners && has_default_times && depends_on_few) {
            return rules;
        }
        let cooldown_secs = self.miners.cooldown_secs.min(MinerRules::default().cooldown_secs);
        // BL-1: a result must stay readable for as long as its task.
        let spare_secs = self
            .submissions
            .lifetime_secs
            .saturating_sub(rules.lifetime_secs.saturating_add(rules.deadline_secs));
        let extra_secs = (2 * cooldown_secs).saturating_sub(rules.assignable_secs).min(spare_secs);
        TaskRules {
            assignable_secs: rules.assignable_secs + extra_secs,
            deadline_secs: rules.deadline_secs + extra_secs,
            ..rules
        }
    }
}
