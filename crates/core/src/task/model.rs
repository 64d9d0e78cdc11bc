//! The model of a client's task. [`crate::task::stored`] converts the model to and from the storage format.

use crate::state::{
    Delivery, Holder, KeyHash, Loan, Origin, Prompt, Shared, TaskResult, TaskState, Try, Webhook,
};
use crate::task::metadata::TaskMetadata;
use crate::{TaskId, UnixMs};

/// A task with every property in a field of its own. Add new fields to [`TaskMetadata`].
#[derive(Clone, Debug, PartialEq)]
pub struct TaskModel {
    pub id: TaskId,
    pub prompt: Prompt,
    /// The team, or the account of an API key without a team.
    pub owner: KeyHash,
    pub origin: Origin,
    pub created: UnixMs,
    pub state: TaskState,
    pub schedule: Schedule,
    pub priority: Priority,
    pub retention: Retention,
    /// The seed in the client's request.
    pub seed: Option<u32>,
    pub work: Work,
    pub notifications: Notifications,
    /// The result that has a public link.
    pub shared: Option<Shared>,
    pub metadata: TaskMetadata,
}

/// What ends an open task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Schedule {
    /// The clock ends the task, as in a competition.
    Deadline {
        /// Before `deadline`, except that a low-priority task is assignable until its deadline.
        assignable_until: UnixMs,
        deadline: UnixMs,
        /// When the best result becomes final. Set by the first accepted result.
        first_result_due: Option<UnixMs>,
    },
    /// The task waits in the queue, and only a decision ends the task.
    Queued {
        /// When the task stops waiting for a miner.
        timeout: UnixMs,
        /// When a miner last took the task or a result was accepted. `None` while the task only waits. The sweep reviews the task
        /// from this time on, so a batch's task that waits for further miners has the time of its next review here.
        last_progress: Option<UnixMs>,
    },
}

/// Miners get the tasks in this order (TK-2).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Priority {
    Normal,
    /// The API key exceeded `turn_tasks`, so the tasks of other keys come first.
    Low,
    /// The task is a row of a batch. The task also waits longer for further results.
    Batch,
}

/// How long a task and its files are stored after the task ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Retention {
    /// For the policy's `lifetime_secs`.
    Expires,
    /// Until a date. The bytes count against the owner's quota.
    Kept { until: UnixMs, bytes: u64 },
    /// Until somebody deletes the task. The bytes count against the library's storage quota.
    Library { admission: LibraryAdmission, bytes: u64 },
}

/// When a task entered the library. Only a task that was created in the library gives its miners derived seeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LibraryAdmission {
    AtCreation,
    Adopted,
}

/// Who works on a task, and with what results.
#[derive(Clone, Debug, PartialEq)]
pub struct Work {
    /// The number of results that the task should get.
    pub copies: u8,
    pub holders: Vec<Holder>,
    pub loans: Vec<Loan>,
    pub results: Vec<TaskResult>,
    /// Whether the judge is comparing two results.
    pub is_judging: bool,
}

/// What the client's servers receive when the task ends.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notifications {
    pub webhook: Option<Webhook>,
    pub webhook_attempts: Vec<Try>,
    pub deliveries: Vec<Delivery>,
    /// How often the client has asked to send everything again.
    pub resends: u8,
}

impl Schedule {
    pub const fn is_queued(self) -> bool {
        matches!(self, Self::Queued { .. })
    }

    /// When the task fails if it has no result.
    pub const fn fails_at(self) -> UnixMs {
        match self {
            Self::Deadline { deadline, .. } => deadline,
            Self::Queued { timeout, .. } => timeout,
        }
    }
}

impl Retention {
    pub const fn is_library(self) -> bool {
        matches!(self, Self::Library { .. })
    }
}
