//! Normals for shading: smooth on curved surfaces, and split at sharp edges.

use glam::Vec3;

use crate::mesh::surface::Surface;

/// Triangles at an angle with a smaller cosine, 45 degrees, do not share a normal.
const CREASE_COSINE: f32 = 0.707;

/// The normal at each corner of each triangle. Large triangles weigh more, so that a bevel does not dent a flat side.
pub(crate) fn at_corners(surface: &Surface) -> Vec<[Vec3; 3]> {
    let fans = surface.fans();
    let faces: Vec<(Vec3, f32)> =
        surface.triangles.iter().map(|triangle| surface.facing(*triangle).normalize_and_length()).collect();
    let at = |vertex, own: Vec3| {
        let alike = fans
            .of(vertex)
            .map(|triangle| faces[triangle])
            .filter(|(normal, _)| normal.dot(own) >= CREASE_COSINE);
        alike.map(|(normal, area)| normal * area).sum::<Vec3>().normalize_or(own)
    };
    surface
        .triangles
        .iter()
        .zip(&faces)
        .map(|(triangle, (own, _))| triangle.map(|vertex| at(vertex, *own)))
        .collect()
}
