//! The failure classifier of all generator adapters, and what an on-demand miner does after each kind of failure.
//!
//! Nothing here depends on the wording of an error. An unknown failure ends neither a task nor a paid job.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use sn17_core::task::derived_seed;
use sn17_core::{Hotkey, TaskId};

use crate::model::category::Category;

/// How often the miner requests a finished job's file that is missing or may have been damaged in transit.
pub const BAD_DOWNLOADS_MAX: u32 = 30;
/// No generated object or image is a text as short as this.
const ERROR_TEXT_BYTES_MAX: usize = 1024;

/// fal returns a failed job's error in place of its result. The job counts as failed after this many such responses, because
/// a brief failure of the service looks the same, and must not buy a finished job again.
const RESULT_ERRORS_MAX: u32 = 4;
/// An outage can look like a failed or missing job, so such responses must persist for this long as well. `make` waits two
/// minutes for a parked job, and so still sees what follows.
pub const SHORT_OUTAGE: Duration = Duration::from_secs(90);
/// A 5xx status must persist for this long if nothing shows that the service works for other jobs.
pub const LONG_OUTAGE: Duration = Duration::from_secs(300);
/// The services that the presets describe keep a result for at least this long.
const KEPT_AT_LEAST: Duration = Duration::from_secs(3600);

/// Responses of one kind to the requests for one job, with no other response in between.
#[derive(Clone, Copy, Debug)]
pub struct Repeated {
    pub count: u32,
    pub lasted: Duration,
}

/// Whether an ended job has failed, after the request for its result has returned these errors. `works_for_others` says that
/// the service has delivered a job that was bought after the first error.
pub fn is_result_error_final(errors: Repeated, is_server_error: bool, works_for_others: bool) -> bool {
    let outage = if works_for_others { SHORT_OUTAGE } else { LONG_OUTAGE };
    let may_be_outage = is_server_error && errors.lasted < outage;
    errors.count >= RESULT_ERRORS_MAX && !may_be_outage
}

/// A sign that a service no longer has a paid job or its file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Absence {
    /// The response says so, in words that the preset declares.
    Stated,
    /// The service responds with a status that the preset declares.
    DeclaredStatus,
    /// The job's URL is not found, but the response may come from a proxy.
    NotFound,
    /// The ended job names no file, or the file's URL is not found or has expired.
    FileNotFound,
}

/// Whether a job that was paid for `age` ago is gone for good.
pub fn is_job_gone(absence: Absence, responses: Repeated, age: Duration) -> bool {
    let has_persisted = responses.count >= RESULT_ERRORS_MAX && responses.lasted >= SHORT_OUTAGE;
    match absence {
        Absence::Stated => true,
        Absence::DeclaredStatus => has_persisted,
        Absence::NotFound | Absence::FileNotFound => has_persisted && age >= KEPT_AT_LEAST,
    }
}

/// The seed of a task as a miner gets it, unless the network has derived that seed. A retry gets another derived seed, but asks
/// for the same object.
pub fn chosen_seed(seed: Option<u32>, task: TaskId, miner: &Hotkey) -> Option<u32> {
    seed.filter(|seed| *seed != derived_seed(task, miner))
}

/// What a failed attempt says about the task and the generator.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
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
    /// A free generator has done its work, but the file cannot be used.
    BadOutput,
    /// The task is known to be the cause: its kind is unsupported, or the preset lists the refusal.
    InvalidTask,
    /// A paid request may have started a job, but its response is lost.
    LostResponse,
    /// The service reports that a paid job has failed.
    JobFailed {
        /// The number of failed jobs for this task, including this job.
        count: u32,
    },
    /// The service no longer has a paid job or its file.
    JobGone,
    /// A paid job has delivered a file that cannot be used.
    UnusableFile,
}

impl Failure {
    /// Whether a service may have charged for the attempt, although it has delivered nothing usable.
    pub const fn has_cost_money(self) -> bool {
        matches!(self, Self::JobFailed { .. } | Self::JobGone | Self::LostResponse | Self::UnusableFile)
    }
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
        Failure::InvalidTask | Failure::LostResponse | Failure::JobGone | Failure::UnusableFile => {
            Reaction::GiveUp
        }
        Failure::NotStarted
        | Failure::Unavailable
        | Failure::Uncertain
        | Failure::Rejected
        | Failure::BadOutput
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
    status.ends_with("failed") || PREFIXES.iter().any(|prefix| status.starts_with(prefix))
}

/// How often a paid file that cannot be parsed is downloaded before it counts as unusable.
pub fn downloads_max(file: &[u8]) -> u32 {
    // A file host may send an error page with status 200 for hours.
    if is_error_page(file) {
        return u32::MAX;
    }
    if is_complete_container(file) { 3 } else { BAD_DOWNLOADS_MAX }
}

/// Whether a download is empty, a short text or an HTML page, and so certainly not the generator's file.
pub fn is_error_page(file: &[u8]) -> bool {
    let text = file.strip_prefix(b"\xef\xbb\xbf").unwrap_or(file).trim_ascii_start();
    let starts_with = |tag: &[u8]| text.get(..tag.len()).is_some_and(|start| start.eq_ignore_ascii_case(tag));
    let is_printable = |byte: &u8| !byte.is_ascii_control() || byte.is_ascii_whitespace();
    let is_short_text = text.len() <= ERROR_TEXT_BYTES_MAX && text.iter().all(is_printable);
    is_short_text || starts_with(b"<!doctype html") || starts_with(b"<html")
}

/// Whether a GLB or a ZIP archive shows by its own framing that it was not truncated.
fn is_complete_container(file: &[u8]) -> bool {
    const ZIP_END_RECORD_BYTES: usize = 22;
    if file.starts_with(b"glTF") {
        return u32::try_from(file.len())
            .is_ok_and(|length| file.get(8..12) == Some(&length.to_le_bytes()[..]));
    }
    file[file.len().saturating_sub(ZIP_END_RECORD_BYTES)..].starts_with(b"PK\x05\x06")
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
    fn the_weaker_the_sign_the_longer_a_missing_job_is_awaited() {
        let signs = [Absence::Stated, Absence::DeclaredStatus, Absence::NotFound, Absence::FileNotFound];
        let gone = |count, secs, age_secs| {
            let responses = Repeated { count, lasted: Duration::from_secs(secs) };
            signs
                .into_iter()
                .filter(|sign| is_job_gone(*sign, responses, Duration::from_secs(age_secs)))
                .count()
        };
        assert_eq!([gone(1, 0, 0), gone(3, 9000, 9000), gone(99, 89, 9000)], [1, 1, 1]);
        assert_eq!([gone(4, 90, 3599), gone(4, 90, 3600)], [2, 4]);
    }

    #[test]
    fn server_errors_fail_a_job_sooner_if_the_service_works_for_other_jobs() {
        let is_final = |secs, works_for_others| {
            is_result_error_final(
                Repeated { count: 4, lasted: Duration::from_secs(secs) },
                true,
                works_for_others,
            )
        };
        assert_eq!([is_final(89, true), is_final(90, true)], [false, true]);
        assert_eq!([is_final(299, false), is_final(300, false)], [false, true]);
    }

    #[test]
    fn an_unknown_status_is_not_a_failure() {
        assert!(
            ["FAILED", "JOB_FAILED", "canceled", "Cancelled", "banned"].into_iter().all(is_failed_status)
        );
        assert!(!["unknown", "RETRYING", ""].into_iter().any(is_failed_status));
    }

    #[test]
    fn an_error_page_is_downloaded_more_often_than_a_damaged_file() {
        let glb = b"glTF\x02\0\0\0\x0d\0\0\0?";
        assert_eq!([glb, &glb[..12], b"\n<HTML>\xff", b""].map(downloads_max), [3, 30, u32::MAX, u32::MAX]);
        assert!(is_error_page(br#"{"error": "temporarily unavailable"}"#));
        assert!(!is_error_page("v 0 0 0\n".repeat(200).as_bytes()));
    }
}
