//! The persistent state of the network: one item per key, each with a revision.
//!
//! Every store holds the same items. Indexes are derived from them ([`crate::index`]) and never written separately, so
//! a task and its queue entry cannot disagree.
//!
//! An item is stored as JSON, so a new field with `#[serde(default)]` needs no migration. Skip its default value when writing,
//! because AWS charges by the kilobyte.

mod deliveries;
mod duels;
mod leaderboard;
mod lending;
mod measurements;
mod models;
mod prompts;
mod request;
mod retention;
mod schedule;
mod shares;
mod task;
mod verdicts;

use serde::{Deserialize, Serialize};

use crate::diagnosis::{Cause, Diagnosis};
use crate::gateways::Gateway;
use crate::glicko::Rating;
use crate::likeness::Likeness;
use crate::scoring::Metrics;
use crate::window::ResultWindow;
use crate::{Hotkey, TaskId, UnixMs};

pub use deliveries::{Delivery, Try, Webhook};
pub use duels::{
    Duel, DuelNonce, DuelState, Entry, History, Matchmaker, PendingDuel, RatingChange, RatingPoint, Side,
};
pub use leaderboard::{Leaderboard, Standings};
pub use lending::{BorrowedTask, Loan};
pub use measurements::{Doubt, Measurement, Ranking};
pub use models::ModelSet;
pub use prompts::{PromptBatch, PromptShelf};
pub use request::{Origin, Priority, Prompt};
pub use retention::{Kept, LibraryAdmission, Retention};
pub use schedule::{Clock, Queued, Schedule};
pub use shares::{ShareName, Shared};
pub use task::{CANCELLED, Holder, Task, TaskRank, TaskResult, TaskState};
pub use verdicts::{PastVerdict, Thumbnail, VerdictPage};

/// Keyed BLAKE3 hash of an API key. The key itself is never stored.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct KeyHash(#[serde(with = "crate::text::bytes32")] pub [u8; 32]);

impl KeyHash {
    /// The owner of tasks that were taken from other gateways. No API key has this hash.
    pub const GATEWAY: Self = Self([0; 32]);

    /// Whether it stands for another gateway instead of an API key.
    pub fn is_gateway(&self) -> bool {
        *self == Self::GATEWAY
    }
}

/// Names a request that a client can repeat: a keyed hash of its API key and its `Idempotency-Key`, in the form of a UUID.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct RequestName(pub TaskId);

impl Key {
    /// Whether `item` has the type that belongs to this key.
    pub const fn names(&self, item: &Item) -> bool {
        match self {
            Self::Task(_) => matches!(item, Item::Task(_)),
            Self::Submission(..) => matches!(item, Item::Submission(_)),
            Self::Session(_) => matches!(item, Item::Session(_)),
            Self::Record(_) => matches!(item, Item::Record(_)),
            Self::ApiKey(_) => matches!(item, Item::ApiKey(_)),
            Self::Roster => matches!(item, Item::Roster(_)),
            Self::Duel(_) => matches!(item, Item::Duel(_)),
            Self::History(_) => matches!(item, Item::History(_)),
            Self::Matchmaker => matches!(item, Item::Matchmaker(_)),
            Self::Leaderboard => matches!(item, Item::Leaderboard(_)),
            Self::Prompts => matches!(item, Item::Prompts(_)),
            Self::Borrowed => matches!(item, Item::Borrowed(_)),
            Self::Cluster => matches!(item, Item::Cluster(_)),
            Self::Request(_) => matches!(item, Item::Request(_)),
            Self::Share(_) => matches!(item, Item::Share(_)),
            Self::Storage(_) => matches!(item, Item::Storage(_)),
            Self::Verdicts(..) => matches!(item, Item::Verdicts(_)),
            Self::Thumbnail(..) => matches!(item, Item::Thumbnail(_)),
        }
    }
}

impl std::fmt::Debug for KeyHash {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "KeyHash({:02x}{:02x}{:02x}…)", self.0[0], self.0[1], self.0[2])
    }
}

/// The key of an item.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Key {
    /// A client's task, also called an organic task; `T#id`.
    Task(TaskId),
    /// One miner's submission for one task, `T#id / S#hotkey`.
    Submission(TaskId, Hotkey),
    /// A registered miner's session: current task, cooldown, violations; `M#hotkey / S`. A miner without one is not
    /// registered.
    Session(Hotkey),
    /// A registered miner's rating and accepted results, `M#hotkey / R`. Separate from the session so that a pull never
    /// conflicts with the settling of a submission.
    Record(Hotkey),
    /// An API key, `K#hash`.
    ApiKey(KeyHash),
    /// The last metagraph that was applied, `X#roster`.
    Roster,
    /// A duel, `D#nonce`.
    Duel(DuelNonce),
    /// A miner's last duels, `M#hotkey / H`. Separate from the record, which is written with every accepted result.
    History(Hotkey),
    /// When the next duel may be made, `X#matchmaker`.
    Matchmaker,
    /// The standings as last computed, `X#leaderboard`.
    Leaderboard,
    /// Which blobs hold the prompt collector's prompts, `X#prompts`.
    Prompts,
    /// The tasks that were taken from other gateways and not returned yet, `X#borrowed`.
    Borrowed,
    /// The gateways that share this ledger, `X#cluster`.
    Cluster,
    /// A request that its client can repeat, `R#name`.
    Request(RequestName),
    /// A public result, `P#name`.
    Share(ShareName),
    /// What an API key keeps beyond the usual time, `K#hash / S`.
    Storage(KeyHash),
    /// A miner's verdicts: the full page that begins with this number, `M#hotkey / V#number`, or the latest page,
    /// `M#hotkey / V`.
    Verdicts(Hotkey, Option<u64>),
    /// One of the places for a miner's thumbnails, which are used in turn, `M#hotkey / P#place`.
    Thumbnail(Hotkey, u64),
}

/// The value behind a [`Key`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Item {
    /// Behind [`Key::Task`].
    Task(Task),
    /// Behind [`Key::Submission`].
    Submission(Submission),
    /// Behind [`Key::Session`].
    Session(Session),
    /// Behind [`Key::Record`].
    Record(Record),
    /// Behind [`Key::ApiKey`].
    ApiKey(ApiKey),
    /// Behind [`Key::Roster`].
    Roster(Roster),
    /// Behind [`Key::Duel`].
    Duel(Duel),
    /// Behind [`Key::History`].
    History(History),
    /// Behind [`Key::Matchmaker`].
    Matchmaker(Matchmaker),
    /// Behind [`Key::Leaderboard`].
    Leaderboard(Leaderboard),
    /// Behind [`Key::Prompts`].
    Prompts(PromptShelf),
    /// Behind [`Key::Borrowed`].
    Borrowed(Vec<BorrowedTask>),
    /// Behind [`Key::Cluster`].
    Cluster(Vec<Gateway>),
    /// Behind [`Key::Request`]: the task that the request has made. It expires no earlier than the task.
    Request(TaskId),
    /// Behind [`Key::Share`]: the task. Both expire together.
    Share(TaskId),
    /// Behind [`Key::Storage`]: one sum for each day on which something expires.
    Storage(Vec<Kept>),
    /// Behind [`Key::Verdicts`].
    Verdicts(VerdictPage),
    /// Behind [`Key::Thumbnail`].
    Thumbnail(Thumbnail),
}

/// One miner's submission for one task, and the verdict on it (SB-1: at most one per miner and task).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Submission {
    /// The kind of task.
    pub kind: TaskKind,
    /// The prompt of the task.
    pub prompt: Prompt,
    /// The blob that holds the SPZ file; none for an empty result, or one refused on receipt.
    pub blob: Option<String>,
    /// Its size in bytes.
    pub bytes: u64,
    /// SHA-256 of the decoded SPZ bytes (SB-5).
    #[serde(with = "crate::text::bytes32")]
    pub sha256: [u8; 32],
    /// SHA-256 of the prompt that the consent signature covers (SB-5).
    #[serde(with = "crate::text::bytes32")]
    pub prompt_sha256: [u8; 32],
    /// The miner's signed submission time, nanoseconds since the epoch (SB-5).
    pub submit_time: i64,
    /// The consent signature as it was sent, base64 (SB-5). Empty if a validator returned the result: it has its miners'
    /// consent.
    pub signature: String,
    /// When the task was assigned to the miner.
    pub assigned_at: UnixMs,
    /// When the result was received; the `now` of CD-2 (SB-3).
    pub submitted_at: UnixMs,
    /// The minimum score for acceptance.
    pub threshold: f64,
    /// Fingerprints that identify copies; set when the splat was examined for the judge.
    pub likeness: Option<Likeness>,
    /// For a competition's built-in judge. Only duels and clients' tasks are measured, so the miner must never see this (DU-3).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub measurement: Option<Box<Measurement>>,
    /// The state of the submission.
    pub state: SubmissionState,
}

/// The state of a submission. Every state but `Submitted` is final.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum SubmissionState {
    /// Received and not scored yet.
    Submitted {
        /// How often the submission has been sent to scoring again.
        resends: u8,
        /// When to send it again, or to give up.
        resend_at: UnixMs,
    },
    /// Scored at or above the threshold.
    Accepted(Verdict),
    /// Refused, because it is invalid or scored below the threshold.
    Rejected {
        /// The reason that the miner is given.
        reason: String,
        /// The score and metrics, if the submission was scored.
        verdict: Option<Verdict>,
        /// The cause, which a stored rejection may lack.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        diagnosis: Option<Diagnosis>,
    },
    /// An empty result: the miner passed.
    Empty,
    /// It could not be scored, by no fault of the miner, which keeps the plain cooldown only (SB-4).
    Failed {
        /// A description of the error.
        reason: String,
    },
}

impl SubmissionState {
    /// A rejection without a score.
    pub fn unscored(cause: Cause, reason: &str) -> Self {
        Self::Rejected { reason: reason.to_owned(), verdict: None, diagnosis: Some(cause.into()) }
    }

    /// Whether the submission is not scored because its prompt cannot be checked.
    pub fn is_unchecked(&self) -> bool {
        matches!(self, Self::Failed { reason } if reason == crate::acceptance::UNCHECKED)
    }

    /// The cause of a rejection.
    pub const fn diagnosis(&self) -> Option<Diagnosis> {
        match self {
            Self::Rejected { diagnosis, .. } => *diagnosis,
            Self::Submitted { .. } | Self::Accepted(_) | Self::Empty | Self::Failed { .. } => None,
        }
    }

    /// The score and metrics; none if the submission was not scored, or not yet.
    pub const fn verdict(&self) -> Option<&Verdict> {
        match self {
            Self::Accepted(verdict) => Some(verdict),
            Self::Rejected { verdict, .. } => verdict.as_ref(),
            Self::Submitted { .. } | Self::Empty | Self::Failed { .. } => None,
        }
    }
}

/// The score and metrics of a submission.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Verdict {
    /// The final score.
    pub score: f64,
    /// The metrics that the score was computed from.
    pub metrics: Metrics,
    /// Whether the metrics come from synthetic model weights.
    pub synthetic: bool,
    /// The models that made the score.
    #[serde(default)]
    pub models: ModelSet,
}

/// The kind of an assigned task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TaskKind {
    /// A client's task; it has a task item.
    Organic,
    /// A task generated for this miner alone; it has no task item.
    Synthetic,
    /// A task generated for a duel, which compares two miners.
    Duel(DuelNonce),
}

impl TaskKind {
    /// The item that waits for the results of the task `id`.
    pub const fn item(self, id: TaskId) -> Option<Key> {
        match self {
            Self::Organic => Some(Key::Task(id)),
            Self::Duel(nonce) => Some(Key::Duel(nonce)),
            Self::Synthetic => None,
        }
    }
}

/// The task that a miner holds (AS-1: at most one).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assignment {
    /// The task.
    pub task: TaskId,
    /// When the task was first assigned; pulling it again does not change this.
    pub assigned_at: UnixMs,
    /// The kind of task.
    pub kind: TaskKind,
    /// The prompt, copied here so that pulling again and submitting need no second item.
    pub prompt: Prompt,
}

/// A position in a queue of open tasks: oldest first, ties broken by id (TK-2).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct OpenPosition {
    /// When the task was accepted.
    pub created: UnixMs,
    /// The task.
    pub task: TaskId,
}

/// A registered miner's session: its current task, cooldown and violations.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Session {
    /// Its uid in the metagraph.
    pub uid: u16,
    /// Whether the miner is strong, that is, among those of highest incentive; copied from the roster.
    pub strong: bool,
    /// Its stake, copied from the roster.
    pub stake: f64,
    /// The task that the miner currently holds.
    pub assignment: Option<Assignment>,
    /// The miner gets no task before this time, in Unix seconds; 0 for no cooldown.
    pub cooldown_until: u64,
    /// Violations: pulls during the cooldown. Each submission with a valid signature removes one.
    pub violations: u32,
    /// When the last violation was counted.
    pub violation_at: UnixMs,
    /// When the miner last got a new task.
    pub last_pull: UnixMs,
    /// Duels whose task the miner may get at its next pull, oldest first.
    #[serde(default)]
    pub duels: Vec<PendingDuel>,
    /// The current count of empty results. One is removed after every `pass_secs` seconds.
    #[serde(default)]
    pub passes: u32,
    /// The instant from which the time to the next removal from `passes` is measured.
    #[serde(default)]
    pub passes_at: UnixMs,
    /// A position in the queues of open tasks. The miner can get no task up to here, so its pulls search after it.
    pub cursor: Option<OpenPosition>,
    /// Whether the miner's first key, which is its identity, can no longer sign. Every signed request reads the session anyway.
    #[serde(default, skip_serializing_if = "is_default")]
    pub is_key_replaced: bool,
    /// The clients whose tasks the miner does not get, because no further failure could be excused (RW-4).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub respites: Vec<Respite>,
}

/// A time in which a miner gets no tasks of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Respite {
    /// The client's API key. None stands for all clients.
    pub client: Option<KeyHash>,
    /// In Unix seconds.
    pub until: u64,
}

/// A registered miner's rating and results.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Record {
    /// Duel rating.
    pub rating: Rating,
    /// Moving average of accepted scores.
    pub average_score: f64,
    /// Receipt times of the recently accepted results (RW-1).
    pub accepted: ResultWindow,
    /// Duels fought.
    pub duels: u32,
    /// Duels won.
    pub wins: u32,
    /// Duels drawn.
    #[serde(default)]
    pub draws: u32,
    /// When the last accepted result that synthetic models have scored was received, in Unix seconds; 0 if there was none.
    /// None if nobody knows.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_synthetic: Option<u64>,
    /// The times that the miner has recently lost on clients' prompts, oldest first (RW-4). They do not overlap.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub excuses: Vec<Excuse>,
}

/// A time in which a miner could earn no results, in Unix seconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Excuse {
    pub from: u64,
    pub until: u64,
}

impl Record {
    /// A record without results and duels.
    pub fn new(rating: Rating, average_score: f64) -> Self {
        Self {
            rating,
            average_score,
            accepted: ResultWindow::default(),
            duels: 0,
            wins: 0,
            draws: 0,
            last_synthetic: Some(0),
            excuses: Vec::new(),
        }
    }
}

/// An API key's owner and quotas.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApiKey {
    /// The name of the key's owner.
    pub owner: String,
    /// The first characters of the key, for recognising it.
    pub prefix: String,
    /// When it was made.
    pub created: UnixMs,
    /// Maximum number of tasks in each clock hour; none for no limit.
    pub hourly: Option<u32>,
    /// Maximum number of tasks in each UTC day; none for no limit.
    pub daily: Option<u32>,
}

/// The registered neurons (the metagraph), as last applied to the sessions.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Roster {
    /// One entry per neuron, by uid.
    pub neurons: Vec<Neuron>,
    /// The chain block that this roster was read at; none if an operator supplied the roster.
    pub block: Option<Block>,
}

/// A block of the chain. Blocks are ordered by time, then by number. A faulty node can report any block number, and a
/// false high one would never be superseded; a time can be checked against the local clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Block {
    /// When it was made.
    pub made_at: UnixMs,
    /// The block number.
    pub number: u64,
}

/// A registered neuron.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Neuron {
    /// The neuron's slot on the subnet.
    pub uid: u16,
    /// Its key.
    pub hotkey: Hotkey,
    /// The account that owns the hotkey, if the metagraph's source provides it.
    pub coldkey: Option<Hotkey>,
    /// Total stake in tokens.
    pub stake: f64,
    /// The incentive, in 0 to 1. The miners with the highest are strong.
    pub incentive: f64,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}
