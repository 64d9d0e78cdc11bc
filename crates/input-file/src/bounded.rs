//! Reads files whose size nobody has checked.

use std::io::Read as _;
use std::path::Path;

use anyhow::Context as _;

/// Maximum size of a picture file that is read, in bytes: several times that of a camera's largest.
pub const PICTURE_BYTES_MAX: u64 = 64 << 20;

/// Reads a file of at most `bytes_max` bytes, or as many from a pipe. The size of a larger file is noticed before it is read.
pub fn read_within(file: &Path, bytes_max: u64) -> anyhow::Result<Vec<u8>> {
    let cannot_read = || format!("cannot read {}", file.display());
    let too_large = || format!("{} has more than {bytes_max} bytes", file.display());
    let opened = std::fs::File::open(file).with_context(cannot_read)?;
    let size = opened.metadata().with_context(cannot_read)?.len();
    anyhow::ensure!(size <= bytes_max, too_large());
    let mut bytes = Vec::with_capacity(usize::try_from(size).unwrap_or(0));
    opened.take(bytes_max + 1).read_to_end(&mut bytes).with_context(cannot_read)?;
    anyhow::ensure!(bytes.len() as u64 <= bytes_max, too_large());
    Ok(bytes)
}
