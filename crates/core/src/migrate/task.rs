//! The task of store formats up to 7, which could not gain a field, and encoded new meanings as special values.
//!
//! | meaning | encoding |
//! | --- | --- |
//! | [`Schedule::Queued`] | `deadline` and `first_result_due` hold the timeout and the last progress, plus two years |
//! | no progress | `first_result_due` equals `deadline` |
//! | [`Priority::Low`] | `assignable_until` equals `deadline` |
//! | [`Priority::Batch`] | `assignable_until` is one millisecond after `deadline` |
//! | [`Retention::Library`] | `kept.until` is one of two instants in the year 9999, one for each [`LibraryAdmission`] |
//! | [`TaskState::Cancelled`] | a failure with a certain reason |
//! | a result without a uid | the uid 65,535 |
//! | a result that a vote has accepted | that uid, and the rating -1 |

use std::cmp::Ordering;

use serde::Deserialize;

use crate::UnixMs;
use crate::state::{
    Clock, Delivery, Holder, Kept, KeyHash, LibraryAdmission, Loan, Origin, Priority, Prompt, Queued,
    Retention, Schedule, Shared, Task, TaskResult, TaskState, Try, Webhook,
};

const TWO_YEARS_MS: u64 = 2 * 365 * 24 * 3600 * 1000;
const ADOPTED_BY_LIBRARY: UnixMs = UnixMs::from_secs(253_402_128_000);
const CREATED_IN_LIBRARY: UnixMs = ADOPTED_BY_LIBRARY.plus_secs(1);
const CANCELLED: &str = "cancelled by its client";
const NO_UID: u16 = u16::MAX;
const ACCEPTED_BY_VOTE: f64 = -1.0;

#[derive(Deserialize)]
pub(super) struct OldTask {
    prompt: Prompt,
    owner: KeyHash,
    origin: Origin,
    created: UnixMs,
    assignable_until: UnixMs,
    deadline: UnixMs,
    copies: u8,
    holders: Vec<Holder>,
    results: Vec<TaskResult>,
    first_result_due: Option<UnixMs>,
    #[serde(default)]
    judging: bool,
    state: TaskState,
    #[serde(default)]
    loans: Vec<Loan>,
    webhook: Option<Webhook>,
    extras: Option<Extras>,
}

#[derive(Default, Deserialize)]
struct Extras {
    seed: Option<u32>,
    deliveries: Vec<Delivery>,
    webhook_tries: Vec<Try>,
    resends: u8,
    shared: Option<Shared>,
    kept: Option<Kept>,
}

impl From<OldTask> for Task {
    fn from(old: OldTask) -> Self {
        let (schedule, priority) = (old.schedule(), old.priority());
        let Extras { seed, deliveries, webhook_tries, resends, shared, kept } =
            old.extras.unwrap_or_default();
        Self {
            prompt: old.prompt,
            owner: old.owner,
            origin: old.origin,
            created: old.created,
            schedule,
            priority,
            retention: kept.map_or(Retention::Expires, retention),
            seed,
            copies: old.copies,
            holders: old.holders,
            loans: old.loans,
            results: old.results.into_iter().map(result).collect(),
            judging: old.judging,
            state: state(old.state),
            webhook: old.webhook,
            webhook_tries,
            deliveries,
            resends,
            shared,
        }
    }
}

impl OldTask {
    fn schedule(&self) -> Schedule {
        let Self { created, assignable_until, deadline, first_result_due, .. } = *self;
        if deadline < created.plus_ms(TWO_YEARS_MS) {
            return Schedule::Clock(Clock {
                first_result_due,
                ..Clock::new(assignable_until.min(deadline), deadline)
            });
        }
        let real = |time: UnixMs| UnixMs(time.0.saturating_sub(TWO_YEARS_MS));
        // A postponed review looks like progress, and has the same effect.
        let last_progress = first_result_due.filter(|due| *due != deadline).map(real);
        Schedule::Queued(Queued { last_progress, ..Queued::until(real(deadline)) })
    }

    fn priority(&self) -> Priority {
        match self.assignable_until.cmp(&self.deadline) {
            Ordering::Equal => Priority::Low,
            Ordering::Greater if self.assignable_until == self.deadline.plus_ms(1) => Priority::Batch,
            Ordering::Less | Ordering::Greater => Priority::Normal,
        }
    }
}

fn retention(kept: Kept) -> Retention {
    if kept.until < ADOPTED_BY_LIBRARY {
        return Retention::Kept(kept);
    }
    let admission = if kept.until == CREATED_IN_LIBRARY {
        LibraryAdmission::AtCreation
    } else {
        LibraryAdmission::Adopted
    };
    Retention::Library { admission, bytes: kept.bytes }
}

fn state(old: TaskState) -> TaskState {
    match old {
        TaskState::Failure { ended, reason } if reason == CANCELLED => TaskState::Cancelled { ended },
        TaskState::Open
        | TaskState::Success { .. }
        | TaskState::Failure { .. }
        | TaskState::Cancelled { .. } => old,
    }
}

fn result(mut result: TaskResult) -> TaskResult {
    if result.uid == Some(NO_UID) {
        result.uid = None;
        if result.rating.total_cmp(&ACCEPTED_BY_VOTE).is_eq() {
            (result.is_accepted_by_vote, result.rating) = (true, 0.0);
        }
    }
    result
}
