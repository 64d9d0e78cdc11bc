//! Indexes derived from items: the queues of open tasks, the calendar of due items, and the lists of judged duels and of each
//! API key's tasks.

use serde::{Deserialize, Serialize};

use crate::state::{DuelNonce, DuelState, Item, Key, KeyHash, Schedule, SubmissionState, Task, TaskState};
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
            TaskState::Open => Some(match task.schedule {
                Schedule::Clock(clock) => clock.due(),
                Schedule::Queued(queued) => queued_due_entry(
                    queued.reviewed_from().map_or(queued.timeout, |from| from.min(queued.timeout)),
                ),
            }),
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

/// Where the calendar lists a queued task that needs a review from `time` on: two years later, which is beyond any deadline that a
/// policy allows. A competition's sweep therefore never reads queued tasks, and an on-demand network's sweep asks equally far ahead.
pub const fn queued_due_entry(time: UnixMs) -> UnixMs {
    time.plus_secs(2 * 365 * 24 * 3600)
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
