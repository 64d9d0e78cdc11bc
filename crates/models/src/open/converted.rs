//! Writes the file of a network's converted weights, one tensor after the other.

use std::fs;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use ring::digest::{self, SHA256};
use sn17_environment::Scratch;
use sn17_score::manifest::File;

use crate::files::WriteError;

/// Each tensor begins at a multiple of so many bytes, a line of the processor's cache: ONNX Runtime computes with them where
/// they lie.
pub(super) const ALIGNMENT: usize = 64;

/// A file of weights under construction. It gets its name when it is whole.
pub(super) struct Converted {
    name: &'static str,
    path: PathBuf,
    file: fs::File,
    /// Where the file is until then; a program that is killed leaves nothing behind.
    scratch: Scratch,
    length: u64,
    hash: digest::Context,
}

impl Converted {
    pub(super) fn create(folder: &Path, name: &'static str) -> Result<Self, WriteError> {
        let path = folder.join(name);
        let create = || -> io::Result<_> {
            let scratch = Scratch::new(tempfile::tempdir_in(folder)?);
            Ok((fs::File::create(scratch.path().join(name))?, scratch))
        };
        match create() {
            Ok((file, scratch)) => {
                Ok(Self { name, path, file, scratch, length: 0, hash: digest::Context::new(&SHA256) })
            }
            Err(cause) => Err(WriteError { path, cause }),
        }
    }

    pub(super) const fn name(&self) -> &'static str {
        self.name
    }

    /// Appends a tensor, and returns where it begins.
    pub(super) fn push(&mut self, bytes: &[u8]) -> Result<u64, WriteError> {
        let start = self.length;
        for part in [bytes, &[0; ALIGNMENT][..bytes.len().next_multiple_of(ALIGNMENT) - bytes.len()]] {
            self.file.write_all(part).map_err(|cause| WriteError { path: self.path.clone(), cause })?;
            self.hash.update(part);
            self.length += part.len() as u64;
        }
        Ok(start)
    }

    /// Replaces the folder's file of this name.
    pub(super) fn finish(self) -> Result<File, WriteError> {
        let Self { name, path, file, scratch, hash, .. } = self;
        drop(file);
        fs::rename(scratch.path().join(name), &path).map_err(|cause| WriteError { path, cause })?;
        Ok(File { name: name.to_owned(), sha256: hex::encode(hash.finish()) })
    }
}
