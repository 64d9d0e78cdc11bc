//! Where a miner keeps what must survive a restart: a folder on its machine, or a stack's table and bucket.

use std::fmt::Debug;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

use anyhow::Context as _;
use sn17_program::whole_file::write_secret;

/// Named files. The calls block, so that no await point lies between a check of the journal and the write that depends on it.
pub trait Storage: Debug + Send + Sync {
    fn read(&self, file: &Path) -> io::Result<Vec<u8>>;

    /// Replaces the whole file, and returns once the content is durable.
    fn write(&self, file: &Path, content: &[u8]) -> anyhow::Result<()>;

    /// A failure is ignored, because the caller finds the file again later.
    fn remove(&self, file: &Path);

    fn rename(&self, from: &Path, to: &Path) -> anyhow::Result<()>;

    /// `None` if the file does not exist.
    fn written_at(&self, file: &Path) -> Option<SystemTime>;

    /// The files directly in a folder.
    fn files_in(&self, folder: &Path) -> Vec<PathBuf>;

    /// Keeps other processes from changing the folder until the lock is dropped. `None` if the storage has only one writer.
    fn lock(&self, folder: &Path) -> io::Result<Option<File>>;

    fn exists(&self, file: &Path) -> bool {
        self.written_at(file).is_some()
    }
}

/// A folder in a [`Storage`].
#[derive(Clone, Debug)]
pub struct StateFolder {
    pub storage: Arc<dyn Storage>,
    /// Messages show this path to the operator.
    pub path: PathBuf,
}

impl StateFolder {
    pub fn on_disk(path: &Path) -> Self {
        Self { storage: Arc::new(Disk), path: std::path::absolute(path).unwrap_or_else(|_| path.to_owned()) }
    }

    #[must_use]
    pub fn subfolder(&self, name: impl AsRef<Path>) -> Self {
        Self { storage: Arc::clone(&self.storage), path: self.path.join(name) }
    }

    pub fn files(&self) -> Vec<PathBuf> {
        self.storage.files_in(&self.path)
    }
}

/// Only the owner may read the files.
#[derive(Debug)]
struct Disk;

impl Storage for Disk {
    fn read(&self, file: &Path) -> io::Result<Vec<u8>> {
        fs::read(file)
    }

    fn write(&self, file: &Path, content: &[u8]) -> anyhow::Result<()> {
        create_parent(file)?;
        write_secret(file, content).inspect_err(|_| self.remove(&file.with_extension("new")))
    }

    fn remove(&self, file: &Path) {
        let _ = fs::remove_file(file);
    }

    fn rename(&self, from: &Path, to: &Path) -> anyhow::Result<()> {
        create_parent(to)?;
        fs::rename(from, to).with_context(|| format!("cannot write {}", to.display()))
    }

    fn written_at(&self, file: &Path) -> Option<SystemTime> {
        Some(file.metadata().ok()?.modified().unwrap_or_else(|_| SystemTime::now()))
    }

    fn files_in(&self, folder: &Path) -> Vec<PathBuf> {
        let paths = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
        paths.filter(|path| !path.is_dir()).collect()
    }

    fn lock(&self, folder: &Path) -> io::Result<Option<File>> {
        create_folder(folder)?;
        let file = File::create(folder.join("lock"))?;
        file.lock().map(|()| Some(file))
    }
}

fn create_folder(folder: &Path) -> io::Result<()> {
    fs::DirBuilder::new().recursive(true).mode(0o700).create(folder)
}

fn create_parent(file: &Path) -> anyhow::Result<()> {
    let folder = file.parent().unwrap_or(file);
    create_folder(folder).with_context(|| format!("cannot create {}", folder.display()))
}
