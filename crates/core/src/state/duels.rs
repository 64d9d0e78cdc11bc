//! Duels between two miners, their effect on ratings, and the history of a miner's duels.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::diagnosis::Loss;
use crate::glicko::{Outcome, Rating};
use crate::state::{ModelSet, Prompt};
use crate::{Hotkey, TaskId, UnixMs};

/// A duel's id, which also seeds the choice of its two miners; the original's `timestamp_nonce`. It is the time of creation in
/// Unix seconds, increased where two duels would get the same second, followed by six digits that no miner can predict (DU-3).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct DuelNonce(pub u64);

impl DuelNonce {
    /// The number of nonces that share a second.
    pub const PER_SEC: u64 = 1_000_000;
    /// Stored duels may have smaller nonces, which are plain Unix seconds.
    pub const LONG_MIN: Self = Self(100_000_000_000);

    /// The time in the nonce, in Unix seconds.
    pub const fn secs(self) -> u64 {
        if self.0 < Self::LONG_MIN.0 { self.0 } else { self.0 / Self::PER_SEC }
    }
}

impl fmt::Display for DuelNonce {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}

/// A duel: two miners work on the same prompt, and their results are compared.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Duel {
    /// The task id, which is the same for both miners.
    pub task: TaskId,
    /// The prompt that both miners get.
    pub prompt: Prompt,
    /// The number of uids that the pair was drawn from (DU-2).
    pub slots: u32,
    /// When the duel was created.
    pub created: UnixMs,
    /// From this instant on the task is no longer assigned to a side that has not pulled it.
    pub pull_until: UnixMs,
    /// The duel ends at this instant if a side has not submitted by then.
    pub closes: UnixMs,
    /// The first of the pair.
    pub left: Side,
    /// The second of the pair.
    pub right: Side,
    /// The state of the duel.
    pub state: DuelState,
}

/// One of the two miners of a duel.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Side {
    /// The miner.
    pub hotkey: Hotkey,
    /// The account that owns the miner's hotkey, if the metagraph provides it.
    pub coldkey: Option<Hotkey>,
    /// Its uid when the duel was made.
    pub uid: u16,
    /// When the miner got the task; none if it has not pulled it yet. A network that hides its duels sets this with the entry.
    pub pulled: Option<UnixMs>,
    /// The miner's result.
    pub entry: Entry,
}

/// The result of one side of a duel.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Entry {
    /// No result yet.
    Awaited,
    /// An accepted result.
    Delivered {
        /// Its score, at most 1.
        score: f64,
        /// SHA-256 of its payload.
        #[serde(with = "crate::text::bytes32")]
        sha256: [u8; 32],
        /// Whether synthetic model weights made the score.
        synthetic: bool,
        /// The models that made the score.
        #[serde(default)]
        models: ModelSet,
    },
    /// No result to compare: the miner sent an empty result, or its submission was refused.
    Missing {
        /// The reason, as readable text.
        reason: String,
    },
}

/// The state of a duel.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum DuelState {
    /// At least one side has no result yet.
    Open,
    /// Both sides have submitted, and the judge has not answered yet.
    Awaiting {
        /// How often the duel has been sent to the judge again.
        resends: u8,
        /// When to send it again, or to give up.
        resend_at: UnixMs,
    },
    /// Ended with a verdict that updated both ratings (DU-1).
    Judged {
        /// When the duel ended.
        ended: UnixMs,
        /// The outcome.
        outcome: Outcome,
        /// The reason: the judge's explanation, or the rule that decided without it.
        explanation: String,
        /// Why the loser has lost, if more is known than the explanation. [`Duel::loss`] reads it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        loss: Option<Loss>,
        /// The left side's rating before and after.
        left: RatingChange,
        /// The right side's rating before and after.
        right: RatingChange,
    },
    /// Ended without a verdict; the ratings are unchanged.
    Void {
        /// When the duel ended.
        ended: UnixMs,
        /// The reason, as readable text.
        reason: String,
    },
}

/// A miner's rating before and after a duel.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct RatingChange {
    /// Before the duel.
    pub before: Rating,
    /// After it.
    pub after: Rating,
}

/// A duel that waits for one of its two miners, which is given the duel's task at a later pull.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PendingDuel {
    /// The duel.
    pub nonce: DuelNonce,
    /// From this instant on the miner can no longer get the task.
    pub pull_until: UnixMs,
}

/// The state of matchmaking: the last duel, and when the next one may be created.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Matchmaker {
    /// When matchmaking first ran. The first duel is created some time after this, so that miners can show that they
    /// are active.
    pub since: UnixMs,
    /// The last duel created.
    pub last_nonce: DuelNonce,
    /// The next duel is not created before this instant.
    pub next_at: UnixMs,
}

/// A miner's last duels, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct History {
    /// The duels; at most [`history_max`](crate::policy::DuelRules::history_max).
    pub points: Vec<RatingPoint>,
}

/// One duel in a miner's history.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct RatingPoint {
    /// The duel.
    pub nonce: DuelNonce,
    /// When it was judged.
    pub at: UnixMs,
    /// The other miner.
    pub opponent: Hotkey,
    /// The account that owns the other miner's hotkey, if the metagraph provides it.
    pub owner: Option<Hotkey>,
    /// 1 for a win, 0.5 for a draw, 0 for a loss.
    pub score: f64,
    /// The rating after the duel.
    pub rating: f64,
    /// The deviation after the duel.
    pub deviation: f64,
    /// The change of the rating in points, negative for a drop.
    pub moved: f64,
}
