//! Reads the splat files that people have: the dialects of `sn17-splat`, and glTF and SOG, which need JSON, pictures or the
//! files beside them.

mod beside;
mod given;
mod gltf;
mod memory;
mod sog;

use std::fs::File;
use std::io::{BufRead, BufReader, Read as _, Seek};
use std::path::Path;

use anyhow::{Context as _, ensure};
use serde::Deserialize;
use serde::de::IgnoredAny;
use sn17_splat::{Dialect, ImportError, Imported, Limits, SplatError};

pub use given::{encode_for_network, read_and_tell, read_for_network};
pub use memory::limits as own_limits;

/// Reads a file of any kind, or a folder with an unpacked `.sog`. It is the user's own, so there are no limits but this
/// machine's memory.
pub fn read(path: &Path) -> anyhow::Result<Imported> {
    let inside = sog::description_in(path);
    let path = inside.as_deref().unwrap_or(path);
    ensure!(!path.is_dir(), "{} is a folder: give the splat file in it", path.display());
    let file = File::open(path).with_context(|| format!("cannot open {}", path.display()))?;
    let source = BufReader::with_capacity(128 << 10, file);
    import_beside(source, path.parent(), &own_limits()).map_err(|error| {
        let advice =
            error.downcast_ref().and_then(advice).or_else(|| error.downcast_ref().and_then(splat_advice));
        let advice = advice.map(|advice| format!(" ({advice})")).unwrap_or_default();
        error.context(format!("cannot read {}{advice}", path.display()))
    })
}

/// Reads splats of any kind, those in an archive of pictures included.
pub fn import(source: impl BufRead + Seek, limits: &Limits) -> anyhow::Result<Imported> {
    import_beside(source, None, limits)
}

/// Reads splats of any kind, and the files in `folder` that they need.
fn import_beside(
    mut source: impl BufRead + Seek,
    folder: Option<&Path>,
    limits: &Limits,
) -> anyhow::Result<Imported> {
    let start = source.fill_buf()?;
    if start.starts_with(b"PK\x03\x04") {
        if let Some(archive) = sog::open(&mut source) {
            return Ok(Imported::new(sog::read(archive, limits)?, Dialect::Sog)?);
        }
    } else if start.starts_with(gltf::MAGIC) || without_mark(start).trim_ascii_start().starts_with(b"{") {
        let mut file = Vec::new();
        (&mut source).take(limits.compressed_bytes_max.saturating_add(1)).read_to_end(&mut file)?;
        if file.len() as u64 > limits.compressed_bytes_max {
            return Err(SplatError::TooLarge { limit: limits.compressed_bytes_max }.into());
        }
        if let Some(imported) = import_described(without_mark(&file), folder, limits)? {
            return Ok(imported);
        }
    }
    source.rewind()?;
    Ok(sn17_splat::import(source, limits)?)
}

/// A text without the byte-order mark that some editors put in front.
fn without_mark(text: &[u8]) -> &[u8] {
    text.strip_prefix(b"\xef\xbb\xbf").unwrap_or(text)
}

/// Members that tell one JSON document from another.
#[derive(Default, Deserialize)]
struct Description {
    /// Of glTF.
    asset: Option<IgnoredAny>,
    /// Of SOG.
    means: Option<IgnoredAny>,
}

/// Reads glTF, or the `meta.json` of an unpacked SOG. `None` if the file is something else.
fn import_described(file: &[u8], folder: Option<&Path>, limits: &Limits) -> anyhow::Result<Option<Imported>> {
    let Description { asset, means } = serde_json::from_slice(file).unwrap_or_default();
    if means.is_some() {
        return Ok(Some(Imported::new(sog::read_unpacked(file, folder, limits)?, Dialect::Sog)?));
    }
    if asset.is_none() && !file.starts_with(gltf::MAGIC) {
        return Ok(None);
    }
    match gltf::read(file, folder, limits)? {
        Some(splats) => Ok(Some(Imported::new(splats, Dialect::Gltf)?)),
        // It is a mesh. The text form gets the same answer as the binary one.
        None => Ok(Some(sn17_splat::import(gltf::MAGIC, limits)?)),
    }
}

/// What the user can do about a damaged file; the other errors say it themselves.
fn advice(error: &ImportError) -> Option<&'static str> {
    if let ImportError::Splat(error) = error { splat_advice(error) } else { None }
}

#[expect(clippy::wildcard_enum_match_arm, reason = "most errors have no cure")]
fn splat_advice(error: &SplatError) -> Option<&'static str> {
    match error {
        SplatError::Truncated { .. } => Some("fetch or export it again, its end is missing"),
        SplatError::Inflate(_) | SplatError::Shortfall { .. } | SplatError::Surplus => {
            Some("fetch or export it again, it is damaged")
        }
        SplatError::Ply(_) => Some("export it as a PLY of a Gaussian splat"),
        SplatError::TooManySplats { .. } | SplatError::MoreSplats { .. } | SplatError::TooLarge { .. } => {
            Some("this machine has too little free memory for it: end other programs, or thin it out")
        }
        _ => None,
    }
}
