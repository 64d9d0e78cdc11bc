//! The files that a store is opened from.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use sn17_core::UnixMs;
use sn17_store::{Clock, Embedded, OpenError, Options, load_dump};
use walkdir::WalkDir;

use crate::block_on;

const NOW: UnixMs = UnixMs(1_800_000_000_000);
const JOURNAL: &str = "0.jnl";

/// The folders and files of a new store, but for its journal, by their paths in it.
static NEW_STORE: LazyLock<Vec<(PathBuf, Option<Vec<u8>>)>> = LazyLock::new(|| {
    let folder = tempfile::tempdir().expect("a temporary folder");
    drop(open(folder.path()).expect("a new store"));
    fs::remove_file(folder.path().join(JOURNAL)).expect("it has this journal");
    let paths = WalkDir::new(&folder)
        .min_depth(1)
        .into_iter()
        .map(|entry| entry.expect("it can be listed").into_path());
    paths
        .map(|path| (path.strip_prefix(&folder).expect("it is inside").to_owned(), fs::read(path).ok()))
        .collect()
});

fn open(folder: &Path) -> Result<Embedded, OpenError> {
    Embedded::open(folder, Clock::new(|| NOW), Options::default())
}

/// Reads all that the store has, and lets it expire.
fn is_whole(folder: &Path) -> bool {
    let Ok(store) = open(folder) else { return false };
    let is_whole = store.count_items().is_ok() & block_on(store.verify()).is_ok();
    let swept = block_on(store.sweep(UnixMs(NOW.0 * 2)));
    assert!(swept.is_ok() || !is_whole, "{swept:?}");
    is_whole
}

/// The input is the rows of a backup, in any format.
pub(crate) fn backup(input: &[u8]) -> bool {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let store = folder.path().join("store");
    load_dump(input, &store).is_ok() && is_whole(&store)
}

pub(crate) fn journal(input: &[u8]) -> bool {
    let folder = tempfile::tempdir().expect("a temporary folder");
    for (name, content) in &*NEW_STORE {
        let path = folder.path().join(name);
        content
            .as_ref()
            .map_or_else(|| fs::create_dir(&path), |content| fs::write(&path, content))
            .expect("a temporary file");
    }
    fs::write(folder.path().join(JOURNAL), input).expect("a temporary file");
    is_whole(folder.path())
}
