//! What earlier releases have left in the user's cache.

use std::path::{Path, PathBuf};

use sn17_score::manifest::migrate::RETIRED_VERSIONS;

/// The folder into which they downloaded the published files, if it exists. The files that are still in use are not downloaded
/// again.
pub(super) fn published_folder(models: &Path) -> Option<PathBuf> {
    Some(models.join("open-1")).filter(|folder| folder.symlink_metadata().is_ok())
}

/// The folders of retired sets that exist.
pub(super) fn retired_folders(models: &Path) -> impl Iterator<Item = PathBuf> {
    let folders = RETIRED_VERSIONS.map(|version| models.join(version));
    folders.into_iter().filter(|folder| folder.symlink_metadata().is_ok())
}
