//! Converts between the model and the storage format. No other code outside `sn17-core` knows these encodings.
//!
//! | model | in the frozen [`Task`] |
//! | --- | --- |
//! | [`Schedule::Queued`] | `deadline` and `first_result_due` hold the timeout and the last progress, plus two years |
//! | [`Priority::Low`] | `assignable_until` equals `deadline` |
//! | [`Priority::Batch`] | `assignable_until` is one millisecond after `deadline` |
//! | [`Retention::Library`] | `kept.until` is one of two instants in the year 9999, one for each [`LibraryAdmission`] |
//! | [`TaskMetadata`] | nothing: it is the record [`keys::metadata`] |
//!
//! A last progress in the very millisecond of the timeout is stored one millisecond earlier. Everything else round-trips.

#[cfg(test)]
mod tests;

use crate::policy::Policy;
use crate::state::{Extras, Kept, Task};
use crate::task::metadata::TaskMetadata;
use crate::task::model::{LibraryAdmission, Notifications, Priority, Retention, Schedule, TaskModel, Work};
use crate::task::source_mesh::Expiry;
use crate::task::times::{QueueTimes, calendar_horizon};
use crate::{TaskId, UnixMs};

pub fn decode(id: TaskId, item: Task, metadata: TaskMetadata) -> TaskModel {
    let schedule = Schedule::of(&item);
    let priority = Priority::of(&item);
    let retention = Retention::of(&item);
    let extras = item.extras.map(|extras| *extras).unwrap_or_default();
    TaskModel {
        id,
        prompt: item.prompt,
        owner: item.owner,
        origin: item.origin,
        created: item.created,
        state: item.state,
        schedule,
        priority,
        retention,
        seed: extras.seed,
        work: Work {
            copies: item.copies,
            holders: item.holders,
            loans: item.loans,
            results: item.results,
            is_judging: item.judging,
        },
        notifications: Notifications {
            webhook: item.webhook,
            webhook_attempts: extras.webhook_tries,
            deliveries: extras.deliveries,
            resends: extras.resends,
        },
        shared: extras.shared,
        metadata,
    }
}

/// The task's item. The metadata is stored separately.
pub fn encode(task: TaskModel) -> Task {
    let extras = Extras {
        seed: task.seed,
        deliveries: task.notifications.deliveries,
        webhook_tries: task.notifications.webhook_attempts,
        resends: task.notifications.resends,
        shared: task.shared,
        kept: encode_retention(task.retention),
    };
    let mut item = Task {
        prompt: task.prompt,
        owner: task.owner,
        origin: task.origin,
        created: task.created,
        assignable_until: task.created,
        deadline: task.created,
        first_result_due: None,
        copies: task.work.copies,
        holders: task.work.holders,
        results: task.work.results,
        judging: task.work.is_judging,
        loans: task.work.loans,
        state: task.state,
        webhook: task.notifications.webhook,
        extras: (extras != Extras::default()).then(|| Box::new(extras)),
    };
    encode_times(&mut item, task.schedule, task.priority);
    item
}

fn encode_times(item: &mut Task, schedule: Schedule, priority: Priority) {
    match schedule {
        Schedule::Deadline { assignable_until, deadline, first_result_due } => {
            item.assignable_until = assignable_until;
            item.deadline = deadline;
            item.first_result_due = first_result_due;
        }
        Schedule::Queued { timeout, last_progress } => {
            item.set_queue_times(QueueTimes { waits_until: timeout, progress: last_progress });
        }
    }
    match priority {
        Priority::Low => item.assignable_until = item.deadline,
        Priority::Batch => item.assignable_until = item.deadline.plus_ms(1),
        Priority::Normal if item.is_surplus() => {
            item.assignable_until = UnixMs(item.deadline.0.saturating_sub(1));
        }
        Priority::Normal => {}
    }
}

const fn encode_retention(retention: Retention) -> Option<Kept> {
    match retention {
        Retention::Expires => None,
        Retention::Kept { until, bytes } => Some(Kept { until, bytes }),
        Retention::Library { admission: LibraryAdmission::AtCreation, bytes } => {
            Some(Kept { bytes, ..Kept::NEW_IN_LIBRARY })
        }
        Retention::Library { admission: LibraryAdmission::Adopted, bytes } => {
            Some(Kept { bytes, ..Kept::ADOPTED_BY_LIBRARY })
        }
    }
}

impl Schedule {
    pub fn of(item: &Task) -> Self {
        match item.queue_times() {
            Some(times) => Self::Queued { timeout: times.waits_until, last_progress: times.progress },
            None => Self::Deadline {
                assignable_until: item.assignable_until,
                deadline: item.deadline,
                first_result_due: item.first_result_due,
            },
        }
    }
}

impl Priority {
    pub fn of(item: &Task) -> Self {
        match (item.is_surplus(), item.assignable_until > item.deadline) {
            (false, _) => Self::Normal,
            (true, false) => Self::Low,
            (true, true) => Self::Batch,
        }
    }
}

impl Retention {
    pub fn of(item: &Task) -> Self {
        let Some(Kept { until, bytes }) = item.extras().kept else { return Self::Expires };
        if !item.is_in_library() {
            return Self::Kept { until, bytes };
        }
        let admission = if until == Kept::NEW_IN_LIBRARY.until {
            LibraryAdmission::AtCreation
        } else {
            LibraryAdmission::Adopted
        };
        Self::Library { admission, bytes }
    }
}

/// The time to pass to the ledger's index of due items, to also list the queued tasks that have made progress or timed out.
pub const fn queued_due_time(now: UnixMs) -> UnixMs {
    calendar_horizon(now)
}

/// Whether a task can have a name and tags. A task in the library keeps both if the network becomes a competition.
pub fn has_labels(item: &Task, policy: &Policy) -> bool {
    policy.has_entries() || item.is_in_library()
}

/// False if the task certainly has no metadata record, which saves a read in a competition.
pub fn may_have_metadata(item: &Task, policy: &Policy) -> bool {
    has_labels(item, policy) || item.results.len() > 1
}

const NEVER: UnixMs = UnixMs(u64::MAX);

impl From<UnixMs> for Expiry {
    fn from(time: UnixMs) -> Self {
        if time == NEVER { Self::Never } else { Self::At(time) }
    }
}

impl From<Expiry> for UnixMs {
    fn from(expiry: Expiry) -> Self {
        expiry.time().unwrap_or(NEVER)
    }
}
