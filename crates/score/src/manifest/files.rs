//! Verifies the checksums of the files that a manifest lists, before the files are loaded.

use std::fs;
use std::io::Read;
use std::path::{Path, PathBuf};

use ring::digest::{self, SHA256};

use super::advice::for_damage;
use super::error::ManifestError;
use super::role::Role;
use super::{File, Manifest, Vocabulary};
use crate::advice::BrokenLink;
use crate::tokenizer::{ClipTokenizer, GemmaTokenizer, Tokenizer};

impl Manifest {
    /// Returns the path of a role's graph, after verifying the checksums of the graph and of its weights. Files in
    /// `checked` are not read again, because graphs may share weights. Newly verified files are added to `checked`.
    ///
    /// # Errors
    /// If a file cannot be read, or its checksum differs from the manifest.
    pub fn model_path(
        &self,
        folder: &Path,
        role: Role,
        checked: &mut Vec<File>,
    ) -> Result<PathBuf, ManifestError> {
        let model = self.models.get(role);
        for file in model.weights.iter().chain([&model.file]) {
            if !checked.contains(file) {
                self.checked_path(folder, file)?;
                checked.push(file.clone());
            }
        }
        Ok(folder.join(&model.file.name))
    }

    /// Creates the tokenizer with the manifest's vocabulary.
    ///
    /// # Errors
    /// If the vocabulary cannot be read, has another checksum than in the manifest, or is malformed.
    pub fn tokenizer(&self, folder: &Path) -> Result<Tokenizer, ManifestError> {
        Ok(match &self.tokenizer {
            Vocabulary::Bytes => Tokenizer::Clip(ClipTokenizer::bytes_only()),
            Vocabulary::Merges(file) => {
                Tokenizer::Clip(ClipTokenizer::from_gzip_file(&self.checked_path(folder, file)?)?)
            }
            Vocabulary::Tokens(file) => {
                Tokenizer::Gemma(GemmaTokenizer::from_file(&self.checked_path(folder, file)?)?)
            }
        })
    }

    /// Verifies the checksum of every file.
    ///
    /// # Errors
    /// If a file cannot be read, or its checksum differs from the manifest.
    pub fn check_files(&self, folder: &Path) -> Result<(), ManifestError> {
        self.files().into_iter().try_for_each(|file| self.checked_path(folder, file).map(|_path| ()))
    }

    /// Returns a file's path, after verifying its name and its checksum.
    fn checked_path(&self, folder: &Path, file: &File) -> Result<PathBuf, ManifestError> {
        let is_plain = !file.name.is_empty()
            && Path::new(&file.name).file_name().is_some_and(|name| *name == *file.name);
        if !is_plain {
            return Err(ManifestError::FileName(file.name.clone()));
        }
        let path = folder.join(&file.name);
        if path.try_exists().is_ok_and(|exists| !exists) {
            let advice =
                BrokenLink::above(&path).map_or_else(|| for_damage(self, folder), |link| link.to_string());
            return Err(ManifestError::Missing { path, advice });
        }
        let found = sha256_file(&path)?;
        if found != file.sha256 {
            return Err(ManifestError::Checksum {
                path,
                expected: file.sha256.clone(),
                found,
                advice: for_damage(self, folder),
            });
        }
        Ok(path)
    }
}

/// The lower-case hex SHA-256 of some bytes.
pub fn sha256_hex(bytes: &[u8]) -> String {
    hex::encode(digest::digest(&SHA256, bytes))
}

/// The lower-case hex SHA-256 of a file, which is read in chunks, since real weights have more than a gigabyte.
pub fn sha256_file(path: &Path) -> Result<String, ManifestError> {
    let read_error = |source| ManifestError::Read { path: path.to_owned(), source };
    let mut hasher = digest::Context::new(&SHA256);
    let mut reader = fs::File::open(path).map_err(read_error)?;
    let mut chunk = vec![0; 1 << 20];
    loop {
        let length = reader.read(&mut chunk).map_err(read_error)?;
        if length == 0 {
            break;
        }
        hasher.update(&chunk[..length]);
    }
    Ok(hex::encode(hasher.finish()))
}
