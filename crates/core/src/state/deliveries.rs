//! What a client's servers get when its task has ended.

use serde::{Deserialize, Serialize};

use crate::UnixMs;

/// A client's server that is told of a task's end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Webhook {
    /// Its URL.
    pub url: String,
    /// What the message is signed with. It is kept here, so that whoever sends the message needs no secret of its own.
    pub secret: String,
}

/// A file that is uploaded when the task has succeeded.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Delivery {
    /// Its name in the API, such as `splat.glb`.
    pub file: String,
    /// A presigned URL that takes a `PUT`.
    pub url: String,
    /// The last try.
    pub tried: Option<Try>,
    /// Whether it has arrived or was given up.
    pub is_over: bool,
}

/// One request to a client's server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Try {
    /// When it ended.
    pub at: UnixMs,
    /// The HTTP status of the answer, or why there was none.
    pub answer: Result<u16, String>,
}

impl Delivery {
    /// One that has not been tried.
    pub const fn new(file: String, url: String) -> Self {
        Self { file, url, tried: None, is_over: false }
    }

    /// The URL without its signature.
    pub fn place(&self) -> &str {
        self.url.split(['?', '#']).next().unwrap_or_default()
    }

    /// Whether the file is there.
    pub fn has_arrived(&self) -> bool {
        self.tried.as_ref().is_some_and(|tried| matches!(tried.answer, Ok(200..300)))
    }
}
