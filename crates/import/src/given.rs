//! The files that people give to commands: what they are told of them, and what a network gets of them.
#![expect(clippy::print_stderr, reason = "a command speaks on its terminal")]

use std::path::Path;

use sn17_environment::file::read_within;
use sn17_splat::{Imported, Limits, SplatError, Splats, SpzDialect, decode, encode_spz};

use crate::Up;

/// Compression level of a file that is made for the network, the same as the published miner's.
const COMPRESSION_LEVEL: i32 = 1;

/// Reads a file of any kind, and says what the user should know about it.
pub fn read_and_tell(path: &Path) -> anyhow::Result<Imported> {
    read_upright_and_tell(path, None)
}

/// The same for a file whose up axis may not be the usual one of its format.
pub fn read_upright_and_tell(path: &Path, up: Option<Up>) -> anyhow::Result<Imported> {
    let (imported, notes) = crate::read_upright(path, up.into())?;
    for note in notes {
        eprintln!("{}: {note}", path.display());
    }
    Ok(imported)
}

/// What a miner would submit: the file itself if the network can read it, else one made from its splats.
pub fn read_for_network(path: &Path) -> anyhow::Result<Vec<u8>> {
    let limits = Limits::default();
    // A larger file is none that can be submitted as it is.
    if let Ok(bytes) = read_within(path, limits.compressed_bytes_max)
        && decode(&bytes, &limits).is_ok()
        // The network takes numbers that are written in another way for what they are not.
        && !sn17_splat::import(&bytes[..], &limits).is_ok_and(|file| file.remark.is_some())
    {
        return Ok(bytes);
    }
    Ok(encode_for_network(&read_and_tell(path)?.splats)?)
}

/// A file of the network's format.
pub fn encode_for_network(splats: &Splats) -> Result<Vec<u8>, SplatError> {
    encode_spz(splats, SpzDialect::Network, COMPRESSION_LEVEL)
}
