//! Reads the splat files that people have: the dialects of `sn17-splat`, and glTF and SOG, which need JSON, pictures or the
//! files beside them. Meshes become splats here, and results are made upright and small enough for a host.

mod beside;
mod fit;
mod given;
mod gltf;
mod harmonics;
mod memory;
mod mesh;
mod sog;
mod source_mesh;
mod sphere;
mod srgb;
mod thin;
mod turn;
mod up;

use std::io::{BufRead, BufReader, Read as _, Seek, SeekFrom};
use std::path::Path;

use anyhow::{Context as _, ensure};
use serde::Deserialize;
use serde::de::IgnoredAny;
use sn17_environment::file::key_file;
use sn17_splat::{Dialect, ImportError, Imported, Limits, SplatError, Splats};

pub use fit::fit;
pub use given::{encode_for_network, read_and_tell, read_for_network, read_upright_and_tell};
pub use memory::limits as own_limits;
pub use mesh::{BadMesh, Shading};
pub use sn17_glb::EmbeddedFile;
pub use source_mesh::{source_glb, source_glb_with_notes, splats_of_glb, upright_glb};
pub use turn::Turn;
pub use up::{Up, UpAxes};

const TEXT_ADVICE: &str = "pass a splat or mesh file, such as SPZ, PLY or GLB";

/// Of the binary form, and of the text.
const FBX_BEGINNINGS: [&[u8]; 2] = [b"Kaydara FBX Binary", b"; FBX "];

/// What a file holds.
enum Content {
    /// With whether their reader has turned them, since their format has y down.
    Splats {
        imported: Imported,
        is_turned: bool,
    },
    Mesh(mesh::Format, Vec<u8>),
}

/// Reads a file of any kind, or a folder with an unpacked `.sog`. It is the user's own, so there are no limits but this
/// machine's memory.
pub fn read(path: &Path) -> anyhow::Result<Imported> {
    Ok(read_upright(path, UpAxes::default())?.0)
}

fn read_upright(path: &Path, up: UpAxes) -> anyhow::Result<(Imported, Vec<String>)> {
    let inside = sog::description_in(path);
    let path = inside.as_deref().unwrap_or(path);
    ensure!(!path.is_dir(), "{} is a folder: give the splat file in it", path.display());
    let file = sn17_environment::file::open(path)?;
    let mut source = BufReader::with_capacity(128 << 10, file);
    let start = source.fill_buf().with_context(|| format!("cannot read {}", path.display()))?.to_vec();
    import_upright(source, path.parent(), &own_limits(), up).map_err(|error| {
        let error = without_key(error, &start);
        let advice =
            error.downcast_ref().and_then(advice).or_else(|| error.downcast_ref().and_then(splat_advice));
        let advice = advice.map(|advice| format!(" ({advice})")).unwrap_or_default();
        error.context(format!("cannot read {}{advice}", path.display()))
    })
}

/// Replaces the error for an unknown format, which quotes a text. Any text may be a password.
fn without_key(error: anyhow::Error, start: &[u8]) -> anyhow::Error {
    let is_text = match error.downcast_ref() {
        Some(ImportError::Text { .. }) => true,
        Some(ImportError::Unknown) => false,
        Some(_) | None => return error,
    };
    if let Err(key_file) = key_file::refuse(start, "a splat or mesh file") {
        return key_file.into();
    }
    if is_text {
        return anyhow::anyhow!("this is a text file, not a splat ({TEXT_ADVICE})");
    }
    error
}

/// Reads splats of any kind, those in an archive of pictures included.
pub fn import(source: impl BufRead + Seek, limits: &Limits) -> anyhow::Result<Imported> {
    Ok(import_upright(source, None, limits, UpAxes::default())?.0)
}

/// Reads splats or a mesh of any kind, and the files in `folder` that they need. Also returns what the user should know.
pub fn import_upright(
    source: impl BufRead + Seek,
    folder: Option<&Path>,
    limits: &Limits,
    up: UpAxes,
) -> anyhow::Result<(Imported, Vec<String>)> {
    let mut notes = Vec::new();
    let imported = match content(source, folder, limits)? {
        Content::Mesh(format, file) => {
            let file = without_mark(&file);
            let splats = mesh::read(format, file, folder, limits, up, Shading::WhereNeeded, &mut notes);
            Imported::new(splats.context(BadMesh)?, Dialect::Mesh)?
        }
        Content::Splats { mut imported, is_turned } => {
            if let Some(up) = if imported.dialect == Dialect::Gltf { up.meshes } else { up.splats } {
                if is_turned {
                    imported.splats.turn_upside_down();
                }
                up.make_upright(&mut imported.splats);
            }
            up.apply_turn(&mut imported.splats);
            imported
        }
    };
    notes.extend(imported.remark.map(|remark| remark.to_string()));
    notes.extend((imported.left_out.count() > 0).then(|| imported.left_out.to_string()));
    Ok((imported, notes))
}

fn content(
    mut source: impl BufRead + Seek,
    folder: Option<&Path>,
    limits: &Limits,
) -> anyhow::Result<Content> {
    let start = source.fill_buf()?;
    if FBX_BEGINNINGS.iter().any(|beginning| start.starts_with(beginning)) {
        return Err(anyhow::anyhow!("it is FBX, which is not read: export it as GLB or OBJ").context(BadMesh));
    }
    let as_mesh = mesh::Format::detect(without_mark(&start[..start.len().min(mesh::START_BYTES)]));
    if start.starts_with(b"PK\x03\x04") {
        if let Some(archive) = sog::open(&mut source) {
            return as_they_are(sog::read(archive, limits)?, Dialect::Sog);
        }
    } else if (start.starts_with(sn17_glb::MAGIC) || without_mark(start).trim_ascii_start().starts_with(b"{"))
        && let Some(content) = described(read_whole(&mut source, limits)?, folder, limits)?
    {
        return Ok(content);
    }
    source.rewind()?;
    match (sn17_splat::import(&mut source, limits), as_mesh) {
        (Ok(imported), _) => Ok(Content::Splats {
            is_turned: matches!(imported.dialect, Dialect::Splat | Dialect::Ksplat),
            imported,
        }),
        (Err(_), Some(format)) => {
            source.rewind()?;
            Ok(Content::Mesh(format, read_whole(source, limits)?))
        }
        (Err(error), None) => Err(error.into()),
    }
}

fn as_they_are(splats: Splats, dialect: Dialect) -> anyhow::Result<Content> {
    Ok(Content::Splats { imported: Imported::new(splats, dialect)?, is_turned: false })
}

fn read_whole(mut source: impl BufRead + Seek, limits: &Limits) -> anyhow::Result<Vec<u8>> {
    let limit = limits.compressed_bytes_max;
    // A buffer that grows would take up to twice the size of a large mesh.
    let mut file = Vec::with_capacity(remaining_bytes(&mut source).unwrap_or(0).min(limit).try_into()?);
    source.take(limit.saturating_add(1)).read_to_end(&mut file)?;
    ensure!(file.len() as u64 <= limit, SplatError::TooLarge { limit });
    Ok(file)
}

fn remaining_bytes(source: &mut impl Seek) -> std::io::Result<u64> {
    let start = source.stream_position()?;
    let end = source.seek(SeekFrom::End(0))?;
    source.seek(SeekFrom::Start(start))?;
    Ok(end.saturating_sub(start))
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
fn described(whole: Vec<u8>, folder: Option<&Path>, limits: &Limits) -> anyhow::Result<Option<Content>> {
    let file = without_mark(&whole);
    let Description { asset, means } = serde_json::from_slice(file).unwrap_or_default();
    if means.is_some() {
        return as_they_are(sog::read_unpacked(file, folder, limits)?, Dialect::Sog).map(Some);
    }
    if asset.is_none() && !file.starts_with(sn17_glb::MAGIC) {
        return Ok(None);
    }
    match gltf::read(file, folder, limits)? {
        Some(splats) => as_they_are(splats, Dialect::Gltf).map(Some),
        None => Ok(Some(Content::Mesh(mesh::Format::Gltf, whole))),
    }
}

/// What the user can do about a damaged file; the other errors say it themselves.
fn advice(error: &ImportError) -> Option<&'static str> {
    if matches!(error, ImportError::Unknown) {
        return Some("a mesh must be GLB, glTF, OBJ or PLY");
    }
    if matches!(error, ImportError::Text { .. }) {
        return Some(TEXT_ADVICE);
    }
    if let ImportError::Splat(error) = error { splat_advice(error) } else { None }
}

#[expect(clippy::wildcard_enum_match_arm, reason = "most errors have no cure")]
fn splat_advice(error: &SplatError) -> Option<&'static str> {
    match error {
        SplatError::Truncated { .. } => Some("its end is missing: download or export it again"),
        SplatError::Inflate(_) | SplatError::Shortfall { .. } | SplatError::Surplus => {
            Some("it is damaged: download or export it again")
        }
        SplatError::Ply(_) => Some("export it as a PLY of a Gaussian splat"),
        SplatError::TooManySplats { .. } | SplatError::MoreSplats { .. } | SplatError::TooLarge { .. } => {
            Some(
                "this machine has too little free memory for the file: close other programs, or use fewer splats",
            )
        }
        _ => None,
    }
}
