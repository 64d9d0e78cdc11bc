//! How long a task and its files are stored after the task ends.

use serde::{Deserialize, Serialize};

use crate::UnixMs;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Retention {
    /// For the policy's `lifetime_secs`.
    #[default]
    Expires,
    /// Until a date. The bytes count against the owner's quota.
    Kept(Kept),
    /// Until somebody deletes the task. The bytes count against the library's storage quota.
    Library {
        admission: LibraryAdmission,
        #[serde(default, skip_serializing_if = "super::is_default")]
        bytes: u64,
    },
}

/// Bytes that are kept until the start of a day.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Kept {
    /// When they are deleted.
    pub until: UnixMs,
    /// How many they are.
    pub bytes: u64,
}

/// When a task entered the library. Only a task that was created in the library gives its miners derived seeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LibraryAdmission {
    AtCreation,
    Adopted,
}

impl Retention {
    pub const fn is_library(self) -> bool {
        matches!(self, Self::Library { .. })
    }

    /// What the task takes of its owner's quota.
    pub const fn kept(self) -> Option<Kept> {
        match self {
            Self::Kept(kept) => Some(kept),
            Self::Expires | Self::Library { .. } => None,
        }
    }

    /// What the task takes of the library's storage quota.
    pub const fn library_bytes(self) -> u64 {
        match self {
            Self::Library { bytes, .. } => bytes,
            Self::Expires | Self::Kept(_) => 0,
        }
    }
}
