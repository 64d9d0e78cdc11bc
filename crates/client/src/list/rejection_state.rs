//! How far a run has come with the rejected results of a row.

use tokio::time::Instant;

use crate::rejected;

const ADVICE: &str = "run the command again with --refused to save the rejected result";
const ADVICE_AFTER_SAVING: &str = "--refused accepts it";

/// What this run knows about the rejected results of a row's failed task.
#[derive(Debug)]
pub(super) struct Rejection {
    pub(super) task: String,
    pub(super) progress: Progress,
}

#[derive(Debug)]
pub(super) enum Progress {
    /// The task or its source mesh is yet to be read, at this time.
    Pending(Instant),
    /// The task has no rejected result.
    Absent,
    /// The result is no valid object.
    Invalid,
    /// The name of the file.
    Saved(String),
    /// The remark that says why.
    Unsaved(String),
}

impl Rejection {
    pub(super) fn pending(task: &str) -> Self {
        Self { task: task.to_owned(), progress: Progress::Pending(Instant::now()) }
    }

    /// What the row's note adds to the reason for the failure.
    pub(super) fn remark(&self) -> Option<String> {
        match &self.progress {
            Progress::Pending(_) | Progress::Absent => None,
            Progress::Invalid => Some(ADVICE.to_owned()),
            Progress::Saved(file) => Some(format!("{}; {ADVICE_AFTER_SAVING}", rejected::saved_remark(file))),
            Progress::Unsaved(remark) => Some(format!("{remark}; {ADVICE}")),
        }
    }
}
