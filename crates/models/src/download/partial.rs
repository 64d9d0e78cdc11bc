//! A file that is not complete yet, and the checksum of what it has. All work on files is done by threads that may block.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Read as _, Seek as _, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;
use ring::digest::{self, SHA256};

use super::turn::Turn;
use super::{DownloadError, Remote, partial_path};

/// The bytes that are read at once. Between two pieces, a download can be cancelled.
const PIECE_BYTES: usize = 4 << 20;

/// Whether a complete file is there and has the right checksum.
pub(super) async fn is_right(remote: &Remote, folder: &Path) -> Result<bool, DownloadError> {
    let path = folder.join(&*remote.name);
    let file = match File::open(&path) {
        Ok(file) => file,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(false),
        Err(error) => return Err(DownloadError::file(&path)(error)),
    };
    let bytes = file.metadata().map_err(DownloadError::file(&path))?.len();
    if bytes != remote.bytes {
        return Ok(false);
    }
    let content = Shared::new(Content::new(file, None));
    content.read_all(bytes).await.map_err(DownloadError::file(&path))?;
    let sha256 = content.run(|content| Ok(content.sha256())).await.map_err(DownloadError::file(&path))?;
    Ok(sha256 == remote.sha256)
}

/// The file that a download is written to.
pub(super) struct Partial {
    content: Shared,
    bytes: u64,
    /// Whether some of it was there when it was opened.
    has_earlier: bool,
    path: PathBuf,
    complete_path: PathBuf,
    remote: Remote,
}

impl Partial {
    /// Opens the file that an earlier download has left, or makes an empty one.
    pub(super) async fn open(remote: &Remote, folder: &Path, turn: &Turn) -> Result<Self, DownloadError> {
        let path = partial_path(remote, folder);
        let file = File::options().read(true).write(true).create(true).truncate(false).open(&path);
        let file = file.map_err(DownloadError::file(&path))?;
        let bytes = file.metadata().map_err(DownloadError::file(&path))?.len();
        let complete_path = folder.join(&*remote.name);
        let content = Shared::new(Content::new(file, Some(Arc::clone(turn))));
        let mut partial =
            Self { content, bytes, has_earlier: bytes > 0, path, complete_path, remote: remote.clone() };
        if bytes > remote.bytes {
            partial.clear().await?;
        } else {
            partial.content.read_all(bytes).await.map_err(|error| partial.error(error))?;
        }
        Ok(partial)
    }

    /// The bytes that it has.
    pub(super) fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Whether an earlier download has left some of it, perhaps of another version of the file.
    pub(super) fn has_earlier(&self) -> bool {
        self.has_earlier
    }

    pub(super) async fn append(
        &mut self,
        piece: impl AsRef<[u8]> + Send + 'static,
    ) -> Result<(), DownloadError> {
        let length = piece.as_ref().len() as u64;
        self.content
            .run(move |content| content.append(piece.as_ref()))
            .await
            .map_err(|error| self.error(error))?;
        self.bytes += length;
        Ok(())
    }

    pub(super) async fn clear(&mut self) -> Result<(), DownloadError> {
        self.content.run(Content::clear).await.map_err(|error| self.error(error))?;
        self.bytes = 0;
        self.has_earlier = false;
        Ok(())
    }

    /// Gives the file its name if its checksum is right, and deletes it otherwise. Returns whether it was right.
    pub(super) async fn complete(self) -> Result<bool, DownloadError> {
        let (path, complete_path) = (self.path.clone(), self.complete_path.clone());
        let expected = self.remote.sha256.clone();
        let complete = move |content: &mut Content| {
            if content.sha256() != expected {
                fs::remove_file(&path)?;
                return Ok(false);
            }
            // Otherwise a power cut could leave a file with this name that lacks some of its content.
            content.file.sync_all()?;
            fs::rename(&path, &complete_path)?;
            Ok(true)
        };
        self.content.run(complete).await.map_err(|error| self.error(error))
    }

    fn error(&self, error: io::Error) -> DownloadError {
        if matches!(error.kind(), ErrorKind::StorageFull | ErrorKind::QuotaExceeded) {
            let folder = self.path.parent().unwrap_or(&self.path).to_owned();
            return DownloadError::DiskFull { folder, needed: self.remote.bytes.saturating_sub(self.bytes) };
        }
        DownloadError::file(&self.path)(error)
    }
}

/// An open file, and the checksum of what was read from it and written to it.
struct Content {
    file: File,
    hasher: digest::Context,
    /// If a download is cancelled, its last write may still go on. Nobody else may write until it ends.
    _turn: Option<Turn>,
}

impl Content {
    fn new(file: File, turn: Option<Turn>) -> Self {
        Self { file, hasher: digest::Context::new(&SHA256), _turn: turn }
    }

    fn read_piece(&mut self, bytes: usize) -> io::Result<()> {
        let mut piece = vec![0; bytes];
        self.file.read_exact(&mut piece)?;
        self.hasher.update(&piece);
        Ok(())
    }

    fn append(&mut self, piece: &[u8]) -> io::Result<()> {
        self.file.write_all(piece)?;
        self.hasher.update(piece);
        Ok(())
    }

    fn clear(&mut self) -> io::Result<()> {
        self.file.set_len(0)?;
        self.file.rewind()?;
        self.hasher = digest::Context::new(&SHA256);
        Ok(())
    }

    fn sha256(&self) -> String {
        hex::encode(self.hasher.clone().finish())
    }
}

/// Content that a thread may still be working on when the future that waited for it is dropped.
struct Shared(Arc<Mutex<Content>>);

impl Shared {
    fn new(content: Content) -> Self {
        Self(Arc::new(Mutex::new(content)))
    }

    /// Reads the first `bytes` bytes, for their checksum.
    async fn read_all(&self, mut bytes: u64) -> io::Result<()> {
        while bytes > 0 {
            let piece = usize::try_from(bytes).map_or(PIECE_BYTES, |bytes| bytes.min(PIECE_BYTES));
            self.run(move |content| content.read_piece(piece)).await?;
            bytes -= piece as u64;
        }
        Ok(())
    }

    /// Runs `work` on a thread that may block.
    async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut Content) -> io::Result<T> + Send + 'static,
    ) -> io::Result<T> {
        let content = Arc::clone(&self.0);
        let work = move || work(&mut content.lock());
        tokio::task::spawn_blocking(work).await.unwrap_or_else(|error| Err(io::Error::other(error)))
    }
}
