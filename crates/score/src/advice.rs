//! What a user can do about a folder of models, or the cache, that cannot be used. Errors end with these words.

use std::fmt;
use std::path::{Path, PathBuf};

use sn17_core::state::ModelSet;

use crate::manifest::{FILE_NAME, Manifest};
use crate::runtime::user_cache;

/// A link whose target is not there, as when its disk is not mounted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BrokenLink {
    link: PathBuf,
    target: PathBuf,
}

impl BrokenLink {
    /// The one that `path` is, or lies behind.
    pub fn above(path: &Path) -> Option<Self> {
        let mut missing = path.ancestors().take_while(|place| !place.exists());
        missing.find_map(|link| Some(Self { link: link.to_owned(), target: link.read_link().ok()? }))
    }
}

impl fmt::Display for BrokenLink {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (link, target) = (self.link.display(), self.target.display());
        write!(
            formatter,
            "`{link}` is a link to `{target}`, which is not there; mount its disk, or delete the link"
        )
    }
}

fn is_in_cache(path: &Path) -> bool {
    user_cache().is_ok_and(|cache| path.starts_with(cache))
}

/// How to get a place other than `path`.
pub fn elsewhere(path: &Path) -> &'static str {
    if is_in_cache(path) { "name another cache in XDG_CACHE_HOME" } else { "choose another folder" }
}

/// For a file or folder that cannot be written.
pub fn for_unwritable(path: &Path) -> String {
    BrokenLink::above(path)
        .map_or_else(|| format!("check its permissions, or {}", elsewhere(path)), |link| link.to_string())
}

/// For a folder without a manifest.
pub(crate) fn for_no_models(folder: &Path) -> String {
    let shown = folder.display();
    match BrokenLink::above(&folder.join(FILE_NAME)) {
        Some(link) => link.to_string(),
        None if folder.is_file() => format!("it is a file; name the folder that has {FILE_NAME}"),
        None if folder.is_dir() => {
            format!("it has no {FILE_NAME}; `sn17 models get --to {shown}` puts the open set there")
        }
        None => format!(
            "there is no such folder; `sn17 models get --to {shown}` puts the open set there, and `sn17 models` lists the sets"
        ),
    }
}

/// For a folder with a file that is missing, or is not that of its manifest.
pub fn for_damage(manifest: &Manifest, folder: &Path) -> String {
    let to = if is_in_cache(folder) { String::new() } else { format!(" --to {}", folder.display()) };
    match manifest.set() {
        // In the cache `open` is the newest edition; elsewhere it is the one that the folder has.
        ModelSet::Open if to.is_empty() && manifest.version == "open-1" => {
            "`sn17 models get open-1` fetches what is damaged".to_owned()
        }
        ModelSet::Open => format!("`sn17 models get open{to}` fetches what is damaged"),
        // An export with random weights is synthetic too, and has a vocabulary.
        ModelSet::Synthetic if manifest.tokenizer.file().is_none() => {
            format!("`sn17 models get synthetic{to}` writes the set anew")
        }
        ModelSet::Original if to.is_empty() => {
            "`sn17 models remove original` and `sn17 models get original` make the set anew".to_owned()
        }
        ModelSet::Synthetic | ModelSet::Original | ModelSet::Other => {
            "copy the set again, or make it anew with `sn17 models export`".to_owned()
        }
    }
}
