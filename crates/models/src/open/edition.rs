//! The versions of the open set.

use sn17_core::state::ModelSet;
use sn17_score::manifest::{FILE_NAME, Manifest};

use super::{CONVERTED, CONVERTED_BYTES, GRAPHS, PUBLISHED, TOKENIZER};

/// A version of the open set. All are made of the same published files, and their scores cannot be compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Edition {
    /// The first one, for the networks that have paid by it.
    One,
    Two,
    Three,
    /// The third one's files with another manifest.
    Four,
}

impl Edition {
    pub const ALL: [Self; 4] = [Self::One, Self::Two, Self::Three, Self::Four];
    /// What `open` means where no network has paid by another one.
    pub const NEWEST: Self = Self::Four;

    /// Its `version` in the manifest, its folder in the cache, and its name in options.
    pub const fn name(self) -> &'static str {
        match self {
            Self::One => "open-1",
            Self::Two => "open-2",
            Self::Three => "open-3",
            Self::Four => "open-4",
        }
    }

    /// Whether its graphs have the outputs by which subjects are found.
    pub(super) const fn finds_subjects(self) -> bool {
        matches!(self, Self::Three | Self::Four)
    }

    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|edition| edition.name() == name)
    }

    /// The edition that a manifest describes, if it is one.
    pub fn of(manifest: &Manifest) -> Option<Self> {
        Self::named(&manifest.version).filter(|_| manifest.set() == ModelSet::Open)
    }

    /// The names of all files of its folder, the manifest last.
    pub fn file_names(self) -> Vec<String> {
        let published = PUBLISHED.map(|file| file.name.into_owned());
        let written = GRAPHS.into_iter().chain([FILE_NAME]).map(str::to_owned);
        match self {
            Self::One => published.into_iter().chain(written).collect(),
            Self::Two | Self::Three | Self::Four => {
                let converted = CONVERTED.map(str::to_owned);
                [TOKENIZER.name.into_owned()].into_iter().chain(converted).chain(written).collect()
            }
        }
    }

    /// The size of its folder in bytes, to within a few megabytes.
    pub fn bytes(self) -> u64 {
        match self {
            Self::One => PUBLISHED.iter().map(|file| file.bytes).sum(),
            Self::Two | Self::Three | Self::Four => TOKENIZER.bytes + CONVERTED_BYTES,
        }
    }
}
