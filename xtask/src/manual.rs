//! Which files are the pages of the manual.

use std::path::{Path, PathBuf};

use walkdir::WalkDir;

/// Folders that have pages, besides the root.
const FOLDERS: [&str; 2] = ["docs", "infra"];
/// Folders whose pages are only at their top. Their subfolders may hold builds and `node_modules`.
const SOURCE_FOLDERS: [&str; 3] = ["edge", "functions", "gpu-workers"];

/// All pages as seen from `root`, sorted.
pub(crate) fn pages(root: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let existing = |folder: &str| Some(root.join(folder)).filter(|path| path.exists());
    let whole = FOLDERS.into_iter().filter_map(existing).map(WalkDir::new);
    let tops = SOURCE_FOLDERS.into_iter().filter_map(existing).chain([root.to_owned()]);
    let mut pages = Vec::new();
    for entry in whole.chain(tops.map(|folder| WalkDir::new(folder).max_depth(1))).flatten() {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn markdown_in_a_build_or_a_dependency_is_not_a_page() {
        let expected = ["README.md", "docs/miners/mining.md", "edge/README.md"];
        let others = ["edge/worker/node_modules/a/README.md", "edge/worker/build/README.md", "target/a.md"];
        let files = Vec::from_iter(expected.into_iter().chain(others).map(|name| (name, "")));
        let folder = folder_with(&files);
        assert_eq!(pages(folder.path()).unwrap(), expected.map(PathBuf::from));
    }
}
