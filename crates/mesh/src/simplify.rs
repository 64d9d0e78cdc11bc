//! Fewer triangles. meshoptimizer is quick, but cuts through thin parts. So it only begins, and `collapse` does the rest.

use glam::Vec3;
use optimesh::simplifier::{
    SIMPLIFY_ERROR_ABSOLUTE, SIMPLIFY_REGULARIZE_LIGHT, SimplifyTarget, VertexData, simplify,
};

use crate::surface::Surface;
use crate::{collapse, manifold, parts};

/// Cells by which meshoptimizer may move the surface.
const QUICK_ERROR: f32 = 0.4;
/// It stops here, so that `collapse` still sees the object's edges.
const QUICK_TRIANGLES_MIN: usize = 40_000;

/// A surface of so many `parts` as a closed manifold of at most so many triangles. None if it is too tangled for that.
pub(crate) fn within(mut fine: Surface, parts: usize, triangles_max: usize) -> Option<Surface> {
    let mut surface = Surface {
        triangles: quickly(&fine, triangles_max.max(QUICK_TRIANGLES_MIN)),
        vertices: fine.vertices.clone(),
    };
    if manifold::mend(&mut surface).is_none() || parts::drop_crumbs(&mut surface) != parts {
        manifold::mend(&mut fine)?;
        surface = fine;
    }
    collapse::within(&mut surface, triangles_max)?;
    (parts::drop_crumbs(&mut surface) > 0).then_some(surface)
}

fn quickly(surface: &Surface, triangles: usize) -> Vec<[u32; 3]> {
    if surface.triangles.len() <= triangles {
        return surface.triangles.clone();
    }
    let positions: &Vec<f32> = &surface.vertices.iter().flat_map(Vec3::to_array).collect();
    let vertices = VertexData { positions, count: surface.vertices.len(), stride: size_of::<Vec3>() };
    // Even triangles shade better than slivers, and OBJ and 3MF have colours at their corners.
    let options = SIMPLIFY_REGULARIZE_LIGHT | SIMPLIFY_ERROR_ABSOLUTE;
    let target = SimplifyTarget { target_index_count: 3 * triangles, target_error: QUICK_ERROR, options };
    let mut kept = vec![[0; 3]; surface.triangles.len()];
    let (count, _) = simplify(kept.as_flattened_mut(), surface.triangles.as_flattened(), &vertices, &target);
    kept.truncate(count / 3);
    kept
}
