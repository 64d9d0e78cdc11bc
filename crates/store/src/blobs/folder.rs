//! Blobs as files in a folder.

use std::collections::HashMap;
use std::fs::{self, File, OpenOptions};
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use async_trait::async_trait;
use bytes::Bytes;
use futures_util::stream::{self, StreamExt};
use parking_lot::{Mutex, MutexGuard};
use sn17_app::ports::{BlobKey, BlobRead, Blobs, DiskSpace, PortError, PortErrorKind, PortResult, UploadId};
use sn17_core::UnixMs;
use tokio::sync::Semaphore;

use super::reading::{Reading, carry_checksum};
use super::{no_blob, no_upload};
use crate::disk::{self, free_bytes, make_private};

/// The folder of unfinished uploads. No blob can have this name, since no part of a blob's name begins with a dot.
const UPLOADS: &str = ".uploads";
/// Size of an upload's write buffer, in bytes.
const BUFFER_BYTES: usize = 128 << 10;
/// Maximum number of attempts to move a finished upload into its folder. An attempt fails if the sweeper has just
/// removed that folder because it was empty.
const MOVES_MAX: usize = 3;

/// Options of a blob folder.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FolderOptions {
    /// Time without new bytes after which an upload is abandoned, in seconds.
    pub upload_secs: u64,
    /// How long blobs are kept, in seconds, by the top folder in their names. Blobs in other folders stay until they
    /// are deleted.
    pub retention_secs: Vec<(String, u64)>,
    /// Disk space in bytes that is reserved for the rest of the network, by the first part of a blob's name. While
    /// less is free, new blobs of this kind are refused.
    pub free_bytes_min: Vec<(String, u64)>,
    /// Maximum number of concurrent uploads. Each holds a file open and uses up to 128 KiB of memory.
    pub uploads_max: usize,
    /// Maximum number of concurrent reads. Each holds a file open and uses up to 256 KiB of memory.
    pub reads_max: usize,
}

impl Default for FolderOptions {
    fn default() -> Self {
        const DAY_SECS: u64 = 24 * 60 * 60;
        const MIB: u64 = 1 << 20;
        let days = [("submissions", 2), ("prompts", 2), ("previews", 2), ("duels", 30)];
        // As the disk fills up, clients' tasks and kept copies are refused first. Miners can still submit results for a while.
        // The library comes last, since it must take what was submitted.
        let free =
            [("kept", 512 * MIB), ("prompts", 512 * MIB), ("submissions", 128 * MIB), ("objects", 32 * MIB)];
        Self {
            upload_secs: 15 * 60,
            retention_secs: days.map(|(name, days)| (name.to_owned(), days * DAY_SECS)).to_vec(),
            free_bytes_min: free.map(|(name, bytes)| (name.to_owned(), bytes)).to_vec(),
            uploads_max: 256,
            reads_max: 512,
        }
    }
}

/// Blobs as files in a folder, which several processes may share.
///
/// A blob's name cannot also be a folder in another blob's name: `a` and `a/b` exclude each other.
#[derive(Debug)]
pub struct FolderBlobs {
    root: PathBuf,
    options: FolderOptions,
    uploads: Mutex<HashMap<String, Arc<Mutex<Upload>>>>,
    next_upload: AtomicU64,
    reads: Arc<Semaphore>,
}

/// An upload in progress. If it is dropped unfinished, its file is deleted.
#[derive(Debug)]
struct Upload {
    file: BufWriter<File>,
    hasher: crc32fast::Hasher,
    path: PathBuf,
    target: PathBuf,
}

impl FolderBlobs {
    /// Opens the folder at `root`, or makes it. Only its owner may enter it, since it has clients' pictures.
    pub fn open(root: &Path, options: FolderOptions) -> io::Result<Self> {
        fs::create_dir_all(root)?;
        if let Err(error) = make_private(root) {
            tracing::warn!(%error, "other users may be able to read {}", root.display());
        }
        fs::create_dir_all(root.join(UPLOADS)).map_err(at(&root.join(UPLOADS)))?;
        let reads = Arc::new(Semaphore::new(options.reads_max));
        let uploads = Mutex::default();
        Ok(Self { root: root.to_owned(), options, uploads, next_upload: AtomicU64::new(0), reads })
    }

    /// Removes abandoned uploads and blobs past their retention, judged by the files' modification times. Returns how
    /// many.
    ///
    /// # Errors
    /// `Unavailable` when the folder cannot be read.
    pub async fn sweep(&self, now: UnixMs) -> PortResult<usize> {
        let mut ages = vec![(self.root.join(UPLOADS), self.options.upload_secs)];
        for (name, secs) in &self.options.retention_secs {
            ages.push((self.root.join(name), *secs));
        }
        let removed = blocking(move || {
            let mut removed = Vec::new();
            for (folder, secs) in ages {
                let before =
                    UNIX_EPOCH + Duration::from_millis(now.0.saturating_sub(secs.saturating_mul(1000)));
                remove_older(&folder, before, &mut removed)?;
            }
            Ok(removed)
        })
        .await?;
        let mut uploads = self.uploads();
        for path in &removed {
            if path.parent().is_some_and(|folder| folder.ends_with(UPLOADS))
                && let Some(name) = path.file_name().and_then(|name| name.to_str())
            {
                uploads.remove(name);
            }
        }
        Ok(removed.len())
    }

    /// Refuses a new blob when too little disk space is free. On a full disk the ledger cannot write, and stops for
    /// everybody.
    fn check_disk(&self, key: &BlobKey) -> PortResult<()> {
        let kind = key.0.split('/').next().unwrap_or_default();
        match self.free_bytes_min(kind).zip(free_bytes(&self.root)) {
            Some((wanted, free)) if free < wanted => {
                let (free, wanted) = (free / 1_000_000, wanted / 1_000_000);
                let message = format!(
                    "the disk of {} has {free} MB left, and nothing more is stored for {kind} below {wanted} MB",
                    self.root.display()
                );
                Err(PortError::new(PortErrorKind::Throttled, message))
            }
            Some(_) | None => Ok(()),
        }
    }

    fn free_bytes_min(&self, kind: &str) -> Option<u64> {
        self.options.free_bytes_min.iter().find(|(name, _)| name == kind).map(|(_, bytes)| *bytes)
    }

    fn path(&self, key: &BlobKey) -> PortResult<PathBuf> {
        let mut path = self.root.clone();
        path.extend(key.parts()?);
        Ok(path)
    }

    fn uploads(&self) -> MutexGuard<'_, HashMap<String, Arc<Mutex<Upload>>>> {
        self.uploads.lock()
    }

    /// A name that no other upload has, in this process or another.
    fn upload_name(&self) -> String {
        let nanos = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_nanos();
        let number = self.next_upload.fetch_add(1, Ordering::Relaxed);
        format!("{nanos:x}-{:x}-{number:x}", std::process::id())
    }
}

#[async_trait]
impl Blobs for FolderBlobs {
    async fn begin(&self, key: &BlobKey) -> PortResult<UploadId> {
        let target = self.path(key)?;
        if self.uploads().len() >= self.options.uploads_max {
            return Err(PortError::new(PortErrorKind::Throttled, "too many uploads at once"));
        }
        self.check_disk(key)?;
        let name = self.upload_name();
        let path = self.root.join(UPLOADS).join(&name);
        let upload = blocking(move || {
            let file = OpenOptions::new().write(true).create_new(true).open(&path).map_err(at(&path))?;
            let (file, hasher) = (BufWriter::with_capacity(BUFFER_BYTES, file), crc32fast::Hasher::new());
            Ok(Upload { file, hasher, path, target })
        })
        .await?;
        self.uploads().insert(name.clone(), Arc::new(Mutex::new(upload)));
        Ok(UploadId(name))
    }

    async fn part(&self, upload: &UploadId, bytes: Bytes) -> PortResult<()> {
        let upload = self.uploads().get(&upload.0).cloned().ok_or_else(no_upload)?;
        if upload.lock().gather(&bytes) {
            return Ok(());
        }
        blocking(move || {
            let mut upload = upload.lock();
            upload.append(&bytes).map_err(at(&upload.path))
        })
        .await
    }

    async fn finish(&self, upload: &UploadId) -> PortResult<()> {
        let upload = self.uploads().remove(&upload.0).ok_or_else(no_upload)?;
        let root = self.root.clone();
        blocking(move || {
            let mut upload = upload.lock();
            upload.finish(&root).map_err(at(&upload.target))
        })
        .await
    }

    async fn abort(&self, upload: &UploadId) -> PortResult<()> {
        let upload = self.uploads().remove(&upload.0);
        blocking(move || {
            drop(upload);
            Ok(())
        })
        .await
    }

    fn forget(&self, upload: &UploadId) {
        // Closing and removing one file is fast enough to run on any thread.
        drop(self.uploads().remove(&upload.0));
    }

    async fn get(&self, key: &BlobKey) -> PortResult<BlobRead> {
        let path = self.path(key)?;
        let permit = Arc::clone(&self.reads).try_acquire_owned();
        let permit =
            permit.map_err(|_| PortError::new(PortErrorKind::Throttled, "too many reads at once"))?;
        let missing = no_blob(key);
        let opened = blocking(move || match Reading::start(path.clone(), permit) {
            Err(error) if is_missing(&error) => Ok(None),
            Err(error) if error.kind() != io::ErrorKind::InvalidData => Err(at(&path)(error)),
            started => started,
        });
        let (bytes, first) = opened.await?.ok_or(missing)?;
        let (first, reading) = first.unzip();
        let rest = stream::try_unfold(reading.flatten(), async |reading| {
            let Some(reading) = reading else { return Ok(None) };
            match reading.cached() {
                Some(chunk) => reading.after(chunk).map_err(port_error),
                None => blocking(move || reading.next()).await,
            }
        });
        let first = stream::iter(first.map(Ok));
        Ok(BlobRead { bytes, stream: first.chain(rest).boxed() })
    }

    async fn check_room(&self) -> PortResult<()> {
        self.check_disk(&BlobKey("submissions".to_owned()))?;
        let probe = self.root.join(UPLOADS).join(self.upload_name());
        let kinds = self.options.retention_secs.iter().map(|(name, _)| self.root.join(name)).collect();
        blocking(move || check_writable(&probe, kinds)).await
    }

    fn disk_space(&self) -> Option<DiskSpace> {
        Some(DiskSpace {
            free_bytes: free_bytes(&self.root)?,
            reserved_bytes: self.free_bytes_min("prompts").unwrap_or(0),
        })
    }

    async fn delete(&self, key: &BlobKey) -> PortResult<()> {
        let path = self.path(key)?;
        blocking(move || match fs::remove_file(path) {
            Err(error) if !is_missing(&error) => Err(error),
            Ok(()) | Err(_) => Ok(()),
        })
        .await
    }
}

impl Upload {
    /// Appends bytes to the buffer without writing to disk. Returns false if there is no room for them.
    fn gather(&mut self, bytes: &[u8]) -> bool {
        let has_room = self.file.buffer().len() + bytes.len() < self.file.capacity();
        has_room && self.append(bytes).is_ok()
    }

    fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.hasher.update(bytes);
        self.file.write_all(bytes)
    }

    /// Makes the file durable, then moves it into place, then makes the move durable.
    fn finish(&mut self, root: &Path) -> io::Result<()> {
        self.file.flush()?;
        disk::note_checksum(self.file.get_ref(), self.hasher.clone().finalize());
        self.file.get_ref().sync_all()?;
        let folder = self.target.parent().unwrap_or(root);
        for _ in 1..MOVES_MAX {
            fs::create_dir_all(folder)?;
            match move_file(&self.path, &self.target) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                outcome => return outcome.and_then(|()| sync_folders(folder, root)),
            }
        }
        fs::create_dir_all(folder)?;
        move_file(&self.path, &self.target)?;
        sync_folders(folder, root)
    }
}

/// Gives an upload its name, also in a folder that is a link to another disk.
fn move_file(upload: &Path, target: &Path) -> io::Result<()> {
    match fs::rename(upload, target) {
        Err(error) if error.kind() == io::ErrorKind::CrossesDevices => {}
        moved => return moved,
    }
    // No blob has a hidden name, and one that a crash leaves expires like them.
    let draft = target.with_file_name(format!(".{}", upload.file_name().unwrap_or_default().display()));
    let moved = File::open(upload).and_then(|mut original| {
        let mut copy = File::create(&draft)?;
        io::copy(&mut original, &mut copy)?;
        carry_checksum(&original, &copy);
        copy.sync_all()?;
        fs::rename(&draft, target)
    });
    if moved.is_err() {
        // The first error says more.
        let _ = fs::remove_file(&draft);
    }
    moved
}

impl Drop for Upload {
    fn drop(&mut self) {
        // After `finish` the file has moved and there is nothing to remove; otherwise the sweeper tries again.
        let _ = fs::remove_file(&self.path);
    }
}

/// Fails unless a file can be written at `probe`, and others can be made in those of the `folders` that exist.
fn check_writable(probe: &Path, folders: Vec<PathBuf>) -> io::Result<()> {
    File::create_new(probe).and_then(|mut file| file.write_all(b"probe")).map_err(at(probe))?;
    fs::remove_file(probe).map_err(at(probe))?;
    for folder in folders {
        match disk::check_open_to_files(&folder) {
            Err(error) if !is_missing(&error) => return Err(at(&folder)(error)),
            Ok(()) | Err(_) => {}
        }
    }
    Ok(())
}

/// Adds the path to an error, which has none of its own.
fn at(path: &Path) -> impl Fn(io::Error) -> io::Error {
    let path = path.display().to_string();
    move |error| io::Error::new(error.kind(), format!("{path}: {error}"))
}

/// Makes the entries of `folder` and of those above it durable, up to `root`.
fn sync_folders(folder: &Path, root: &Path) -> io::Result<()> {
    for folder in folder.ancestors() {
        File::open(folder)?.sync_all()?;
        if folder == root {
            break;
        }
    }
    Ok(())
}

/// Removes the files in `folder` last written before `before`, and folders that are empty then.
fn remove_older(folder: &Path, before: SystemTime, removed: &mut Vec<PathBuf>) -> io::Result<()> {
    let entries = match fs::read_dir(folder) {
        Ok(entries) => entries,
        Err(error) if is_missing(&error) => return Ok(()),
        Err(error) => return Err(error),
    };
    for entry in entries {
        let path = entry?.path();
        let metadata = match fs::symlink_metadata(&path) {
            Ok(metadata) => metadata,
            Err(error) if is_missing(&error) => continue,
            Err(error) => return Err(error),
        };
        if metadata.is_dir() {
            remove_older(&path, before, removed)?;
            // This fails unless the folder is empty, as it should.
            let _ = fs::remove_dir(&path);
        } else if metadata.modified()? < before {
            match fs::remove_file(&path) {
                Ok(()) => removed.push(path),
                Err(error) if is_missing(&error) => {}
                Err(error) => return Err(error),
            }
        }
    }
    Ok(())
}

/// Whether the path does not exist, or has a file where a folder is expected.
fn is_missing(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory)
}

/// Runs file work on a thread that may block.
async fn blocking<T: Send + 'static>(work: impl FnOnce() -> io::Result<T> + Send + 'static) -> PortResult<T> {
    match tokio::task::spawn_blocking(work).await {
        Ok(done) => done.map_err(port_error),
        Err(error) => Err(PortError::new(
            PortErrorKind::Unavailable,
            format!("a file operation was interrupted: {error}"),
        )),
    }
}

fn port_error(error: io::Error) -> PortError {
    if error.kind() != io::ErrorKind::InvalidData {
        return PortError::new(PortErrorKind::Unavailable, format!("cannot access a blob at {error}"));
    }
    // A download that has begun can only be broken off, and nobody would log why.
    tracing::error!("{error}");
    PortError::new(PortErrorKind::Corrupt, error.to_string())
}
