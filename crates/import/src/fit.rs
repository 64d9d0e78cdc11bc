//! Makes a result small enough for a host.

use anyhow::ensure;
use sn17_splat::{Limits, SpzDialect, decode, encode_spz, inspect};

use crate::thin::thin;

/// Saves a few percent over the usual level, in a tenth of a second.
const COMPRESSION_LEVEL: i32 = 6;
/// Merged splats compress a little worse, so each round aims below the limit, in percent.
const AIM: u64 = 95;

/// A file of the network's format within both limits; `None` if the given one is. The harmonics above degree 0 go first, which
/// the scoring ignores. Then splats are merged, but never to fewer than `splats_min`.
pub fn fit(
    spz: &[u8],
    bytes_max: u64,
    splats_max: usize,
    splats_min: usize,
) -> anyhow::Result<Option<Vec<u8>>> {
    if spz.len() as u64 <= bytes_max && inspect(spz)?.splats <= splats_max as u64 {
        return Ok(None);
    }
    let mut splats = decode(spz, &Limits { compressed_bytes_max: spz.len() as u64, ..Limits::default() })?;
    (splats.sh, splats.sh_degree) = (Vec::new(), 0);
    if splats.len() > splats_max {
        splats = thin(&splats, splats_max);
    }
    loop {
        let file = encode_spz(&splats, SpzDialect::Network, COMPRESSION_LEVEL)?;
        let (bytes, count) = (file.len() as u64, splats.len());
        if bytes <= bytes_max {
            return Ok(Some(file));
        }
        ensure!(
            count > splats_min.max(1),
            "even as {count} splats it has {bytes} bytes, at most {bytes_max} are accepted"
        );
        splats =
            thin(&splats, usize::try_from(count as u64 * bytes_max / bytes * AIM / 100)?.max(splats_min));
    }
}
