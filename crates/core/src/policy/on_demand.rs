//! The settings of a network whose miners work only for clients.

use serde::{Deserialize, Serialize};

use super::checks::setting;
use super::{Policy, PolicyError, SECS_MAX, WeightScheme};

/// How miners are chosen and waited for if they work only for clients.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct OnDemandRules {
    /// Seconds for which a task waits for a miner, unless its client asks for another time. The time of a stop is not counted.
    pub queue_secs: u64,
    /// Seconds after which a miner without work pulls again.
    pub idle_secs: u64,
    /// For so many seconds after a result its miner pulls each second instead, since tasks often come in a row.
    pub eager_secs: u64,
    /// Seconds for which a host that can do so holds a pull open until a task arrives.
    pub hold_secs: u64,
    /// Seconds without a request after which a miner is absent.
    pub absent_secs: u64,
    /// The same for a miner that has a task and sends no heartbeats, as unmodified ones do not.
    pub silent_secs: u64,
    /// A miner is late after this multiple of its median time. Another gets the task too, and a result does not wait for it.
    pub late_factor: u64,
    /// No miner is late before so many seconds.
    pub late_secs_min: u64,
    /// Seconds after which a miner without a median is late.
    pub late_secs_new: u64,
    /// Seconds for which a new task is reserved for the preferred miners.
    pub reserve_secs: u64,
    /// Share of the tasks with several results that prefer miners at random instead of by rating, so that all are rated.
    pub random_share: f64,
    /// A free miner leaves a task with one result to a miner whose rating is higher by so many points, if `certainty` also
    /// tells the two ratings apart.
    pub lead_points: u32,
    /// It does so if that miner is expected to begin within so many seconds. With 0 it never does.
    pub patience_secs: u64,
    /// Number of tasks that are left to one miner at most. The others read them all before each task that they take.
    pub patience_tasks: u32,
    /// Two ratings are told apart if they differ by so many standard deviations. 1.96 is right 95 times in 100.
    pub certainty: f64,
    /// Results are too close to call if their scores differ by less, unless the judge has decided between them.
    pub close_scores: f64,
    /// Number of miners that may get a task in place of those that fail, vanish or are late.
    pub replacements_max: u8,
    /// Number of failures after which a miner gives up a task, if its generator has made another object before the last failure.
    pub tries_max: u32,
    /// Seconds from its first assignment for which a miner with a parked paid job keeps its place, so that no other miner is paid.
    pub failing_secs: u64,
    /// Number of refused or empty results in a row without a backoff.
    pub failures_allowed: u32,
    /// Seconds of the first backoff. It doubles with each further failure.
    pub backoff_secs: u64,
    /// Seconds of the longest backoff.
    pub backoff_secs_max: u64,
}

impl OnDemandRules {
    /// The longest wait for a miner that a policy or a client can ask for: 30 days.
    pub const QUEUE_SECS_MAX: u64 = 30 * 24 * 3600;
}

impl Default for OnDemandRules {
    fn default() -> Self {
        Self {
            queue_secs: 7 * 24 * 3600,
            idle_secs: 4,
            eager_secs: 60,
            hold_secs: 8,
            absent_secs: 30,
            silent_secs: 600,
            late_factor: 3,
            late_secs_min: 30,
            late_secs_new: 120,
            reserve_secs: 6,
            random_share: 0.25,
            lead_points: 100,
            patience_secs: 4 * 3600,
            patience_tasks: 200,
            certainty: 1.96,
            close_scores: 0.03,
            replacements_max: 3,
            tries_max: 5,
            failing_secs: 900,
            failures_allowed: 3,
            backoff_secs: 5,
            backoff_secs_max: 120,
        }
    }
}

impl Policy {
    /// The policy `on-demand`, for miners whom the operator trusts. `docs/teams/generators.md` describes such a network.
    pub fn on_demand() -> Self {
        let mut policy = Self { on_demand: Some(OnDemandRules::default()), ..Self::default() };
        let Self { miners, tasks, submissions, fair_play, weights, .. } = &mut policy;
        (miners.cooldown_secs, miners.throttle_secs, miners.penalty_secs) = (0, 0, 0);
        (tasks.assignable_secs, tasks.deadline_secs, tasks.first_result_secs) = (3000, 3600, 600);
        // A generator would stand still while its miner waits for a verdict.
        submissions.wait_secs = 0;
        fair_play.pass_penalty_secs = 0;
        // The number of results follows the clients' orders, and a power would give the busiest generator nearly everything.
        weights.scheme = WeightScheme::Reward;
        policy
    }
}

/// Checks the section `on_demand`, if the policy has that section.
pub(super) fn check(policy: &Policy) -> Result<(), PolicyError> {
    let Some(on_demand) = &policy.on_demand else { return Ok(()) };
    // A task stays open for replacements by the extra place of a strong miner.
    setting!(policy, miners.strong_miners).at_least(1_usize)?;
    setting!(on_demand.idle_secs).within(1_u64, 3600_u64)?;
    setting!(on_demand.hold_secs).at_most(25_u64)?;
    setting!(on_demand.absent_secs).enough_for(
        3 * on_demand.idle_secs.max(on_demand.hold_secs),
        [setting!(on_demand.idle_secs), setting!(on_demand.hold_secs)],
    )?;
    setting!(on_demand.late_factor).within(1_u64, 1000_u64)?;
    setting!(on_demand.random_share).within(0.0, 1.0)?;
    // Without a lead, two equal miners would leave a task to each other.
    setting!(on_demand.lead_points).at_least(1_u32)?;
    // One search reads no further.
    setting!(on_demand.patience_tasks).at_most(1000_u32)?;
    setting!(on_demand.certainty).within(0.0, 10.0)?;
    setting!(on_demand.close_scores).within(0.0, 1.0)?;
    setting!(on_demand.replacements_max).at_most(16_u8)?;
    setting!(on_demand.queue_secs).within(1_u64, OnDemandRules::QUEUE_SECS_MAX)?;
    setting!(on_demand.tries_max).at_least(1_u32)?;
    let times = [
        setting!(on_demand.failing_secs),
        setting!(on_demand.eager_secs),
        setting!(on_demand.absent_secs),
        setting!(on_demand.silent_secs),
        setting!(on_demand.late_secs_min),
        setting!(on_demand.late_secs_new),
        setting!(on_demand.reserve_secs),
        setting!(on_demand.patience_secs),
        setting!(on_demand.backoff_secs),
        setting!(on_demand.backoff_secs_max),
    ];
    times.into_iter().try_for_each(|time| time.at_most_a_year(SECS_MAX))
}
