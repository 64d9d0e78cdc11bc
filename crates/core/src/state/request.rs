//! What a client asks for.

use serde::{Deserialize, Serialize};

/// A prompt: text, or a picture kept in the blob store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Prompt {
    /// A text prompt.
    Text(String),
    /// A PNG, JPEG or WebP picture.
    Image {
        /// The blob that holds the picture.
        blob: String,
        /// SHA-256 of those bytes.
        #[serde(with = "crate::text::bytes32")]
        sha256: [u8; 32],
    },
}

/// The program a client used, as stated in its `x-client-origin` header.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Origin {
    /// Direct use of the API, or no such header.
    #[default]
    Api,
    /// The Blender add-on.
    Blender,
    /// The Unity plug-in.
    Unity,
    /// The Discord bot.
    Discord,
    /// The web page, `gen.404.xyz`.
    Web,
}

/// Miners get the tasks in this order (TK-2).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Priority {
    #[default]
    Normal,
    /// The API key exceeded `turn_tasks`, so the tasks of other keys come first.
    Low,
    /// The task is a row of a batch. The task also waits longer for further results.
    Batch,
}
