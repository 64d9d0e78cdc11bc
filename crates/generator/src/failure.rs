//! The failures that callers tell apart. After any other, asking again may help.

use std::fmt;

use sn17_wire::synapse::PromptKind;

/// The generator takes no prompts of this kind.
#[derive(Debug, thiserror::Error)]
pub struct OtherKindOnly(pub(crate) PromptKind);

impl fmt::Display for OtherKindOnly {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self.0 {
            PromptKind::Text => {
                "the generator takes pictures only, and this prompt is a text (--picture-server makes a picture of it)"
            }
            PromptKind::Image => "the generator takes texts only, and this prompt is a picture",
        })
    }
}

/// Asking again for the same task would fail in the same way, or pay twice.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct Permanent(pub String);

impl Permanent {
    pub(crate) fn of(error: impl fmt::Display) -> anyhow::Error {
        Self(format!("{error:#}")).into()
    }
}

/// The generator cannot work at the moment, whatever the task: it is busy or loading, or its limit is reached.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct Unavailable(pub(crate) String);

/// The context of a failure that the next task would meet too.
#[derive(Debug, thiserror::Error)]
#[error("the account cannot be used")]
pub(crate) struct AccountTrouble {
    /// Not after status 403, with which some services also refuse a single prompt.
    pub(crate) is_certain: bool,
}

/// The context of an answer that the preset's route or model no longer exists.
#[derive(Debug, thiserror::Error)]
#[error("the preset's route or model is retired")]
pub(crate) struct Retired;

/// The context of a paid request that may have started a job.
#[derive(Debug, thiserror::Error)]
#[error("a paid request has no usable answer")]
pub(crate) struct LostAnswer;

impl LostAnswer {
    pub(crate) fn after(error: &anyhow::Error) -> anyhow::Error {
        Permanent::of(format!("{error:#}; the request may have started a paid job, so it is not sent again"))
            .context(Self)
    }

    pub(crate) fn earlier() -> anyhow::Error {
        Permanent::of("it may have started a paid job for this task, so it is not sent again").context(Self)
    }
}

/// The work was given up, since nobody wants its object.
#[derive(Debug, thiserror::Error)]
#[error("the task is gone, so nothing more is paid for it")]
pub(crate) struct Withdrawn;

/// What an error of [`Generator::make_for`](crate::Generator::make_for) says about the task and the generator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Failure {
    /// Nobody wants the object.
    Withdrawn,
    /// The generator cannot work now. The task has not had its try.
    Unavailable,
    /// The generator has failed or crashed. That may be the task's fault or not.
    Uncertain,
    /// A paid request may have arrived, and must not be sent again.
    LostAnswer,
    /// The generator does not take the task, or asking again would pay again.
    Final,
}

impl Failure {
    pub fn of(error: &anyhow::Error) -> Self {
        let account = error.downcast_ref::<AccountTrouble>();
        let is_unusable = error.is::<Retired>() || account.is_some_and(|account| account.is_certain);
        if error.is::<Withdrawn>() {
            Self::Withdrawn
        } else if error.is::<LostAnswer>() {
            Self::LostAnswer
        } else if error.is::<Unavailable>() || is_unusable {
            Self::Unavailable
        } else if account.is_some() || is_out_of_memory(error) {
            Self::Uncertain
        } else if error.is::<Permanent>() || error.is::<OtherKindOnly>() {
            Self::Final
        } else {
            Self::Uncertain
        }
    }
}

/// ComfyUI and Gradio report it like any fault of a workflow, but it passes when another program frees the graphics card.
fn is_out_of_memory(error: &anyhow::Error) -> bool {
    let words = format!("{error:#}").to_lowercase();
    ["out of memory", "outofmemory", "allocation on device"].iter().any(|sign| words.contains(sign))
}
