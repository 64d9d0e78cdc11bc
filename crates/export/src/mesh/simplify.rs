//! Fewer triangles. meshoptimizer is quick, but cuts through thin parts. So it only begins, and `collapse` does the rest.

use glam::Vec3;
use optimesh::simplifier::{
    SIMPLIFY_ERROR_ABSOLUTE, SIMPLIFY_REGULARIZE_LIGHT, SimplifyTarget, VertexData, simplify,
};

use crate::mesh::surface::Surface;
use crate::mesh::{collapse, manifold, parts};

/// Cells by which meshoptimizer may move the surface.
const QUICK_ERROR: f32 = 0.4;
/// It stops here, so that `collapse` still sees the object's edges.
const QUICK_TRIANGLES_MIN: usize = 40_000;
/// The errors of both simplifiers are in cells, so another mesh is scaled to the size of a usual grid.
const SOLID_CELLS: f32 = 256.0;

/// Simplifies a watertight mesh that was not made from splats, and keeps the mesh watertight. Returns the index of the given vertex
/// that each vertex descends from, or `None` if the mesh is too tangled. Unused vertices stay in `vertices`.
pub(crate) fn simplify_solid(
    vertices: &mut Vec<Vec3>,
    triangles: &mut Vec<[u32; 3]>,
    triangles_max: usize,
) -> Option<Vec<usize>> {
    let (low, high) = crate::mesh::format::bounds(vertices);
    let scale = SOLID_CELLS / (high - low).max_element();
    let scaled = vertices.iter().map(|vertex| (*vertex - low) * scale).collect();
    let mut fine = Surface { vertices: scaled, triangles: std::mem::take(triangles) };
    let mut surface = Surface {
        triangles: quickly(&fine, triangles_max.max(QUICK_TRIANGLES_MIN)),
        vertices: fine.vertices.clone(),
    };
    let mut originals = manifold::mend(&mut surface);
    if originals.is_none() {
        originals = manifold::mend(&mut fine);
        surface = fine;
    }
    let mut sources: Vec<usize> = (0..vertices.len()).collect();
    for original in originals?.into_iter().chain(collapse::within(&mut surface, triangles_max)?) {
        sources.push(sources[original]);
    }
    *vertices = surface.vertices.iter().map(|vertex| *vertex / scale + low).collect();
    *triangles = surface.triangles;
    Some(sources)
}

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
