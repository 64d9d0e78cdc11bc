//! Indexes derived from items: the queues of open tasks, the calendar of due items, and the lists of judged duels and of each
//! API key's tasks.

use serde::{Deserialize, Serialize};

use crate::state::{DuelNonce, DuelState, Item, Key, KeyHash, SubmissionState, Task, TaskState};
use crate::{TaskId, UnixMs};

pub use crate::state::OpenPosition;

/// The queues of open tasks. A task is in at most one of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum OpenQueue {
    /// Any miner may take the task.
    Anyone,
    /// All copies of the task are assigned, none to a strong miner: one additional strong miner may take it.
    StrongOnly,
    /// Any miner may take the task, but only when no other task is available: its API key has exceeded the number of
    /// tasks that are served first (`turn_tasks`).
    Surplus,
}

impl OpenQueue {
    /// All queues.
    pub const ALL: [Self; 3] = [Self::Anyone, Self::StrongOnly, Self::Surplus];

    /// The queue's index in [`Self::ALL`].
    pub const fn index(self) -> usize {
        match self {
            Self::Anyone => 0,
            Self::StrongOnly => 1,
            Self::Surplus => 2,
        }
    }
}

/// The queue and position of `item`; none if it is not in a queue.
///
/// An ended task, or one that no further miner may take, is in no queue. A task past `assignable_until` stays in its
/// queue until it ends; the pull decision skips it.
pub fn open_entry(task: TaskId, item: &Item) -> Option<(OpenQueue, OpenPosition)> {
    let Item::Task(value) = item else { return None };
    if value.state != TaskState::Open {
        return None;
    }
    let position = OpenPosition { created: value.created, task };
    open_queue(value).map(|queue| (queue, position))
}

/// The queue of an open task, which depends on the places left for miners (AS-2); none if no place is left.
pub fn open_queue(task: &Task) -> Option<OpenQueue> {
    let has_place = task.holders.len() < usize::from(task.copies);
    let has_strong = task.holders.iter().any(|holder| holder.strong);
    match (has_place, has_strong) {
        (true, _) if task.is_surplus() => Some(OpenQueue::Surplus),
        (true, _) => Some(OpenQueue::Anyone),
        (false, false) => Some(OpenQueue::StrongOnly),
        (false, true) => None,
    }
}

/// When the periodic sweep must next process `item`; none if never. This is a task's deadline or first-result timer,
/// the time to resend a submission or duel that has no verdict yet, or the closing time of a duel whose results are not
/// all in.
pub fn due_entry(item: &Item) -> Option<UnixMs> {
    match item {
        Item::Task(task) => match task.state {
            TaskState::Open => Some(task.due()),
            TaskState::Success { .. } | TaskState::Failure { .. } | TaskState::Cancelled { .. } => None,
        },
        Item::Submission(submission) => match submission.state {
            SubmissionState::Submitted { resend_at, .. } => Some(resend_at),
            SubmissionState::Accepted(_)
            | SubmissionState::Rejected { .. }
            | SubmissionState::Empty
            | SubmissionState::Failed { .. } => None,
        },
        Item::Duel(duel) => match duel.state {
            DuelState::Open => Some(duel.closes),
            DuelState::Awaiting { resend_at, .. } => Some(resend_at),
            DuelState::Judged { .. } | DuelState::Void { .. } => None,
        },
        Item::Session(_)
        | Item::Record(_)
        | Item::ApiKey(_)
        | Item::Roster(_)
        | Item::History(_)
        | Item::Matchmaker(_)
        | Item::Leaderboard(_)
        | Item::Prompts(_)
        | Item::Borrowed(_)
        | Item::Cluster(_)
        | Item::Request(_)
        | Item::Share(_)
        | Item::Storage(_)
        | Item::Verdicts(_)
        | Item::Thumbnail(_) => None,
    }
}

/// The entry of `item` in the list of judged duels; none unless it is a duel that ended with a verdict.
pub fn judged_entry(key: &Key, item: &Item) -> Option<DuelNonce> {
    let (Key::Duel(nonce), Item::Duel(duel)) = (key, item) else {
        return None;
    };
    matches!(duel.state, DuelState::Judged { .. }).then_some(*nonce)
}

/// The place of `item` in the list of its API key's tasks; none unless it is a task that was asked for with a key.
pub fn owned_entry(key: &Key, item: &Item) -> Option<(KeyHash, OpenPosition)> {
    let (Key::Task(task), Item::Task(value)) = (key, item) else {
        return None;
    };
    let position = OpenPosition { created: value.created, task: *task };
    (!value.owner.is_gateway()).then_some((value.owner, position))
}

impl Task {
    /// Whether the task is served only after the tasks of other API keys. Such a task is assignable until its deadline
    /// and all others for a shorter time, which is how the two are told apart. For a task of a batch, `assignable_until`
    /// is one millisecond after the deadline.
    pub fn is_surplus(&self) -> bool {
        self.assignable_until == self.deadline || self.assignable_until == self.deadline.plus_ms(1)
    }

    /// The latest end of an open task: its deadline, or earlier once it has an accepted result.
    pub fn due(&self) -> UnixMs {
        self.first_result_due.map_or(self.deadline, |due| due.min(self.deadline))
    }
}
