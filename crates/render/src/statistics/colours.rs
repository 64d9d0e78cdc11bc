//! Measures grain, blotches and sharpness inside an object's outline.

use super::{Images, percentiles};
use crate::renderer::Views;

/// The distances in pixels over which the colours are compared.
const DISTANCES: [usize; 5] = [1, 2, 4, 8, 16];
/// The distance between samples in pixels.
const STEP: usize = 4;
/// A pixel shows the object from this coverage on.
const COVERED: f32 = 0.5;
/// About the rounding of an 8-bit colour.
const FLOOR: f32 = 0.5;

pub(super) fn of(views: &Views) -> Vec<f32> {
    let images = Images::of(views);
    let mut samples: Vec<usize> = images.samples(STEP, DISTANCES[DISTANCES.len() - 1]).collect();
    let mut statistics = Vec::new();
    for distance in DISTANCES {
        samples.retain(|&at| is_inside(views, at, images.around(at, distance)));
        let mut bends: [Vec<f32>; 3] = Default::default();
        let mut least_bends = Vec::new();
        for &at in &samples {
            let middle = opponent_channels(views, at);
            let [left, right, above, below] =
                images.around(at, distance).map(|at| opponent_channels(views, at));
            for (channel, bends) in bends.iter_mut().enumerate() {
                let across = (left[channel] + right[channel] - 2.0 * middle[channel]).abs();
                let down = (above[channel] + below[channel] - 2.0 * middle[channel]).abs();
                bends.push(across + down);
                // An edge or a stripe is straight in one direction, and grain in none.
                if channel == 0 {
                    least_bends.push(across.min(down));
                }
            }
        }
        let [brightness, yellowness, greenness] = &mut bends;
        statistics.extend(percentiles(brightness, [25, 50, 90, 99], FLOOR));
        statistics.extend(percentiles(&mut least_bends, [75], FLOOR));
        statistics.extend(percentiles(yellowness, [25, 75], FLOOR));
        statistics.extend(percentiles(greenness, [25, 75], FLOOR));
    }
    statistics
}

fn is_inside(views: &Views, at: usize, around: [usize; 4]) -> bool {
    views.coverage[at] >= COVERED && around.into_iter().all(|at| views.coverage[at] >= COVERED)
}

/// Brightness, red against blue, and green against both. Light and natural textures hardly change the last one.
fn opponent_channels(views: &Views, at: usize) -> [f32; 3] {
    let [red, green, blue] = views.pixels.as_chunks::<3>().0[at].map(f32::from);
    [(red + green + blue) / 3.0, (red - blue) / 2.0, (2.0 * green - red - blue) / 4.0]
}
