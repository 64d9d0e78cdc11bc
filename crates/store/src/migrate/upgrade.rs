//! Upgrades the store in a folder. The store is copied, and the copy is converted. Only then does the copy, which is called the
//! draft, take the place of the original.

use std::error::Error;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use super::steps::{Step, after};
use super::values::bring_forward;
use crate::disk::free_bytes;
use crate::folder::{NAME_FILE, contents, name};
use crate::rows::durable::DurableRows;

/// Size of the cache for blocks read from disk during an upgrade, in bytes. It is small, as each row is read only
/// once.
pub(super) const CACHE_BYTES: u64 = 8 << 20;

/// The free space that an upgrade needs, in sizes of the old store: one for the copy, three for the items as JSON, and one for
/// compactions.
const SPACE_FACTOR: u64 = 5;

pub(crate) type Failure = Box<dyn Error + Send + Sync>;

/// Finishes an upgrade that was interrupted between its two renames, so that `folder` has no store. Returns whether there was one.
pub(crate) fn finish_interrupted(folder: &Path) -> io::Result<bool> {
    let draft = draft_of(folder);
    let is_complete = draft.join(NAME_FILE).exists();
    if is_complete {
        rename(&draft, folder)?;
    }
    Ok(is_complete)
}

/// Upgrades the store in `folder` with `steps`, and keeps the old version as a backup next to it. If this fails or is
/// interrupted, the next start still finds one complete store: the old one or the new one.
pub(crate) fn upgrade(folder: &Path, format: u8, steps: &[Step]) -> Result<(), Failure> {
    let draft = &draft_of(folder);
    let backup = beside(folder, &format!("format-{format}-backup"));
    if backup.exists() {
        let backup = backup.display();
        return Err(format!("{backup}, left by an earlier upgrade, is in the way: move or delete it").into());
    }
    if draft.exists() {
        fs::remove_dir_all(draft)?;
    }
    let to = after(format, steps);
    let bytes = contents(folder)?.iter().map(|(_, metadata)| metadata.len()).sum::<u64>();
    let megabytes = bytes.div_ceil(1_000_000);
    let needed = SPACE_FACTOR * megabytes;
    // `folder` may be a link to another disk than the draft's.
    let free = draft.parent().and_then(free_bytes).map(|free| free / 1_000_000);
    if let Some(free) = free.filter(|free| *free < needed) {
        let message = format!("the upgrade to format {to} needs {needed} MB of disk, and {free} are free");
        return Err(io::Error::new(io::ErrorKind::StorageFull, message).into());
    }
    tracing::info!(megabytes, "upgrading the store from format {format} to {to}");
    if let Err(error) = write_draft(folder, draft, format, steps) {
        // What cannot be removed now is removed by the next upgrade.
        let _ = fs::remove_dir_all(draft);
        return Err(error);
    }
    rename(folder, &backup)?;
    rename(draft, folder)?;
    let backup = backup.display();
    tracing::info!(%backup, megabytes, "the store has format {to}; the old one is kept and can be deleted");
    Ok(())
}

/// Writes an upgraded copy of the store to `draft`. The format file is written last, so a draft that has one is
/// complete.
fn write_draft(folder: &Path, draft: &Path, format: u8, steps: &[Step]) -> Result<(), Failure> {
    fs::create_dir(draft)?;
    fs::set_permissions(draft, fs::metadata(folder)?.permissions())?;
    for (path, metadata) in contents(folder)? {
        let inner = path.strip_prefix(folder)?;
        if metadata.is_dir() {
            fs::create_dir(draft.join(inner))?;
        } else if inner != Path::new(NAME_FILE) {
            fs::copy(&path, draft.join(inner))?;
        }
    }
    let rows = DurableRows::open(draft, CACHE_BYTES)?;
    rows.check_commits(folder)?;
    bring_forward(&rows, format, steps)?;
    drop(rows);
    for (path, _) in contents(draft)? {
        File::open(path)?.sync_all()?;
    }
    Ok(name(draft, after(format, steps))?)
}

fn draft_of(folder: &Path) -> PathBuf {
    beside(folder, "upgrade-in-progress")
}

/// Renames a folder durably.
fn rename(from: &Path, to: &Path) -> io::Result<()> {
    fs::rename(from, to)?;
    File::open(to.join(".."))?.sync_all()
}

/// The path next to `folder` whose name is that of `folder`, a hyphen and `what`.
fn beside(folder: &Path, what: &str) -> PathBuf {
    let mut name = folder.file_name().unwrap_or_default().to_owned();
    name.push(format!("-{what}"));
    folder.with_file_name(name)
}
