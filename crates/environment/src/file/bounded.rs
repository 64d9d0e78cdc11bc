//! Reads files whose size nobody has checked.

use std::fs::File;
use std::io::{self, ErrorKind, Read as _};
use std::path::Path;

/// Maximum size of a picture file that is read, in bytes: several times that of a camera's largest.
pub const PICTURE_BYTES_MAX: u64 = 64 << 20;

const REMEDIES: [(ErrorKind, &str); 4] = [
    (ErrorKind::NotFound, "correct the path"),
    (ErrorKind::NotADirectory, "correct the path"),
    (ErrorKind::IsADirectory, "name a file, not a folder"),
    (ErrorKind::PermissionDenied, "give this user permission to read it"),
];

/// Opens a file for reading. An error names the file, and says what to do.
pub fn open(file: &Path) -> anyhow::Result<File> {
    File::open(file).map_err(|error| cannot_read(file, error))
}

fn cannot_read(file: &Path, error: io::Error) -> anyhow::Error {
    let cause = match REMEDIES.iter().find(|(kind, _)| *kind == error.kind()) {
        Some((_, remedy)) => anyhow::anyhow!("{error}; {remedy}"),
        None => anyhow::Error::new(error),
    };
    cause.context(format!("cannot read {}", file.display()))
}

/// Reads a file of at most `bytes_max` bytes, or as many from a pipe. The size of a larger file is noticed before it is read.
pub fn read_within(file: &Path, bytes_max: u64) -> anyhow::Result<Vec<u8>> {
    let too_large = || format!("{} has more than {bytes_max} bytes", file.display());
    let opened = open(file)?;
    let size = opened.metadata().map_err(|error| cannot_read(file, error))?.len();
    anyhow::ensure!(size <= bytes_max, too_large());
    let mut bytes = Vec::with_capacity(usize::try_from(size).unwrap_or(0));
    opened.take(bytes_max + 1).read_to_end(&mut bytes).map_err(|error| cannot_read(file, error))?;
    anyhow::ensure!(bytes.len() as u64 <= bytes_max, too_large());
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_that_cannot_be_read_gets_a_remedy() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join("file"), "").unwrap();
        for (name, remedy) in [
            ("nowhere", "; correct the path"),
            ("file/a", "; correct the path"),
            ("", "; name a file, not a folder"),
        ] {
            let error =
                format!("{:#}", read_within(&folder.path().join(name), PICTURE_BYTES_MAX).unwrap_err());
            assert!(error.starts_with("cannot read /") && error.ends_with(remedy), "{error}");
        }
        let closed = cannot_read(Path::new("a"), ErrorKind::PermissionDenied.into());
        assert!(format!("{closed:#}").ends_with("; give this user permission to read it"), "{closed:#}");
    }
}
