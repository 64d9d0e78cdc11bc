//! Opens or creates the rows in a folder.
//!
//! A small file next to fjall's own files names the format. So an unknown format is refused before fjall opens the folder, which
//! may already change files.

use std::path::Path;
use std::{fs, io};

use crate::folder::{FJALL_LOCK, NAME_FILE, lock, name};
use crate::migrate::steps::{FIRST, Step, after};
use crate::migrate::upgrade::{Failure, finish_interrupted, upgrade};
use crate::open_error::OpenError;
use crate::rows::damage::{self, Damage, Found, found_in};
use crate::rows::durable::DurableRows;

/// The files that keep fjall from creating a database in a folder.
const FJALL_BEGUN: [&str; 2] = ["version", "0.jnl"];

/// Opens the rows in `folder`, or creates them. Rows of an older format are first upgraded with `steps`.
pub(crate) fn open(folder: &Path, cache_bytes: u64, steps: &[Step]) -> Result<DurableRows, OpenError> {
    let newest = after(FIRST, steps);
    let closed = |cause| OpenError::Folder { path: folder.to_owned(), cause };
    let unchanged = |source| OpenError::Format { path: folder.to_owned(), source };
    damage::dead_link(folder).map_or(Ok(()), Err)?;
    if found_in(folder) == Found::Nothing
        && !finish_interrupted(folder).map_err(|error| closed(error.into()))?
    {
        begin(folder, newest).map_err(closed)?;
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
            upgrade(folder, format, steps).map_err(unchanged).map_err(or_damage)?;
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
