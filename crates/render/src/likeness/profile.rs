//! Measures what stays the same when an object is turned, moved, scaled, thinned or shaken.
#![expect(clippy::cast_precision_loss, reason = "numbers of pixels are small")]

use sn17_core::repeats::Profile;

use crate::renderer::Views;
use crate::surface::Surface;

const BANDS: usize = Profile::BANDS;

/// The heights that are told apart lie within so many standard deviations of their mean: on the surface, and in a view.
const HEIGHT_REACH: f64 = 1.8;
const ROW_REACH: f64 = 1.6;
/// The distances from the axis that are told apart reach so many times their root mean square.
const RADIUS_REACH: f64 = 1.6;
/// A spread counts as at least this share of the object's size. Else noise would fill the bands of a plate, or of a rod.
const SPREAD_MIN: f64 = 0.25;
/// A pixel shows the object from this coverage on.
const COVERED: f32 = 0.5;
/// Of the rows and columns of a view, each of so many stands for the others.
const STEP: usize = 4;

/// The profile of an object, by which a repeat is recognised.
///
/// `views` go around the object in equal steps, such as those of [`scoring_views`](crate::scoring_views). The surface may be
/// taken from any azimuth. Only what can be seen counts, and it is centred and scaled anew, so hidden splats change nothing.
pub fn profile(surface: &Surface, views: &Views) -> Profile {
    let points = || surface.points().map(|point| point.map(f64::from));
    let count = points().count().max(1) as f64;
    let mean = |of: &dyn Fn([f64; 3]) -> f64| points().map(of).sum::<f64>() / count;
    let centre = [0, 1, 2].map(|axis| mean(&|point| point[axis]));
    let [x, y, z] = [0, 1, 2].map(|axis| mean(&|point| (point[axis] - centre[axis]).powi(2)));
    let size = (x + y + z).sqrt().max(f64::MIN_POSITIVE);
    let [height, radius] = [y, x + z].map(|variance| variance.sqrt().max(SPREAD_MIN * size));

    let mut cells = [[0.0; Profile::RADII]; Profile::HEIGHTS];
    let mut sums = [[[0.0; 2]; Profile::HARMONICS]; BANDS];
    for point in points() {
        let up = 0.5 + (point[1] - centre[1]) / height / (2.0 * HEIGHT_REACH);
        let [right, forward] = [0, 2].map(|axis| (point[axis] - centre[axis]) / radius);
        let out = (right * right + forward * forward).sqrt().max(f64::MIN_POSITIVE);
        for (row, of_row) in between(up, Profile::HEIGHTS) {
            for (column, of_column) in between(out / RADIUS_REACH, Profile::RADII) {
                cells[row][column] += of_row * of_column / count;
            }
        }
        // The distance from the axis as a complex number, whose angle is each multiple of the azimuth in turn.
        let (cos, sin, mut turned) = (forward / out, right / out, [out, 0.0]);
        let powers = [(); Profile::HARMONICS].map(|()| {
            turned = [turned[0] * cos - turned[1] * sin, turned[0] * sin + turned[1] * cos];
            turned
        });
        for (band, weight) in between(up, BANDS) {
            for (sum, power) in sums[band].iter_mut().zip(powers) {
                *sum = [sum[0] + weight * power[0], sum[1] + weight * power[1]];
            }
        }
    }
    let harmonics = sums.map(|band| band.map(|[real, imaginary]| real.hypot(imaginary) / count));
    let bands = bands(views);
    let (colours, contrasts) = (bands.map(Band::colour), bands.map(Band::contrast));
    Profile::new(&cells.map(|row| row.map(f64::sqrt)), &harmonics, y.sqrt() / size, &colours, &contrasts)
}

/// The two of `count` places from 0 to 1 between which a value lies, with their shares of it. So a small change of the value
/// is a small change of the sums.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it is clamped")]
fn between(value: f64, count: usize) -> [(usize, f64); 2] {
    let at = value.clamp(0.0, 1.0) * (count - 1) as f64;
    let below = (at as usize).min(count - 2);
    let beyond = at - below as f64;
    [(below, 1.0 - beyond), (below + 1, beyond)]
}

/// Sums over the pixels at one height of the object.
#[derive(Clone, Copy, Default)]
struct Band {
    weight: f64,
    colour: [f64; 3],
    squares: f64,
}

impl Band {
    fn colour(self) -> [f64; 3] {
        self.colour.map(|sum| sum / self.weight.max(f64::MIN_POSITIVE))
    }

    fn contrast(self) -> f64 {
        let of_mean: f64 = self.colour().iter().map(|mean| mean * mean).sum();
        ((self.squares / self.weight.max(f64::MIN_POSITIVE) - of_mean).max(0.0) / 3.0).sqrt()
    }
}

/// The colours of all views, from the top of the outline to its bottom.
fn bands(views: &Views) -> [Band; BANDS] {
    let size = views.size_px as usize;
    let (mut bands, pixels) = ([Band::default(); BANDS], views.pixels.as_chunks::<3>().0);
    // The last of the scored views is the first again.
    let each = size * size;
    let is_closed = views.len() > 1 && pixels[..each] == pixels[pixels.len() - each..];
    for view in 0..views.len() - usize::from(is_closed) {
        let places =
            (0..size).step_by(STEP).flat_map(|row| (0..size).step_by(STEP).map(move |column| (row, column)));
        let shown: Vec<(f64, usize)> = places
            .map(|(row, column)| (row as f64, view * each + row * size + column))
            .filter(|&(_, at)| views.coverage[at] >= COVERED)
            .collect();
        let count = shown.len().max(1) as f64;
        let middle = shown.iter().map(|(row, _)| row).sum::<f64>() / count;
        let spread =
            (shown.iter().map(|(row, _)| (row - middle).powi(2)).sum::<f64>() / count).sqrt().max(1.0);
        for (row, at) in shown {
            // Without the background, of which a thinned object lets more through.
            let covered = views.coverage[at];
            let own = |channel: usize| {
                f32::from(pixels[at][channel]) / 255.0 - (1.0 - covered) * views.background[channel]
            };
            let colour = [0, 1, 2].map(|channel| f64::from((own(channel) / covered).clamp(0.0, 1.0)));
            for (band, weight) in between(0.5 + (row - middle) / spread / (2.0 * ROW_REACH), BANDS) {
                let band = &mut bands[band];
                band.weight += weight;
                band.colour = [0, 1, 2].map(|channel| band.colour[channel] + weight * colour[channel]);
                band.squares += weight * colour.iter().map(|value| value * value).sum::<f64>();
            }
        }
    }
    bands
}
