//! Which files are the pages of the manual.

use std::path::{Path, PathBuf};

use walkdir::WalkDir;

/// Folders that have pages, besides the root.
const FOLDERS: [&str; 2] = ["docs", "infra"];
/// The folder of the decision records.
pub(crate) const DECISIONS: &str = "docs/internals/adr";

/// All pages as seen from `root`, sorted.
pub(crate) fn pages(root: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let below = FOLDERS.map(|folder| root.join(folder)).into_iter().filter(|folder| folder.exists());
    let mut pages = Vec::new();
    for entry in below.map(WalkDir::new).chain([WalkDir::new(root).max_depth(1)]).flatten() {
        let file = entry?.into_path();
        if file.extension().is_some_and(|extension| extension == "md") {
            pages.push(file.strip_prefix(root)?.to_owned());
        }
    }
    pages.sort();
    Ok(pages)
}

/// A folder with these files, by their names and texts.
#[cfg(test)]
pub(crate) fn folder_with(files: &[(&str, &str)]) -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in files {
        let file = folder.path().join(name);
        fs_err::create_dir_all(file.parent().unwrap()).unwrap();
        fs_err::write(file, text).unwrap();
    }
    folder
}
