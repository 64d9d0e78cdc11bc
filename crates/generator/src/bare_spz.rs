//! Reduces a generator's SPZ file to its splats.
//!
//! Splats of every other format are encoded anew, which leaves their comments and headers behind. A file in the network's
//! own format is passed on, and zstd lets it carry anything behind the splats: within their frame, and in further frames.

use anyhow::{Context as _, anyhow};
use sn17_splat::{Info, Limits, unpack_spz};

/// Of the header before the arrays.
const HEADER_BYTES: u64 = 16;
/// That of the files that we encode.
const COMPRESSION_LEVEL: i32 = 1;
const DAMAGED: &str = "its SPZ is damaged or cut off, so its metadata cannot be removed; export it again";

/// The file with the same splats and nothing else. It is unchanged if it has nothing else.
pub(crate) fn without_metadata(file: &[u8], info: &Info) -> anyhow::Result<Vec<u8>> {
    let frame_bytes = zstd::zstd_safe::find_frame_compressed_size(file).map_err(|_code| anyhow!(DAMAGED))?;
    let frame = file.get(..frame_bytes).context(DAMAGED)?;
    let content = unpack_spz(frame, &Limits::default()).context(DAMAGED)?;

    let splat_bytes = usize::try_from(HEADER_BYTES + info.packed_bytes)?;
    if content.len() == splat_bytes {
        return Ok(frame.to_vec());
    }
    let splats = content.get(..splat_bytes).context(DAMAGED)?;
    Ok(zstd::bulk::compress(splats, COMPRESSION_LEVEL)?)
}
