//! What only some tasks have: a seed, deliveries, a public address, a longer life.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::Task;
use crate::UnixMs;

/// What a client has asked for besides an object, and what has come of it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Extras {
    /// The seed for the miners' generators.
    pub seed: Option<u32>,
    /// Files of the best result that go to the client's own storage.
    pub deliveries: Vec<Delivery>,
    /// The last tries of the webhook, the oldest first.
    pub webhook_tries: Vec<Try>,
    /// How often the client has had deliveries and webhook sent again.
    pub resends: u8,
    /// The result that everybody may see.
    pub shared: Option<Shared>,
    /// What the task takes of its key's storage, if it is kept.
    pub kept: Option<Kept>,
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

/// A public result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shared {
    /// Its name in the address.
    pub name: ShareName,
    /// Its index in [`Task::results`].
    pub result: u8,
}

/// The name of a public result: 80 random bits, as 16 letters and digits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ShareName([u8; 16]);

/// Bytes that are kept until the start of a day.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Kept {
    /// When they are deleted.
    pub until: UnixMs,
    /// How many they are.
    pub bytes: u64,
}

impl Task {
    /// Its extras, which are empty for most tasks.
    pub fn extras(&self) -> &Extras {
        static NONE: Extras = Extras {
            seed: None,
            deliveries: Vec::new(),
            webhook_tries: Vec::new(),
            resends: 0,
            shared: None,
            kept: None,
        };
        self.extras.as_deref().unwrap_or(&NONE)
    }

    pub fn extras_mut(&mut self) -> &mut Extras {
        self.extras.get_or_insert_default()
    }
}

impl Extras {
    /// Whether two requests have asked for the same. A presigned URL has another query each time that it is made.
    pub fn is_same_request(&self, other: &Self) -> bool {
        let is_same =
            |(one, other): (&Delivery, &Delivery)| one.file == other.file && one.place() == other.place();
        self.seed == other.seed
            && self.deliveries.len() == other.deliveries.len()
            && self.deliveries.iter().zip(&other.deliveries).all(is_same)
    }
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

impl ShareName {
    /// Crockford's alphabet, which has no letters that look like digits.
    const LETTERS: &[u8; 32] = b"0123456789abcdefghjkmnpqrstvwxyz";

    /// The name for these unpredictable bits.
    pub fn new(random: u128) -> Self {
        Self(random.to_le_bytes().map(|byte| Self::LETTERS[usize::from(byte % 32)]))
    }

    /// Reads a name.
    pub fn parse(text: &[u8]) -> Option<Self> {
        let letters: [u8; 16] = text.try_into().ok()?;
        letters.iter().all(|letter| Self::LETTERS.contains(letter)).then_some(Self(letters))
    }
}

impl fmt::Display for ShareName {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(str::from_utf8(&self.0).unwrap_or_default())
    }
}
