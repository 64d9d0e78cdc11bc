//! Writes the files of a folder of models.

use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use sn17_score::advice::for_unwritable;

/// A folder of models could not be written.
#[derive(Debug, thiserror::Error)]
#[error("cannot write `{}`: {cause}; {}", path.display(), for_unwritable(path))]
pub struct WriteError {
    pub path: PathBuf,
    /// The error of the operating system.
    pub cause: io::Error,
}

/// Replaces a file atomically: writes a temporary file and renames it, so that a reader sees either the old or the new
/// one.
pub(crate) fn replace(folder: &Path, name: &str, bytes: &[u8]) -> Result<(), WriteError> {
    let path = folder.join(name);
    let write = || {
        let mut builder = tempfile::Builder::new();
        // By default, only their owner can read temporary files. Models should have the permissions that the umask
        // allows.
        #[cfg(unix)]
        builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o666));
        let mut file = builder.tempfile_in(folder)?;
        file.write_all(bytes)?;
        file.persist(&path)?;
        Ok(())
    };
    write().map_err(|cause| WriteError { path, cause })
}
