//! The fields of an asset that a list can set, and short hashes of their values.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use sn17_core::impl_string_conversions;

use crate::model::id::short_hash;

/// A field of an asset.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = AssetField))]
#[serde(rename_all = "snake_case")]
pub enum Field {
    Name,
    /// The text prompt or the image.
    Prompt,
    Seed,
    Generators,
    Options,
    Tags,
    Triangles,
    /// The size or the height, which exclude each other.
    Size,
    Origin,
}

/// Enough of a hash to tell the few values of one field apart.
pub type Digest = u32;

/// A digest for some fields. Its text has nine characters for each field.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct Digests(pub BTreeMap<Field, Digest>);

#[derive(Clone, Copy, Debug, thiserror::Error)]
#[error("this is not a value from a plan: send the plan's value unchanged")]
pub struct NotFromPlan;

/// Clients store these letters in their receipts, so a field's letter must never change.
const LETTERS: [(Field, char); 9] = [
    (Field::Name, 'N'),
    (Field::Prompt, 'P'),
    (Field::Seed, 'S'),
    (Field::Generators, 'G'),
    (Field::Options, 'O'),
    (Field::Tags, 'T'),
    (Field::Triangles, 'R'),
    (Field::Size, 'Z'),
    (Field::Origin, 'V'),
];
const DIGEST_DIGITS: usize = 8;

pub(crate) fn digest(value: impl AsRef<[u8]>) -> Digest {
    (short_hash(&[value.as_ref()]) >> 32) as Digest
}

impl Field {
    pub(crate) const GENERATOR_SETTINGS: [Self; 3] = [Self::Seed, Self::Generators, Self::Options];
    pub(crate) const MESH: [Self; 3] = [Self::Triangles, Self::Size, Self::Origin];

    pub fn all() -> impl Iterator<Item = Self> {
        LETTERS.into_iter().map(|(field, _)| field)
    }

    /// Whether the field determines which object is generated.
    pub(crate) fn is_part_of_request(self) -> bool {
        self == Self::Prompt || Self::GENERATOR_SETTINGS.contains(&self)
    }

    pub const fn name(self) -> &'static str {
        match self {
            Self::Name => "name",
            Self::Prompt => "prompt",
            Self::Seed => "seed",
            Self::Generators => "generators",
            Self::Options => "options",
            Self::Tags => "tags",
            Self::Triangles => "triangles",
            Self::Size => "size",
            Self::Origin => "pivot",
        }
    }
}

impl Digests {
    pub fn has(&self, field: Field, value: &str) -> bool {
        self.0.get(&field) == Some(&digest(value))
    }

    pub fn insert(&mut self, field: Field, value: &str) {
        self.0.insert(field, digest(value));
    }
}

impl fmt::Display for Digests {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (field, letter) in LETTERS {
            if let Some(digest) = self.0.get(&field) {
                write!(formatter, "{letter}{digest:0DIGEST_DIGITS$x}")?;
            }
        }
        Ok(())
    }
}

impl FromStr for Digests {
    type Err = NotFromPlan;

    fn from_str(mut text: &str) -> Result<Self, NotFromPlan> {
        let mut digests = Self::default();
        for (field, letter) in LETTERS {
            if let Some(rest) = text.strip_prefix(letter) {
                let (digits, rest) = rest.split_at_checked(DIGEST_DIGITS).ok_or(NotFromPlan)?;
                digests.0.insert(field, Digest::from_str_radix(digits, 16).map_err(|_| NotFromPlan)?);
                text = rest;
            }
        }
        if text.is_empty() { Ok(digests) } else { Err(NotFromPlan) }
    }
}

impl_string_conversions!(Digests);
