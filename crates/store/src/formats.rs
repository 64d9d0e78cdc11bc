//! Detects the format of a store, and upgrades an older store to the format that this program reads.
//!
//! A small file next to fjall's own files names the format. So the format is known before fjall opens the folder,
//! which may already change files. To upgrade an older store, the store is copied and the copy is upgraded. Only then
//! does the copy take the place of the original.

use std::error::Error;
use std::fs::{self, File, Metadata, TryLockError};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use sn17_app::ports::PortResult;
use sn17_core::index::owned_entry;
use sn17_core::ledger::Stored;

use crate::codec::{FORMAT, TASK, Table, corrupt, decode, item_key, owned_row};
use crate::disk::free_bytes;
use crate::open_error::OpenError;
use crate::rows::damage::{Damage, Found, found_in};
use crate::rows::durable::DurableRows;
use crate::rows::{Change, Rows, damage, try_scan};

/// Converts one row's value from one format to the next. Takes the row's key, and the value without its format byte.
pub(crate) type Step = fn(row: &[u8], value: &[u8]) -> PortResult<Vec<u8>>;

/// The upgrade steps, one per format, beginning with the step from [`FIRST`]. Every change to the shape or meaning
/// of a stored value needs a new step at the end.
pub(crate) const STEPS: &[Step] = &[with_loans, with_webhook, scores::with_models, with_extras, unchanged];
const _: () = assert!(after(FIRST, STEPS) == FORMAT, "a new step makes a new format");

/// The first released format. That release did not yet write a format file.
const FIRST: u8 = 2;
/// The file that names the format, and the sn17 version that wrote it.
const NAME_FILE: &str = "format";
/// The files that keep fjall from creating a database in a folder.
const FJALL_BEGUN: [&str; 2] = ["version", "0.jnl"];
/// The file that fjall locks while it has a database open.
const FJALL_LOCK: &str = "lock";
/// Maximum number of rows held in memory during an upgrade.
const PAGE: usize = 1000;
/// Size of the cache for blocks read from disk during an upgrade, in bytes. It is small, as each row is read only
/// once.
const CACHE_BYTES: u64 = 8 << 20;

/// Format 3: a task ends with a list of loans. Postcard writes an empty list as a zero.
fn with_loans(row: &[u8], value: &[u8]) -> PortResult<Vec<u8>> {
    let is_task = matches!(row, [table, TASK, ..] if *table == Table::Items as u8);
    Ok([value, if is_task { &[0][..] } else { &[] }].concat())
}

/// Format 4: a task ends with its webhook. Postcard writes none as a zero, too.
fn with_webhook(row: &[u8], value: &[u8]) -> PortResult<Vec<u8>> {
    with_loans(row, value)
}

/// Format 6: a task ends with its extras, of which it has none.
fn with_extras(row: &[u8], value: &[u8]) -> PortResult<Vec<u8>> {
    with_loans(row, value)
}

/// Format 7 has the shapes of format 6. It locks out earlier releases, which misread fields: 0.5.0 lets a queued task
/// of a library expire.
fn unchanged(_row: &[u8], value: &[u8]) -> PortResult<Vec<u8>> {
    Ok(value.to_vec())
}

type Failure = Box<dyn Error + Send + Sync>;

/// The format that `steps` lead to from `format`.
#[expect(
    clippy::cast_possible_truncation,
    reason = "there are few steps, as a format is one byte of a value"
)]
const fn after(format: u8, steps: &[Step]) -> u8 {
    format + steps.len() as u8
}

/// Opens the rows in `folder`, or creates them. Rows of an older format are first upgraded with `steps`.
pub(crate) fn open(folder: &Path, cache_bytes: u64, steps: &[Step]) -> Result<DurableRows, OpenError> {
    let newest = after(FIRST, steps);
    let closed = |cause| OpenError::Folder { path: folder.to_owned(), cause };
    let unchanged = |source| OpenError::Format { path: folder.to_owned(), source };
    let draft = beside(folder, "upgrade-in-progress");
    damage::dead_link(folder).map_or(Ok(()), Err)?;
    if found_in(folder) == Found::Nothing {
        // There is a finished draft but no store: an upgrade was interrupted between its last two steps.
        let is_upgraded = draft.join(NAME_FILE).exists();
        let made =
            if is_upgraded { rename(&draft, folder).map_err(Into::into) } else { begin(folder, newest) };
        made.map_err(closed)?;
    }
    let format = format_of(folder, newest).map_err(unchanged)?;
    let or_damage = |error| damage::after_failure(folder).map_or(error, OpenError::Damaged);
    if found_in(folder) != Found::Nothing {
        // It is not made anew: a process may hold the one that was deleted.
        if folder.join(FJALL_LOCK).try_exists().is_ok_and(|exists| !exists) {
            return Err(Damage::missing(folder.join(FJALL_LOCK)).into());
        }
        let _lock = lock(folder, std::thread::sleep).map_err(closed)?;
        damage::before_opening(folder).map_or(Ok(()), Err)?;
        if let Some(steps @ [_, ..]) = steps.get(usize::from(format - FIRST)..) {
            upgrade(folder, &draft, format, steps).map_err(unchanged).map_err(or_damage)?;
        }
    }
    let rows = DurableRows::open(folder, cache_bytes).map_err(|cause| {
        // Another process would be writing the files.
        if matches!(cause, fjall::Error::Locked) { closed(cause) } else { or_damage(closed(cause)) }
    })?;
    rows.check_commits(folder)?;
    Ok(rows)
}

/// Reads the format of the store in `folder`. Formats before [`FIRST`] or after `newest` are an error.
fn format_of(folder: &Path, newest: u8) -> Result<u8, Failure> {
    let name = match fs::read_to_string(folder.join(NAME_FILE)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(FIRST),
        name => name.map_err(|error| format!("cannot read its file `{NAME_FILE}`: {error}"))?,
    };
    let format =
        name.trim_start_matches('\u{feff}').split_whitespace().next().and_then(|number| number.parse().ok());
    format.filter(|format| (FIRST..=newest).contains(format)).ok_or_else(|| {
        let (name, version) = (name.trim(), env!("CARGO_PKG_VERSION"));
        format!(
            "it has format {name}, and this is sn17 {version}, which reads format {newest}: start the version that \
             wrote it, or put a backup that this one reads in its place. If no other version has run, {} is damaged: see \
             docs/runbooks/damaged-store.md",
            folder.join(NAME_FILE).display()
        )
        .into()
    })
}

/// Prepares `folder` for a new store, and removes what a creation that was interrupted has left.
fn begin(folder: &Path, format: u8) -> Result<(), fjall::Error> {
    fs::create_dir_all(folder)?;
    if folder.join(FJALL_LOCK).exists() {
        let _lock = lock(folder, std::thread::sleep)?;
        // Another process may have been creating it.
        if found_in(folder) != Found::Nothing {
            return Ok(());
        }
        let left = FJALL_BEGUN.map(|name| folder.join(name));
        left.iter().filter(|file| file.exists()).try_for_each(fs::remove_file)?;
    }
    Ok(name(folder, format)?)
}

pub(crate) fn name(folder: &Path, format: u8) -> io::Result<()> {
    let mut file = File::create(folder.join(NAME_FILE))?;
    writeln!(file, "{format} (written by sn17 {})", env!("CARGO_PKG_VERSION"))?;
    file.sync_all()?;
    File::open(folder)?.sync_all()
}

/// Whether a process has the store in `folder` open. Changes nothing there.
pub fn is_in_use(folder: &Path) -> bool {
    let lock = File::open(folder.join(FJALL_LOCK));
    lock.is_ok_and(|lock| matches!(lock.try_lock(), Err(TryLockError::WouldBlock)))
}

/// Keeps every process from opening the store in `folder` until the file is dropped. `None` if the store has lost its lock
/// file, without which no process opens it. Changes nothing there.
///
/// # Errors
/// `WouldBlock` if the store is in use.
pub fn keep_closed(folder: &Path) -> io::Result<Option<File>> {
    let lock = match File::options().read(true).write(true).open(folder.join(FJALL_LOCK)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        lock => lock?,
    };
    lock.try_lock()?;
    Ok(Some(lock))
}

/// Makes `copy` a store that can be opened in place of the one in `folder`, since opening changes files. Nobody may have that one
/// open. Tables are never changed, so the copy has links to them.
///
/// # Errors
/// If the store cannot be read, or the copy not be written.
#[cfg(unix)]
pub fn copy_to_read(folder: &Path, copy: &Path) -> io::Result<()> {
    let folder = folder.canonicalize()?;
    fs::create_dir(copy)?;
    for (path, metadata) in contents(&folder)? {
        let to = copy.join(path.strip_prefix(&folder).map_err(io::Error::other)?);
        if metadata.is_dir() {
            fs::create_dir(to)?;
        } else if path.parent().is_some_and(|parent| parent.ends_with("tables")) {
            std::os::unix::fs::symlink(path, to)?;
        } else {
            fs::copy(path, to)?;
        }
    }
    Ok(())
}

/// Locks the store against other processes, with the same lock that fjall holds while the store is open.
fn lock(folder: &Path, mut sleep: impl FnMut(Duration)) -> Result<File, fjall::Error> {
    let file = File::options().read(true).write(true).open(folder.join(FJALL_LOCK))?;
    // As patient as fjall: a process that is just ending may still hold it.
    for pause_ms in [0, 100, 100] {
        sleep(Duration::from_millis(pause_ms));
        match file.try_lock() {
            Ok(()) => return Ok(file),
            Err(TryLockError::WouldBlock) => {}
            Err(TryLockError::Error(error)) => return Err(error.into()),
        }
    }
    Err(fjall::Error::Locked)
}

/// Upgrades the store in `folder` with `steps`, and keeps the old version as a backup next to it. If this fails or is
/// interrupted, the next start still finds one complete store: the old one or the new one.
fn upgrade(folder: &Path, draft: &Path, format: u8, steps: &[Step]) -> Result<(), Failure> {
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
    // Space for the copy, and for writing every row in it once more.
    let needed = 2 * megabytes;
    if let Some(free) = free_bytes(folder).map(|free| free / 1_000_000).filter(|free| *free < needed) {
        return Err(
            format!("the upgrade to format {to} needs {needed} MB of disk, and {free} are free").into()
        );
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
    if format < scores::FORMAT && after(format, steps) == FORMAT {
        scores::find_synthetic_rewards(&rows)?;
    }
    drop(rows);
    for (path, _) in contents(draft)? {
        File::open(path)?.sync_all()?;
    }
    Ok(name(draft, after(format, steps))?)
}

/// Applies `steps` to every value of the store, which has `format`, one page of rows at a time.
fn bring_forward(rows: &dyn Rows, format: u8, steps: &[Step]) -> PortResult<()> {
    let mut from = vec![0];
    loop {
        let mut page: Vec<Change> = Vec::new();
        try_scan(&*rows.snapshot(), &from, &[u8::MAX], |row, value| {
            let value = step(row, value, format, steps)?;
            page.extend(listed(row, &value)?);
            page.push((row.to_vec(), Some(value.into())));
            Ok(page.len() < PAGE)
        })?;
        let Some((last, _)) = page.last() else { return Ok(()) };
        from = [last, &[0][..]].concat();
        rows.commit(page)?;
    }
}

/// The row that lists a task among those of its API key, which stores before format 4 do not have.
fn listed(row: &[u8], value: &[u8]) -> PortResult<Option<Change>> {
    if !matches!(row, [table, TASK, ..] if *table == Table::Items as u8) || value.first() != Some(&FORMAT) {
        return Ok(None);
    }
    let stored: Stored = decode(value)?;
    let entry = owned_entry(&item_key(row)?, &stored.item);
    Ok(entry.map(|(owner, position)| (owned_row(&owner, position), Some(Vec::new().into()))))
}

/// A value of any format that this program reads, in today's.
pub(crate) fn brought_forward(row: &[u8], value: &[u8], format: u8) -> PortResult<Vec<u8>> {
    let steps = format.checked_sub(FIRST).and_then(|done| STEPS.get(usize::from(done)..));
    step(row, value, format, steps.ok_or_else(|| corrupt(format!("no release has had format {format}")))?)
}

fn step(row: &[u8], value: &[u8], format: u8, steps: &[Step]) -> PortResult<Vec<u8>> {
    let Some((found, value)) = value.split_first() else { return Ok(Vec::new()) };
    if *found != format {
        return Err(corrupt(format!(
            "a value has format {found} in a store whose file `{NAME_FILE}` says {format}, or is missing: see \
             docs/runbooks/damaged-store.md"
        )));
    }
    let value = steps.iter().try_fold(value.to_vec(), |value, step| step(row, &value))?;
    Ok([&[after(format, steps)], value.as_slice()].concat())
}

/// All files and folders inside a folder, recursively. Each folder comes before its contents.
fn contents(folder: &Path) -> io::Result<Vec<(PathBuf, Metadata)>> {
    let (mut contents, mut folders) = (Vec::new(), vec![folder.to_owned()]);
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder)? {
            let entry = entry?;
            // Only root may look into that of a disk's own.
            if entry.file_name() == "lost+found" {
                continue;
            }
            let (path, metadata) = (entry.path(), entry.metadata()?);
            if metadata.is_dir() {
                folders.push(path.clone());
            }
            contents.push((path, metadata));
        }
    }
    Ok(contents)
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

mod scores;
#[cfg(test)]
mod tests;
