//! Explains from a task's submissions why the task has no result.
//!
//! The task itself records neither the receipt of a result nor an error in scoring.

use crate::state::{Key, Submission, SubmissionState, Task};
use crate::{Hotkey, TaskId, UnixMs};

/// Why a miner or a validator has added no result.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Cause {
    Unscored,
    ScoringFailed,
    RejectedOrEmpty,
    NotSubmitted,
}

/// The submissions that [`explain`] needs.
pub fn submission_keys(id: TaskId, task: &Task) -> Vec<Key> {
    let miners = task.holders.iter().map(|holder| holder.hotkey);
    let validators = task.loans.iter().map(|loan| loan.validator);
    miners.chain(validators).map(|hotkey| Key::Submission(id, hotkey)).collect()
}

/// The reason of a task that no miner took during a slowdown.
pub fn with_slowdown(generic: &str) -> String {
    format!("{generic}; miners are slowed down because scoring is behind")
}

/// Lists the causes as of `ended`, the network's own first. Later submissions and scores do not change the text.
///
/// Returns `None` if the task's own reason is complete: no miner took the task, and scoring is not at fault.
pub fn explain<'a>(
    task: &Task,
    ended: UnixMs,
    submission_of: impl Fn(Hotkey) -> Option<&'a Submission>,
) -> Option<String> {
    let miners =
        task.holders.iter().map(|holder| Cause::of(holder.finished, submission_of(holder.hotkey), ended));
    let validators = task
        .loans
        .iter()
        .map(|loan| Cause::of(loan.finished, submission_of(loan.validator), ended))
        .filter(|cause| matches!(cause, Cause::Unscored | Cause::ScoringFailed));
    let causes: Vec<Cause> = miners.chain(validators).collect();
    let mut clauses = Vec::new();
    for cause in [Cause::Unscored, Cause::ScoringFailed, Cause::RejectedOrEmpty, Cause::NotSubmitted] {
        let count = causes.iter().filter(|other| **other == cause).count();
        if count > 0 {
            clauses.push(cause.describe(count));
        }
    }
    (!clauses.is_empty()).then(|| clauses.join("; "))
}

impl Cause {
    fn of(is_finished: bool, submission: Option<&Submission>, ended: UnixMs) -> Self {
        let Some(submission) = submission else { return Self::NotSubmitted };
        // A verdict before the end would have finished this part of the task.
        if !is_finished {
            return if submission.submitted_at < ended { Self::Unscored } else { Self::NotSubmitted };
        }
        match submission.state {
            SubmissionState::Rejected { .. } | SubmissionState::Empty => Self::RejectedOrEmpty,
            SubmissionState::Failed { .. } => Self::ScoringFailed,
            SubmissionState::Submitted { .. } | SubmissionState::Accepted(_) => Self::Unscored,
        }
    }

    fn describe(self, count: usize) -> String {
        let plural = if count == 1 { "" } else { "s" };
        match self {
            Self::Unscored => format!("scoring did not finish in time for {count} result{plural}"),
            Self::ScoringFailed => format!("scoring failed for {count} result{plural}"),
            // Clients may match on this wording.
            Self::RejectedOrEmpty => format!("{count} miners submitted results but no one is good"),
            Self::NotSubmitted => format!("{count} miner{plural} took the task but did not submit in time"),
        }
    }
}
