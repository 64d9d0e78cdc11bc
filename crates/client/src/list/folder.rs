//! The folder into which a list is made. A file appears whole or not at all, and no file of the user is overwritten.

use std::fs::{self, File, TryLockError};
use std::io::{ErrorKind, Write as _};
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use sn17_program::output::check_folder;
use sn17_teams::model::file_name::numbered;

/// The folder within it for the journal, the lock and the contact sheet's pictures.
const OWN: &str = ".sn17";

/// Whether a list has been made into this folder.
pub(crate) fn has_journal(path: &Path) -> bool {
    path.join(OWN).is_dir()
}

#[derive(Debug)]
pub(super) struct Folder {
    pub(super) path: PathBuf,
    /// The system releases it however the process ends.
    lock: Option<File>,
}

impl Folder {
    /// Locks the folder if a list was made into it before. A new one is left alone until the user has agreed.
    pub(super) fn open(path: &Path) -> anyhow::Result<Self> {
        check_folder(path)?;
        let mut folder = Self { path: path.to_owned(), lock: None };
        let own = folder.own();
        anyhow::ensure!(!own.is_symlink(), "{} is a link: choose another folder", own.display());
        if own.exists() {
            folder.take_lock()?;
        }
        Ok(folder)
    }

    /// Makes and locks a new folder. Fails if another run has begun since it was opened, whose tasks this one does not know.
    pub(super) fn claim(&mut self) -> anyhow::Result<()> {
        if self.lock.is_some() {
            return Ok(());
        }
        match fs::create_dir_all(&self.path).and_then(|()| fs::create_dir(self.own())) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => return Err(self.busy()),
            made => made.with_context(|| format!("cannot write into {}", self.path.display()))?,
        }
        self.take_lock()
    }

    fn take_lock(&mut self) -> anyhow::Result<()> {
        let path = self.own().join("lock");
        anyhow::ensure!(!path.is_symlink(), "{} is a link: delete it", path.display());
        let file = File::create(&path).with_context(|| format!("cannot write {}", path.display()))?;
        match file.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => return Err(self.busy()),
            // Some network drives have no locks.
            Err(TryLockError::Error(error)) => {
                eprintln!(
                    "warning: cannot lock {} ({error}): do not start a second run there",
                    self.path.display()
                );
            }
        }
        self.lock = Some(file);
        Ok(())
    }

    fn busy(&self) -> anyhow::Error {
        anyhow::anyhow!("another run is using {}: wait for it, or stop it", self.path.display())
    }

    pub(super) fn own(&self) -> PathBuf {
        self.path.join(OWN)
    }

    /// Whether anything has this name, even a broken link.
    pub(super) fn has(&self, name: impl AsRef<Path>) -> bool {
        self.path.join(name).symlink_metadata().is_ok()
    }

    /// Whether this is a plain file whose content has this [`hash`].
    pub(super) fn holds(&self, name: &str, expected: &str) -> bool {
        hash_of(&self.path.join(name)).is_some_and(|found| found == expected)
    }

    /// Fails if the new name is taken.
    pub(super) fn rename(&self, name: &str, new_name: &str) -> anyhow::Result<()> {
        let from = self.path.join(name);
        let to = self.path.join(new_name);
        let renamed =
            if self.has(new_name) { Err(ErrorKind::AlreadyExists.into()) } else { fs::rename(&from, &to) };
        renamed.with_context(|| format!("cannot move {} to {}", from.display(), to.display()))
    }

    /// Writes or replaces a file in our own part.
    pub(super) fn write_own(&self, name: &str, bytes: &[u8]) -> anyhow::Result<()> {
        self.replace(&self.own().join(name), bytes)?;
        // The new name must outlast a loss of power. Not every file system can promise that.
        let _ = File::open(self.own()).and_then(|folder| folder.sync_all());
        Ok(())
    }

    /// Fails if the name is taken.
    pub(super) fn write_new(&self, name: &Path, bytes: &[u8]) -> anyhow::Result<()> {
        let file = self.path.join(name);
        let draft = self.draft(bytes)?;
        // Unlike a rename, a link never replaces a file. But FAT has no links.
        let written = match fs::hard_link(&draft, &file) {
            Ok(()) => fs::remove_file(&draft),
            Err(error) if self.has(name) => Err(error),
            Err(_) => fs::rename(&draft, &file),
        };
        written.with_context(|| format!("cannot write {}", file.display()))
    }

    /// Writes a report in place of the last one. If the user has changed that, or has a file of this name, it gets a number.
    pub(super) fn write_report(&self, stem: &str, extension: &str, bytes: &[u8]) -> anyhow::Result<PathBuf> {
        // Each report that we write leaves an empty file that is named by its hash.
        let receipt = |hash: String| format!("{hash}.report");
        let is_ours = |name: &String| {
            hash_of(&self.path.join(name)).is_some_and(|hash| self.own().join(receipt(hash)).exists())
        };
        let mut names = numbered(stem).map(|stem| format!("{stem}.{extension}"));
        let file = self.path.join(names.find(|name| !self.has(name) || is_ours(name)).unwrap_or_default());
        self.write_own(&receipt(hash(bytes)), &[])?;
        self.replace(&file, bytes)?;
        Ok(file)
    }

    fn replace(&self, file: &Path, bytes: &[u8]) -> anyhow::Result<()> {
        fs::rename(self.draft(bytes)?, file).with_context(|| format!("cannot write {}", file.display()))
    }

    fn draft(&self, bytes: &[u8]) -> anyhow::Result<PathBuf> {
        let draft = self.own().join("draft");
        // After a kill it may still be a second name of a saved file.
        let _ = fs::remove_file(&draft);
        let write = || {
            let mut file = File::create_new(&draft)?;
            file.write_all(bytes)?;
            file.sync_all()
        };
        write().with_context(|| format!("cannot write into {}", self.path.display()))?;
        Ok(draft)
    }
}

pub(super) fn hash(bytes: &[u8]) -> String {
    blake3::hash(bytes).to_string()
}

/// `None` unless this is a plain file that sn17 may have written.
fn hash_of(file: &Path) -> Option<String> {
    const FILE_BYTES_MAX: u64 = 2 << 30;
    file.symlink_metadata().ok().filter(fs::Metadata::is_file)?;
    Some(hash(&sn17_environment::file::read_within(file, FILE_BYTES_MAX).ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn of_two_runs_only_one_gets_the_folder() {
        let place = tempfile::tempdir().unwrap();
        let mut first = Folder::open(place.path()).unwrap();
        let mut second = Folder::open(place.path()).unwrap();
        first.claim().unwrap();
        assert!(Folder::open(place.path()).unwrap_err().to_string().starts_with("another run"));
        drop(first);
        assert!(second.claim().is_err(), "it has not read what the first has asked for");
        Folder::open(place.path()).unwrap();
    }

    #[test]
    fn only_an_unchanged_report_is_replaced() {
        let place = tempfile::tempdir().unwrap();
        let mut folder = Folder::open(place.path()).unwrap();
        folder.claim().unwrap();
        let report = folder.write_report("results", "csv", b"one").unwrap();
        assert_eq!(folder.write_report("results", "csv", b"two").unwrap(), report);
        fs::write(&report, "mine").unwrap();
        assert!(folder.write_report("results", "csv", b"three").unwrap().ends_with("results-2.csv"));
        assert!(folder.write_new(Path::new("results.csv"), b"four").is_err());
        assert_eq!(fs::read(&report).unwrap(), b"mine");

        std::os::unix::fs::symlink("elsewhere", place.path().join("link.glb")).unwrap();
        assert!(folder.write_new(Path::new("link.glb"), b"five").is_err());
    }
}
