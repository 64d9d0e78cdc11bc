//! The ids of batches and assets, and the fingerprints of rows. All three are stored, so their derivation must never change.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use sn17_core::impl_string_conversions;

/// Never 0, which an [`AssetId`] uses for an asset outside any batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct BatchId(u64);

/// The text form begins with the batch's id, so the records of a batch's assets are adjacent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct AssetId {
    pub batch: Option<BatchId>,
    pub key: u64,
}

/// Identifies the object that a row requests, regardless of the row's name.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Fingerprint {
    /// The hash of the prompt or the image.
    pub content: String,
    /// The hash of the row's own seed, generators and options. Empty if the row has none.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub settings: String,
}

#[derive(Clone, Copy, Debug, thiserror::Error)]
#[error("this is not the id of a batch or an asset")]
pub struct InvalidId;

fn hash(parts: &[&[u8]]) -> [u8; 32] {
    let mut hasher = blake3::Hasher::new();
    for part in parts {
        hasher.update(&(part.len() as u64).to_le_bytes()).update(part);
    }
    hasher.finalize().into()
}

pub fn short_hash(parts: &[&[u8]]) -> u64 {
    hash(parts).first_chunk().copied().map_or(0, u64::from_be_bytes)
}

/// 128 bits as hexadecimal digits.
pub fn hex_hash(parts: &[&[u8]]) -> String {
    format!("{:032x}", hash(parts).first_chunk().copied().map_or(0, u128::from_be_bytes))
}

impl Fingerprint {
    pub fn content_of_prompt(prompt: &str) -> String {
        let words: Vec<&str> = prompt.split_whitespace().collect();
        hex_hash(&[b"prompt", words.join(" ").as_bytes()])
    }

    /// `identity` is the image's SHA-256 hash in lower-case hexadecimal digits, or its URL.
    pub fn content_of_image(identity: &str) -> String {
        hex_hash(&[b"image", identity.as_bytes()])
    }
}

impl BatchId {
    /// The id to try if this id is taken.
    #[must_use]
    pub fn successor(self) -> Self {
        Self::new(short_hash(&[self.to_string().as_bytes()]))
    }

    pub fn new(bits: u64) -> Self {
        Self(bits.max(1))
    }
}

fn parse_bits(text: &str) -> Result<u64, InvalidId> {
    let is_canonical = text.len() == 16 && text.bytes().all(|digit| digit.is_ascii_hexdigit());
    u64::from_str_radix(text, 16).ok().filter(|_| is_canonical).ok_or(InvalidId)
}

impl fmt::Display for BatchId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{:016x}", self.0)
    }
}

impl FromStr for BatchId {
    type Err = InvalidId;

    fn from_str(text: &str) -> Result<Self, InvalidId> {
        Some(parse_bits(text)?).filter(|bits| *bits != 0).map(Self).ok_or(InvalidId)
    }
}

impl fmt::Display for AssetId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{:016x}-{:016x}", self.batch.map_or(0, |batch| batch.0), self.key)
    }
}

impl FromStr for AssetId {
    type Err = InvalidId;

    fn from_str(text: &str) -> Result<Self, InvalidId> {
        let (batch, key) = text.split_once('-').ok_or(InvalidId)?;
        let batch = Some(parse_bits(batch)?).filter(|bits| *bits != 0).map(BatchId);
        Ok(Self { batch, key: parse_bits(key)? })
    }
}

impl_string_conversions!(BatchId);
impl_string_conversions!(AssetId);
