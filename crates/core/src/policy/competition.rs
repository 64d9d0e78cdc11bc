//! Parameters of the competition: duels, the judge, fair play and weights.

use serde::{Deserialize, Serialize};

use super::Policy;

/// Duels between two miners. The defaults are the original validator's, where it defines them.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct DuelRules {
    /// Maximum number of duels created per minute.
    pub per_minute: u32,
    /// Seconds from the first run of matchmaking to the first duel, so that miners can show that they are active.
    pub start_delay_secs: u64,
    /// Seconds that a miner counts as active after its last new task.
    pub inactive_secs: u64,
    /// Number of uids that pairs are drawn from; 0 for as many as the metagraph uses. It is raised to cover the
    /// miners of a duel's sample.
    pub slots: u32,
    /// Maximum number of duels that wait for one miner.
    pub pending_max: usize,
    /// Maximum number of duels open at the same time. It must be enough for those created within
    /// [`DuelRules::open_secs`].
    pub open_max: u32,
    /// Seconds after which the duel is no longer assigned to a miner that has not pulled it.
    pub pull_secs: u64,
    /// Seconds after which a duel ends if a miner has not submitted.
    pub open_secs: u64,
    /// Seconds that an ended duel stays readable.
    pub lifetime_secs: u64,
    /// Maximum number of duels in a miner's rating history.
    pub history_max: usize,
    /// How a network with few active miners departs from these numbers.
    pub few_miners: FewMiners,
}

/// Duels in a network with few active miners. The defaults of `slots`, `start_delay_secs` and `per_minute` are made for 256,
/// so there they give way to numbers that follow from the miners. Any other value of theirs holds.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct FewMiners {
    /// Miners are few if less than this many are active; 0 for never, as in the original.
    pub below: usize,
    /// Whether pairs are drawn from the uids up to the highest active one.
    pub fit_slots: bool,
    /// Whether the delay of the first duel is in proportion to the active miners.
    pub fit_start_delay: bool,
    /// Whether duels are made only as fast as the active miners can fight them.
    pub fit_pace: bool,
    /// The percentage of their tasks that are duels at that pace. With 100 the same pairs would meet again and again.
    pub tasks_percent: u32,
    /// Maximum number of duels that wait for one miner at that pace.
    pub pending_max: usize,
}

impl Default for FewMiners {
    fn default() -> Self {
        Self {
            below: 64,
            fit_slots: true,
            fit_start_delay: true,
            fit_pace: true,
            tasks_percent: 80,
            pending_max: 2,
        }
    }
}

impl Default for DuelRules {
    fn default() -> Self {
        Self {
            per_minute: 6,
            start_delay_secs: 1800,
            inactive_secs: 1200,
            slots: 256,
            pending_max: 8,
            open_max: 512,
            pull_secs: 1800,
            open_secs: 3600,
            lifetime_secs: 30 * 24 * 3600,
            history_max: 48,
            few_miners: FewMiners::default(),
        }
    }
}

/// The judge, which compares what two miners have made.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct JudgeRules {
    /// Whether there is a judge. Without one no duels are created, and a client's results are ranked by rating and
    /// score.
    pub enabled: bool,
    /// Asks the judge a second time with the pictures swapped; two answers that disagree result in a draw. The original
    /// asks once.
    pub both_orders: bool,
    /// Asks again about a decision, with neutral pictures in which painted words can hardly be read. The original does
    /// not.
    pub neutral: bool,
    /// Minimum lead of the winner's score for a decision to stand when the neutral pictures result in a draw.
    pub score_lead_min: f64,
    /// Minimum depth of the winner's object relative to the loser's; below it the duel is a draw, so that a flat card
    /// with a picture on it does not beat an object. Cards have a depth near 0, and no depth counts for more than
    /// [`WHOLE_DEPTH`](crate::judging::WHOLE_DEPTH). 0 turns the check off, as in the original.
    pub sides_ratio_min: f64,
    /// Minimum lead in agreement with the prompt that decides for the built-in judge. A right object has about 0.85, a wrong
    /// one less than 0.3.
    pub agreement_lead_min: f64,
    /// Minimum lead in quality that decides for the built-in judge where both agree with the prompt.
    pub quality_lead_min: f64,
    /// Minimum lead in the odds of a yes, as a share of both odds, that decides for a model that sees one result at a time.
    pub yes_lead_min: f64,
    /// Share of comparisons before which the judge is asked a test question with a known answer. The original asks
    /// none.
    pub canary_share: f64,
    /// Minimum share of correct answers to test questions, as a moving average. Nothing is compared while the judge is
    /// below it. A judge that is right 80 % of the time is below the default one time in a thousand; one that answers
    /// at random soon drops below it.
    pub canary_accuracy_min: f64,
    /// Weight of the latest answer in that moving average.
    pub canary_alpha: f64,
    /// After the same answer this many times in a row, every comparison begins with a test question.
    pub same_answers_max: u32,
    /// Maximum number of comparisons waiting for the judge; no duels are created while it is reached. At four
    /// comparisons at a time, with four answers of 15 s each, the default backlog is done before a duel is given up.
    pub backlog_max: u64,
    /// Number of attempts to judge the same pair before it is given up.
    pub attempts_max: u32,
    /// Visibility timeout: seconds that a worker holds a pair before others may take it.
    pub visibility_secs: u32,
    /// Seconds after which a duel without a verdict is sent to the judge again.
    pub resend_secs: u64,
    /// How often it is sent again before it ends without a verdict.
    pub resends_max: u8,
}

impl Default for JudgeRules {
    fn default() -> Self {
        Self {
            enabled: false,
            both_orders: true,
            neutral: true,
            score_lead_min: 0.05,
            sides_ratio_min: 0.4,
            agreement_lead_min: 0.3,
            quality_lead_min: 0.03,
            yes_lead_min: 0.06,
            canary_share: 0.02,
            canary_accuracy_min: 0.6,
            canary_alpha: 0.05,
            same_answers_max: 8,
            backlog_max: 256,
            attempts_max: 5,
            visibility_secs: 120,
            resend_secs: 1800,
            resends_max: 3,
        }
    }
}

impl JudgeRules {
    /// The original's rules: the judge is asked once, and its answer is not checked.
    pub fn upstream() -> Self {
        Self {
            both_orders: false,
            neutral: false,
            sides_ratio_min: 0.0,
            canary_share: 0.0,
            canary_accuracy_min: 0.0,
            ..Self::default()
        }
    }
}

impl Policy {
    /// Maximum number of seconds from a duel's creation to its end, unless the host was down: the time to submit, plus
    /// the time for all requests to the judge.
    pub const fn duel_secs_max(&self) -> u64 {
        let Self { duels, judge, .. } = self;
        duels.open_secs + judge.resend_secs * (judge.resends_max as u64 + 1)
    }
}

/// Limits against collusion between miners and against too many empty results. The original has none of them;
/// [`FairPlayRules::upstream`] turns all of them off.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct FairPlayRules {
    /// Whether two miners of the same owner may duel each other.
    pub same_owner_duels: bool,
    /// Maximum change of a rating, in points up or down, through duels against one opponent within
    /// [`FairPlayRules::movement_secs`].
    pub pair_points_max: f64,
    /// The same limit for duels against all miners of one owner.
    pub owner_points_max: f64,
    /// Seconds for which a rating change counts towards these limits, as far back as the rating history reaches.
    pub movement_secs: u64,
    /// Number of empty results that cost the plain cooldown only.
    pub passes_allowed: u32,
    /// Seconds after which one empty result is no longer counted.
    pub pass_secs: u64,
    /// Seconds added to the cooldown by each further empty result.
    pub pass_penalty_secs: u64,
}

impl Default for FairPlayRules {
    fn default() -> Self {
        Self {
            same_owner_duels: false,
            pair_points_max: 200.0,
            owner_points_max: 400.0,
            movement_secs: 24 * 3600,
            passes_allowed: 12,
            pass_secs: 1200,
            pass_penalty_secs: 600,
        }
    }
}

impl FairPlayRules {
    /// The original's rules, which have no such limits.
    pub const fn upstream() -> Self {
        Self {
            same_owner_duels: true,
            pair_points_max: f64::MAX,
            owner_points_max: f64::MAX,
            movement_secs: 0,
            passes_allowed: u32::MAX,
            pass_secs: 1,
            pass_penalty_secs: 0,
        }
    }
}

/// How rewards become weights on the chain.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WeightScheme {
    /// In proportion to the fifth power of the reward. Ratings stay far above zero, so the reward alone hardly pays for quality.
    #[default]
    FifthPower,
    /// In proportion to the reward.
    Reward,
    /// By rank alone, on a curve, as the original does.
    RankCurve,
}

impl WeightScheme {
    /// The power of the reward that a weight follows. A rank follows no power, and counts as 1.
    pub const fn exponent(self) -> f64 {
        match self {
            Self::FifthPower => 5.0,
            Self::Reward | Self::RankCurve => 1.0,
        }
    }
}

/// The computation of weights. The defaults of the curve are the original validator's.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct WeightRules {
    /// How rewards become weights.
    pub scheme: WeightScheme,
    /// Rewards up to and including this one get no weight.
    pub floor: f64,
    /// The lower end of the rank curve.
    pub curve_base: f64,
    /// The distance from the curve's lower end to its upper end.
    pub curve_span: f64,
    /// The steepness of the curve, per rank.
    pub curve_slope: f64,
}

impl Default for WeightRules {
    fn default() -> Self {
        Self {
            scheme: WeightScheme::default(),
            floor: 5.0,
            curve_base: 0.003,
            curve_span: 0.005,
            curve_slope: 0.06,
        }
    }
}
