//! Limits the meshes that are rebuilt or exported from a task's results with custom options.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use sn17_core::UnixMs;

/// Maximum number of variants per task: first for the task's client, then for all visitors of its public link together.
const FILES_MAX: [usize; 2] = [48, 12];

/// The lifetime of the `MeshVariants` record, which is longer than any store keeps a mesh.
const NOTED_SECS: u64 = 4 * 24 * 3600;

/// The blob names of a task's mesh variants.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct MeshVariants {
    /// Indexed like [`FILES_MAX`].
    files: [BTreeSet<String>; 2],
    /// The blobs that do not count towards a limit, but must be deleted with the task.
    surfaces: BTreeSet<String>,
    pub(crate) until: Option<UnixMs>,
}

impl MeshVariants {
    /// Adds the blobs of a variant. Returns `None` if the variant exceeds the limit.
    pub fn with(mut self, file: String, surface: String, is_public: bool, now: UnixMs) -> Option<Self> {
        let audience = usize::from(is_public);
        self.until = Some(now.plus_secs(NOTED_SECS));
        self.files[audience].insert(file);
        self.surfaces.insert(surface);
        (self.files[audience].len() <= FILES_MAX[audience]).then_some(self)
    }

    /// Adds the blobs of an export that has no custom options.
    #[must_use]
    pub fn with_uncounted(mut self, blobs: [String; 2], now: UnixMs) -> Self {
        self.until = Some(now.plus_secs(NOTED_SECS));
        self.surfaces.extend(blobs);
        self
    }

    pub fn into_blobs(self) -> impl Iterator<Item = String> {
        self.files.into_iter().flatten().chain(self.surfaces)
    }
}
