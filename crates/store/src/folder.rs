//! The files of a store's folder that are not its rows: the name of its format, and its lock.

use std::fs::{self, File, Metadata, TryLockError};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The file that names the format, and the sn17 version that wrote it.
pub(crate) const NAME_FILE: &str = "format";
/// The file that fjall locks while it has a database open.
pub(crate) const FJALL_LOCK: &str = "lock";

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
pub(crate) fn lock(folder: &Path, mut sleep: impl FnMut(Duration)) -> Result<File, fjall::Error> {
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

/// All files and folders inside a folder, recursively. Each folder comes before its contents.
pub(crate) fn contents(folder: &Path) -> io::Result<Vec<(PathBuf, Metadata)>> {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_process_that_is_ending_is_waited_for_200_ms() {
        let folder = tempfile::tempdir().unwrap();
        File::create(folder.path().join(FJALL_LOCK)).unwrap();
        for (ends_after_ms, is_locked) in [(200, true), (201, false)] {
            let (other, mut waited) = (lock(folder.path(), drop).unwrap(), Duration::ZERO);
            let locked = lock(folder.path(), |pause| {
                waited += pause;
                if waited >= Duration::from_millis(ends_after_ms) {
                    other.unlock().unwrap();
                }
            });
            assert_eq!(locked.is_ok(), is_locked, "{ends_after_ms} ms");
            // Closing is not enough while another test starts a program, which holds a copy of the file for a moment.
            locked.unwrap_or(other).unlock().unwrap();
        }
    }
}
