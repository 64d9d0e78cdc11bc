//! All parameters of the network's rules, with the original's defaults.

mod checks;
mod competition;
mod incentives;
mod lending;
mod on_demand;
mod prompts;
mod regime;
mod sections;
mod small;

use serde::{Deserialize, Serialize};

use crate::glicko::GlickoRules;
use crate::prompts::PromptRules;
use crate::prompts::collector::CollectorRules;
use crate::scoring::MetricRules;
use crate::window::RewardRules;
use checks::{Limit, setting};

pub use checks::PolicyError;
pub use competition::{DuelRules, FairPlayRules, FewMiners, JudgeRules, WeightRules, WeightScheme};
pub use incentives::IncentiveRules;
pub use lending::{GatewayRules, LendingRules, OrganicRoute};
pub use on_demand::OnDemandRules;

/// Verdicts on a full page of a history, which keeps at least one page.
pub(crate) const PAGE_VERDICTS: u64 = 8;

/// The parameters of the network's rules. `Default` follows the original validator and gateway of October 2025, adds
/// limits that they lack, and has fairer duels. [`Policy::upstream`] follows the original wherever a setting can.
///
/// Read an operator's file with `sn17_wire::policy::from_json`, because the meaning of an omitted setting depends on the rest of
/// the file. `Deserialize` takes every omitted setting from `Default`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Policy {
    /// Pulling, cooldowns and violations.
    pub miners: MinerRules,
    /// Clients' tasks.
    pub tasks: TaskRules,
    /// Lending clients' tasks to validators.
    pub lending: LendingRules,
    /// Taking tasks from other gateways.
    pub gateways: GatewayRules,
    /// Receiving and settling miners' submissions.
    pub submissions: SubmissionRules,
    /// From the models' outputs to a score.
    pub metrics: MetricRules,
    /// The four-hour window and the moving average.
    pub rewards: RewardRules,
    /// Duels between two miners.
    pub duels: DuelRules,
    /// The judge of duels and of clients' results.
    pub judge: JudgeRules,
    /// Duel ratings.
    pub glicko: GlickoRules,
    /// Limits against collusion between miners and against too many empty results.
    pub fair_play: FairPlayRules,
    /// From rewards to weights on the chain.
    pub weights: WeightRules,
    /// Filters that decide which generated lines become synthetic prompts.
    pub prompts: PromptRules,
    /// The collector of prompts that generators submit.
    pub collector: CollectorRules,
    /// Age limits of signed requests.
    pub nonces: NonceRules,
    /// What is kept of each miner's verdicts.
    pub history: HistoryRules,
    /// If this section is present, miners work only for clients. Otherwise the network is a competition.
    #[serde(deserialize_with = "sections::present")]
    pub on_demand: Option<OnDemandRules>,
    /// These settings count only if [`Policy::applies_incentives`].
    pub incentives: IncentiveRules,
}

/// Pulling, cooldowns and violations.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct MinerRules {
    /// Seconds between a submission and the next task, before the throttle reduces it.
    pub cooldown_secs: u64,
    /// Maximum number of seconds by which the time spent on a task shortens the cooldown.
    pub throttle_secs: u64,
    /// Seconds added to the cooldown for a refused result.
    pub penalty_secs: u64,
    /// Number of violations (pulls during the cooldown) without a penalty.
    pub violations_allowed: u32,
    /// Seconds added to the cooldown by each further violation.
    pub violation_penalty_secs: u64,
    /// Minimum time between two counted violations, in milliseconds; 0 counts every early pull, as the original does.
    pub violation_interval_ms: u64,
    /// Seconds after which an unregistered miner is told to ask again.
    pub unregistered_secs: u64,
    /// Number of strong miners: those of highest incentive.
    pub strong_miners: usize,
    /// Share of synthetic tasks with a text prompt. The others have a picture, if the network has any.
    pub text_share: f64,
}

impl Default for MinerRules {
    fn default() -> Self {
        Self {
            cooldown_secs: 300,
            throttle_secs: 30,
            penalty_secs: 600,
            violations_allowed: 100,
            violation_penalty_secs: 10,
            violation_interval_ms: 1000,
            unregistered_secs: 3600,
            strong_miners: 100,
            text_share: 0.8,
        }
    }
}

/// Clients' tasks.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct TaskRules {
    /// Who works on clients' tasks: this network's miners, validators with theirs, or both.
    pub organic_route: OrganicRoute,
    /// Number of miners that each task is assigned to; see [`Task::copies`](crate::state::Task::copies).
    pub copies: u8,
    /// How long a task can be assigned to miners, in seconds from its creation.
    pub assignable_secs: u64,
    /// Seconds from the first accepted result to the final choice.
    pub first_result_secs: u64,
    /// Whether a task ends before that, as soon as no active miner could still begin it. The original always waits.
    pub ends_early: bool,
    /// Seconds after its creation at which a task ends at the latest.
    pub deadline_secs: u64,
    /// Whether the defaults of `assignable_secs` and `deadline_secs` are [extended for few miners](Policy::tasks_among).
    pub fit_few_miners: bool,
    /// Seconds that an ended task and its results stay readable.
    pub lifetime_secs: u64,
    /// Maximum number of open tasks; beyond it new ones are refused, and clients are asked to retry later.
    pub open_max: u64,
    /// Seconds after which a refused client is told to retry.
    pub retry_after_secs: u64,
    /// Number of tasks of one API key, in each period of `turn_secs`, that are served first. Further tasks are served
    /// only when no others wait, so that keys take turns. 0 turns this off.
    pub turn_tasks: u32,
    /// Length of that period in seconds.
    pub turn_secs: u32,
    /// Default quota of a new API key: tasks in each clock hour; 0 for no limit.
    pub new_key_hourly: u32,
    /// Default quota of a new API key: tasks in each UTC day; 0 for no limit.
    pub new_key_daily: u32,
    /// Maximum number of bytes that one API key keeps beyond `lifetime_secs`; 0 for none.
    pub kept_bytes_max: u64,
    /// Number of days for which they are kept.
    pub kept_days: u32,
    /// Minimum number of characters of a prompt.
    pub prompt_chars_min: usize,
    /// Maximum number of characters of a prompt.
    pub prompt_chars_max: usize,
    /// Maximum size of a picture in bytes.
    pub image_bytes_max: usize,
    /// Maximum width and height of a picture in pixels.
    pub image_pixels_max: u32,
    /// Tells clients how many results an open task has, except those known to fail on it.
    pub partial_results: bool,
}

impl TaskRules {
    /// The most that `kept_days` may be. Stores delete the files of kept tasks only after this time, whatever the policy says.
    pub const KEPT_DAYS_MAX: u32 = 365;
}

impl Default for TaskRules {
    fn default() -> Self {
        Self {
            organic_route: OrganicRoute::Own,
            copies: 4,
            assignable_secs: 300,
            first_result_secs: 30,
            ends_early: true,
            deadline_secs: 600,
            fit_few_miners: true,
            lifetime_secs: 24 * 3600,
            open_max: 1_000_000,
            retry_after_secs: 30,
            turn_tasks: 10,
            turn_secs: 300,
            new_key_hourly: 1000,
            new_key_daily: 10_000,
            kept_bytes_max: 1 << 30,
            kept_days: Self::KEPT_DAYS_MAX,
            prompt_chars_min: 3,
            prompt_chars_max: 384,
            image_bytes_max: 2 << 20,
            image_pixels_max: 1024,
            partial_results: false,
        }
    }
}

/// Receiving and settling miners' submissions.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct SubmissionRules {
    /// Minimum score for acceptance.
    pub threshold: f64,
    /// Maximum size of a submission's JSON body in bytes.
    pub body_bytes_max: u64,
    /// Maximum size of a compressed splat file in bytes.
    pub splat_bytes_max: u64,
    /// Maximum number of Gaussians in a splat file that is scored.
    pub splats_max: usize,
    /// How many seconds the signed submission time may lie before the assignment or after the receipt.
    pub clock_skew_secs: u64,
    /// Maximum number of seconds that a miner's request waits for its verdict.
    pub wait_secs: u64,
    /// Seconds before the miner's own time-out at which the wait ends, so that the response still arrives.
    pub wait_margin_secs: u64,
    /// Seconds after which an unsettled submission is sent to scoring again.
    pub resend_secs: u64,
    /// How often it is sent again at that interval. Later, it is sent again whenever its age has doubled.
    pub resends_max: u8,
    /// Visibility timeout: seconds that a worker holds a submission before others may take it. A heartbeat extends it.
    pub visibility_secs: u32,
    /// Number of attempts to score a submission before it is settled as a failure to score, without a penalty.
    pub attempts_max: u32,
    /// Seconds that a submission and its signature are kept.
    pub lifetime_secs: u64,
    /// Reports results as the original does: a refused one has `validation_failed` false and a score of 0, and one that
    /// could not be scored has `validation_failed` true.
    pub upstream_feedback: bool,
}

impl Default for SubmissionRules {
    fn default() -> Self {
        Self {
            threshold: 0.6,
            body_bytes_max: 48 << 20,
            splat_bytes_max: 32 << 20,
            splats_max: 2_000_000,
            clock_skew_secs: 60,
            wait_secs: 25,
            wait_margin_secs: 3,
            resend_secs: 900,
            resends_max: 3,
            visibility_secs: 60,
            attempts_max: 3,
            lifetime_secs: 48 * 3600,
            upstream_feedback: false,
        }
    }
}

/// Age limits of signed requests (AU-2).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct NonceRules {
    /// Maximum age of a nonce in seconds, in addition to the request's own time-out.
    pub age_secs: u64,
    /// Maximum number of seconds of the request's time-out that are added.
    pub timeout_secs_max: u64,
    /// Maximum number of seconds that a nonce may lie in the future.
    pub future_secs: u64,
}

impl Default for NonceRules {
    fn default() -> Self {
        Self { age_secs: 4, timeout_secs_max: 300, future_secs: 60 }
    }
}

/// What is kept of each miner's verdicts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct HistoryRules {
    /// Seconds that a verdict and its thumbnail can be read.
    pub lifetime_secs: u64,
    /// Maximum number of verdicts. The default cooldown allows 8,064 in 28 days.
    pub verdicts_max: u64,
    /// Maximum number of thumbnails of refused results, and of accepted ones besides; 0 for none.
    pub thumbnails_max: u64,
}

impl Default for HistoryRules {
    fn default() -> Self {
        Self { lifetime_secs: 28 * 24 * 3600, verdicts_max: 8192, thumbnails_max: 100 }
    }
}

/// Maximum length of any time in a policy: a year, so that sums of times stay far from overflow.
const SECS_MAX: u64 = 365 * 24 * 3600;

impl Policy {
    /// The built-in policy `default`, `small` or `on-demand`.
    pub fn named(name: &str) -> Option<Self> {
        match name {
            "default" => Some(Self::default()),
            "small" => Some(Self::small()),
            "on-demand" => Some(Self::on_demand()),
            _ => None,
        }
    }

    /// The original's behaviour wherever a setting selects it, including its faults, for comparisons with it.
    pub fn upstream() -> Self {
        Self {
            miners: MinerRules { violation_interval_ms: 0, ..MinerRules::default() },
            tasks: TaskRules { turn_tasks: 0, ends_early: false, ..TaskRules::default() },
            submissions: SubmissionRules { upstream_feedback: true, ..SubmissionRules::default() },
            judge: JudgeRules::upstream(),
            duels: DuelRules {
                few_miners: FewMiners { below: 0, ..FewMiners::default() },
                ..DuelRules::default()
            },
            glicko: GlickoRules::upstream(),
            fair_play: FairPlayRules::upstream(),
            prompts: PromptRules::UPSTREAM,
            weights: WeightRules { scheme: WeightScheme::RankCurve, ..WeightRules::default() },
            incentives: IncentiveRules { excused_share: 0.0, ..IncentiveRules::default() },
            ..Self::default()
        }
    }

    /// Checks that the parameters are valid and consistent.
    ///
    /// # Errors
    /// Names the first rule that is broken, with the values of its parameters.
    pub fn validate(&self) -> Result<(), PolicyError> {
        self.check_times()?;
        self.check_tasks()?;
        self.check_competition()?;
        prompts::check(self)?;
        lending::check(self)?;
        on_demand::check(self)?;
        incentives::check(self)
    }

    /// Checks the parameters of miners, tasks, submissions and rewards.
    fn check_tasks(&self) -> Result<(), PolicyError> {
        setting!(self, miners.throttle_secs).not_above(setting!(self, miners.cooldown_secs))?;
        setting!(self, miners.text_share).within(0.0, 1.0)?;
        setting!(self, tasks.copies).within(1_u8, 16_u8)?;
        setting!(self, tasks.assignable_secs).not_above(setting!(self, tasks.deadline_secs))?;
        // An hour or a day is not allowed: counters of those lengths are used for quotas.
        setting!(self, tasks.turn_secs).within(1_u32, 3599_u32)?;
        setting!(self, tasks.prompt_chars_min).not_above(setting!(self, tasks.prompt_chars_max))?;
        setting!(self, tasks.kept_days).within(1_u32, TaskRules::KEPT_DAYS_MAX)?;
        setting!(self, submissions.threshold).within(0.0, 1.0)?;
        setting!(self, submissions.attempts_max).at_least(1_u32)?;
        setting!(self, submissions.visibility_secs).at_least(1_u32)?;
        // BL-1: a result stays readable for as long as its task.
        setting!(self, submissions.lifetime_secs).enough_for(
            self.tasks.lifetime_secs.saturating_add(self.tasks.deadline_secs),
            [setting!(self, tasks.lifetime_secs), setting!(self, tasks.deadline_secs)],
        )?;
        setting!(self, history.lifetime_secs).at_least(1_u64)?;
        setting!(self, history.verdicts_max).within(PAGE_VERDICTS, 1_u64 << 16)?;
        setting!(self, history.thumbnails_max).at_most(10_000_u64)?;
        setting!(self, rewards.results_max).at_least(1_usize)?;
        setting!(self, rewards.average_alpha).within(0.0, 1.0)
    }

    /// Checks the parameters of duels, the judge, fair play and weights.
    fn check_competition(&self) -> Result<(), PolicyError> {
        setting!(self, duels.per_minute).at_least(1_u32)?;
        setting!(self, duels.slots).at_most(1_u32 << 16)?;
        setting!(self, duels.pending_max).at_most(64_usize)?;
        setting!(self, duels.few_miners.tasks_percent).within(1_u32, 100_u32)?;
        setting!(self, duels.history_max).at_most(256_usize)?;
        setting!(self, duels.pull_secs).not_above(setting!(self, duels.open_secs))?;
        let created_in_minutes = u64::from(self.duels.per_minute).saturating_mul(self.duels.open_secs);
        setting!(self, duels.open_max).enough_for(
            created_in_minutes.div_ceil(60),
            [setting!(self, duels.per_minute), setting!(self, duels.open_secs)],
        )?;
        setting!(self, judge.attempts_max).at_least(1_u32)?;
        setting!(self, judge.visibility_secs).at_least(1_u32)?;
        setting!(self, judge.canary_share).within(0.0, 1.0)?;
        setting!(self, judge.canary_accuracy_min).within(0.0, 1.0)?;
        setting!(self, judge.canary_alpha).within(0.0, 1.0)?;
        setting!(self, judge.same_answers_max).at_least(3_u32)?;
        setting!(self, judge.score_lead_min).at_least(0.0)?;
        setting!(self, judge.sides_ratio_min).within(0.0, 1.0)?;
        setting!(self, judge.agreement_lead_min).at_least(0.0)?;
        setting!(self, judge.quality_lead_min).at_least(0.0)?;
        setting!(self, judge.yes_lead_min).within(0.0, 1.0)?;
        setting!(self, fair_play.pair_points_max).at_least(0.0)?;
        setting!(self, fair_play.owner_points_max).at_least(0.0)?;
        setting!(self, fair_play.pass_secs).at_least(1_u64)?;
        setting!(self, weights.floor).at_least(0.0)?;
        // The curve of weights must rise from above zero.
        setting!(self, weights.curve_base).check(
            self.weights.curve_base > 0.0,
            "not above",
            Limit::Number(0.0_f64.into()),
        )?;
        setting!(self, weights.curve_span).at_least(0.0)?;
        setting!(self, collector.refresh_secs).at_least(1_u64)?;
        setting!(self, collector.retry_secs).at_least(1_u64)
    }

    /// Checks that no duration is longer than [`SECS_MAX`].
    fn check_times(&self) -> Result<(), PolicyError> {
        let times = [
            setting!(self, miners.cooldown_secs),
            setting!(self, miners.throttle_secs),
            setting!(self, miners.penalty_secs),
            setting!(self, miners.violation_penalty_secs),
            setting!(self, miners.unregistered_secs),
            setting!(self, tasks.assignable_secs),
            setting!(self, tasks.first_result_secs),
            setting!(self, tasks.deadline_secs),
            setting!(self, tasks.lifetime_secs),
            setting!(self, tasks.retry_after_secs),
            setting!(self, submissions.clock_skew_secs),
            setting!(self, submissions.wait_secs),
            setting!(self, submissions.wait_margin_secs),
            setting!(self, submissions.resend_secs),
            setting!(self, submissions.visibility_secs),
            setting!(self, submissions.lifetime_secs),
            setting!(self, history.lifetime_secs),
            setting!(self, rewards.window_secs),
            setting!(self, duels.start_delay_secs),
            setting!(self, duels.inactive_secs),
            setting!(self, duels.pull_secs),
            setting!(self, duels.open_secs),
            setting!(self, duels.lifetime_secs),
            setting!(self, judge.resend_secs),
            setting!(self, fair_play.movement_secs),
            setting!(self, fair_play.pass_secs),
            setting!(self, fair_play.pass_penalty_secs),
            setting!(self, collector.refresh_secs),
            setting!(self, collector.retry_secs),
            setting!(self, nonces.age_secs),
            setting!(self, nonces.timeout_secs_max),
            setting!(self, nonces.future_secs),
            setting!(self, lending.proof_secs),
            setting!(self, lending.proof_ahead_secs),
            setting!(self, gateways.left_alone_secs),
            setting!(self, gateways.retry_secs),
            setting!(self, gateways.retry_secs_max),
            setting!(self, gateways.deadline_secs),
            setting!(self, gateways.return_secs),
            setting!(self, gateways.listed_secs),
        ];
        for time in times {
            time.at_most_a_year(SECS_MAX)?;
        }
        setting!(self, miners.violation_interval_ms).at_most_a_year(SECS_MAX * 1000)
    }
}
