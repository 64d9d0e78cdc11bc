//! The public address of a result.

use std::fmt;

use serde::{Deserialize, Serialize};

/// A public result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shared {
    /// Its name in the address.
    pub name: ShareName,
    /// Its index in [`Task::results`](super::Task::results).
    pub result: u8,
}

/// The name of a public result: 80 random bits, as 16 letters and digits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ShareName([u8; 16]);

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
