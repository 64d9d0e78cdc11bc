//! Measures how soft and ragged an object's outline is, and how much light passes through the object.

use super::{Images, logarithm, percentiles, share};
use crate::renderer::Views;

/// The distances in pixels over which the coverage is compared.
const DISTANCES: [usize; 4] = [1, 2, 4, 8];
/// The distance between samples in pixels.
const STEP: usize = 2;
/// The limits of the bands of coverage whose areas are measured. Less than the first is background.
const BANDS: [f32; 6] = [0.02, 0.1, 0.5, 0.9, 0.98, f32::INFINITY];
/// A pixel shows the object from this coverage on.
const COVERED: f32 = 0.5;
/// A GPU reports the coverage in 8 bits, so finer differences must not count.
const LIGHT_FLOOR: f32 = 0.02;
const SHARE_FLOOR: f32 = 0.003;

pub(super) fn of(views: &Views) -> Vec<f32> {
    let (images, coverage) = (Images::of(views), &views.coverage[..]);
    let margin = DISTANCES[DISTANCES.len() - 1];
    let samples: Vec<usize> = images.samples(STEP, margin).filter(|&at| coverage[at] >= BANDS[0]).collect();
    let mut statistics = Vec::new();
    for band in BANDS.windows(2) {
        let area = samples.iter().filter(|&&at| (band[0]..band[1]).contains(&coverage[at])).count();
        statistics.push(logarithm(share(area, samples.len()), SHARE_FLOOR));
    }
    for distance in DISTANCES {
        statistics.extend(edges(coverage, images, &samples, distance));
    }
    let is_inner = |&&at: &&usize| images.around(at, margin).into_iter().all(|at| coverage[at] >= BANDS[1]);
    let mut light: Vec<f32> = samples.iter().filter(is_inner).map(|&at| 1.0 - coverage[at]).collect();
    statistics.extend(percentiles(&mut light, [25, 50, 75, 90, 98], LIGHT_FLOOR));
    statistics
}

/// The shares of the samples that lie at an edge, and in a speck or spike, and the coverage's mean slope and curvature.
fn edges(coverage: &[f32], images: Images, samples: &[usize], distance: usize) -> [f32; 4] {
    let (mut at_edge, mut in_speck, mut slopes, mut bends) = (0, 0, 0.0, 0.0);
    for &at in samples {
        let around @ [left, right, above, below] = images.around(at, distance).map(|at| coverage[at]);
        let open_sides = around.into_iter().filter(|side| *side < COVERED).count();
        at_edge += usize::from(coverage[at] >= COVERED && open_sides >= 1);
        in_speck += usize::from(coverage[at] >= COVERED && open_sides >= 3);
        slopes += (left - right).abs() + (above - below).abs();
        bends += (left + right - 2.0 * coverage[at]).abs().min((above + below - 2.0 * coverage[at]).abs());
    }
    let count = samples.len().max(1) as f32;
    [
        logarithm(share(at_edge, samples.len()), SHARE_FLOOR),
        logarithm(share(in_speck, at_edge), SHARE_FLOOR),
        logarithm(slopes / count, SHARE_FLOOR),
        logarithm(bends / count, SHARE_FLOOR),
    ]
}
