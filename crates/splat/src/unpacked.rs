//! The content of SPZ files without its compression, for viewers in browsers: few of them have a zstd decoder to call.

use std::io::Read as _;

use crate::error::SplatError;
use crate::format::{Format, decode};
use crate::limits::Limits;
use crate::spz::frame::{FrameHeader, WINDOW_BYTES_MAX};
use crate::spz::header::{Container, payload_bytes_max};
use crate::spz::inflate::{Zstd, expect_end, finish, open_gzip};
use crate::spz::write::{SpzDialect, encode_spz};

/// The header and the arrays of an SPZ file, without the compression around them.
///
/// # Errors
///
/// [`SplatError`] if the file is no SPZ, exceeds the limits or is damaged.
pub fn unpack_spz(mut file: &[u8], limits: &Limits) -> Result<Vec<u8>, SplatError> {
    let bytes_max = payload_bytes_max(limits);
    let mut inflate = match Format::detect(file)? {
        Format::Spz(Container::Network) => Zstd::DEFAULT.open(&mut file, bytes_max)?.0,
        Format::Spz(Container::Gzip) => open_gzip(&mut file),
        // Version 4 compresses each array by itself; the other containers have the layout that is wanted.
        Format::Spz(Container::Streams) | Format::Ply => {
            let packed = encode_spz(&decode(file, limits)?, SpzDialect::Network, 1)?;
            return unpack_spz(&packed, limits);
        }
    };
    let mut content = Vec::new();
    (&mut inflate).take(bytes_max).read_to_end(&mut content).map_err(SplatError::Inflate)?;
    expect_end(finish(inflate)?)?;
    Ok(content)
}

/// Whether browsers can unpack a file that begins like this by themselves, if it is sent with `Content-Encoding: zstd`:
/// they accept windows of at most 8 MiB (RFC 8878).
#[must_use]
pub fn is_unpacked_by_browsers(start: &[u8]) -> bool {
    FrameHeader::parse(start).is_some_and(|frame| frame.window_bytes <= WINDOW_BYTES_MAX)
}
