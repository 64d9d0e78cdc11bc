//! The failure classifier of all generator adapters, and what an on-demand miner does after each kind of failure.
//!
//! Nothing here depends on the wording of an error. An unknown failure ends neither a task nor a paid job.

use crate::category::Category;

/// What a failed attempt says about the task and the generator.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Failure {
    /// Nobody wants the object any more.
    Withdrawn,
    /// The miner cannot start the attempt, for example because of its daily limit.
    NotStarted,
    /// The generator says that it cannot work at the moment.
    Unavailable,
    /// The generator has failed, crashed or hung. The task may or may not be the cause.
    #[default]
    Uncertain,
    /// The generator has rejected the request. Some services also report an empty account this way.
    Rejected,
    /// The task is known to be the cause: its kind is unsupported, or the preset lists the refusal.
    InvalidTask,
    /// A paid request may have started a job, but its response is lost.
    LostResponse,
    /// The service reports that a paid job has failed.
    JobFailed {
        /// The number of failed jobs for this task, including this job.
        count: u32,
    },
    /// A paid job has delivered a file that cannot be used.
    UnusableFile,
}

/// What the miner does with the task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reaction {
    /// Stop working on the task.
    Drop,
    /// Keep the paid job, work on other tasks, and retry later.
    Park,
    /// Return the task to the queue. The network decides whether the task or the generator is to blame.
    Requeue,
    /// Submit an empty result with the error.
    GiveUp,
}

/// Not every service refunds a failed job, so this limits what one task can cost.
pub const FAILED_JOBS_MAX: u32 = 3;

/// Classifies an unsuccessful HTTP status.
pub const fn classify_status(status: u16) -> (Failure, Category) {
    match status {
        401 => (Failure::Unavailable, Category::AccessDenied),
        402 => (Failure::Unavailable, Category::OutOfCredit),
        // Content filters and firewalls also use 403 for a single prompt.
        403 => (Failure::Uncertain, Category::AccessDenied),
        409 | 429 | 503 => (Failure::Unavailable, Category::Busy),
        400 | 413 | 415 | 422 => (Failure::Rejected, Category::GeneratorError),
        408 | 504 => (Failure::Uncertain, Category::Timeout),
        502 => (Failure::Uncertain, Category::Unreachable),
        _ => (Failure::Uncertain, Category::GeneratorError),
    }
}

/// `has_paid_job` says whether a service still owes the miner something for this task.
pub const fn react(failure: Failure, has_paid_job: bool) -> Reaction {
    match failure {
        Failure::Withdrawn => Reaction::Drop,
        Failure::InvalidTask | Failure::LostResponse | Failure::UnusableFile => Reaction::GiveUp,
        Failure::JobFailed { count } if count >= FAILED_JOBS_MAX => Reaction::GiveUp,
        Failure::NotStarted
        | Failure::Unavailable
        | Failure::Uncertain
        | Failure::Rejected
        | Failure::JobFailed { .. } => {
            if has_paid_job {
                Reaction::Park
            } else {
                Reaction::Requeue
            }
        }
    }
}

/// Whether a job's status says that the job has failed. A job with an unknown status may still succeed.
pub fn is_failed_status(status: &str) -> bool {
    const PREFIXES: [&str; 9] =
        ["fail", "error", "cancel", "abort", "expired", "banned", "rejected", "timeout", "timed_out"];
    let status = status.to_ascii_lowercase();
    PREFIXES.iter().any(|prefix| status.starts_with(prefix))
}

/// How often a paid file that cannot be parsed is downloaded before it counts as unusable.
pub fn downloads_max(file: &[u8]) -> u32 {
    const ERROR_PAGE_BYTES_MAX: usize = 64 << 10;
    if file.is_empty() {
        return u32::MAX;
    }
    // A short text is probably an error page that was sent with status 200.
    let is_short_text = file.len() <= ERROR_PAGE_BYTES_MAX
        && str::from_utf8(file).is_ok_and(|text| text.chars().all(|c| !c.is_control() || c.is_whitespace()));
    if is_short_text { 30 } else { 3 }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_http_status_ends_a_task_or_a_paid_job() {
        for status in 300..600 {
            let (failure, _) = classify_status(status);
            assert_eq!([react(failure, false), react(failure, true)], [Reaction::Requeue, Reaction::Park]);
        }
    }

    #[test]
    fn a_task_costs_at_most_three_failed_jobs() {
        assert_eq!(react(Failure::JobFailed { count: 2 }, false), Reaction::Requeue);
        assert_eq!(react(Failure::JobFailed { count: 3 }, true), Reaction::GiveUp);
    }

    #[test]
    fn an_unknown_status_is_not_a_failure() {
        assert!(["FAILED", "canceled", "Cancelled", "banned"].into_iter().all(is_failed_status));
        assert!(!["unknown", "RETRYING", ""].into_iter().any(is_failed_status));
    }

    #[test]
    fn an_error_page_is_downloaded_more_often_than_a_damaged_file() {
        assert_eq!([&b"glTF\x02"[..], b"<html>\n", b""].map(downloads_max), [3, 30, u32::MAX]);
    }
}
