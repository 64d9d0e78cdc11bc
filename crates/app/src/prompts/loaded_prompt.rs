//! What an object should show, as checks, scorers and judges get it.

use bytes::Bytes;
use sn17_core::scoring::PromptKind;

/// A prompt with its picture's bytes, where a stored one names a blob.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LoadedPrompt {
    Text(String),
    /// A picture's bytes: PNG, JPEG or WebP.
    Image(Bytes),
}

impl LoadedPrompt {
    /// What kind of prompt it is.
    pub const fn kind(&self) -> PromptKind {
        match self {
            Self::Text(_) => PromptKind::Text,
            Self::Image(_) => PromptKind::Image,
        }
    }
}
