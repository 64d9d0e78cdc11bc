//! Levels a nearly flat base, so that all of it lies on a printer's bed.

use glam::Vec3;

use super::bounds;
use crate::mesh::surface::Surface;

/// Shares of the longest side: how far above the lowest point a base is looked for, and how uneven it may be.
const SEARCHED: f32 = 0.04;
const UNEVEN: f32 = 0.012;
/// A base has at least this share of the area that faces down there. A ball has 0.3 at every height.
const BASE_SHARE: f32 = 0.5;
/// What is left of a levelled vertex's height, so that no two fall on one point.
const SQUASH: f32 = 1e-4;

/// The vertices, with the base at y = 0 if there is one. It is mostly pulled down, since cutting it off would pierce a thin floor.
pub(super) fn levelled(surface: &Surface) -> Vec<Vec3> {
    let (low, high) = bounds(&surface.vertices);
    let longest = (high - low).max_element();
    let downward = |triangle: &[u32; 3]| {
        let (facing, height) =
            (surface.facing(*triangle), surface.corners(*triangle).iter().sum::<Vec3>().y / 3.0);
        (-facing.y > 0.8 * facing.length() && height < low.y + SEARCHED * longest)
            .then_some((height, -facing.y))
    };
    // By height, with the area up to there.
    let mut faces: Vec<(f32, f32)> = surface.triangles.iter().filter_map(downward).collect();
    faces.sort_unstable_by(|one, other| one.0.total_cmp(&other.0));
    (1..faces.len()).for_each(|at| faces[at].1 += faces[at - 1].1);
    let below = |height: f32| {
        faces[..faces.partition_point(|face| face.0 < height)].last().map_or(0.0, |face| face.1)
    };
    let bands = faces.iter().map(|(bottom, _)| (*bottom, below(bottom + UNEVEN * longest) - below(*bottom)));
    let base = bands
        .max_by(|one, other| one.1.total_cmp(&other.1))
        .filter(|(_, area)| *area >= BASE_SHARE * below(f32::MAX));
    let Some((bottom, area)) = base else { return surface.vertices.clone() };
    let bed = faces.iter().find(|face| face.1 >= below(bottom) + 0.02 * area).map_or(bottom, |face| face.0);
    let level = |(vertex, normal): (&Vec3, Vec3)| {
        let height = vertex.y - bed;
        let is_base = height < 0.0 || (height < UNEVEN * longest && normal.y < -0.4);
        vertex.with_y(if is_base { height * SQUASH } else { height })
    };
    surface.vertices.iter().zip(surface.normals()).map(level).collect()
}
