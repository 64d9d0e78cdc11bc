//! Turns meshes into splats.
//!
//! A reader fills a `Mesh`. `lattice` finds where the lines of a cubic lattice cross its triangles, `visibility` drops the
//! points that cannot be seen from outside, `wires` adds those of parts that fit between the lines, and `discs` makes a flat
//! splat of each, with light from `shading`.

mod details;
mod discs;
mod gltf;
mod lattice;
mod material;
mod obj;
mod ply;
mod shading;
mod texture;
mod triangles;
mod visibility;
mod wires;
mod write;

use std::path::Path;

use anyhow::ensure;
use glam::Mat3;
use sn17_splat::{Limits, Splats};

use crate::up::{UpAxes, rounded_matrix};
use lattice::Sample;
use material::{Textures, UNREAD_EMISSIVE_MAP, UNREAD_METAL_MAP};
pub use shading::Shading;
use triangles::Mesh;

/// Number of splats that a mesh becomes, roughly. Fewer look soft; more hardly raise a score.
const SPLATS: u32 = 150_000;
/// The shortest step of the lattice, for an object of size 1. SPZ rounds positions to a third of it.
const STEP_MIN: f32 = 1.0 / 1400.0;
/// However much is hidden, the lattice is made no finer than for this visible share.
const VISIBLE_SHARE_MIN: f32 = 0.25;
/// Bytes from which a mesh is recognised.
pub(crate) const START_BYTES: usize = 64 << 10;

#[derive(Clone, Copy, Debug)]
pub(crate) enum Format {
    Gltf,
    Obj,
    Ply,
}

/// The context of every error about a file that was recognised as a mesh.
#[derive(Debug, thiserror::Error)]
#[error("the mesh cannot be used")]
pub struct BadMesh;

impl Format {
    /// Recognises OBJ and PLY with faces. Only the whole of a glTF file tells whether it is a mesh.
    pub(crate) fn detect(start: &[u8]) -> Option<Self> {
        if start.starts_with(b"ply") {
            return ply::has_faces(start).then_some(Self::Ply);
        }
        obj::is_one(start).then_some(Self::Obj)
    }
}

/// The splats are centred and upright, and the object's longest side is 1. `notes` gets what the user should know.
pub(crate) fn read(
    format: Format,
    file: &[u8],
    folder: Option<&Path>,
    limits: &Limits,
    up: UpAxes,
    shading: Shading,
    notes: &mut Vec<String>,
) -> anyhow::Result<Splats> {
    let mut mesh = Mesh::new(folder, limits);
    match format {
        Format::Gltf => gltf::read(file, &mut mesh)?,
        Format::Obj => obj::read(file, &mut mesh)?,
        Format::Ply => ply::read(file, &mut mesh)?,
    }
    // The network compares the splats with the source mesh, so glTF's reader interprets emission, metal and opacity maps.
    if mesh.details.change_splats()
        && let Ok(converted) = through_glb(&mut mesh, limits)
    {
        mesh = converted;
    }
    mesh.normalise(rounded_matrix(up.rotation_of_meshes()))?;
    let count = SPLATS.min(limits.splats_max / 4).max(1) as usize;
    let (textures, sampled) = rayon::join(
        || Textures::decode(&mesh.images, &mesh.metal_maps, &mesh.emissive_maps),
        || sample(&mesh, count),
    );
    let (mut samples, step) = sampled?;
    samples.truncate(limits.splats_max as usize);
    let textures = textures?;
    if textures.lacks_metal_maps {
        mesh.note_once(UNREAD_METAL_MAP);
    }
    if textures.lacks_emissive_maps {
        mesh.note_once(UNREAD_EMISSIVE_MAP);
    }
    let splats = discs::of(&mesh, &textures, &samples, step, shading);
    ensure!(!splats.is_empty(), "all of it is transparent: check the alpha of its materials");
    notes.append(&mut mesh.notes);
    Ok(splats)
}

fn through_glb(mesh: &mut Mesh<'_>, limits: &Limits) -> anyhow::Result<Mesh<'static>> {
    let glb = write::to_glb(mesh, Mat3::IDENTITY)?;
    let mut converted = Mesh::new(None, limits);
    gltf::read(&glb, &mut converted)?;
    converted.notes.append(&mut mesh.notes);
    Ok(converted)
}

/// A self-contained, uncompressed GLB, which may have metadata. OBJ and PLY are made upright, but glTF is not.
pub(crate) fn to_glb(
    format: Format,
    file: &[u8],
    folder: Option<&Path>,
    limits: &Limits,
    up: UpAxes,
    notes: &mut Vec<String>,
) -> anyhow::Result<Vec<u8>> {
    let mut mesh = Mesh::new(folder, limits);
    mesh.details.is_for_source_mesh = true;
    match format {
        Format::Gltf => return gltf::to_plain_glb(file, &mut mesh),
        Format::Obj => obj::read(file, &mut mesh)?,
        Format::Ply => ply::read(file, &mut mesh)?,
    }
    let glb = write::to_glb(&mut mesh, rounded_matrix(up.rotation_of_meshes()))?;
    notes.append(&mut mesh.notes);
    Ok(glb)
}

/// About `count` points of the visible surface, and the distance between them.
fn sample(mesh: &Mesh<'_>, count: usize) -> anyhow::Result<(Vec<Sample>, f32)> {
    let step = (lattice::projected_area(mesh) / count as f32).sqrt().max(STEP_MIN);
    // A coarse pass tells how much is hidden, so that the visible part gets all the splats.
    let coarse = lattice::crossings(mesh, 3.0 * step, count)?;
    let all = coarse.iter().filter(|crossing| crossing.is_sample).count();
    let share = (visibility::samples(&coarse, 3.0 * step).len() + 1) as f32 / (all + 1) as f32;
    let step = (step * share.max(VISIBLE_SHARE_MIN).sqrt()).max(STEP_MIN);

    let crossings = lattice::crossings(mesh, step, count)?;
    let (mut samples, wires) = rayon::join(
        || visibility::samples(&crossings, step),
        || wires::samples(mesh, &crossings, step, count),
    );
    samples.extend(wires);
    Ok((samples, step))
}
