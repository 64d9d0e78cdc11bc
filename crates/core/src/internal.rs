//! The options of the rules. This module is public only with the feature `internal`, and is **never released**.
//!
//! A released function cannot gain an argument. A rule that needs to know more is therefore a method `decide` of its options, in
//! the rule's own file, and the released function calls that method with the default options.

use serde::{Deserialize, Serialize};

use crate::policy::Policy;
use crate::state::DuelNonce;
use crate::{TaskId, UnixMs};

pub use crate::policy::incentives::{IncentiveRules, IncentivesSection};
pub use crate::pull::owners::Owners;
pub use crate::state::in_library::derived_seed;

/// The options of [`crate::pull::decide`].
#[derive(Clone, Copy, Debug)]
pub struct PullRule<'a> {
    /// A simulation has scripted the miner's next prompt, which takes the place of a duel.
    pub is_scripted: bool,
    /// The host may have lost the miner's result, so an [overdue](crate::pull::overdue) task is replaced.
    pub replaces_overdue: bool,
    /// The tasks that the miner must not get (CD-3).
    pub withheld: Withheld,
    /// When a miner whose task is withheld may pull again.
    pub retry_at: UnixMs,
    /// How duels compete with clients' tasks.
    pub incentives: &'a IncentiveRules,
    /// Set if a task's copies go to different coldkeys (AS-2).
    pub owners: Option<&'a Owners>,
    /// The new end of the client's task that the miner gets, which waits for the miner (TK-3).
    pub task_end: Option<UnixMs>,
    /// Set while scoring is behind (LD-1).
    pub rationing: Option<Rationing>,
}

/// What goes ahead of clients' first copies while scoring is behind (LD-1).
#[derive(Clone, Copy, Debug, Default)]
pub struct Rationing {
    /// Since this time, the matchmaker has made no more duels than their reserved share of the capacity allows.
    pub duels_since: Option<UnixMs>,
    /// Whether this pull is in the random sample that gets a task's second copy.
    pub samples_second_copy: bool,
}

impl Default for PullRule<'_> {
    fn default() -> Self {
        Self {
            is_scripted: false,
            replaces_overdue: false,
            withheld: Withheld::Nothing,
            retry_at: UnixMs(0),
            incentives: &IncentiveRules::DEFAULT,
            owners: None,
            task_end: None,
            rationing: None,
        }
    }
}

/// The tasks that miners do not get, because the scoring backlog has reached a limit. The slowdown's record stores this value.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Withheld {
    /// Miners get every kind of task.
    #[default]
    Nothing,
    /// Includes duels.
    SyntheticTasks,
    /// Includes clients' tasks.
    AllTasks,
}

/// The options of [`crate::submit::decide`].
#[derive(Clone, Copy, Debug, Default)]
pub struct SubmitRule {
    /// Added to the cooldown, because scoring is behind (CD-3).
    pub delay_secs: u64,
    /// Moves the end of the cooldown either way, because the miner has returned in a crowd (CD-4).
    pub shift_secs: i64,
}

/// The options of [`crate::settle::decide_with`].
#[derive(Clone, Copy, Debug, Default)]
pub struct SettleRule {
    /// Adds a penalty to the running cooldown. Otherwise the longer of the two applies, and a delay would hide the penalty (CD-3).
    pub stacks_penalty: bool,
    /// Accepts any score. The submission is stored with the threshold 0.
    pub waives_threshold: bool,
    /// Added to the time for which a client's task waits after its first result (TK-3).
    pub extra_wait_secs: u64,
    /// A client's task does not wait for miners that have not begun, because they would get other tasks' first copies (LD-1).
    pub expects_no_more_miners: bool,
}

/// The options of [`crate::duel::rule`], for the left and the right miner.
#[derive(Clone, Copy, Debug, Default)]
pub struct RulingRule {
    /// Raises the rating deviation before Glicko-2 runs, because the miner has changed (DU-5).
    pub deviation_min: [f64; 2],
    /// The points that are deducted from the stored rating (RW-2). Glicko-2 runs on the rating without the deduction.
    pub deducted: [f64; 2],
    /// The share of the new rating to deduct.
    pub charged_share: [f64; 2],
}

/// The options of [`crate::verdicts::list`].
#[derive(Clone, Copy, Debug, Default)]
pub struct ListingRule {
    /// Younger accepted results of open duels and of synthetic tasks look alike (DU-3).
    pub concealed_secs: u64,
}

impl ListingRule {
    /// The options for a network with this many registered miners.
    ///
    /// A miner that watches its rivals' histories could tell from their open duels how likely its own task is to be a duel. In a
    /// small network most tasks are duels anyway, so its miners see their prompts and thumbnails at once.
    pub const fn of(incentives: &IncentiveRules, miners: usize, policy: &Policy) -> Self {
        let conceals = policy.judge.enabled && miners >= policy.duels.few_miners.below;
        Self { concealed_secs: if conceals { incentives.concealed_secs } else { 0 } }
    }
}

/// The options of [`crate::settle::resend`].
#[derive(Clone, Copy, Debug, Default)]
pub struct ResendRule {
    /// Many results are waiting, so an overdue submission's message is probably still queued.
    pub is_behind: bool,
    /// Resends a submission at the policy's interval however old it is, instead of only `resends_max` times.
    pub is_unlimited: bool,
}

/// The options of [`crate::on_demand::parking::resume`].
#[derive(Clone, Copy, Debug, Default)]
pub struct ResumeRule {
    /// Whether the job has kept running while its task was parked. The assignment then keeps its first time, from which the
    /// generator's speed is measured.
    pub is_running: bool,
}

/// The options of [`crate::matchmaking::decide_at`].
#[derive(Clone, Copy, Debug, Default)]
pub struct MatchmakingRule {
    /// Set while cooldowns are this many times as long as the policy's (CD-3). Miners then have more time to stay active, and to
    /// pull and finish their duels.
    pub cooldown_factor: Option<f64>,
    /// The shortest time between two duels, while clients need the scorers' capacity (LD-1).
    pub interval_ms_min: u64,
}

/// The nonce of a balanced duel is its time in Unix seconds times this number, plus a remainder that no miner can predict (DU-3).
pub const NONCES_PER_SEC: u64 = 1_000_000;
/// Smaller nonces are Unix seconds.
pub const LONG_NONCE_MIN: DuelNonce = DuelNonce(100_000_000_000);

/// The time in a duel's nonce, in Unix seconds.
pub const fn nonce_secs(nonce: DuelNonce) -> u64 {
    if nonce.0 < LONG_NONCE_MIN.0 { nonce.0 } else { nonce.0 / NONCES_PER_SEC }
}

/// Multiplies a duration or a count, and rounds the product.
#[expect(
    clippy::cast_precision_loss,
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the values are small, and the cast saturates"
)]
pub fn scale(value: u64, factor: f64) -> u64 {
    libm::round(value as f64 * factor) as u64
}

/// The options of [`Uptime::is_starting`](crate::on_demand::uptime::Uptime::is_starting).
#[derive(Clone, Copy, Debug)]
pub struct StartupRule {
    /// How long the network counts as starting after a stop.
    pub startup_secs: u64,
}
