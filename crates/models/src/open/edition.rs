//! The versions of the open set.

use sn17_core::state::ModelSet;
use sn17_score::manifest::{FILE_NAME, Manifest};

use super::fifth::FLOAT_GRAPHS;
use super::{CONVERTED, CONVERTED_BYTES, GRAPHS, LPIPS, LPIPS_BYTES, PUBLISHED, TOKENIZER, VGG};
use crate::download::Remote;

/// A version of the open set. The scores of different versions cannot be compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Edition {
    /// The first one, for the networks that have paid by it.
    One,
    Two,
    Three,
    /// The third one's files with another manifest.
    Four,
    /// The first one that needs [`VGG`].
    Five,
    /// The fifth one's weights, with a graph of `DINOv2` that skips most blank patches.
    Six,
}

impl Edition {
    pub const ALL: [Self; 6] = [Self::One, Self::Two, Self::Three, Self::Four, Self::Five, Self::Six];
    /// What `open` means where no network has paid by another one.
    pub const NEWEST: Self = Self::Six;

    /// Its `version` in the manifest, its folder in the cache, and its name in options.
    pub const fn name(self) -> &'static str {
        match self {
            Self::One => "open-1",
            Self::Two => "open-2",
            Self::Three => "open-3",
            Self::Four => "open-4",
            Self::Five => "open-5",
            Self::Six => "open-6",
        }
    }

    /// Whether its graphs have the outputs by which subjects are found.
    pub(super) const fn finds_subjects(self) -> bool {
        matches!(self, Self::Three | Self::Four | Self::Five | Self::Six)
    }

    /// Whether it measures LPIPS, which is made of [`VGG`].
    pub const fn has_lpips(self) -> bool {
        matches!(self, Self::Five | Self::Six)
    }

    pub(super) const fn merges_blank_patches(self) -> bool {
        matches!(self, Self::Six)
    }

    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|edition| edition.name() == name)
    }

    /// The edition that a manifest describes, if it is one.
    pub fn of(manifest: &Manifest) -> Option<Self> {
        Self::named(&manifest.version).filter(|_| manifest.set() == ModelSet::Open)
    }

    /// The licences of its networks, as their publishers state them. VGG-16 is under BSD-3-Clause, and the linear weights of LPIPS
    /// are under BSD-2-Clause.
    pub const fn licence(self) -> &'static str {
        if self.has_lpips() { "Apache-2.0, BSD" } else { "Apache-2.0" }
    }

    /// The published files that it is made of.
    pub fn sources(self) -> Vec<Remote> {
        PUBLISHED.into_iter().chain(self.has_lpips().then_some(VGG)).collect()
    }

    /// The names of all files of its folder, the manifest last.
    pub fn file_names(self) -> Vec<String> {
        let (kept, written) = match self {
            Self::One => (PUBLISHED.to_vec(), GRAPHS.to_vec()),
            Self::Two | Self::Three | Self::Four => (vec![TOKENIZER], [&CONVERTED[..], &GRAPHS].concat()),
            Self::Five | Self::Six => {
                (vec![TOKENIZER], [&CONVERTED[..], &GRAPHS[..3], &FLOAT_GRAPHS, &LPIPS].concat())
            }
        };
        let written = written.into_iter().chain([FILE_NAME]).map(str::to_owned);
        kept.into_iter().map(|file| file.name.into_owned()).chain(written).collect()
    }

    /// The size of its folder in bytes, to within a few megabytes.
    pub fn bytes(self) -> u64 {
        match self {
            Self::One => PUBLISHED.iter().map(|file| file.bytes).sum(),
            Self::Two | Self::Three | Self::Four => TOKENIZER.bytes + CONVERTED_BYTES,
            Self::Five | Self::Six => TOKENIZER.bytes + CONVERTED_BYTES + LPIPS_BYTES,
        }
    }
}
