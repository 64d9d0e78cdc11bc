//! A client's task, with its miners and results.

use serde::{Deserialize, Serialize};

use super::deliveries::{Delivery, Try, Webhook};
use super::lending::Loan;
use super::measurements::Ranking;
use super::models::ModelSet;
use super::request::{Origin, Priority, Prompt};
use super::retention::Retention;
use super::schedule::Schedule;
use super::shares::Shared;
use super::{KeyHash, is_default};
use crate::{Hotkey, UnixMs};

/// The reason that is given for a task that its client has cancelled.
pub const CANCELLED: &str = "cancelled by its client";

/// A client's task: its prompt, the miners that work on it, and their results.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Task {
    pub prompt: Prompt,
    /// The team, or the account of an API key without a team.
    pub owner: KeyHash,
    pub origin: Origin,
    pub created: UnixMs,
    pub schedule: Schedule,
    #[serde(default, skip_serializing_if = "is_default")]
    pub priority: Priority,
    #[serde(default, skip_serializing_if = "is_default")]
    pub retention: Retention,
    /// The seed in the client's request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seed: Option<u32>,
    /// How many miners may work on the task. One additional miner, a strong one, may do so if none of them is strong
    /// (AS-2).
    pub copies: u8,
    /// The miners that the task was assigned to, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub holders: Vec<Holder>,
    /// The validators that the task was lent to, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub loans: Vec<Loan>,
    /// The accepted results, in the order in which they were accepted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub results: Vec<TaskResult>,
    /// Whether the judge has been asked to compare results and has not answered yet.
    #[serde(default, skip_serializing_if = "is_default")]
    pub judging: bool,
    pub state: TaskState,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub webhook: Option<Webhook>,
    /// The last tries of the webhook, the oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub webhook_tries: Vec<Try>,
    /// The files of the best result that go to the client's own storage.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub deliveries: Vec<Delivery>,
    /// How often the client has had the deliveries and the webhook sent again.
    #[serde(default, skip_serializing_if = "is_default")]
    pub resends: u8,
    /// The result that has a public link.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shared: Option<Shared>,
}

/// The state of a task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TaskState {
    /// Further results may arrive.
    Open,
    /// Ended with a result.
    Success {
        /// When it ended.
        ended: UnixMs,
        /// The miner whose result is the best.
        best: Hotkey,
    },
    /// Ended without a result.
    Failure {
        /// When it ended.
        ended: UnixMs,
        /// The reason that the client is given.
        reason: String,
    },
    /// Its client has ended it.
    Cancelled {
        /// When it ended.
        ended: UnixMs,
    },
}

impl TaskState {
    /// When it ended; none while it is open.
    pub const fn ended(&self) -> Option<UnixMs> {
        match *self {
            Self::Open => None,
            Self::Success { ended, .. } | Self::Failure { ended, .. } | Self::Cancelled { ended } => {
                Some(ended)
            }
        }
    }

    /// Why it has ended without a result, if it has.
    pub fn failure(&self) -> Option<&str> {
        match self {
            Self::Open | Self::Success { .. } => None,
            Self::Failure { reason, .. } => Some(reason),
            Self::Cancelled { .. } => Some(CANCELLED),
        }
    }
}

/// A miner's assignment to a client's task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Holder {
    /// The miner.
    pub hotkey: Hotkey,
    /// Whether the miner was strong when it pulled the task.
    pub strong: bool,
    /// When it pulled.
    pub assigned_at: UnixMs,
    /// Whether the miner has finished its part, with an accepted result or without.
    pub finished: bool,
}

/// An accepted result of a client's task.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TaskResult {
    /// The miner, or the validator that returned the result (see [`Task::loans`]).
    pub hotkey: Hotkey,
    /// The miner's uid at the time of the verdict. `None` if the miner was not registered here, or a vote has accepted the result.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uid: Option<u16>,
    /// The miner's Glicko-2 rating at the time of the verdict.
    pub rating: f64,
    /// The score, at most 1.
    pub score: f64,
    /// `None` in a competition, and for model sets that report no rankings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ranking: Option<Ranking>,
    /// How the result compared with the task's other results.
    pub standing: TaskRank,
    /// How many other losers stand between this loser and the leader in the chain of verdicts. If A beat B, and C then beat A,
    /// the depth of B is 1.
    #[serde(default, skip_serializing_if = "is_default")]
    pub depth: u8,
    /// Whether the result is still to be compared with another result.
    #[serde(default, skip_serializing_if = "is_default")]
    pub contends: bool,
    /// Whether the scorer rejected the result, and a vote has overruled the scorer. No rating counts such a result (CH-2).
    #[serde(default, skip_serializing_if = "is_default")]
    pub is_accepted_by_vote: bool,
    /// The miner's signed submission time, nanoseconds since the epoch.
    pub submit_time: i64,
    /// The blob that holds the SPZ file.
    pub blob: String,
    /// The size of that file.
    pub bytes: u64,
    /// Whether the score was made with synthetic model weights.
    #[serde(default, skip_serializing_if = "is_default")]
    pub synthetic: bool,
    /// The models that made the score.
    #[serde(default)]
    pub models: ModelSet,
}

impl TaskResult {
    /// A result that is not compared yet, of a miner without a registration.
    pub const fn new(hotkey: Hotkey, score: f64, blob: String, bytes: u64) -> Self {
        Self {
            hotkey,
            uid: None,
            rating: 0.0,
            score,
            ranking: None,
            standing: TaskRank::NotJudged,
            depth: 0,
            contends: true,
            is_accepted_by_vote: false,
            submit_time: 0,
            blob,
            bytes,
            synthetic: false,
            models: ModelSet::Original,
        }
    }

    /// The uid and the rating that the miner had. `None` if the miner was not registered here.
    pub fn registration(&self) -> Option<(u16, f64)> {
        self.uid.map(|uid| (uid, self.rating))
    }
}

/// How a result compares with the others of the same task. The first variant ranks best.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum TaskRank {
    /// Won its last comparison.
    Won,
    /// Drew its last comparison.
    Drew,
    /// Not compared yet.
    NotJudged,
    /// Lost a comparison, or drew with a result that has lost.
    Lost,
    /// A copy of another miner's earlier result.
    Duplicate,
}
