//! Attaches to an adapter's error what is known about its cause. `sn17_teams::decisions::failure` decides what follows.

use std::fmt;
use std::time::Duration;

use reqwest::StatusCode;
use sn17_teams::decisions::failure::{Failure, classify_status};
use sn17_teams::model::category::Category;
use sn17_wire::synapse::PromptKind;

/// The generator takes no prompts of this kind.
#[derive(Debug, thiserror::Error)]
pub struct OtherKindOnly(pub(crate) PromptKind);

impl fmt::Display for OtherKindOnly {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self.0 {
            PromptKind::Text => {
                "the generator takes images only, and this prompt is text (--image-server turns text into an image)"
            }
            PromptKind::Image => "the generator takes text only, and this prompt is an image",
        })
    }
}

/// No connection was made, so the service has not seen the request.
#[derive(Debug, thiserror::Error)]
#[error("{0} cannot be reached; start it, or correct its URL")]
pub(crate) struct Unreachable(pub(crate) String);

/// Not a failure: the service is working on the job, and a [stepwise](crate::Order::is_stepwise) attempt does not wait.
#[derive(Debug, thiserror::Error)]
#[error("the job is still running")]
pub struct StillRunning {
    /// The time since the job was paid for.
    pub age: Duration,
    /// Whether the job has ended, and its file is being [downloaded](crate::Order::downloads_in_background).
    pub is_downloading: bool,
}

/// A classified error of a generator.
#[derive(Debug, Default, thiserror::Error)]
#[error("{message}")]
pub struct Diagnosis {
    message: String,
    pub failure: Failure,
    pub category: Category,
    /// Whether an immediate retry would fail in the same way, or pay twice. A miner in a competition then skips the task.
    pub is_permanent: bool,
    /// The status of the response that has failed.
    pub(crate) status: Option<StatusCode>,
}

impl Diagnosis {
    /// Classifies any error of a generator. An error that no adapter has classified is [`Failure::Uncertain`].
    pub fn of(error: &anyhow::Error) -> Self {
        let message = format!("{error:#}");
        if error.is::<OtherKindOnly>() {
            return Self::new(message).with(Failure::InvalidTask).permanent();
        }
        if let Some(known) = error.downcast_ref::<Self>() {
            return Self { message, ..*known };
        }
        let category = match error.downcast_ref::<reqwest::Error>() {
            Some(error) if error.is_connect() => Category::Unreachable,
            Some(error) if error.is_timeout() => Category::Timeout,
            Some(_) | None => Category::GeneratorError,
        };
        Self::new(message).in_category(category)
    }

    /// Whether an open job is worth another try within seconds.
    pub const fn may_pass(&self) -> bool {
        matches!(self.failure, Failure::Uncertain | Failure::Rejected | Failure::Unavailable)
    }

    /// Whether the service asks for fewer jobs or requests. Some services also report an empty account with status 429.
    pub fn is_throttled(&self) -> bool {
        // Services reject too many jobs with this status, as well as too many requests.
        self.status == Some(StatusCode::TOO_MANY_REQUESTS) && self.category == Category::Busy
    }

    pub(crate) fn new(message: impl fmt::Display) -> Self {
        Self { message: format!("{message:#}"), ..Self::default() }
    }

    pub(crate) fn of_status(status: StatusCode, message: String) -> Self {
        let (failure, category) = classify_status(status.as_u16());
        Self { message, failure, category, is_permanent: false, status: Some(status) }
    }

    pub(crate) fn reworded(self, message: String) -> Self {
        Self { message, ..self }
    }

    pub(crate) fn with(self, failure: Failure) -> Self {
        Self { failure, ..self }
    }

    pub(crate) fn in_category(self, category: Category) -> Self {
        Self { category, ..self }
    }

    pub(crate) fn permanent(self) -> Self {
        Self { is_permanent: true, ..self }
    }
}

pub(crate) fn is_permanent(error: &anyhow::Error) -> bool {
    Diagnosis::of(error).is_permanent
}

pub(crate) fn permanent(error: impl fmt::Display) -> anyhow::Error {
    Diagnosis::new(error).permanent().into()
}

/// The task is known to be the cause, so no retry follows.
pub fn invalid_task(error: impl fmt::Display) -> anyhow::Error {
    Diagnosis::new(error).with(Failure::InvalidTask).permanent().into()
}

/// The generator has not been asked, so neither the generator nor the task is blamed.
pub fn not_started(category: Category, message: String) -> anyhow::Error {
    Diagnosis::new(message).with(Failure::NotStarted).in_category(category).permanent().into()
}

pub(crate) fn withdrawn() -> anyhow::Error {
    Diagnosis::new("the task is gone, so nothing more is paid for it")
        .with(Failure::Withdrawn)
        .permanent()
        .into()
}

pub(crate) fn lost_response(cause: impl fmt::Display) -> anyhow::Error {
    let message = format!(
        "a paid request has no usable response: {cause:#}; the request may have started a paid job, so it is not sent again"
    );
    Diagnosis::new(message).with(Failure::LostResponse).permanent().into()
}

pub(crate) fn earlier_lost_response() -> anyhow::Error {
    lost_response("an earlier attempt was interrupted")
}

pub(crate) fn job_gone(cause: impl fmt::Display) -> anyhow::Error {
    let message = format!("the service no longer has the paid job: {cause:#}");
    Diagnosis::new(message).with(Failure::JobGone).permanent().into()
}

pub(crate) fn unusable_file(message: String) -> anyhow::Error {
    Diagnosis::new(message)
        .with(Failure::UnusableFile)
        .in_category(Category::UnusableOutput)
        .permanent()
        .into()
}
