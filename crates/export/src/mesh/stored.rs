//! A mesh as a network stores it, so that all formats and sizes of a result are written from one surface.

use std::io;

use glam::Vec3;
use serde::{Deserialize, Serialize};
use sn17_splat::{Limits, MeshFormat};

use crate::mesh::atlas::Atlas;
use crate::mesh::surface::Surface;
use crate::mesh::{Mesh, MeshError, Options};

/// If this changes, so must the extension of its blob.
#[derive(Serialize, Deserialize)]
struct Stored {
    vertices: Vec<[f32; 3]>,
    triangles: Vec<[u32; 3]>,
    origin: [f32; 3],
    cell: f32,
    loss: f32,
    atlas: Atlas,
    jpeg: Vec<u8>,
}

/// The surface of a result; empty if it has none within so many triangles.
pub fn surface(spz: &[u8], limits: &Limits, options: Options) -> Result<Vec<u8>, MeshError> {
    let Mesh { surface, origin, cell, loss, atlas, jpeg, .. } =
        match Mesh::of(sn17_splat::decode(spz, limits)?, options) {
            Err(MeshError::NoSurface | MeshError::TooFewTriangles(_)) => return Ok(Vec::new()),
            mesh => mesh?,
        };
    let vertices = surface.vertices.iter().map(Vec3::to_array).collect();
    let stored =
        Stored { vertices, triangles: surface.triangles, origin: origin.into(), cell, loss, atlas, jpeg };
    Ok(postcard::to_vec(&stored).map_err(io::Error::other)?)
}

/// A file of what [`surface`] has made.
pub fn file(surface: &[u8], format: MeshFormat, options: Options) -> Result<Vec<u8>, MeshError> {
    let Stored { vertices, triangles, origin, cell, loss, atlas, jpeg } =
        postcard::from_bytes(surface).map_err(io::Error::other)?;
    let surface = Surface { vertices: vertices.into_iter().map(Vec3::from).collect(), triangles };
    Mesh { surface, origin: origin.into(), cell, loss, options, atlas, jpeg }.encode(format)
}
