//! Fewer triangles, by meshoptimizer's edge collapses.

use glam::Vec3;
use optimesh::simplifier::{
    Attributes, SIMPLIFY_REGULARIZE_LIGHT, SimplifyTarget, VertexData, simplify, simplify_with_attributes,
};

use crate::surface::Surface;
use crate::{TRIANGLES_DEFAULT, manifold, parts};

/// What a change of the normal costs, beside a distance in shares of the object's size.
const NORMAL_WEIGHT: f32 = 0.1;

/// The surface as a closed manifold of at most so many triangles. None if it is too tangled for that.
pub(crate) fn within(mut surface: Surface, triangles_max: usize) -> Option<Surface> {
    if surface.triangles.len() > triangles_max {
        surface.triangles = collapsed(&surface, triangles_max);
    }
    manifold::mend(&mut surface)?;
    parts::drop_crumbs(&mut surface);
    (1..=triangles_max).contains(&surface.triangles.len()).then_some(surface)
}

fn collapsed(surface: &Surface, triangles_max: usize) -> Vec<[u32; 3]> {
    let numbers = |points: &[Vec3]| -> Vec<f32> { points.iter().flat_map(Vec3::to_array).collect() };
    let (positions, stride) = (&numbers(&surface.vertices), size_of::<Vec3>());
    let vertices = VertexData { positions, count: surface.vertices.len(), stride };
    // Even triangles shade better than slivers, and OBJ has its colours only at their corners.
    let options = SIMPLIFY_REGULARIZE_LIGHT;
    let target = SimplifyTarget { target_index_count: 3 * triangles_max, target_error: 1.0, options };
    let mut kept = vec![[0; 3]; surface.triangles.len()];
    let (from, to) = (surface.triangles.as_flattened(), kept.as_flattened_mut());
    // With few triangles, pressing a thin part flat would be among the smallest changes. Its normals say otherwise.
    let (count, _) = if triangles_max < TRIANGLES_DEFAULT as usize {
        let data = &numbers(&surface.normals());
        let normals = Attributes { data, stride, weights: &[NORMAL_WEIGHT; 3], count: 3 };
        simplify_with_attributes(to, from, &vertices, &normals, None, &target)
    } else {
        simplify(to, from, &vertices, &target)
    };
    kept.truncate(count / 3);
    kept
}
