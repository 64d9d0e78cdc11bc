//! Samples the parts that fit between the lines of the lattice, such as spokes and whiskers.

use glam::UVec3;
use rustc_hash::FxHashMap;

use super::lattice::{Crossing, Sample, to_lattice};
use super::triangles::Mesh;

/// Bounds the time for a mesh of nothing but long slivers.
const POINTS_PER_SPLAT_MAX: usize = 200;

/// A set of the lattice's cells, as a bit for each in blocks of 4 x 4 x 4.
#[derive(Default)]
struct Cells(FxHashMap<u32, u64>);

impl Cells {
    fn place(cell: UVec3) -> (u32, u64) {
        ((cell / 4).dot(UVec3::new(1 << 20, 1 << 10, 1)), 1 << (cell % 4).dot(UVec3::new(16, 4, 1)))
    }

    /// Returns whether it is new.
    fn insert(&mut self, cell: UVec3) -> bool {
        let (block, bit) = Self::place(cell);
        let bits = self.0.entry(block).or_default();
        std::mem::replace(bits, *bits | bit) & bit == 0
    }

    fn contains(&self, cell: UVec3) -> bool {
        let (block, bit) = Self::place(cell);
        self.0.get(&block).is_some_and(|bits| bits & bit != 0)
    }
}

/// Walks along the longest edge of each triangle, and takes a point in each cell that has no sample near it. At most `splats`.
pub(super) fn samples(mesh: &Mesh<'_>, crossings: &[Crossing], step: f32, splats: usize) -> Vec<Sample> {
    let (mut sampled, mut taken) = (Cells::default(), Cells::default());
    for crossing in crossings.iter().filter(|crossing| crossing.is_sample) {
        sampled.insert((crossing.in_lattice() + 0.5).as_uvec3());
    }
    let points = (0..).zip(&mesh.triangles).flat_map(|(number, triangle)| {
        let [a, b, c] = mesh.positions(triangle);
        let mut longest = (a, b - a);
        for edge in [(b, c - b), (c, a - c)] {
            if edge.1.length_squared() > longest.1.length_squared() {
                longest = edge;
            }
        }
        let count = (longest.1.abs() / step).as_u16vec3().max_element() + 1;
        (0..count).map(move |at| (number, longest.0 + longest.1 * ((f32::from(at) + 0.5) / f32::from(count))))
    });
    let uncovered = points.take(POINTS_PER_SPLAT_MAX * splats).filter(|(_, position)| {
        let cell = to_lattice(*position, step).as_uvec3();
        let mut corners = (0..8).map(|corner| cell + UVec3::new(corner & 1, corner >> 1 & 1, corner >> 2));
        !corners.any(|corner| sampled.contains(corner)) && taken.insert(cell)
    });
    uncovered.take(splats).map(|(triangle, position)| Sample { position, triangle, outside: None }).collect()
}
