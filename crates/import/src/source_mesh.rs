//! Converts any mesh file to a source mesh, and a source mesh to splats. [`sn17_glb::source_mesh`] has the rules for source meshes.

use std::borrow::Cow;
use std::path::Path;

use anyhow::{Context as _, ensure};
use sn17_glb::source_mesh::{
    glb_without_metadata, into_upright, is_plain_glb, self_contained, without_metadata,
};
use sn17_glb::{DECODED_BYTES_MAX, MAGIC};
use sn17_splat::{Dialect, Imported, Limits, Splats};

use crate::mesh::{self, BadMesh, Format, Shading};
use crate::up::UpAxes;
use crate::{gltf, without_mark};

/// The maximum total size of the files that a mesh refers to.
const SIDE_FILE_BYTES_MAX: u64 = 1 << 30;

/// The GLB that a miner would store for a GLB, glTF, OBJ or PLY file, regardless of the network's size limit. `folder` contains the
/// files that the mesh refers to. A plain GLB without metadata is returned unchanged.
///
/// # Errors
/// If the file is not a mesh, is damaged, or requires an unknown extension.
pub fn source_glb(file: &[u8], folder: Option<&Path>, up: UpAxes) -> anyhow::Result<Vec<u8>> {
    Ok(source_glb_with_notes(file, folder, up)?.0)
}

/// Like [`source_glb`], and also returns what the conversion has left out, such as a missing map.
pub fn source_glb_with_notes(
    file: &[u8],
    folder: Option<&Path>,
    up: UpAxes,
) -> anyhow::Result<(Vec<u8>, Vec<String>)> {
    let file = without_mark(file);
    let limits = Limits { compressed_bytes_max: SIDE_FILE_BYTES_MAX, ..Limits::default() };
    let mut notes = Vec::new();
    let is_gltf = file.starts_with(MAGIC) || file.trim_ascii_start().starts_with(b"{");
    ensure!(!(is_gltf && gltf::has_splats(file)?), "it holds splats, not a mesh");
    // If this fails, the file may still become valid by embedding its side files.
    if is_plain_glb(file)
        && let Ok(cleaned) = glb_without_metadata(file)
    {
        return Ok((into_upright(cleaned, up.rotation_of_meshes())?, notes));
    }
    let format =
        if is_gltf { Some(Format::Gltf) } else { Format::detect(&file[..file.len().min(mesh::START_BYTES)]) };
    let format = format.context("it is not a mesh; give a GLB, glTF, OBJ or PLY file with faces")?;
    let glb = mesh::to_glb(format, file, folder, &limits, up, &mut notes)?;
    // OBJ and PLY are turned while they are written.
    let up = if is_gltf { up } else { UpAxes::default() };
    Ok((into_upright(Cow::Owned(without_metadata(glb)?), up.rotation_of_meshes())?, notes))
}

/// The file with y up, and turned. It is unchanged if it needs neither.
pub fn upright_glb(file: &[u8], up: UpAxes) -> anyhow::Result<Vec<u8>> {
    into_upright(Cow::Borrowed(file), up.rotation_of_meshes())
}

/// The splats of a mesh that needs no other file.
pub fn splats_of_glb(file: &[u8], shading: Shading) -> anyhow::Result<Splats> {
    self_contained(file)?;
    ensure!(!gltf::has_splats(file)?, "it holds splats, not a mesh");
    let limits = Limits { compressed_bytes_max: DECODED_BYTES_MAX as u64, ..Limits::default() };
    let splats = mesh::read(Format::Gltf, file, None, &limits, UpAxes::default(), shading, &mut Vec::new());
    Ok(Imported::new(splats.context(BadMesh)?, Dialect::Mesh)?.splats)
}
