//! Whether a set may be written to a folder, or deleted there. A folder that holds something else stays as it is.

use std::fs;
use std::path::{Path, PathBuf};

use sn17_core::state::ModelSet;
use sn17_score::RuntimeError;
use sn17_score::advice::BrokenLink;
use sn17_score::manifest::{FILE_NAME, Manifest, ManifestError, Role};
use sn17_score::runtime::user_cache;

use crate::open::{self, PUBLISHED};
use crate::synthetic;

/// Of these, each data folder of a network and each backup has one.
const NETWORK_FILES: [&str; 3] = ["api-key-secret", "api-key-secret-hash", "ledger.dump"];

/// A program locks this file while it converts the published files into the folder. It stays there, with the set's version in it.
pub(crate) const CONVERSION_LOCK: &str = ".conversion.lock";

/// Why a folder is not that of a set.
#[derive(Debug, thiserror::Error)]
pub enum PlaceError {
    /// It is on a disk that is away.
    #[error("{0}")]
    Link(BrokenLink),
    /// It holds what must not be replaced, or mixed with the set.
    #[error("`{}` contains {what}, so nothing was changed there; choose another folder, or move that away", folder.display())]
    Taken { folder: PathBuf, what: String },
}

/// Fails unless the folder is new, has this set or a part of it, or has only files that the set leaves alone.
pub(crate) fn check(set: ModelSet, folder: &Path) -> Result<(), PlaceError> {
    refuse(folder, other_content(set, folder))
}

/// Like [`check`], for a folder of the cache with the published files or a retired set.
pub(crate) fn check_downloads(folder: &Path) -> Result<(), PlaceError> {
    let other_set = Manifest::read(folder).ok().filter(|manifest| manifest.set() != ModelSet::Open);
    refuse(folder, other_set.map(|manifest| another_set(&manifest.version)).or_else(|| network_in(folder)))
}

fn refuse(folder: &Path, content: Option<String>) -> Result<(), PlaceError> {
    if let Some(link) = BrokenLink::above(folder) {
        return Err(PlaceError::Link(link));
    }
    content.map_or(Ok(()), |what| Err(PlaceError::Taken { folder: folder.to_owned(), what }))
}

fn has(folder: &Path, name: &str) -> bool {
    folder.join(name).symlink_metadata().is_ok()
}

fn another_set(version: &str) -> String {
    format!("another set, {version}")
}

fn network_in(folder: &Path) -> Option<String> {
    NETWORK_FILES.iter().any(|name| has(folder, name)).then(|| "a network's data or its backup".to_owned())
}

fn other_content(set: ModelSet, folder: &Path) -> Option<String> {
    match Manifest::read(folder) {
        Ok(manifest) => return (!is_set(&manifest, set)).then(|| another_set(&manifest.version)),
        Err(ManifestError::Retired { version, .. }) => return Some(another_set(version)),
        Err(_) => {}
    }
    if let Some(network) = network_in(folder) {
        return Some(network);
    }
    let has_part_of_open = has(folder, CONVERSION_LOCK)
        || PUBLISHED
            .iter()
            .any(|file| has(folder, &file.name) || has(folder, &format!("{}.part", file.name)));
    if has_part_of_open && set != ModelSet::Open {
        return Some("a part of the open set".to_owned());
    }
    // In the set's own folder of the cache, all else is what damage has left of it.
    if set_folder(set).is_ok_and(|own| own == folder && !own.is_symlink()) {
        return None;
    }
    let is_graph_own = |role: Role| {
        let (file, bytes) = (folder.join(synthetic::file_name(role)), synthetic::bytes(role));
        file.metadata().is_ok_and(|found| found.len() == bytes.len() as u64)
            && fs::read(file).is_ok_and(|found| found == bytes)
    };
    let (is_begun, replaced): (_, Vec<String>) = match set {
        ModelSet::Open => (has_part_of_open, open::file_names()),
        ModelSet::Synthetic => {
            (Role::ALL.into_iter().any(is_graph_own), Role::ALL.map(synthetic::file_name).into())
        }
        // An export replaces the graphs of an earlier one, once the manifest was deleted for that purpose.
        ModelSet::Original | ModelSet::Other => (false, Vec::new()),
    };
    let foreign =
        replaced.iter().map(String::as_str).chain([FILE_NAME]).find(|name| !is_begun && has(folder, name))?;
    Some(format!("a file `{foreign}` that is not of this set"))
}

fn is_set(manifest: &Manifest, set: ModelSet) -> bool {
    match set {
        // An export with random weights is synthetic too.
        ModelSet::Synthetic => manifest.synthetic && manifest.version.starts_with("synthetic-"),
        // Somebody who has changed the set has given it a version of their own.
        ModelSet::Open => manifest.set() == set && manifest.version == open::VERSION,
        ModelSet::Original | ModelSet::Other => manifest.set() == set,
    }
}

/// The folder of a set in the user's cache; it need not exist.
///
/// # Errors
/// If the environment does not name a cache folder.
pub fn set_folder(set: ModelSet) -> Result<PathBuf, RuntimeError> {
    let name = match set {
        ModelSet::Open => open::VERSION,
        ModelSet::Synthetic => synthetic::VERSION,
        ModelSet::Original | ModelSet::Other => set.name(),
    };
    Ok(cached_models()?.join(name))
}

/// The folder of the user's cache that has all sets.
pub(crate) fn cached_models() -> Result<PathBuf, RuntimeError> {
    Ok(user_cache()?.join("models"))
}
