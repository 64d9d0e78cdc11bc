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
