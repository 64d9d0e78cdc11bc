//! One prompt of a bench, and the hash by which reports know it.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use sn17_app::LoadedPrompt;
use sn17_wire::synapse::{PromptKind, ProtocolTask};

#[derive(Debug)]
pub(super) struct Prompt {
    /// The same for the same prompt in every report.
    pub(super) key: String,
    /// The text, or the picture's name.
    pub(super) label: String,
    pub(super) content: LoadedPrompt,
}

impl Prompt {
    pub(crate) fn text(text: String) -> Self {
        Self { key: short_hash(text.as_bytes()), label: text.clone(), content: LoadedPrompt::Text(text) }
    }

    pub(crate) fn picture(label: String, bytes: Vec<u8>) -> Self {
        Self { key: short_hash(&bytes), label, content: LoadedPrompt::Image(bytes.into()) }
    }

    pub(super) const fn kind(&self) -> PromptKind {
        match self.content {
            LoadedPrompt::Text(_) => PromptKind::Text,
            LoadedPrompt::Image(_) => PromptKind::Image,
        }
    }

    pub(super) fn task(&self, seed: u32) -> ProtocolTask {
        let (kind, prompt) = match &self.content {
            LoadedPrompt::Text(text) => (PromptKind::Text, text.clone()),
            LoadedPrompt::Image(bytes) => (PromptKind::Image, BASE64_STANDARD.encode(bytes)),
        };
        ProtocolTask { kind, id: self.key.clone(), prompt, seed: Some(seed) }
    }
}

pub(super) fn short_hash(bytes: &[u8]) -> String {
    hex::encode(&sn17_app::sha256(bytes)[..8])
}
