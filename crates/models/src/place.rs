//! Whether a set may be written to a folder, or deleted there. A folder that holds something else stays as it is.

use std::fs;
use std::path::{Path, PathBuf};

use sn17_core::state::ModelSet;
use sn17_score::RuntimeError;
use sn17_score::advice::BrokenLink;
use sn17_score::manifest::{FILE_NAME, Manifest, Role};
use sn17_score::runtime::user_cache;

use crate::open::{Edition, PUBLISHED};
use crate::synthetic;

/// Of these, each data folder of a network and each backup has one.
const NETWORK_FILES: [&str; 3] = ["api-key-secret", "api-key-secret-hash", "ledger.dump"];

/// A program locks this file while it converts the published files into the folder. It stays there, with the edition's name
/// in it; releases that knew no edition after the second left it empty.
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

/// Fails unless the folder is new, has this set or a part of it, or has only files that the set leaves alone. `edition` is that of the open
/// set.
pub(crate) fn check(set: ModelSet, edition: Option<Edition>, folder: &Path) -> Result<(), PlaceError> {
    if let Some(link) = BrokenLink::above(folder) {
        return Err(PlaceError::Link(link));
    }
    other_content(set, edition, folder)
        .map_or(Ok(()), |what| Err(PlaceError::Taken { folder: folder.to_owned(), what }))
}

/// The edition of the open set that a folder has, also if its manifest is not there yet or is damaged.
pub(crate) fn edition_in(folder: &Path) -> Option<Edition> {
    if let Ok(manifest) = Manifest::read(folder) {
        // Somebody who has trained the first edition's head anew has given it a version of their own.
        return (manifest.set() == ModelSet::Open).then(|| Edition::of(&manifest).unwrap_or(Edition::One));
    }
    let has = |name: &str| folder.join(name).symlink_metadata().is_ok();
    let names = || PUBLISHED.iter().map(|file| &*file.name);
    let is_of_first =
        |name: &str| (name.ends_with(".safetensors") && has(name)) || has(&format!("{name}.part"));
    if has(CONVERSION_LOCK) {
        let name = fs::read_to_string(folder.join(CONVERSION_LOCK)).unwrap_or_default();
        Edition::named(&name).or(Some(Edition::Two))
    } else if names().any(is_of_first) {
        Some(Edition::One)
    } else {
        // All have the published tokenizer.
        names().any(has).then_some(Edition::NEWEST)
    }
}

fn other_content(set: ModelSet, edition: Option<Edition>, folder: &Path) -> Option<String> {
    let found = edition_in(folder);
    let has = |name: &str| folder.join(name).symlink_metadata().is_ok();
    if let Ok(manifest) = Manifest::read(folder) {
        let is_own = is_set(&manifest, set) && found == edition;
        return (!is_own).then(|| format!("another set, {}", manifest.version));
    }
    if NETWORK_FILES.into_iter().any(has) {
        return Some("a network's data or its backup".to_owned());
    }
    if found.is_some() && set != ModelSet::Open {
        return Some("a part of the open set".to_owned());
    }
    // In the set's own folder of the cache, all else is what damage has left of it.
    let own = edition.map_or_else(|| set_folder(set), edition_folder);
    if own.is_ok_and(|own| own == folder && !own.is_symlink()) {
        return None;
    }
    // The first edition may begin with any of the published files.
    let is_other = match edition {
        Some(Edition::One) => has(CONVERSION_LOCK),
        Some(Edition::Two | Edition::Three | Edition::Four | Edition::Five | Edition::Six) => {
            found == Some(Edition::One)
        }
        None => false,
    };
    if let Some(found) = found.filter(|_| is_other) {
        return Some(format!("a part of another set, {}", found.name()));
    }
    let is_graph_own = |role: Role| {
        let (file, bytes) = (folder.join(synthetic::file_name(role)), synthetic::bytes(role));
        file.metadata().is_ok_and(|found| found.len() == bytes.len() as u64)
            && fs::read(file).is_ok_and(|found| found == bytes)
    };
    let (is_begun, replaced): (_, Vec<String>) = match set {
        ModelSet::Open => (found.is_some(), edition.map(Edition::file_names).unwrap_or_default()),
        ModelSet::Synthetic => {
            (Role::ALL.into_iter().any(is_graph_own), Role::ALL.map(synthetic::file_name).into())
        }
        // An export replaces the graphs of an earlier one, once the manifest was deleted for that purpose.
        ModelSet::Original | ModelSet::Other => (false, Vec::new()),
    };
    let foreign =
        replaced.iter().map(String::as_str).chain([FILE_NAME]).find(|name| !is_begun && has(name))?;
    Some(format!("a file `{foreign}` that is not of this set"))
}

fn is_set(manifest: &Manifest, set: ModelSet) -> bool {
    match set {
        // An export with random weights is synthetic too.
        ModelSet::Synthetic => manifest.synthetic && manifest.version.starts_with("synthetic-"),
        ModelSet::Open | ModelSet::Original | ModelSet::Other => manifest.set() == set,
    }
}

/// The folder of a set in the user's cache, of the open one that of its newest edition; it need not exist.
///
/// # Errors
/// If the environment does not name a cache folder.
pub fn set_folder(set: ModelSet) -> Result<PathBuf, RuntimeError> {
    let name = match set {
        ModelSet::Open => Edition::NEWEST.name(),
        ModelSet::Synthetic => synthetic::VERSION,
        ModelSet::Original | ModelSet::Other => set.name(),
    };
    Ok(user_cache()?.join("models").join(name))
}

/// An edition's folder in the user's cache; it need not exist.
///
/// # Errors
/// If the environment does not name a cache folder.
pub fn edition_folder(edition: Edition) -> Result<PathBuf, RuntimeError> {
    Ok(user_cache()?.join("models").join(edition.name()))
}
