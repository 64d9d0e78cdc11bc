//! Reads a blob's file piece by piece, and checks it against the checksum that it was written with.

use std::fs::File;
use std::io::{self, Read as _, Seek as _};
use std::path::PathBuf;

use bytes::Bytes;
use crc32fast::Hasher;
use tokio::sync::OwnedSemaphorePermit;

use crate::disk;
use crate::rows::damage::Damage;

/// Size of the chunks that readers get, in bytes. It is a quarter of what the port allows, so that many slow readers
/// at once need little memory.
const CHUNK_BYTES: u64 = 256 << 10;

/// A chunk, and the rest if there is any.
pub(super) type Next = Option<(Bytes, Option<Reading>)>;

/// A blob's file while it is being read.
pub(super) struct Reading {
    file: File,
    path: PathBuf,
    left: u64,
    hasher: Hasher,
    _permit: OwnedSemaphorePermit,
}

impl Reading {
    /// The file's size and its first chunk; none for a folder.
    pub(super) fn start(path: PathBuf, permit: OwnedSemaphorePermit) -> io::Result<Option<(u64, Next)>> {
        let file = File::open(&path)?;
        let metadata = file.metadata()?;
        if !metadata.is_file() {
            return Ok(None);
        }
        let reading = Self { file, path, left: metadata.len(), hasher: Hasher::new(), _permit: permit };
        Ok(Some((metadata.len(), reading.next()?)))
    }

    /// The last chunk of a damaged file is an error of the kind `InvalidData`. The file is closed right after it.
    pub(super) fn next(mut self) -> io::Result<Next> {
        let mut chunk = self.room();
        self.file.read_exact(&mut chunk)?;
        self.after(chunk)
    }

    /// The next bytes if the system has them in memory, which saves the way to a thread that may block.
    pub(super) fn cached(&self) -> Option<Vec<u8>> {
        let mut chunk = self.room();
        let read = disk::read_cached(&self.file, &mut chunk)?;
        chunk.truncate(read);
        Some(chunk)
    }

    fn room(&self) -> Vec<u8> {
        vec![0; usize::try_from(self.left.min(CHUNK_BYTES)).unwrap_or_default()]
    }

    /// As [`Self::next`], with a chunk that has been read.
    pub(super) fn after(mut self, chunk: Vec<u8>) -> io::Result<Next> {
        self.hasher.update(&chunk);
        self.left -= chunk.len() as u64;
        if self.left > 0 {
            return Ok(Some((chunk.into(), Some(self))));
        }
        if disk::checksum(&self.file).is_some_and(|written| written != self.hasher.finalize()) {
            return Err(io::Error::new(io::ErrorKind::InvalidData, Damage::of(self.path)));
        }
        Ok((!chunk.is_empty()).then(|| (chunk.into(), None)))
    }
}

/// Gives the copy of a blob's file the checksum that the original was written with.
pub fn carry_checksum(original: &File, copy: &File) {
    if let Some(written) = disk::checksum(original) {
        disk::note_checksum(copy, written);
    }
}

/// Whether a blob's file has the checksum that it was written with, or none.
pub fn is_intact(mut file: &File) -> io::Result<bool> {
    let Some(written) = disk::checksum(file) else { return Ok(true) };
    file.rewind()?;
    let (mut hasher, mut piece) = (Hasher::new(), vec![0; 64 << 10]);
    loop {
        match file.read(&mut piece)? {
            0 => return Ok(hasher.finalize() == written),
            read => hasher.update(&piece[..read]),
        }
    }
}
