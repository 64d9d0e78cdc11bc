//! Measures the roughness, the holes and the proportions of an object's surface.

use super::{Images, logarithm, percentiles, share};
use crate::surface::{PIXEL, RADIUS, Side, Surface};

/// The distances in pixels over which the depths are compared.
const DISTANCES: [usize; 3] = [1, 2, 4];
/// The distance between samples in pixels.
const STEP: usize = 2;
/// Neighbouring pixels whose depths differ by more pixels show separate surfaces.
const JUMP_PX: f32 = 8.0;
/// A front and a back that are fewer pixels apart are one sheet.
const SHEET_PX: f32 = 2.0;
const BEND_FLOOR_PX: f32 = 0.1;
const SHARE_FLOOR: f32 = 0.005;

pub(super) fn of(surface: &Surface) -> Vec<f32> {
    let sides = surface.without_bottom();
    let images = Images { size: sides[0].size_px(), count: sides.len() };
    let depths: Vec<f32> = sides.iter().flat_map(|side| &side.depths).map(|depth| depth / PIXEL).collect();
    let margin = DISTANCES[DISTANCES.len() - 1];
    let samples: Vec<usize> = images.samples(STEP, margin).filter(|&at| depths[at].is_finite()).collect();
    let mut statistics = Vec::new();
    for distance in DISTANCES {
        statistics.extend(roughness(&depths, images, &samples, distance));
    }
    let horizontal = surface.horizontal().map(thickness);
    for figure in 0..horizontal[0].len() {
        let [one, other] = horizontal.map(|axis| axis[figure]);
        statistics.extend([one.min(other), one.max(other)]);
    }
    statistics
}

/// Percentiles of the curvature in its gentler direction, and the shares of the samples that lie beside the background, beside a
/// jump, and beside the same splat.
fn roughness(depths: &[f32], images: Images, samples: &[usize], distance: usize) -> Vec<f32> {
    let (mut bends, mut beside_background, mut beside_jump, mut on_plateau) = (Vec::new(), 0, 0, 0);
    for &at in samples {
        let steps @ [left, right, above, below] =
            images.around(at, distance).map(|other| depths[other] - depths[at]);
        if steps.iter().any(|step| !step.is_finite()) {
            beside_background += 1;
            continue;
        }
        bends.push((left + right).abs().min((above + below).abs()));
        beside_jump += usize::from(steps.iter().any(|step| step.abs() > JUMP_PX));
        on_plateau += usize::from(steps.iter().any(|step| step.abs() < f32::EPSILON));
    }
    let shares = [
        share(beside_background, samples.len()),
        share(beside_jump, bends.len()),
        share(on_plateau, bends.len()),
    ];
    let mut statistics = percentiles(&mut bends, [25, 50, 75, 90], BEND_FLOOR_PX).to_vec();
    statistics.extend(shares.map(|share| logarithm(share, SHARE_FLOOR)));
    statistics
}

/// The share of a silhouette where opposite sides see the same sheet, as through a hole; the share where they see past each other,
/// as in a transparent object; and the median thickness relative to the silhouette's size.
fn thickness([front, back]: [&Side; 2]) -> [f32; 3] {
    let size = front.size_px();
    let mirrored = back.depths.chunks(size).flat_map(|row| row.iter().rev());
    let between =
        front.depths.iter().zip(mirrored).map(|(front, back)| (2.0 * RADIUS - front - back) / PIXEL);
    let mut thicknesses: Vec<f32> = between.filter(|thickness| thickness.is_finite()).collect();
    let area = thicknesses.len();
    let sheets = thicknesses.iter().filter(|thickness| thickness.abs() < SHEET_PX).count();
    let crossed = thicknesses.iter().filter(|thickness| **thickness <= -SHEET_PX).count();
    let [median] = percentiles(&mut thicknesses, [50], 1.0);
    let [sheets, crossed] = [sheets, crossed].map(|part| logarithm(share(part, area), SHARE_FLOOR));
    [sheets, crossed, median - logarithm(area as f32, 1.0) / 2.0]
}
