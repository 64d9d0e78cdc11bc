//! Writes simplified triangles back into their primitives.

use anyhow::ensure;
use optimesh::vcacheoptimizer::optimize_vertex_cache;
use rustc_hash::FxHashMap;
use serde_json::Value;
use sn17_glb::{DECODED_BYTES_MAX, Document};

use super::surface::Surface;

/// A corner of a simplified triangle. Both fields are vertices of the surface.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Corner {
    pub(super) vertex: u32,
    /// The vertex from which the corner takes its texture coordinates and its tangent.
    pub(super) uv_vertex: u32,
}

impl Corner {
    pub(super) const fn unchanged(vertex: u32) -> Self {
        Self { vertex, uv_vertex: vertex }
    }
}

pub(super) fn unchanged_corners(triangles: &[[u32; 3]]) -> Vec<[Corner; 3]> {
    triangles.iter().map(|triangle| triangle.map(Corner::unchanged)).collect()
}

pub(super) fn replace_primitives(
    document: &mut Document<'_>,
    surface: &Surface,
    triangles: &[[Corner; 3]],
) -> anyhow::Result<()> {
    let mut by_piece = vec![Vec::new(); surface.pieces.len()];
    for triangle in triangles {
        by_piece[surface.piece_of(triangle.map(|corner| corner.vertex))].extend(*triangle);
    }
    let mut bytes_left = DECODED_BYTES_MAX;
    for (piece, corners) in surface.pieces.iter().zip(by_piece) {
        let (vertices, indices) = indexed(&corners);
        let mut primitive = document.json["meshes"][piece.mesh]["primitives"][piece.primitive].take();
        let mut gather = Gather { document, surface, vertices: &vertices, bytes_left: &mut bytes_left };
        gather.replace_all(&mut primitive["attributes"])?;
        for target in primitive.get_mut("targets").and_then(Value::as_array_mut).into_iter().flatten() {
            gather.replace_all(target)?;
        }
        primitive["indices"] = document.add_indices(&indices).into();
        // Strips and fans have become lists, which are the default.
        primitive.as_object_mut().and_then(|fields| fields.remove("mode"));
        document.json["meshes"][piece.mesh]["primitives"][piece.primitive] = primitive;
    }
    Ok(())
}

/// The distinct corners, and indices in an order that suits a GPU's vertex cache.
fn indexed(corners: &[Corner]) -> (Vec<Corner>, Vec<u32>) {
    let mut vertices = Vec::new();
    let mut known = FxHashMap::default();
    let mut indices = Vec::with_capacity(corners.len());
    for corner in corners {
        indices.push(*known.entry(*corner).or_insert_with(|| {
            vertices.push(*corner);
            vertices.len() as u32 - 1
        }));
    }
    let mut ordered = vec![0; indices.len()];
    optimize_vertex_cache(&mut ordered, &indices, vertices.len());
    (vertices, ordered)
}

/// Copies the remaining vertices of a primitive into new accessors.
struct Gather<'a, 'b> {
    document: &'a mut Document<'b>,
    surface: &'a Surface,
    vertices: &'a [Corner],
    /// Many attributes may name the same data, so the copies can be far larger than the file.
    bytes_left: &'a mut usize,
}

impl Gather<'_, '_> {
    /// `attributes` maps the names of attributes to accessors.
    fn replace_all(&mut self, attributes: &mut Value) -> anyhow::Result<()> {
        for (name, index) in attributes.as_object_mut().into_iter().flatten() {
            let follows_texture = name.starts_with("TEXCOORD_") || name == "TANGENT";
            *index = self.copy(index, follows_texture)?.into();
        }
        Ok(())
    }

    fn copy(&mut self, index: &Value, follows_texture: bool) -> anyhow::Result<usize> {
        let accessor = self.document.accessor(index)?;
        let layout = accessor.layout;
        let length = self.vertices.len() * layout.vertex_stride();
        ensure!(
            length <= *self.bytes_left,
            "its vertex attributes would take over {} MiB; lower the triangle budget",
            DECODED_BYTES_MAX >> 20
        );
        *self.bytes_left -= length;
        let mut bytes = vec![0; length];
        for (element, corner) in bytes.chunks_exact_mut(layout.vertex_stride()).zip(self.vertices) {
            let vertex = if follows_texture { corner.uv_vertex } else { corner.vertex };
            let source = self.surface.sources[vertex as usize].vertex as usize;
            element[..layout.element_bytes()].copy_from_slice(accessor.element(source));
        }
        Ok(self.document.add_attribute(layout, bytes))
    }
}
