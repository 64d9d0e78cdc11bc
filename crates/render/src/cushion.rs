//! Measures how much an object is like a cushion: a body whose depth follows from its outline, as that of an inflated picture does.

#![expect(clippy::cast_precision_loss, reason = "numbers of cells are small")]

use rayon::prelude::*;

use crate::surface::Surface;

/// Cells along a side of the depth maps, and their size in scene units: two pixels of a [`Surface`].
pub(crate) const CELLS: usize = 128;
pub(crate) const CELL: f32 = 2.3 / CELLS as f32;
/// An outline with fewer cells inside its edge is a wire's.
pub(crate) const INNER_MIN: usize = 30;
/// Sweeps of successive over-relaxation, which solves Poisson's equation.
const SWEEPS: usize = 80;

/// The share of an object's relief that its outline does not explain, from 0 for a cushion to 1.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct Relief {
    /// From the side where it is least.
    pub least: f64,
    /// From a quarter turn further. A ball or an egg is a cushion from there too.
    pub across: f64,
}

impl Relief {
    /// Measures a surface from its own axes, and from the diagonals between them.
    pub fn of(surface: &Surface) -> Self {
        let shares: Vec<f64> = [0.0, 45.0, 90.0, 135.0]
            .par_iter()
            .map(|&azimuth| unexplained(&depths(surface, azimuth)))
            .collect();
        let best = (0..4).min_by(|&one, &other| shares[one].total_cmp(&shares[other])).unwrap_or_default();
        Self { least: shares[best], across: shares[(best + 2) % 4] }
    }
}

/// The nearest and the farthest depth in each cell. The outermost cells stay empty.
pub(crate) fn depths(surface: &Surface, azimuth_deg: f32) -> Vec<Option<[f32; 2]>> {
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the number of a cell")]
    let cell = |at: f32| ((at / CELL + CELLS as f32 / 2.0) as usize).clamp(1, CELLS - 2);
    let ((sin, cos), mut depths) = (azimuth_deg.to_radians().sin_cos(), vec![None; CELLS * CELLS]);
    for [x, y, z] in surface.points() {
        let depth = x * sin + z * cos;
        let [near, far] = depths[cell(y) * CELLS + cell(x * cos - z * sin)].get_or_insert([depth; 2]);
        (*near, *far) = (near.max(depth), far.min(depth));
    }
    depths
}

/// What the usual ways of inflating leave of the depths in a least-squares fit, as a share of what two planes leave.
fn unexplained(depths: &[Option<[f32; 2]>]) -> f64 {
    let inside: Vec<usize> = (0..depths.len()).filter(|&at| depths[at].is_some()).collect();
    let (bulge, distance) = (bulge(&inside), distance_to_edge(&inside));
    let inner: Vec<usize> = inside.into_iter().filter(|&at| distance[at] > 1.5).collect();
    if inner.len() < INNER_MIN {
        return 1.0;
    }
    let column = |value: &dyn Fn(usize) -> f64| -> Vec<f64> { inner.iter().map(|&at| value(at)).collect() };
    let mut left = [0, 1].map(|side| column(&|at| depths[at].unwrap_or_default()[side].into()));
    let mut basis: Vec<Vec<f64>> = Vec::new();
    let mut left_by = |terms: &[&dyn Fn(usize) -> f64]| {
        for term in terms {
            let mut term = column(term);
            basis.iter().for_each(|earlier| remove(&mut term, earlier));
            left.iter_mut().for_each(|side| remove(side, &term));
            basis.push(term);
        }
        left.iter().flatten().map(|depth| depth * depth).sum::<f64>().max(1e-9)
    };
    let of_planes = left_by(&[&|_| 1.0, &|at| (at % CELLS) as f64, &|at| (at / CELLS) as f64]);
    (left_by(&[&|at| bulge[at].abs().sqrt(), &|at| bulge[at], &|at| distance[at].sqrt(), &|at| distance[at]])
        / of_planes)
        .sqrt()
}

/// Subtracts a vector's projection onto a direction (Gram-Schmidt).
pub(crate) fn remove(vector: &mut [f64], direction: &[f64]) {
    let along = |other: &[f64]| other.iter().zip(direction).map(|(one, other)| one * other).sum::<f64>();
    let share = along(vector) / along(direction).max(1e-9);
    vector.iter_mut().zip(direction).for_each(|(value, direction)| *value -= share * direction);
}

/// The height of a membrane over these cells under pressure.
fn bulge(inside: &[usize]) -> Vec<f64> {
    let mut heights = vec![0.0; CELLS * CELLS];
    for &at in inside.iter().cycle().take(SWEEPS * inside.len()) {
        let around = heights[at - 1] + heights[at + 1] + heights[at - CELLS] + heights[at + CELLS];
        heights[at] += 1.88 * (around / 4.0 + 1.0 - heights[at]);
    }
    heights
}

/// In cells, by a chamfer transform.
pub(crate) fn distance_to_edge(inside: &[usize]) -> Vec<f64> {
    let mut distances = vec![0.0; CELLS * CELLS];
    inside.iter().for_each(|&at| distances[at] = f64::MAX);
    for &at in inside.iter().chain(inside.iter().rev()) {
        for (step, length) in [(1, 1.0), (CELLS, 1.0), (CELLS - 1, 1.36), (CELLS + 1, 1.36)] {
            distances[at] = distances[at].min(distances[at - step].min(distances[at + step]) + length);
        }
    }
    distances
}
