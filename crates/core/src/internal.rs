//! The options of the rules. This module is public only with the feature `internal`, and is **never released**.
//!
//! A released function cannot gain an argument. A rule that needs to know more is therefore a method `decide` of its options, in
//! the rule's own file, and the released function calls that method with the default options.

use serde::{Deserialize, Serialize};

use crate::UnixMs;

/// The options of [`crate::pull::decide`].
#[derive(Clone, Copy, Debug, Default)]
pub struct PullRule {
    /// A simulation has scripted the miner's next prompt, which takes the place of a duel.
    pub is_scripted: bool,
    /// The host may have lost the miner's result, so an [overdue](crate::pull::overdue) task is replaced.
    pub replaces_overdue: bool,
    /// The tasks that the miner must not get (CD-3).
    pub withheld: Withheld,
    /// When a miner whose task is withheld may pull again.
    pub retry_at: UnixMs,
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
    /// A clock that was set back during the work must not cost an object that is paid for.
    pub tolerates_clock_rollback: bool,
}

/// The options of [`crate::settle::decide_with`].
#[derive(Clone, Copy, Debug, Default)]
pub struct SettleRule {
    /// Adds a penalty to the running cooldown. Otherwise the longer of the two applies, and a delay would hide the penalty (CD-3).
    pub stacks_penalty: bool,
    /// Accepts any score. The submission is stored with the threshold 0.
    pub waives_threshold: bool,
}

/// The options of [`crate::settle::resend`].
#[derive(Clone, Copy, Debug, Default)]
pub struct ResendRule {
    /// While scoring is behind, resends are postponed and no submission is given up.
    pub is_behind: bool,
    /// Resends a submission as often as its counter allows, instead of the policy's `resends_max` times.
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
