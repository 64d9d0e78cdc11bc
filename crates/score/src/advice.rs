//! What a user can do about a folder of models, or the cache, that cannot be used. Errors end with these words.

use std::fmt;
use std::path::{Path, PathBuf};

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
            "`{link}` is a link to `{target}`, which does not exist; mount its disk, or delete the link"
        )
    }
}

pub(crate) fn is_in_cache(path: &Path) -> bool {
    crate::cache::folder().is_some_and(|cache| path.starts_with(cache))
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
